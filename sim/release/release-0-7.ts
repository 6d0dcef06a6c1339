// Release 0.7, as what it added to 0.6: commit 79d49ca, still protocol 4. The sources are the kinds
// and commands that core/modules.ts of that commit lists.

import { field } from '../../core/crdt/kind.ts';
import { flag, object, optional, text, time } from '../../core/crdt/shape.ts';
import { type AkamuRelease, type FieldChanges, releasedKind, withFields } from './description.ts';
import { serial } from './format-2.ts';
import { LOGIN_MEMBERS, PROTOCOL_4, SUBORDINATE_MEMBERS } from './protocol-4.ts';

const { first, last, opaque } = field;

const line = object({
  serial,
  subject: text,
  notAfterMs: time,
  revokedMs: optional(time),
  isHeld: flag,
  isMismatch: flag,
  ca: optional(text),
  addedMs: time,
});

const CHANGED_FIELDS: FieldChanges = {
  operator: { login: opaque(object({ ...LOGIN_MEMBERS, needsUserInfo: optional(flag) })) },
  'ca-subordinate': {
    made: first(object({ ...SUBORDINATE_MEMBERS, keepsNamesakes: optional(flag) })),
    successor: opaque(text),
  },
};

const INDEX_LINE = releasedKind('index-line', {
  fields: { line: last(line), vouched: last(text) },
  required: ['line'],
});

export const RELEASE_0_7: AkamuRelease = {
  ...PROTOCOL_4,
  commit: '79d49ca',
  kinds: [...withFields(PROTOCOL_4, CHANGED_FIELDS), INDEX_LINE],
  commands: [
    ...PROTOCOL_4.commands,
    ...['revoke-serial', 'note-index-lines', 'vouch-for-lines'],
    ...['replace-subordinate-ca', 'compare-entries', 'apply-entries'],
  ],
  settings: [...PROTOCOL_4.settings, 'held'],
  behaviours: ['journal-ancestry', 'single-node-digest', 'txt-answers'],
};
