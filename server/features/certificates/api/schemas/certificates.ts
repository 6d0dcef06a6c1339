// Response schemas for certificates.

import * as s from '../../../../api/schema.ts';
import { X509_MEMBERS } from '../../../ca/api/schemas.ts';
import { CERTIFICATE_STATES } from '../../queries/states.ts';
import { CLIENT, ENROLLED, ENROLLMENT, PERSON, REQUESTER, WORKLOAD } from './accounts.ts';

export const CERTIFICATE_RECALL = s.object(
  'CertificateRecall',
  'The recall of a certificate. Absent once the recall has ended, or the certificate is revoked or expired.',
  {
    id: s.text('Recall name.'),
    revokeMs: s.nullable(
      s.time('When the certificate will be revoked'),
      'Null if no time is set, or if it expires first.',
    ),
    awaitsReplacement: s.flag('True if replacing the certificate will schedule its revocation.'),
  },
);

export const CERTIFICATE_MEMBERS = {
  serial: s.text('Serial number, in lowercase hex.'),
  names: s.texts('SANs.'),
  commonNames: s.optional(s.texts('Common names in the subject of an imported certificate.')),
  isCa: s.optional(s.flag('True for the imported certificate of a subordinate CA.')),
  state: s.choice(
    CERTIFICATE_STATES,
    'Certificate state. It is `untrusted` if part of the chain that it was issued with is revoked, withdrawn or expired.',
  ),
  coverageGap: s.optional(
    s.text(
      'For a valid imported certificate that its old CA may have revoked: why no CRL covers it, in words. Absent from a search with `pem=true`.',
    ),
  ),
  issuedMs: s.time('Issue time'),
  notBeforeMs: s.time('Start of validity'),
  notAfterMs: s.time('Expiry'),
  account: s.text('ID of the account that ordered the certificate, or `manual`, or `server`.'),
  operator: s.optional(s.text('Name of the operator who issued the certificate manually.')),
  enrollment: ENROLLMENT,
  workload: WORKLOAD,
  person: PERSON,
  requester: s.optional(REQUESTER),
  ...CLIENT,
  ca: s.text('ID of the issuing CA. After a key change, a dot and a key tag follow the ID.'),
  key: s.text('SHA-256 hash of the public key (SPKI), in base64url.'),
  revokedMs: s.nullable(s.time('Revocation time')),
  reason: s.nullable(s.text('Name of the revocation reason, such as `keyCompromise`.')),
  renewed: s.flag(
    'True if later certificates of the same holder cover all of its names, or one was issued to renew it.',
  ),
  recall: s.optional(CERTIFICATE_RECALL),
};

const CONTENTS = {
  order: s.text('Order ID.'),
  profile: s.optional(s.text('The profile that the client requested, if any.')),
  pem: s.text('The certificate in PEM format.'),
};

export const TOTAL = s.object('Total', 'Number of matches on all pages. Only with `total=true`.', {
  count: s.integer('Number of matches.'),
  isCapped: s.flag('True if counting stopped early, so there may be more.'),
});

export const CERTIFICATE_ITEM = s.object('Certificate', 'A certificate.', {
  ...CERTIFICATE_MEMBERS,
  matchedName: s.optional(
    s.nullable(
      s.text('In a search by name, the whole name that it equals.'),
      'Null if only a part or a pattern matches.',
    ),
  ),
  order: s.optional(CONTENTS.order),
  profile: CONTENTS.profile,
  pem: s.optional(CONTENTS.pem),
});

const LOST_PERIOD = s.object('LostPeriod', 'When a restore may have lost certificates.', {
  fromMs: s.time('Start of the period, or 0 if unknown'),
  toMs: s.time('End of the period'),
  expiresMs: s.time('When the last of those certificates expires'),
});
export type LostPeriod = s.Infer<typeof LOST_PERIOD>;

export const CERTIFICATE_LIST = [
  s.page(CERTIFICATE_ITEM, {
    total: s.optional(TOTAL),
    lostPeriods: s.optional(s.list(LOST_PERIOD, 'What no search finds. Only on the first page.')),
    similarNames: s.optional(
      s.texts('Stored names that resemble `exactName`. Only with `suggest=true`.'),
    ),
  }),
  s.download(
    'text/csv',
    'With `format=csv`: one row per certificate. The `Akamu-Truncated` header is `true` if there were more.',
  ),
] as const;

export const CERTIFICATE_DETAILS = s.object('CertificateDetails', 'A certificate.', {
  ...CERTIFICATE_MEMBERS,
  ...CONTENTS,
  chainPem: s.optional(
    s.text('The certificate followed by the intermediates. Absent if this node has no such chain.'),
  ),
  revokedBy: s.optional(s.text('Who revoked it, if the caller can read that in the audit log.')),
  x509: s.nullable(
    s.object('X509', 'The contents of a certificate.', X509_MEMBERS),
    'Null if the certificate cannot be parsed.',
  ),
});

export const SAME_KEY = s.object(
  'SameKey',
  'For a certificate that was revoked for `keyCompromise`, the valid ones with its key, if any.',
  {
    items: s.list(CERTIFICATE_ITEM, 'Latest expiry first.'),
    isCapped: s.flag('True if there are more than those listed.'),
    command: s.text('The command that revokes them all.'),
  },
);

export const SAME_HOLDER = s.object('SameHolder', "The holder's other valid certificates.", {
  items: s.list(
    s.object('OtherCertificate', 'A certificate that is neither expired nor revoked.', {
      serial: CERTIFICATE_MEMBERS.serial,
      notAfterMs: CERTIFICATE_MEMBERS.notAfterMs,
      isNewer: s.flag('True if it was issued after the certificate in the request.'),
    }),
    'Oldest first.',
  ),
  isCapped: s.flag('True if there are more than those listed.'),
  sharedName: s.optional(
    s.text(
      'The common name, if a valid certificate that is not listed has that name too. Only for imported and manual certificates.',
    ),
  ),
  sameKey: s.optional(SAME_KEY),
  accounts: s.optional(
    s.texts("For a token or a login: its subject's account ID for each profile."),
  ),
  ...ENROLLED,
});
