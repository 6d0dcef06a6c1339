// Release 0.3, as what it added to 0.2: commit aaf30c9, protocol 1. The sources are core/object,
// core/modules.ts and core/gossip/protocol.ts of that commit.

import { field } from '../../core/crdt/kind.ts';
import { count, list, object, optional, text, time } from '../../core/crdt/shape.ts';
import {
  type AkamuRelease,
  extended,
  type FieldChanges,
  releasedKind,
  withFields,
} from './description.ts';
import { hash } from './format-2.ts';
import { FORMAT_6 } from './format-6.ts';

const { first, last, opaque, set } = field;
const optionalText = optional(text);

const CHANGED_FIELDS: FieldChanges = {
  account: {
    eab: extended(
      FORMAT_6,
      'account',
      'eab',
      object({ grants: optional(list(text)), profile: optionalText }),
    ),
  },
  order: {
    made: extended(FORMAT_6, 'order', 'made', object({ grantedBy: optionalText })),
    csr: extended(
      FORMAT_6,
      'order',
      'csr',
      object({ spkiHash: optional(hash), keyType: optionalText }),
    ),
  },
  authorization: {
    made: extended(FORMAT_6, 'authorization', 'made', object({ grantedBy: optionalText })),
    failed: set,
  },
  certificate: {
    made: extended(
      FORMAT_6,
      'certificate',
      'made',
      object({ operator: optionalText, profile: optionalText }),
    ),
  },
  audit: { page: extended(FORMAT_6, 'audit', 'page', object({ page: count, first: count })) },
  eab: { replacement: last(text), listed: set },
  node: { announcement: opaque() },
  operator: { rank: opaque(text), cas: opaque(text) },
};

const SECRET_SHARE = releasedKind('secret-share', {
  fields: { sealed: first(text), confirmed: first(time) },
  required: ['sealed'],
  isUrgent: true,
});

export const PROTOCOL_1: AkamuRelease = {
  ...FORMAT_6,
  commit: 'aaf30c9',
  protocol: 1,
  kinds: [...withFields(FORMAT_6, CHANGED_FIELDS), SECRET_SHARE],
  spell: undefined,
  delta: { ...FORMAT_6.delta, protocol: true },
  commands: [
    ...FORMAT_6.commands,
    ...['issue-manually', 'preview-manually'],
    ...['rekey-members', 'rekey', 'confirm-secret', 'rekey-progress'],
  ],
  settings: [...FORMAT_6.settings, 'fingerprints'],
  exempt: {},
};
