// The JSON that the import routes return.

import { GAPS } from '../../../../core/features/revocation/coverage.ts';
import { LINE_STATUSES } from '../../../../core/features/revocation/index-lines.ts';
import * as s from '../../../api/schema.ts';
import { type Outcome, SKIP_REASONS } from './contract.ts';

const OUTCOMES = ['imported', 'known', ...Object.keys(SKIP_REASONS)] as readonly Outcome[];
const SERIAL = s.text('Serial number, in hex.');
const ISSUER = s.text('ID of the issuer.');

const RESULT = s.object('ImportResult', 'What happened to a certificate, a CRL or a CRL entry.', {
  outcome: s.choice(OUTCOMES, '`imported`, already `known`, or why it was skipped.'),
  revocation: s.optional(
    s.choice(OUTCOMES, 'The same for the revocation in a line of an archive.'),
  ),
  serial: s.optional(SERIAL),
  ca: s.optional(ISSUER),
  isHold: s.optional(s.flag('True for a hold, which an import makes a permanent revocation.')),
  detail: s.optional(s.text('Why it is invalid, or the name of the other issuer.')),
});

export const IMPORTED_CERTIFICATES = s.object(
  'ImportedCertificates',
  'The outcome of importing certificates.',
  { results: s.list(RESULT, 'One for each certificate, in order.') },
);

const PARENT_CRL = s.object('ImportedParentCrl', 'The outcome for the CRL of a parent CA.', {
  issuer: s.text("The parent's name."),
  imported: s.integer('Number of new entries.'),
  known: s.integer('Number of entries that were known.'),
  warnings: s.texts('What the operator must know about this CRL.'),
});

export const IMPORTED_CRL = s.object('ImportedCrl', 'The outcome of importing a CRL.', {
  results: s.list(RESULT, 'One for each entry from `offset` on, in order.'),
  next: s.nullable(s.integer('Send the CRL again with this `offset`. Null at the end.')),
  skipped: s.optional(RESULT),
  parent: s.optional(PARENT_CRL),
  ca: s.optional(ISSUER),
  isCurrent: s.optional(s.flag('False for an expired or delta CRL, which may omit revocations.')),
  hasHigherNumber: s.optional(s.flag("True if its CRL number exceeds that of Akamu's next CRL.")),
});

export const IMPORTED_INDEX = s.object('ImportedIndex', 'The outcome of importing index.txt.', {
  results: s.list(RESULT, 'One for each line, in order. A valid line that matches is `known`.'),
});

export const COVERAGE_ITEM = s.object('ImportCoverage', 'The evidence for a certificate.', {
  serial: SERIAL,
  ca: ISSUER,
  names: s.texts('Its common name and SANs, as lists show them.'),
  importedAt: s.text(
    'A timestamp that sorts in the order of the imports, and ends in the ID of the node.',
  ),
  asOfMs: s.optional(s.time('When its best CRL was signed')),
  gap: s.optional(s.choice(GAPS, 'Why no CRL covers it. Absent if it is covered or vouched for.')),
});

export const VOUCHED = s.object('Vouched', 'The outcome of vouching for certificates.', {
  ca: ISSUER,
  changed: s.flag('False if they were already vouched for.'),
});

export const INDEX_LINE_ITEM = s.object('IndexLine', 'A line of index.txt that was not applied.', {
  id: s.text('ID of the line.'),
  serial: SERIAL,
  ca: s.nullable(s.text('ID of the CA. Null if the import could not tell.')),
  subject: s.text('The subject, in OpenSSL notation.'),
  notAfterMs: s.time('When the certificate expires'),
  status: s.choice(LINE_STATUSES, 'The status in the file.'),
  certificate: s.choice(
    ['missing', 'other', 'valid'] as const,
    "What is stored with this serial number: nothing, another certificate, or the line's own.",
  ),
});

export const VOUCHED_LINES = s.object('VouchedLines', 'The outcome of vouching for lines.', {
  changed: s.integer('Number of lines that had not been vouched for.'),
});

export const REVOKED_SERIAL_ITEM = s.object(
  'RevokedSerial',
  'A revocation without its certificate.',
  {
    serial: SERIAL,
    ca: ISSUER,
    issuerKey: s.nullable(
      s.text("SHA-256 hash of the issuer's public key, in base64url. Null if its CA was removed."),
    ),
    revokedMs: s.time('When it was revoked'),
    reason: s.text('The revocation reason, by name.'),
  },
);

export type ImportResult = s.Infer<typeof RESULT>;
export type ParentCrlResult = s.Infer<typeof PARENT_CRL>;
export type CoverageItem = s.Infer<typeof COVERAGE_ITEM>;
export type RevokedSerial = s.Infer<typeof REVOKED_SERIAL_ITEM>;
export type IndexLineItem = s.Infer<typeof INDEX_LINE_ITEM>;
