// Reads a certificate's subject attribute by attribute, whatever string types it uses.
// Invariant: reading never leaves node:tls partly loaded.
// Never here: building names (io/pki/x509/name.ts).

import type { X509Certificate } from 'node:crypto';
// Import it first: `toLegacyObject` loads only part of node:tls, and the rest then never loads.
import 'node:tls';

/** Attributes by type, such as CN. A repeated attribute has a list of values. */
export function subjectParts(
  certificate: X509Certificate,
): Readonly<Record<string, string | readonly string[] | undefined>> {
  return { ...certificate.toLegacyObject().subject };
}
