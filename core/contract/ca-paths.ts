// Where the CA's certificates and revocation lists are found, below the public URL and on the
// plain-HTTP listener (`ca_listen_addr`) alike. Certificates carry these addresses for years (RFC
// 5280 §4.2.1.13, §4.2.2.1). Invariant: a path that was released stays.

/** Without a leading slash; `*` stands for the id of a CA, and without one it is the default CA. */
export const CA_PATHS = {
  crl: 'ca/crl',
  'crl-of': 'ca/*/crl',
  /** The certificate that issues, DER. */
  issuer: 'ca/issuer.cer',
  'issuer-of': 'ca/*/issuer.cer',
  /** The trust anchor, PEM and DER. */
  root: 'ca/root',
  'root-der': 'ca/root.cer',
  'root-der-of': 'ca/*/root.cer',
  /** The revocation list of the trust anchor, DER. */
  'root-crl': 'ca/root.crl',
  'root-crl-of': 'ca/*/root.crl',
  /** What follows a leaf, PEM. */
  chain: 'ca/chain',
  /** Whether a certificate is revoked, JSON; the second `*` is its serial number. */
  'status-of': 'ca/*/status/*',
  /** The same, signed (RFC 6960), for the certificates of all CAs; a request by GET follows a slash. */
  ocsp: 'ca/ocsp',
} as const;

/** The address of what a certificate of the CA `id` refers to. */
export function caUrl(base: string, name: keyof typeof CA_PATHS, id: string): string {
  return `${base}/${CA_PATHS[name].replace('*', id)}`;
}
