// Release 0.4, as what it added to 0.3: commit 84fd95a, protocol 2. The sources are
// core/features/ca/records.ts, core/crdt/delta.ts and core/modules.ts of that commit.

import { field } from '../../core/crdt/kind.ts';
import { count, flag, list, object, optional, text, time } from '../../core/crdt/shape.ts';
import { type AkamuRelease, type FieldChanges, releasedKind, withFields } from './description.ts';
import { hash, cursor as plainCursor } from './format-2.ts';
import { PROTOCOL_1 } from './protocol-1.ts';

const { first, max, opaque, set } = field;
const action = first(object({ atMs: time, by: optional(text), node: optional(text) }));
const change = { ca: text, key: hash, number: count, atMs: time };
const certificate = { parent: hash, serial: text };
const path = list(object(certificate));

const ADDED_FIELDS: FieldChanges = {
  node: { aliases: opaque() },
  'ca-file': { withdrawn: action },
};

const ADDED_KINDS = [
  releasedKind('ca-issuer', {
    fields: {
      made: first(
        object({ ...change, delayMs: count, local: optional(object({ secretGeneration: count })) }),
      ),
      holders: set,
      distributed: first(time),
      added: action,
      withdrawn: action,
    },
    required: ['made'],
    isUrgent: true,
  }),
  releasedKind('ca-chain', {
    fields: {
      made: first(object({ ...change, notAfterMs: time, isRenewal: flag, path, own: path })),
      added: action,
      withdrawn: action,
    },
    required: ['made'],
    isUrgent: true,
  }),
  releasedKind('ca-revocation', {
    fields: { made: first(object({ ...certificate, atMs: time, reason: count })) },
    required: ['made'],
    isUrgent: true,
  }),
  releasedKind('watermark', { fields: { position: max }, required: ['position'], isUrgent: true }),
];

const checkpoint = { origin: true, revision: true, sent: true, total: true } as const;
const cursor = { ...plainCursor, checkpoint };

export const PROTOCOL_2: AkamuRelease = {
  ...PROTOCOL_1,
  commit: '84fd95a',
  protocol: 2,
  kinds: [...withFields(PROTOCOL_1, ADDED_FIELDS), ...ADDED_KINDS],
  request: { ...PROTOCOL_1.request, cursor, repair: { kind: true, width: true, keys: true } },
  delta: {
    ...PROTOCOL_1.delta,
    since: cursor,
    next: cursor,
    repair: { kind: true, cells: true, count: true },
    now: true,
    reverse: true,
  },
  commands: [
    ...PROTOCOL_1.commands,
    ...['add-ca-records', 'withdraw-from-ca', 'hold-ca-key'],
    ...['retention-status', 'prune'],
  ],
  settings: [...PROTOCOL_1.settings, 'retentionMs', 'label'],
};
