// The steps that import what another program has signed with the CA's key (docs/topics/migration.md).

import { writeFileSync } from 'node:fs';
import { type Certificate, isRoot, readCertificate } from '../certificate.ts';
import { opensslTime, POLICY } from '../company.ts';
import type { Model } from '../model.ts';
import { KEY_FILE } from '../node.ts';
import type { Context, Step } from './step.ts';

const LEAF_EXTENSIONS = [
  'basicConstraints=critical,CA:FALSE',
  'keyUsage=critical,digitalSignature',
  POLICY,
];
/** It names the issuer's certificate by serial number, so no other one for that key will do. */
const PINNED_ISSUER = 'authorityKeyIdentifier=keyid,issuer:always';
const CRL_CONFIG = `[old]
certificate = old-ca.pem
private_key = old-ca.key
database = old-index
default_md = sha256
default_crl_days = 7
`;

export const IMPORT_STEPS: readonly Step[] = [
  {
    name: 'import from OpenSSL',
    weight: 2,
    isHarmless: true,
    isPossible: hasExportableKey,
    run: (context) => importSigned(context, []),
  },
  {
    name: 'import from easy-rsa',
    weight: 3,
    isHarmless: true,
    isPossible: hasExportableKey,
    run: (context) => importSigned(context, [PINNED_ISSUER]),
  },
];

function hasExportableKey({ hasFirstKey, isHalted, protection }: Model): boolean {
  return hasFirstKey && !isHalted && !protection.isInToken;
}

/** A valid certificate, a revoked one, and a CRL that also lists one which is not imported. */
async function importSigned(context: Context, extensions: readonly string[]): Promise<void> {
  const { model, site, node } = context;
  const { safe } = site;
  const { issuer, root } = model.hierarchy;
  const { passwordFile } = model.protection;
  const password = passwordFile ? ['-passin', `file:${passwordFile}`] : [];
  safe.run('pkey', '-in', node.path(KEY_FILE), ...password, '-out', 'old-ca.key');
  writeFileSync(safe.path('old-ca.pem'), issuer.pem);
  const sign = (): Certificate => {
    const name = `${site.uniqueName('imported')}.drill.test`;
    const all = [...LEAF_EXTENSIONS, `subjectAltName=DNS:${name}`, ...extensions];
    const leaf = readCertificate(safe.certify(name, { by: 'old-ca', days: 60, extensions: all }));
    if (isRoot(issuer)) model.addPath([leaf], { ...root, certificate: issuer });
    else model.addPath([leaf, issuer], root);
    return leaf;
  };
  const valid = sign();
  const revoked = sign();
  const missing = sign();
  writeFileSync(safe.path('export.pem'), valid.pem + revoked.pem);
  signCrl(context, [revoked, missing]);
  await node.run(`cert import ${safe.path('export.pem')} ${safe.path('export.crl')}`);
  for (const { serial } of [revoked, missing]) model.revoke(serial);
  model.stored.delete(`certificate ${missing.serial}`);
}

function signCrl({ site: { safe } }: Context, revoked: readonly Certificate[]): void {
  const lines = revoked.map(({ serial, name, notAfterMs }) => {
    const times = [notAfterMs, Date.now()].map(opensslTime);
    const fields = ['R', ...times, serial.toUpperCase(), 'unknown'];
    return `${fields.join('\t')}\t/CN=${name}\n`;
  });
  writeFileSync(safe.path('old-index'), lines.join(''));
  writeFileSync(safe.path('old.cnf'), CRL_CONFIG);
  safe.run(...'ca -config old.cnf -name old -gencrl -out export.crl'.split(' '));
}
