// Runs commands against a server process, with files that are kept beside those of its CA.

import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import type { Context } from '../../../cli/command.ts';
import { type CommandRun, runExpecting } from '../../../cli/testing/command.ts';

/**
 * Runs `akamu LINE`, which must exit with `code`. In the line, `@name` is a file in the CA's
 * directory. `text` is all the output on one line.
 */
export async function runOn(
  node: AkamuProcess,
  line: string,
  code = 0,
  context?: Partial<Context>,
): Promise<CommandRun & { readonly text: string }> {
  const words = line.split(' ').map((word) => word.replace(/^@/, `${node.caDirectory}/`));
  const run = await runExpecting(code, [...words, '--config', node.configFile], context);
  return { ...run, text: (run.out + run.err).replace(/\s+/g, ' ') };
}
