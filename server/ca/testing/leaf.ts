// Issues a leaf from an opened CA, for tests that verify chains.

import { randomBytes, randomUUID } from 'node:crypto';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import type { CertificateAuthority } from '../ca.ts';

const key = generateCaKey('ec:P-256', randomBytes);

/** The leaf alone, in PEM. Ignores name constraints, as a thief of the key would. */
export function leafOf(
  ca: CertificateAuthority,
  name: Identifier = { type: 'dns', value: 'a.test' },
): string {
  const csr = toBase64Url(makeCsr({ key, names: [name] }));
  const about = { ca: ca.id, order: randomUUID(), identifiers: [name] };
  const result = ca.issueOwn({ ...about, csr, notBeforeMs: Date.now() - 60_000 });
  if (!result.ok) throw new Error(result.detail);
  return toPem('CERTIFICATE', Buffer.from(result.certificate.der, 'base64'));
}
