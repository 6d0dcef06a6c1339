// The table of all `akamu` commands, from the list of features.
// Invariant: no command's words equal, or are a prefix of, another's. An option means the same in
// every command, since it may come before the command.

import type { Command, Context } from './cli/command.ts';
import { builtInCommands } from './cli/commands.ts';
import { FEATURES } from './features.ts';
import { COMMAND_ORDER, inOrder } from './order.ts';

export const COMMANDS: readonly Command[] = inOrder(
  COMMAND_ORDER,
  [...builtInCommands(() => COMMANDS), ...FEATURES.flatMap(({ commands = [] }) => commands)],
  ({ words }) => words[0]!,
);

/** Loaded on demand: the key code takes longer to load than simple commands take to run. */
export const hostProof: Context['hostProof'] = async (config, request) => {
  return (await import('./features/ca/host-key.ts')).proofFor(config, request);
};
