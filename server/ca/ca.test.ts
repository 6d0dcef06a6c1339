// Tests of opening a CA: what is created on the first start, what is loaded on the next, and what
// every damaged set of files leads to.

import { X509Certificate } from 'node:crypto';
import {
  chmodSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AssertionFailure } from '../../core/lib/assert.ts';
import { toBase64Url } from '../../core/lib/bytes.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { pendingPath } from '../../io/files/durable-files.ts';
import { integer } from '../../io/pki/der.ts';
import { toPem } from '../../io/pki/pem.ts';
import { signCertificate } from '../../io/pki/x509/certificate.ts';
import { basicConstraintsCa, extension, keyUsage } from '../../io/pki/x509/extensions.ts';
import { makeIssuer } from '../../io/pki/x509/issuer.ts';
import { type CaKey, generateCaKey } from '../../io/pki/x509/keys.ts';
import { makeCsr } from '../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../io/pki/x509/name.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import type { CertificateAuthority } from './ca.ts';
import { type AuthorityConfig, CaError } from './config.ts';
import { planIntermediate, planRoot } from './profile.ts';
import { openCa } from './testing/open-ca.ts';
import { SECRET } from './testing/pki.ts';

const NOW_MS = Date.UTC(2026, 8, 1);
let seed = 1;
const random = (length: number): Uint8Array => new Uint8Array(length).fill(seed++ % 251);
const caContext = { nowMs: NOW_MS, random };

function configure(
  changes: Partial<AuthorityConfig> = {},
): AuthorityConfig & { directory: string } {
  const directory = tempDir();
  return {
    directory,
    id: 'default',
    keyFile: join(directory, 'deep', 'ca-key.pem'),
    certFile: join(directory, 'deep', 'ca.pem'),
    keyType: 'ec:P-256',
    validityDays: 90,
    caValidityYears: 10,
    commonName: 'Test CA',
    organization: 'Test Org',
    ...changes,
  };
}

/** A configuration whose files exist. */
function stored(files: {
  key?: string;
  cert?: string;
  rootKey?: string;
  root?: string;
}): AuthorityConfig {
  const directory = configure().directory;
  const paths = {
    key: join(directory, 'ca-key.pem'),
    cert: join(directory, 'ca.pem'),
    rootKey: join(directory, 'root-key.pem'),
    root: join(directory, 'root.pem'),
  };
  for (const name of ['key', 'cert', 'rootKey', 'root'] as const) {
    if (files[name] !== undefined) writeFileSync(paths[name], files[name]);
  }
  return configure({ keyFile: paths.key, certFile: paths.cert });
}

function refuses(config: AuthorityConfig, pattern: RegExp): void {
  try {
    openCa(config, caContext);
  } catch (error) {
    assert.instance(error, CaError);
    assert.match((error as CaError).message, pattern);
    return;
  }
  assert.unreachable(`opened, where ${pattern} was expected`);
}

const key = generateCaKey('ec:P-256', random);
const otherKey = generateCaKey('ec:P-256', random);

function rootPem(owner: CaKey, extensions?: readonly Uint8Array[], days = 1000): string {
  const plan = planRoot({
    serial: Uint8Array.of(9),
    subject: encodeName({ commonName: 'Own Root' }),
    notBeforeMs: NOW_MS - 100 * DAY_MS,
    notAfterMs: NOW_MS + days * DAY_MS,
    publicKey: owner.publicKey,
  });
  const changed = extensions === undefined ? plan : { ...plan, extensions };
  return toPem('CERTIFICATE', signCertificate(changed, owner));
}

function issue(ca: CertificateAuthority): X509Certificate {
  const csrKey = generateCaKey('ec:P-256', random);
  const identifiers = [{ type: 'dns', value: 'a.test' } as const];
  const csr = toBase64Url(makeCsr({ key: csrKey, names: identifiers }));
  const request = { ca: ca.id, order: 'o', identifiers, csr, notBeforeMs: NOW_MS };
  const result = ca.issueOwn(request);
  assert.ok(result.ok, result.ok ? '' : result.detail);
  return new X509Certificate(Buffer.from(result.certificate.der, 'base64'));
}

test('a key without a certificate is refused, and both files are named', () => {
  const config = stored({ key: key.toPem() });
  refuses(config, /key_file .*ca-key\.pem exists but cert_file .*ca\.pem is missing; restore/);
  refuses(config, /move the key away/);
});

test('a certificate without a key is refused, and both files are named', () => {
  const config = stored({ cert: rootPem(key) });
  refuses(
    config,
    /cert_file .*ca\.pem exists but key_file .*ca-key\.pem is missing; restore the key/,
  );
});

const DAMAGED: readonly [what: string, files: Parameters<typeof stored>[0], pattern: RegExp][] = [
  [
    'a key file without a key',
    { key: '', cert: rootPem(key) },
    /key_file .*ca-key\.pem: is empty; put the private key in it/,
  ],
  [
    'a certificate file without one',
    { key: key.toPem(), cert: '' },
    /cert_file .*ca\.pem: is empty; put the certificate in it/,
  ],
  [
    'a broken certificate',
    { key: key.toPem(), cert: toPem('CERTIFICATE', Uint8Array.of(5, 0)) },
    /cert_file .*: the certificate is not valid DER/,
  ],
  [
    'a certificate of another key',
    { key: otherKey.toPem(), cert: rootPem(key) },
    /no certificate in .*ca\.pem matches the key in .*ca-key\.pem; restore/,
  ],
  [
    'a certificate that is no CA',
    { key: key.toPem(), cert: rootPem(key, []) },
    /not a CA certificate \(basicConstraints must have CA:TRUE\)/,
  ],
  [
    'a CA that may not sign certificates',
    { key: key.toPem(), cert: rootPem(key, [basicConstraintsCa(), keyUsage(['crlSign'])]) },
    /keyUsage is missing keyCertSign/,
  ],
  [
    'a CA that may not sign CRLs',
    { key: key.toPem(), cert: rootPem(key, [basicConstraintsCa(), keyUsage(['keyCertSign'])]) },
    /keyUsage is missing crlSign/,
  ],
  [
    'a CA with broken extensions',
    {
      key: key.toPem(),
      cert: rootPem(key, [extension('basicConstraints', 'critical', integer(1))]),
    },
    /a certificate is not valid DER/,
  ],
  [
    'an expired CA',
    { key: key.toPem(), cert: rootPem(key, undefined, -1) },
    /expired at 2026-08-31T00:00:00\.000Z; run akamu ca renew/,
  ],
  [
    'a chain with a root of somebody else',
    { key: key.toPem(), cert: rootPem(key) + rootPem(otherKey) },
    /ca\.pem: the certificate of "CN=Own Root" is not part of this CA's chain; remove it/,
  ],
];

for (const [what, files, pattern] of DAMAGED) {
  test(`${what} is refused`, () => refuses(stored(files), pattern));
}

test('the advice for an expired CA depends on whether its root has expired too', () => {
  const config = configure();
  openCa(config, caContext);
  const messageAt = (years: number): string => {
    try {
      openCa(config, { ...caContext, nowMs: NOW_MS + years * 365.25 * DAY_MS });
    } catch (error) {
      return (error as Error).message;
    }
    return 'opened';
  };
  assert.is(messageAt(9), 'opened');
  assert.match(messageAt(11), /; run akamu ca renew, or have/);
  assert.match(
    messageAt(21),
    /; its issuer has expired too: run akamu ca renew to renew both.* trust the new root certificate/,
  );
});

test('a root certificate without its key cannot sign a new issuing certificate', () => {
  refuses(
    stored({ root: rootPem(key) }),
    /the key for the root certificate .*root\.pem is missing; restore it/,
  );
});

test('a root with a mismatched key is rejected', () => {
  const files = { root: rootPem(key), rootKey: otherKey.toPem() };
  refuses(stored(files), /no certificate in .*root\.pem matches the key in .*root-key\.pem/);
});

test('the first start creates a root, an issuing certificate and four files', () => {
  const config = configure();
  const ca = openCa(config, caContext);
  const directory = join(config.directory, 'deep');
  assert.equal(readdirSync(directory).sort(), ['ca-key.pem', 'ca.pem', 'root-key.pem', 'root.pem']);
  const modes = ['ca-key.pem', 'root-key.pem'].map((name) => statSync(join(directory, name)).mode);
  assert.equal(
    modes.map((mode) => mode & 0o777),
    [0o600, 0o600],
  );
  const root = new X509Certificate(ca.rootPem!);
  const issuing = new X509Certificate(ca.chainPem);
  assert.is(root.subject, 'O=Test Org\nCN=Test CA Root');
  assert.is(issuing.subject, 'O=Test Org\nCN=Test CA');
  assert.ok(root.verify(root.publicKey) && issuing.verify(root.publicKey));
  assert.ok(readFileSync(config.certFile, 'utf8').startsWith(ca.chainPem + ca.rootPem));
  assert.is(readFileSync(join(directory, 'root.pem'), 'utf8'), ca.rootPem);
  assert.is(ca.spkiHashes.size, 2);
  assert.ok(Math.abs(ca.expiresMs - NOW_MS - 3652.5 * DAY_MS) < DAY_MS);
});

test('the second start opens the same CA', () => {
  const config = configure();
  const first = openCa(config, caContext);
  const second = openCa(
    { ...config, keyType: 'rsa:2048' },
    { ...caContext, nowMs: NOW_MS + DAY_MS },
  );
  assert.is(second.keyType, 'ec:P-256');
  assert.is(second.chainPem, first.chainPem);
  assert.is(second.rootPem, first.rootPem);
  assert.equal(second.issuer.key.seed(), first.issuer.key.seed());
  assert.equal(second.spkiHashes, first.spkiHashes);
});

test('the root key can be removed', () => {
  const config = configure();
  const first = openCa(config, caContext);
  rmSync(join(config.directory, 'deep', 'root-key.pem'));
  assert.is(openCa(config, caContext).rootPem, first.rootPem);
});

test("if the issuing certificate's file lacks the root, the root file is used", () => {
  const config = configure();
  const first = openCa(config, caContext);
  writeFileSync(config.certFile, first.chainPem);
  assert.is(openCa(config, caContext).rootPem, first.rootPem);
  rmSync(join(config.directory, 'deep', 'root.pem'));
  const alone = openCa(config, caContext);
  assert.is(alone.rootPem, undefined);
  assert.is(alone.chainPem, first.chainPem);
});

test('a new issuing certificate is created from the existing root', () => {
  const config = configure();
  const first = openCa(config, caContext);
  rmSync(config.keyFile);
  rmSync(config.certFile);
  const second = openCa(config, caContext);
  assert.is(second.rootPem, first.rootPem);
  assert.is.not(second.chainPem, first.chainPem);
});

test('a self-signed certificate can issue without an intermediate, and is its own chain', () => {
  const pem = rootPem(key);
  const ca = openCa(stored({ key: key.toPem(), cert: `# my CA\n${pem}` }), caContext);
  assert.is(ca.chainPem, pem);
  assert.is(ca.rootPem, pem);
  const leaf = issue(ca);
  assert.ok(leaf.verify(new X509Certificate(pem).publicKey));
});

test('a CA certificate without keyUsage may do everything', () => {
  const pem = rootPem(key, [basicConstraintsCa()]);
  assert.is(openCa(stored({ key: key.toPem(), cert: pem }), caContext).chainPem, pem);
});

test('further intermediates follow the issuing certificate, the root does not', () => {
  const top = makeIssuer(
    otherKey,
    Buffer.from(rootPem(otherKey).split('\n').slice(1, -2).join(''), 'base64'),
  );
  const parts = { serial: Uint8Array.of(3), notBeforeMs: NOW_MS, notAfterMs: NOW_MS + DAY_MS };
  const middleKey = generateCaKey('ec:P-384', random);
  const middleSubject = encodeName({ commonName: 'Middle' });
  const middle = signCertificate(
    planIntermediate({ ...parts, subject: middleSubject, publicKey: middleKey.publicKey }, top),
    otherKey,
  );
  const lowSubject = encodeName({ commonName: 'Low' });
  const low = signCertificate(
    planIntermediate(
      { ...parts, subject: lowSubject, publicKey: key.publicKey },
      makeIssuer(middleKey, middle),
    ),
    middleKey,
  );
  const chain = toPem('CERTIFICATE', low) + toPem('CERTIFICATE', middle);
  const ca = openCa(stored({ key: key.toPem(), cert: chain + rootPem(otherKey) }), caContext);
  assert.is(ca.chainPem, chain);
  assert.equal(new X509Certificate(ca.rootPem!).subject, 'CN=Own Root');
  assert.is(ca.spkiHashes.size, 3);
});

test('a start that was interrupted before the last rename is completed', () => {
  const config = configure();
  const first = openCa(config, caContext);
  renameSync(config.certFile, pendingPath(config.certFile));
  assert.is(openCa(config, caContext).chainPem, first.chainPem);
  assert.ok(readFileSync(config.certFile, 'utf8').startsWith(first.chainPem + first.rootPem));
});

test('a pending certificate for another key is not used', () => {
  const config = stored({ key: key.toPem() });
  writeFileSync(pendingPath(config.certFile), rootPem(otherKey));
  refuses(config, /is missing/);
  writeFileSync(pendingPath(config.certFile), 'half a fi');
  refuses(config, /is missing/);
});

test('a creation that was interrupted leaves its lock, and the message helps', () => {
  const config = stored({});
  writeFileSync(pendingPath(config.keyFile), key.toPem());
  refuses(config, /ca-key\.pem\.new exists: another process .* delete .* and try again/);
  rmSync(pendingPath(config.keyFile));
  assert.ok(openCa(config, caContext).chainPem.length > 0);
});

test('a root key that an interrupted creation left gets its certificate', () => {
  const config = stored({ rootKey: otherKey.toPem() });
  const ca = openCa(config, caContext);
  const publicKey = new X509Certificate(ca.rootPem!).publicKey.export({
    type: 'spki',
    format: 'der',
  });
  assert.equal(new Uint8Array(publicKey), new Uint8Array(otherKey.publicKey.spki));
});

test('no partial CA is left behind if the files cannot be written', () => {
  const config = stored({});
  const blocked = { ...config, rootKeyFile: join(config.keyFile, 'no-directory', 'root-key.pem') };
  writeFileSync(`${config.keyFile}-x`, '');
  const impossible = { ...blocked, rootKeyFile: join(`${config.keyFile}-x`, 'root-key.pem') };
  assert.throws(() => openCa(impossible, caContext));
  assert.throws(() => readFileSync(config.keyFile), /ENOENT/);
  assert.throws(() => readFileSync(pendingPath(config.keyFile)), /ENOENT/);
  assert.ok(openCa(config, caContext).chainPem.length > 0);
});

test('an unreadable file is not treated as missing', () => {
  const config = stored({ cert: rootPem(key) });
  const unreadable = { ...config, keyFile: join(config.certFile, 'key.pem') };
  refuses(unreadable, /key\.pem: part of the path is not a directory/);
  chmodSync(config.certFile, 0o600);
});

test('CRLs come from the issuing key', async () => {
  const ca = openCa(configure(), caContext);
  const times = { number: 1, thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS + DAY_MS, revoked: [] };
  assert.ok((await ca.crl(times)).length > 100);
});

test('a request for another CA is an internal error', async () => {
  const ca = openCa(configure(), caContext);
  const request = { ca: 'other', order: 'o', identifiers: [], csr: '', notBeforeMs: NOW_MS };
  assert.instance(await ca.issue(request).catch((error: unknown) => error), AssertionFailure);
});

test('the configured URLs appear in the leaf', () => {
  const ca = openCa(
    configure({
      crlUrl: 'http://ca.test/crl',
      ocspUrl: 'http://ca.test/ocsp',
      issuerUrl: 'http://ca.test/ca.der',
    }),
    caContext,
  );
  const leaf = issue(ca);
  assert.match(
    leaf.infoAccess ?? '',
    /OCSP - URI:http:\/\/ca\.test\/ocsp\nCA Issuers - URI:http:\/\/ca\.test\/ca\.der/,
  );
});

test("the root file cannot stand in for the key's own certificate", () => {
  const files = { key: key.toPem(), cert: rootPem(otherKey), root: rootPem(key) };
  refuses(stored(files), /no certificate in .*ca\.pem matches/);
});

test('a key in a file seeds the serial numbers itself, whatever the cluster secret', () => {
  const config = configure();
  const { serialFingerprint } = openCa(config, { ...caContext, secret: SECRET });
  assert.is(openCa(config, caContext).serialFingerprint, serialFingerprint);
});

test.run();
