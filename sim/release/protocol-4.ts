// Release 0.6, as what it added to 0.5: commit a4f75a7, protocol 4. The sources are the kinds and
// commands that core/modules.ts of that commit lists.

import { isTimestamp } from '../../core/crdt/hlc.ts';
import { field } from '../../core/crdt/kind.ts';
import {
  count,
  flag,
  list,
  matching,
  object,
  optional,
  text,
  time,
} from '../../core/crdt/shape.ts';
import { type AkamuRelease, type FieldChanges, releasedKind, withFields } from './description.ts';
import { hash } from './format-2.ts';
import { PROTOCOL_3 } from './protocol-3.ts';

const { first, opaque } = field;
const crlNumber = matching(/^\d{1,49}$/);
const serials = list(matching(/^[0-9a-f]{2,40}$/));

export const LOGIN_MEMBERS = {
  atMs: time,
  clientId: text,
  subject: text,
  isPairwise: flag,
  stableId: optional(text),
  address: optional(text),
  claim: text,
  values: list(text),
};

const crl = object({
  thisUpdateMs: time,
  nextUpdateMs: optional(time),
  number: crlNumber,
  scope: object({
    names: optional(list(hash)),
    only: optional(matching(/^(?:leaves|cas|attributes)$/)),
    reasons: optional(list(count)),
  }),
  baseNumber: optional(crlNumber),
  namesDelta: flag,
  holds: serials,
  releases: serials,
});

const evidence = object({
  ca: text,
  addedMs: time,
  crl: optional(crl),
  vouchedUpTo: optional(isTimestamp),
});

export const SUBORDINATE_MEMBERS = {
  parent: hash,
  serial: text,
  key: hash,
  subject: text,
  notAfterMs: time,
  pem: text,
  atMs: time,
};

const ADDED_FIELDS: FieldChanges = {
  node: { missing: opaque() },
  operator: { login: opaque(object(LOGIN_MEMBERS)) },
};

const ADDED_KINDS = [
  releasedKind('import-evidence', { fields: { made: first(evidence) }, required: ['made'] }),
  releasedKind('ca-subordinate', {
    fields: { made: first(object(SUBORDINATE_MEMBERS)) },
    required: ['made'],
    isUrgent: true,
  }),
];

export const PROTOCOL_4: AkamuRelease = {
  ...PROTOCOL_3,
  commit: 'a4f75a7',
  protocol: 4,
  kinds: [...withFields(PROTOCOL_3, ADDED_FIELDS), ...ADDED_KINDS],
  commands: [
    ...PROTOCOL_3.commands,
    ...['resolve-manually', 'add-crl-evidence', 'vouch'],
    ...['check-subordinate-ca', 'add-subordinate-ca'],
    ...['stop-waiting', 'confirm-clock', 'sync'],
  ],
};
