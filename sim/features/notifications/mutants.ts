// Defects in the decisions of the recall and notification jobs.

import type { Command } from '../../../core/modules.ts';
import { type Damage, type Mutant, onInput } from '../../mutants/mutant.ts';

const options = { jobsPerHour: 7200 };

export const JOBS: readonly Mutant[] = [
  {
    name: 'a recall revokes an hour early',
    what: 'deadlines and the grace period after a replacement are cut short',
    catchers: ['recalls'],
    seeds: 3,
    options,
    build: onCommand('advance-recalls', ({ atMs }) => ({ atMs: atMs + 3_600_000 })),
  },
  {
    name: 'a recalled certificate needs no successor',
    what: 'every recalled certificate counts as replaced',
    catchers: ['recalls'],
    seeds: 2,
    options,
    build: onCommand('advance-recalls', ({ serials }) => ({ replaced: serials })),
  },
  {
    name: 'a notification is sent at every check',
    what: 'the record of sent notifications is looked up under the wrong ID',
    catchers: ['notifications'],
    seeds: 2,
    options,
    build: onCommand('due-notices', () => ({ way: 'other' })),
  },
];

function onCommand<K extends Command['kind'], C extends Extract<Command, { readonly kind: K }>>(
  kind: K,
  edit: (command: C) => Partial<Extract<Command, { readonly kind: K }>>,
): Damage {
  return onInput((input) => {
    if (input.kind !== 'command' || input.command.kind !== kind) return input;
    return { ...input, command: { ...input.command, ...edit(input.command as C) } };
  });
}
