// The table of all `akamu` commands, from the list of features.
// Invariant: no command's words equal, or are a prefix of, another's. An option means the same in
// every command, since it may come before the command.

import type { Command, Context } from './cli/command.ts';
import { builtInCommands } from './cli/commands.ts';
import type { PreviewCa } from './features/ca/cli/chain-plan.ts';
import { FEATURES } from './features.ts';

/** The sections of the help, with their commands' names or first words. The rest come last. */
const GROUPS = Object.entries({
  'Get started': ['init', 'ca create', 'serve', 'service', 'status'],
  'Manage certificates and clients': [
    'cert',
    'revoke',
    'eab',
    'account',
    'order',
    'recall',
    'stats',
  ],
  'Run a node': ['config', 'reload', 'backup', 'restore', 'journal', 'ready', 'notify'],
  'Run a cluster': ['cluster', 'node'],
  'Manage keys and access': ['ca', 'operator', 'audit'],
});
const ORDER = GROUPS.flatMap(([, heads]) => heads);

export const COMMANDS: readonly Command[] = [
  ...FEATURES.flatMap(({ commands = [] }) => commands),
  ...builtInCommands(() => COMMANDS),
]
  .map(withGroup)
  .sort((left, right) => rank(left) - rank(right));

/** Loaded on demand: the key code takes longer to load than simple commands take to run. */
export const hostProof: Context['hostProof'] = async (config, request) => {
  return (await import('./features/ca/host-key.ts')).proofFor(config, request);
};

function rank({ words }: Command): number {
  const index = ORDER.findIndex((head) => head === words[0] || head === words.join(' '));
  return index === -1 ? ORDER.length : index;
}

function withGroup(command: Command): Command {
  const [group] = GROUPS.find(([, heads]) => heads.includes(ORDER[rank(command)]!)) ?? [];
  return group === undefined ? command : { ...command, group };
}

export const previewCa: PreviewCa = async (...change) => {
  return (await import('./features/verification/preview.ts')).previewCaFiles(...change);
};
