// A company's root CA, which OpenSSL runs, and which certifies Akamu's intermediates.
// Its serial number is negative and its intermediates are constrained, as in some real PKIs.

import { writeFileSync } from 'node:fs';
import { readCertificate } from './certificate.ts';
import type { Root } from './model.ts';
import type { Site } from './site.ts';

const CONSTRAINTS = [
  'nameConstraints=critical,permitted;DNS:drill.test,permitted;DNS:localhost',
  'certificatePolicies=1.3.6.1.4.1.32473.1',
  'policyConstraints=requireExplicitPolicy:0',
];
const CA_CONFIG = `[company]
certificate = company.pem
private_key = company.key
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
policy = policy
[policy]
commonName = supplied
`;
/** Less than the ten years for which `akamu ca renew` signs. */
export const ROOT_DAYS = 2900;

export function createCompanyRoot({ safe }: Site, canSignRoots: boolean): Root {
  const extensions = canSignRoots ? [] : ['basicConstraints=critical,CA:TRUE,pathlen:1'];
  const pem = safe.certify('company', { days: ROOT_DAYS, serial: '-0x51', extensions });
  return {
    certificate: readCertificate(pem),
    isImported: true,
    canSignRoots,
    keyFile: safe.path('company.key'),
    passwordFile: undefined,
  };
}

/** Signs a request, and returns the command that imports the result. */
export function signRequest({ safe, baseUrl }: Site, csr: string, days = 300): string {
  const extensions = [...CONSTRAINTS, `crlDistributionPoints=URI:${baseUrl}/ca/default/root.crl`];
  writeFileSync(safe.path('request.csr'), csr);
  safe.certify('signed', { by: 'company', csr: 'request.csr', days, extensions });
  return `ca import ${safe.path('signed.pem')} --chain ${safe.path('company.pem')}`;
}

/** Like `signRequest`, for less than a day, which only `openssl ca` can do. */
export function signBriefly(site: Site, csr: string, notAfterMs: number): string {
  const { safe } = site;
  // This also writes the request and its extensions.
  const line = signRequest(site, csr);
  const end = new Date(notAfterMs).toISOString().replace(/\D/g, '').slice(0, 14);
  writeFileSync(safe.path('index'), '');
  writeFileSync(safe.path('ca.cnf'), CA_CONFIG);
  const command = `ca -batch -config ca.cnf -name company -in request.csr -extfile extensions -enddate ${end}Z`;
  safe.run(...command.split(' '), '-out', 'signed.pem');
  return line;
}
