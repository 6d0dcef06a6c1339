// A company's root CA, which OpenSSL runs, and which certifies Akamu's intermediates.
// Its serial number is negative and its intermediates are constrained, as in some real PKIs.
// Invariant: its certificates are backdated. Otherwise all leaves of a run would start together.

import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { readCertificate } from './certificate.ts';
import type { Root } from './model.ts';
import type { Site } from './site.ts';

export const POLICY = 'certificatePolicies=1.3.6.1.4.1.32473.1';
const CONSTRAINTS = [
  'nameConstraints=critical,permitted;DNS:drill.test,permitted;DNS:localhost',
  POLICY,
  'policyConstraints=requireExplicitPolicy:0',
];
const CA_CONFIG = `[company]
certificate = company.pem
private_key = company.key
database = index
new_certs_dir = .
rand_serial = yes
default_md = sha256
preserve = yes
policy = policy
[policy]
commonName = supplied
`;
const ROOT_REQUEST = '-selfsign -in company.csr -extfile root-extensions';
const DAY_MS = 86_400_000;
const INTERMEDIATE_DAYS = 300;
/** Less than the ten years for which `akamu ca renew` signs. */
export const ROOT_DAYS = 2900;

export function createCompanyRoot(site: Site, canSignRoots: boolean): Root {
  const { safe } = site;
  const extensions = canSignRoots ? [] : ['basicConstraints=critical,CA:TRUE,pathlen:1'];
  safe.certify('company', { extensions });
  cpSync(safe.path('extensions'), safe.path('root-extensions'));
  reissueRoot(site);
  const command = 'x509 -in signed.pem -key company.key -preserve_dates -set_serial -0x51';
  safe.run(...command.split(' '), '-out', 'company.pem');
  return {
    certificate: readCertificate(readFileSync(safe.path('company.pem'))),
    isImported: true,
    canSignRoots,
    keyFile: safe.path('company.key'),
    passwordFile: undefined,
  };
}

/** Creates NAME.key and NAME.pem, and returns the certificate. */
export function createSelfSigned(site: Site, name: string): string {
  site.safe.certify(name);
  const request = `-selfsign -keyfile ${name}.key -in ${name}.csr -extfile extensions`;
  const pem = sign(site, request, inDays(ROOT_DAYS));
  writeFileSync(site.safe.path(`${name}.pem`), pem);
  return pem;
}

/** Another certificate of the root, with a new serial number. */
export function reissueRoot(site: Site, notAfterMs: number = inDays(ROOT_DAYS)): string {
  return sign(site, ROOT_REQUEST, notAfterMs);
}

/** Signs a request, and returns the command that imports the result. */
export function signRequest(site: Site, csr: string, notAfterMs?: number): string {
  const { safe } = site;
  certifyRequest(site, csr, notAfterMs);
  return `ca import ${safe.path('signed.pem')} --chain ${safe.path('company.pem')} --yes`;
}

/** Returns the intermediate. */
export function certifyRequest(
  site: Site,
  csr: string,
  notAfterMs: number = inDays(INTERMEDIATE_DAYS),
): string {
  const { safe, plainUrl } = site;
  const extensions = [...CONSTRAINTS, `crlDistributionPoints=URI:${plainUrl}/ca/default/root.crl`];
  writeFileSync(safe.path('request.csr'), csr);
  // This writes the extensions to a file, but cannot set the dates.
  safe.certify('signed', { by: 'company', csr: 'request.csr', extensions });
  return sign(site, '-in request.csr -extfile extensions', notAfterMs);
}

export function inDays(days: number): number {
  return Date.now() + days * DAY_MS;
}

/** In the form that `openssl ca` takes. */
export function opensslTime(ms: number): string {
  return `${new Date(ms).toISOString().replace(/\D/g, '').slice(2, 14)}Z`;
}

/** Writes signed.pem, and returns it. */
function sign({ safe }: Site, request: string, notAfterMs: number): string {
  const notBeforeMs = Math.min(Date.now(), notAfterMs) - DAY_MS;
  const dates = `-startdate ${opensslTime(notBeforeMs)} -enddate ${opensslTime(notAfterMs)}`;
  writeFileSync(safe.path('index'), '');
  writeFileSync(safe.path('ca.cnf'), CA_CONFIG);
  const command = `ca -batch -notext -config ca.cnf -name company ${request} ${dates}`;
  safe.run(...command.split(' '), '-out', 'signed.pem');
  return readFileSync(safe.path('signed.pem'), 'utf8');
}
