// Reads the system trust store.
// Node.js can do so itself from 22.15 on; earlier versions know only their bundled roots.

import { existsSync, readFileSync } from 'node:fs';
import * as tls from 'node:tls';

/** Where Debian, Red Hat, SUSE, and Alpine with the BSDs keep them. */
const FILES: readonly string[] = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** In PEM. Throws when there are none. */
export function systemRoots(): string {
  const { getCACertificates } = tls as { getCACertificates?: (type: string) => readonly string[] };
  const stored = getCACertificates?.('system') ?? [];
  const file = [process.env['SSL_CERT_FILE'] ?? '', ...FILES].find((each) => existsSync(each));
  if (file === undefined && getCACertificates === undefined) {
    throw new Error('no system trust store found on this machine');
  }
  // Node.js reads the store only once, so a CA that was added since then is only in the file.
  return [...stored, ...(file === undefined ? [] : [readFileSync(file, 'utf8')])].join('\n');
}
