// `akamu sim`: hands everything to the simulator. Invariant: its exit code is the command's.

import type { Context, ExitCode, OptionValues } from './command.ts';

export async function startSimulator(
  _: OptionValues,
  context: Context,
  args: readonly string[],
): Promise<ExitCode> {
  return (await context.simulator()).run(args);
}
