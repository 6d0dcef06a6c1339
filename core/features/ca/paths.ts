// The paths of the CA's certificates and CRLs, under the public URL and on the plain-HTTP listener
// (`ca_listen_addr`). Certificates carry these URLs for years (RFC 5280 §4.2.1.13, §4.2.2.1).
// Invariant: a released path never changes.

/** No leading slash. `*` is a CA's id; paths without one are for the default CA. */
export const CA_PATHS = {
  crl: 'ca/crl',
  'crl-of': 'ca/*/crl',
  /** The CRLs of a CA's whole chain, PEM. */
  'crl-pem': 'ca/crl.pem',
  'crl-pem-of': 'ca/*/crl.pem',
  /** The issuing certificate, DER. */
  issuer: 'ca/issuer.cer',
  'issuer-of': 'ca/*/issuer.cer',
  /** The certificate of the issuing certificate's issuer, DER. */
  'parent-of': 'ca/*/parent.cer',
  /** The trust anchor, PEM and DER. */
  root: 'ca/root',
  /** Every root that the default CA's chains lead to, PEM. */
  roots: 'ca/roots',
  'root-der': 'ca/root.cer',
  'root-der-of': 'ca/*/root.cer',
  /** The trust anchor's CRL, DER. */
  'root-crl': 'ca/root.crl',
  'root-crl-of': 'ca/*/root.crl',
  /** The chain that follows a leaf, PEM. */
  chain: 'ca/chain',
  /** Whether a certificate is revoked, JSON; the second `*` is its serial number. */
  'status-of': 'ca/*/status/*',
  /** OCSP (RFC 6960) for all CAs. With GET, the request follows after a slash. */
  ocsp: 'ca/ocsp',
} as const;

/** The URL of a path for the CA `id`, as certificates refer to it. */
export function caUrl(base: string, name: keyof typeof CA_PATHS, id: string): string {
  return `${base}/${CA_PATHS[name].replace('*', id)}`;
}
