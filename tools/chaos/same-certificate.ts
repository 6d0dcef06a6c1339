// Whether two downloads are the same certificate. Two nodes may independently sign the same order
// and CSR. Only one signature is kept, but a client may see the other first.
// Invariant: the signed part is byte-identical, and so is the rest of the chain.

import { parseCertificate } from '../../io/pki/x509/certificate.ts';

const END = '-----END CERTIFICATE-----\n';
const BEGIN = /^-----BEGIN CERTIFICATE-----\n/;

/** PEM chains that differ, if at all, in the signature of their first certificate. */
export function isSameCertificate(one: string, other: string): boolean {
  if (one === other) return true;
  const [a, chainOfA] = parts(one);
  const [b, chainOfB] = parts(other);
  return chainOfA === chainOfB && Buffer.compare(signedPart(a), signedPart(b)) === 0;
}

function parts(pem: string): readonly [first: string, chain: string] {
  const end = pem.indexOf(END);
  return [pem.slice(0, end), pem.slice(end)];
}

function signedPart(pem: string): Uint8Array {
  const der = Buffer.from(pem.replace(BEGIN, ''), 'base64');
  return parseCertificate(new Uint8Array(der)).tbs;
}
