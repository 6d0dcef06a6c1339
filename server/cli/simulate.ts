// `akamu sim`: hands everything to the simulator. Invariant: its exit code is the command's.

import type { ExitCode, OptionValues, World } from './command.ts';

export async function startSimulator(
  _: OptionValues,
  world: World,
  args: readonly string[],
): Promise<ExitCode> {
  return (await world.simulator()).run(args);
}
