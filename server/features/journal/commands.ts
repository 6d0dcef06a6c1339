// The commands that deal with lost data, and with the withdrawals that the journal keeps in force.

import { type Command, lazy } from '../../cli/command.ts';
import { JSON_OPTION, LOCAL_OPTIONS, SERVER_OPTIONS, YES } from '../../cli/options.ts';

export const JOURNAL_COMMANDS: readonly Command[] = [
  {
    words: ['node', 'accept-loss'],
    summary: "Accept that a node's database has lost data.",
    details: [
      'Shows which period the database lost when it was restored or replaced, and stops reporting',
      'it, or that its journal was missing or damaged. Other nodes stop reporting the same loss.',
      'Whatever the journal has reapplied, such as revocations, stays in force.',
    ],
    options: [
      ...SERVER_OPTIONS,
      { name: 'dry-run', doc: 'Only show what was lost.' },
      YES,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./accept-loss.ts')).acceptLoss),
  },
  {
    words: ['journal', 'held'],
    summary: 'List, apply or discard the withdrawals that a node holds.',
    details: [
      'A node holds the revocations and other withdrawals of a journal that may come from a',
      'rehearsal. They are on no CRL, and reach no other node, until you apply them.',
    ],
    argument: { name: 'ID', isOptional: true, doc: "A held journal's ID. Default: all of them." },
    options: [
      ...SERVER_OPTIONS,
      { name: 'apply', doc: 'Apply them permanently, except for removals of current members.' },
      { name: 'discard', doc: 'Stop holding them, without applying them. The file stays.' },
      YES,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./held-command.ts')).settleHeld),
  },
  {
    words: ['journal', 'forget'],
    summary: 'Let a restore undo revocations and other removals of access.',
    details: [
      "Use this to undo a thief's work. Run it after the restore, before you start the node. It",
      'lists what the start would reapply from the journal, and removes that. A revoked CA key',
      'stays revoked, and the admin API still requires a token.',
      "A certificate that is missing from the restored database may be the thief's own, so it",
      'stays revoked, and its key stays blocked. To forget such a revocation too,',
      'select it by serial number or by period. Each run replaces the one before.',
    ],
    options: [
      ...LOCAL_OPTIONS,
      {
        name: 'serial',
        value: 'SERIAL',
        isList: true,
        doc: 'Also forget the revocation of this missing certificate. May be repeated.',
      },
      {
        name: 'since',
        value: 'DATE',
        doc: 'Also forget those revoked at or after this UTC date or time, such as 2027-01-31T12:00Z.',
      },
      { name: 'until', value: 'DATE', doc: 'End that period just before this UTC date or time.' },
      { name: 'dry-run', doc: 'Only list what would be forgotten.' },
      YES,
      JSON_OPTION,
    ],
    run: lazy(async () => (await import('./forget-command.ts')).forgetWithdrawals),
  },
];
