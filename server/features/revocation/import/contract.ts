// What the import routes and their command share: size limits, and the reasons to skip something.

/** In DER. With its names, a certificate must fit one field of a record. */
export const MAX_CERTIFICATE_BYTES = 32 * 1024;
export const MAX_NAMES = 500;
/** A certificate as PEM, or as a line of an archive. */
export const MAX_ITEM_LENGTH = 128 * 1024;
/** A batch must fit one gossip delta beside other writes, or its push is partial and repeated. */
export const BATCH_ITEMS = 400;
/** A line of index.txt. */
export const MAX_LINE_LENGTH = 16 * 1024;
/** In DER: about 300,000 entries. */
export const MAX_CRL_BYTES = 16 * 1024 * 1024;
/** The released holds of one CRL. */
export const MAX_RELEASED = 300_000;
/** Enough for such a CRL as PEM. */
export const MAX_TEXT_LENGTH = 1.5 * MAX_CRL_BYTES;

export const SKIP_REASONS = {
  'other-issuer': 'signed by another issuer',
  'untrusted-issuer': 'signed by a key that is revoked, withdrawn or not on this node',
  expired: 'expired',
  'ca-certificate': "this CA's own certificate, or that of another CA under its parent",
  'serial-taken': 'another certificate has this serial number',
  released: 'a hold that the old CA has released',
  refused: "a parent's CRL that an import cannot apply",
  'parent-index': 'it belongs to a parent CA',
  unmatched: 'no certificate has this serial number',
  mismatch: 'the certificate with this serial number does not match',
  invalid: 'malformed or unsupported',
} as const;

export type SkipReason = keyof typeof SKIP_REASONS;
export type Outcome = 'imported' | 'known' | SkipReason;

/** What is stored under the serial number of an unapplied line of index.txt. */
const LINE_CERTIFICATES = {
  missing: 'no certificate',
  other: 'serial number taken',
  valid: 'valid here',
} as const;

export function lineProblem(line: {
  readonly status: string;
  readonly certificate: keyof typeof LINE_CERTIFICATES;
}): string {
  const problem = LINE_CERTIFICATES[line.certificate];
  return line.status === 'valid' ? problem : `${line.status}, but ${problem}`;
}
