// Reads the system trust store.

import { existsSync, readFileSync } from 'node:fs';
import { getCACertificates } from 'node:tls';

/** Where Debian, Red Hat, SUSE, and Alpine with the BSDs keep them. */
const FILES: readonly string[] = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];

/** In PEM. Throws if there are none, because TLS would take an empty list to mean its bundled roots. */
export function systemRoots(): string {
  const stored = getCACertificates('system');
  const file = [process.env['SSL_CERT_FILE'] ?? '', ...FILES].find((each) => existsSync(each));
  // Node.js reads the store only once, so a CA that was added since then is only in the file.
  const pem = [...stored, ...(file === undefined ? [] : [readFileSync(file, 'utf8')])].join('\n');
  if (pem === '') throw new Error('no system trust store found on this machine');
  return pem;
}
