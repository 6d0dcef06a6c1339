// Response schemas for certificates, revocation and recalls.

import {
  choice,
  download,
  flag,
  integer,
  list,
  type Members,
  nullable,
  object,
  optional,
  page,
  type Returns,
  type Schema,
  text,
  texts,
  time,
} from '../../../../api/schema.ts';
import { X509_MEMBERS } from '../../../ca/api/x509-schemas.ts';
import type { RecallItem } from '../../../revocation/queries.ts';
import type { Total } from '../../queries/certificate-total.ts';
import type { CertificateDetails, CertificateItem } from '../../queries/certificates.ts';
import type { WithRequester } from '../../queries/requesters.ts';
import { CERTIFICATE_STATES } from '../../queries/states.ts';
import { REQUESTER } from './accounts.ts';

const CERTIFICATE: Members<WithRequester<CertificateItem>> = {
  serial: text('Serial number, in lowercase hex.'),
  names: texts('SANs.'),
  state: choice(CERTIFICATE_STATES, 'Certificate state.'),
  issuedMs: time('Issue time'),
  notBeforeMs: time('Start of validity'),
  notAfterMs: time('Expiry'),
  account: text('ID of the account that ordered the certificate, or `manual`, or `server`.'),
  operator: optional(text('Name of the operator who issued the certificate manually.')),
  requester: optional(REQUESTER),
  ca: text('ID of the issuing CA. After a key change, a dot and a key tag follow the ID.'),
  revokedMs: nullable(time('Revocation time')),
  reason: nullable(text('Name of the revocation reason, such as `keyCompromise`.')),
  renewed: flag('True if later certificates of the same account cover all of its SANs.'),
};

const TOTAL = object<Total>('Total', 'Number of matches on all pages. Only with `total=true`.', {
  count: integer('Number of matches.'),
  isCapped: flag('True if counting stopped early, so there may be more.'),
});

export const CERTIFICATE_LIST: Returns = [
  page(object('Certificate', 'A certificate.', CERTIFICATE), { total: optional(TOTAL) }),
  download(
    'text/csv',
    'With `format=csv`: one row per certificate. The `Akamu-Truncated` header is `true` if there were more.',
  ),
];

export const CERTIFICATE_DETAILS: Schema = object<WithRequester<CertificateDetails>>(
  'CertificateDetails',
  'A certificate.',
  {
    ...CERTIFICATE,
    order: text('Order ID.'),
    profile: optional(text('The profile that the client requested, if any.')),
    key: text('SHA-256 hash of the public key (SPKI), in base64url.'),
    pem: text('The certificate in PEM format.'),
    x509: nullable(
      object('X509', 'The contents of a certificate.', X509_MEMBERS),
      'Null if the certificate cannot be parsed.',
    ),
  },
);

const REASON_CODE = integer('Revocation reason code (RFC 5280 §5.3.1).');

export const REVOKED_CERTIFICATE: Schema = object(
  'RevokedCertificate',
  'The certificate is revoked.',
  {
    serial: CERTIFICATE.serial,
    names: CERTIFICATE.names,
    status: choice(['revoked'], 'Certificate state.'),
    reason: REASON_CODE,
    revokedMs: CERTIFICATE.revokedMs,
    changed: flag('False if the certificate was already revoked and nothing changed.'),
  },
);

const IS_ENDING = optional(
  flag('True while an ended recall is still being cleared from its certificates.'),
);

const RECALL = object<RecallItem>('Recall', 'A forced renewal of a set of certificates.', {
  id: text('Recall name.'),
  atMs: time('Start time'),
  reason: REASON_CODE,
  explanationUrl: optional(text('URL that ACME clients show to their users.')),
  revokeMs: optional(time('When the certificates are revoked, even if not yet replaced')),
  revokesReplaced: optional(flag('True if each certificate is revoked after it is replaced.')),
  isOver: optional(flag('True if the recall has ended.')),
  isEnding: IS_ENDING,
  total: integer('Number of certificates in the recall.'),
  replaced: integer('Number of certificates replaced.'),
  revoked: integer('Number of certificates revoked.'),
  waiting: integer('Number of valid certificates that have not been replaced yet.'),
});

export const RECALLS: Schema = object('Recalls', 'All recalls.', {
  items: list(RECALL, 'Recalls, newest first.'),
});

export const STARTED_RECALL: Schema = object('StartedRecall', 'The certificates are recalled.', {
  changed: integer('Number of certificates that this request added or updated.'),
  current: integer(
    'Number of the given certificates that exist and are neither expired nor revoked.',
  ),
});

export const ENDED_RECALL: Schema = object('EndedRecall', 'The recall has ended.', {
  recall: text('Recall name.'),
  changed: integer('Number of certificates released from the recall so far.'),
  isEnding: IS_ENDING,
});
