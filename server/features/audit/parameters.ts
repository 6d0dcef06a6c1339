// The filters that the audit log's route shares with `akamu audit list`.
// Invariant: every command loads this file, so it imports only small tables.

import { optionalText } from '../../api/shape.ts';

const EVENT_TYPES = [
  'certificate',
  'account',
  'denied',
  'eab',
  'operator',
  'login',
  'ca',
  'node',
] as const;

export type EventType = (typeof EVENT_TYPES)[number];

const DATE = { value: 'DATE' };

export const AUDIT_FILTERS = {
  node: optionalText('ID', 'Filter by the ID of the node that wrote the entry.', {
    value: 'ID',
    doc: 'Only entries written by this node (name, ID or ID prefix).',
  }),
  since: optionalText('2027-01-31', 'Only entries since this UTC date or time.', DATE),
  until: optionalText('2027-02-01', 'Only entries before this UTC date or time.', DATE),
  actor: optionalText('jane', 'Only actions of this operator, account ID or IP address.', {
    value: 'ACTOR',
  }),
  type: {
    ...optionalText('certificate', `Only events of this type: ${EVENT_TYPES.join(', ')}.`, {
      value: 'TYPE',
    }),
    choices: EVENT_TYPES,
  },
  chain: {
    ...optionalText('operators', 'Only events of operators (and nodes), or of clients.', {
      value: 'CHAIN',
    }),
    choices: ['operators', 'clients'] as const,
  },
};
