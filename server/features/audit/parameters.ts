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

export const AUDIT_FILTERS = {
  until: optionalText('2027-02-01', 'Only entries before this UTC date or time.', {
    value: 'DATE',
  }),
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
