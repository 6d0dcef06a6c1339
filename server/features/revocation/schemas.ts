// Response schemas for revocations and recalls.

import * as s from '../../api/schema.ts';
import { ENROLLED } from '../certificates/api/schemas/accounts.ts';
import { CERTIFICATE_MEMBERS, SAME_KEY } from '../certificates/api/schemas/certificates.ts';

const REASON_CODE = s.integer('Revocation reason code (RFC 5280 §5.3.1).');

export const REVOKED_CERTIFICATE = s.object('RevokedCertificate', 'The certificate is revoked.', {
  serial: CERTIFICATE_MEMBERS.serial,
  names: CERTIFICATE_MEMBERS.names,
  commonNames: CERTIFICATE_MEMBERS.commonNames,
  isCa: CERTIFICATE_MEMBERS.isCa,
  status: s.choice(['revoked'], 'Certificate state.'),
  reason: REASON_CODE,
  revokedMs: CERTIFICATE_MEMBERS.revokedMs,
  withoutCertificate: s.optional(
    s.flag(
      'True if the certificate is not stored. `names` then has its subject in index.txt, if any.',
    ),
  ),
  changed: s.flag('False if the certificate was already revoked and nothing changed.'),
  sameKey: s.optional(s.nullable(SAME_KEY, 'Null if there are none. Absent if the search failed.')),
  ...ENROLLED,
});

const IS_ENDING = s.optional(
  s.flag('True while an ended recall is still being cleared from its certificates.'),
);

const RECALL = s.object('Recall', 'A forced renewal of a set of certificates.', {
  id: s.text('Recall name.'),
  atMs: s.time('Start time'),
  reason: REASON_CODE,
  explanationUrl: s.optional(s.text('URL that ACME clients show to their users.')),
  revokeMs: s.optional(s.time('When the next certificates are revoked, even if not yet replaced')),
  revokesReplaced: s.optional(s.flag('True if each certificate is revoked after it is replaced.')),
  isOver: s.optional(s.flag('True if the recall has ended.')),
  isEnding: IS_ENDING,
  total: s.integer('Number of certificates in the recall.'),
  replaced: s.integer('Number of certificates replaced.'),
  revoked: s.integer('Number of certificates revoked.'),
  valid: s.integer('Number of certificates that are neither expired nor revoked.'),
  waiting: s.integer('Number of valid certificates that have not been replaced yet.'),
});

export const RECALLS = s.object('Recalls', 'All recalls.', {
  items: s.list(RECALL, 'Recalls, newest first.'),
});

export const STARTED_RECALL = s.object('StartedRecall', 'The certificates are recalled.', {
  changed: s.integer('Number of certificates that this request added or updated.'),
  current: s.integer(
    'Number of the given certificates that exist and are neither expired nor revoked.',
  ),
  unlisted: s.optional(
    s.object('Unlisted', 'Set if the recall will revoke certificates that no CRL would list.', {
      count: s.integer('Number of such certificates in this request.'),
      cause: s.text('Why this node has no CRL for the first of them.'),
      fix: s.text('What to do about it.'),
    }),
  ),
});

export const ENDED_RECALL = s.object('EndedRecall', 'The recall has ended.', {
  recall: s.text('Recall name.'),
  changed: s.integer('Number of certificates released from the recall so far.'),
  isEnding: IS_ENDING,
});
