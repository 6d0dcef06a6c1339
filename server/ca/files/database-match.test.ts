// Which files are accepted as the CA that a database was used with.

import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { signCertificate } from '../../../io/pki/x509/certificate.ts';
import { type Issuer as AnyIssuer, makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { type CaKey, generateCaKey } from '../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { CertificateAuthority } from '../ca.ts';
import { type AuthorityConfig, CaError, caPaths } from '../config.ts';
import { planIntermediate, planRoot } from '../profile.ts';
import { openCa } from '../testing/open-ca.ts';
import { requireSame, requireUnused } from './database-match.ts';
import { loadIfPresent } from './open.ts';

type Issuer = AnyIssuer<CaKey>;

const NOW_MS = Date.UTC(2026, 8, 1);
const random = (length: number): Uint8Array => crypto.getRandomValues(new Uint8Array(length));

const newKey = (): CaKey => generateCaKey('ec:P-256', random);

function configure(
  files: { key?: CaKey; cert?: readonly Issuer[]; root?: Issuer } = {},
): AuthorityConfig {
  const directory = tempDir();
  const [keyFile, certFile] = [join(directory, 'key.pem'), join(directory, 'cert.pem')];
  if (files.key) writeFileSync(keyFile, files.key.toPem(), { mode: 0o600 });
  if (files.cert) writeFileSync(certFile, files.cert.map(pemOf).join(''));
  if (files.root) {
    writeFileSync(join(directory, 'root.pem'), pemOf(files.root));
    writeFileSync(join(directory, 'root-key.pem'), files.root.key.toPem(), { mode: 0o600 });
  }
  const names = { id: 'default', commonName: 'Test CA', keyType: 'ec:P-256' } as const;
  return { ...names, keyFile, certFile, validityDays: 90, caValidityYears: 10 };
}

function pemOf({ certificate }: Issuer): string {
  return toPem('CERTIFICATE', certificate.der);
}

function partsOf(key: CaKey, commonName: string): Parameters<typeof planRoot>[0] {
  return {
    serial: random(16).map((byte) => byte | 1),
    subject: encodeName({ commonName }),
    notBeforeMs: NOW_MS - DAY_MS,
    notAfterMs: NOW_MS + 1000 * DAY_MS,
    publicKey: key.publicKey,
  };
}

function newRoot(key: CaKey = newKey()): Issuer {
  return makeIssuer(key, signCertificate(planRoot(partsOf(key, 'Root')), key));
}

function issuingUnder(root: Issuer, key: CaKey = newKey()): Issuer {
  return makeIssuer(key, signCertificate(planIntermediate(partsOf(key, 'CA'), root), root.key));
}

type Used = Pick<CertificateAuthority, 'keyIds'>;

/** Opens the CA or else creates it, for a database that was used with `used`. */
function open(config: AuthorityConfig, used?: Used): CertificateAuthority {
  const known = used && { database: 'my.db', keyIds: used.keyIds };
  const paths = caPaths(config);
  const files = loadIfPresent(paths, NOW_MS);
  if (files === undefined) requireUnused(known, config.id, paths);
  else requireSame(known, config.id, paths, files);
  return openCa(config, { nowMs: NOW_MS, random });
}

function refuses(config: AuthorityConfig, used: Used, pattern: RegExp): void {
  const directory = join(config.keyFile, '..');
  const before = readdirSync(directory);
  assert.throws(
    () => open(config, used),
    (error: Error) => error instanceof CaError && pattern.test(error.message),
  );
  assert.equal(readdirSync(directory), before);
}

test('a CA whose files are gone is not recreated, and the error names them', () => {
  const config = configure();
  const gone = `${config.keyFile} and ${config.certFile}\\) are missing, but the database my.db already knows`;
  refuses(config, open(configure()), new RegExp(gone));
  refuses(config, open(configure()), /copy them from another node or a backup/);
});

test("an issuing CA is not created under another CA's root", () => {
  refuses(configure({ root: newRoot() }), open(configure()), /are missing, but the database/);
});

test("another CA's files are rejected, even if it has the same names", () => {
  const other = configure();
  open(other);
  refuses(other, open(configure()), /is not the CA that the database my\.db knows/);
});

test('a CA known only from its certificates opens from its files, but is not recreated', () => {
  const used = { keyIds: new Set<string>() };
  const config = configure();
  refuses(config, used, /are missing/);
  assert.is(open(config).chainPem, open(config, used).chainPem);
});

test('a new issuing CA is created under the existing root', () => {
  const config = configure();
  const before = open(config);
  rmSync(config.keyFile);
  rmSync(config.certFile);
  const after = open(config, before);
  assert.is(after.rootPem, before.rootPem);
  assert.is.not(after.chainPem, before.chainPem);
});

test('an intermediate is renewed or replaced under its root, whether the root is here or not', () => {
  const root = newRoot();
  const [old, renewed] = [issuingUnder(root), issuingUnder(root)];
  const again = issuingUnder(root, old.key);
  const used = [[old], [old, root]].map((cert) => open(configure({ key: old.key, cert })));
  for (const before of used) {
    for (const next of [again, renewed]) {
      for (const cert of [[next], [next, root]]) {
        assert.match(open(configure({ key: next.key, cert }), before).chainPem, pemOf(next));
      }
    }
  }
});

test('a root can be replaced while the issuing key stays the same', () => {
  const [old, next] = [newRoot(), newRoot()];
  const issuing = issuingUnder(old);
  const before = open(configure({ key: issuing.key, cert: [issuing, old] }));
  const renewed = issuingUnder(next, issuing.key);
  const after = open(configure({ key: issuing.key, cert: [renewed, next] }), before);
  assert.is(after.rootPem, pemOf(next));
  const later = issuingUnder(next);
  assert.is(open(configure({ key: later.key, cert: [later, next] }), after).chainPem, pemOf(later));
});

test.run();
