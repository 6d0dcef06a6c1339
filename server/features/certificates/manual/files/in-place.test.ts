// Which files a renewal replaces, what they keep, and when it refuses.

import { createPrivateKey, randomBytes } from 'node:crypto';
import { chmodSync, linkSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explanationText } from '../../../../../core/lib/explanation.ts';
import { fromPem, toPem } from '../../../../../io/pki/pem.ts';
import { parseCertificate, signCertificate } from '../../../../../io/pki/x509/certificate.ts';
import { type CaKey, generateCaKey } from '../../../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../../../io/pki/x509/name.ts';
import { tempDir } from '../../../../../io/testing/temp-dir.ts';
import type { Context } from '../../../../cli/command.ts';
import { configAt, enter, filesIn } from '../../../../cli/testing/node-directory.ts';
import { csrRenewalOutput, renewalOutput, requireOwnPkcs12 } from './in-place.ts';
import { keyOptionsOf } from './options.ts';
import { chainFile, checkOutput, pemOutput, pkcs12Output, save } from './output.ts';

type Files = Record<string, string>;

const NOW_MS = Date.UTC(2030, 0);

function certify(
  commonName: string,
  parent?: { subject: Uint8Array; signer: CaKey },
  signer = generateCaKey('ec:P-256', randomBytes),
) {
  const subject = encodeName({ commonName });
  const names = { serial: randomBytes(8), subject, issuer: parent?.subject ?? subject };
  const period = { notBeforeMs: NOW_MS, notAfterMs: NOW_MS + 1000 };
  const plan = { ...names, ...period, spki: signer.publicKey.spki, extensions: [] };
  const der = signCertificate(plan, parent?.signer ?? signer);
  const signAgain = () => toPem('CERTIFICATE', signCertificate(plan, parent?.signer ?? signer));
  return { signAgain, subject, signer, der, pem: toPem('CERTIFICATE', der), key: signer.toPem() };
}

const root = certify('root');
const [ca, formerCa, other] = [certify('ca', root), certify('former', root), certify('other')];
const OLD = { ...certify('db', formerCa), parent: formerCa.pem };
const NEW = { ...certify('db', ca), parent: ca.pem };
const chain = ({ pem, parent }: typeof OLD) => pem + parent;
const exported = ({ key }: typeof OLD, options: object) =>
  createPrivateKey(key).export({ format: 'pem', type: 'pkcs8', ...options }) as string;
const ENCRYPTED = exported(OLD, { cipher: 'aes-128-cbc', passphrase: 'secret' });
const DH = toPem('DH PARAMETERS', Uint8Array.of(0x30, 0));
const ISSUED = { serial: '1', names: [], chainPem: chain(NEW), rootPem: root.pem };
const home = process.cwd();
test.after.each(() => process.chdir(home));

/** The search includes the parent directory. */
function enterWith(files: Files) {
  enter(`${tempDir()}/tls`, files);
}

function renew(file: string, options: Record<string, string> = {}) {
  const given = keyOptionsOf(new Map(Object.entries(options)), file);
  const output = renewalOutput(given, parseCertificate(OLD.der), NOW_MS);
  save(output, { ...ISSUED, keyPem: NEW.key });
  return output;
}

/** Returns the warnings. */
function dryRun(out: string, keyOut?: string): string {
  const printed: string[] = [];
  const context = { stderr: (text: string) => printed.push(text) } as unknown as Context;
  const values = new Map(Object.entries({ 'dry-run': true, force: true } as const));
  writeFileSync('akamu.toml', '');
  checkOutput(pemOutput({ out, keyOut }), values, context, configAt('akamu.toml'));
  return printed.join('');
}

/** Each gives the files of a service for a certificate. The first file is renewed. */
const LAYOUTS: Record<string, (certificate: typeof OLD) => Files> = {
  'side by side': (c) => ({ 'db.crt': chain(c), 'db.key': c.key, 'db.key.new': 'draft' }),
  cfssl: (c) => ({ 'db.pem': chain(c), 'db-key.pem': c.key, 'db.key': other.key }),
  'certs/ and private/': (c) => ({ 'certs/db.pem': chain(c), 'private/db.key': c.key }),
  'unrelated names': (c) => ({
    'full.pem': chain(c),
    'x.pem': c.key,
    'x-old.pem': OLD.key,
    'y.key': ENCRYPTED,
  }),
  'one file': (c) => ({
    'db.pem': `# notes\n${c.key}${chain(c)}${root.pem}${other.pem}${DH}${other.key}end`,
  }),
  'a key file with the certificate': (c) => ({
    'db.crt': chain(c),
    'db.key': c.key + chain(c) + DH,
  }),
  OpenVPN: (c) => ({
    'db.ovpn': `<cert>\n${chain(c)}</cert>\n<ca>\n${formerCa.pem}</ca>\n<key>\n${c.key}</key>\n`,
  }),
  JSON: (c) => ({ 'db.json': JSON.stringify({ cert: chain(c), key: c.key }) }),
  CRLF: (c) => ({ 'db.crt': chain(c).replaceAll('\n', '\r\n'), 'db.key': c.key }),
  'SEC 1': (c) => ({ 'db.crt': chain(c), 'db.key': exported(c, { type: 'sec1' }) }),
};
for (const [name, layout] of Object.entries(LAYOUTS)) {
  test(`only the certificate and its key change: ${name}`, () => {
    enterWith(layout(OLD));
    assert.is(renew(Object.keys(layout(OLD))[0]!).warning, undefined);
    assert.equal(filesIn('.'), layout(NEW));
  });
}

test('a file may have the signature of another node, which can be longer or shorter', () => {
  for (let count = 0; count < 20; count++) {
    enterWith({ 'db.pem': OLD.signAgain() + OLD.key + DH });
    const { warning } = csrRenewalOutput('db.pem', parseCertificate(OLD.der), NEW.der);
    assert.match(warning!.problem, /loses the old one/);
    renew('db.pem');
    assert.equal(filesIn('.'), { 'db.pem': chain(NEW) + NEW.key + DH });
  }
});

test('DER and Latin-1 files stay so', () => {
  for (const encode of [
    (pem: string) => Buffer.from(fromPem(pem)[0]!.der),
    (pem: string) => Buffer.from(`# Müller\n${pem}`, 'latin1'),
  ]) {
    enterWith({});
    writeFileSync('db.der', encode(chain(OLD)));
    writeFileSync('db.key', encode(OLD.key));
    renew('db.der');
    assert.equal(
      [readFileSync('db.der'), readFileSync('db.key')],
      [chain(NEW), NEW.key].map(encode),
    );
  }
});

test('a file from PowerShell becomes UTF-8, and keeps its notes and line endings', () => {
  const saved = (pem: string) => `# Müller\n${pem}`.replaceAll('\n', '\r\n');
  enterWith({ 'db.key': OLD.key });
  writeFileSync('db.crt', `\uFEFF${saved(chain(OLD))}`, 'utf16le');
  renew('db.crt');
  assert.is(readFileSync('db.crt', 'utf8'), saved(chain(NEW)));
});

test("the key is found next to a link's target, and the old text dump is dropped", () => {
  const dump = 'Certificate:\n    Data:\n        Serial Number: 1\n';
  enterWith({ 'real/a.crt': dump + OLD.pem, 'real/a.key': OLD.key });
  symlinkSync('real/a.crt', 'db.crt');
  renew('db.crt');
  assert.equal(filesIn('real'), { 'a.crt': chain(NEW), 'a.key': NEW.key });
});

const REFUSALS: Record<string, [Files, RegExp]> = {
  'a missing key': [{ 'db.key.bak': OLD.key }, /holds its key.*--key-out/],
  "another certificate's key": [{ 'db.key': other.key }, /holds its key.*--key-out/],
  'an encrypted key': [{ 'db.key': ENCRYPTED, 'x.key': OLD.key }, /no password.*--csr/],
  'two copies of the key': [{ 'a.key': OLD.key, 'b.key': OLD.key }, /same key.*--key-out/],
  'a leftover key': [{ 'db.key': OLD.key, '../private/db.key': OLD.key }, /same key/],
  'a copy of a certificate in use': [
    { '../certs/db.crt': OLD.pem, '../private/db.key': OLD.key },
    /certs/,
  ],
  'a shared key': [
    { 'db.key': OLD.key, 'db-2025.key': OLD.key, 'web.crt': certify('web', ca, OLD.signer).pem },
    /web\.crt.*--csr/,
  ],
  'a chain file that needs the key': [
    { 'privkey.pem': OLD.key, 'fullchain.pem': chain(OLD) },
    /fullchain/,
  ],
  'another certificate': [{ 'db.crt': other.pem, 'db.key': OLD.key }, /does not hold.*--out/],
  'trust settings': [
    { 'db.crt': toPem('TRUSTED CERTIFICATE', Buffer.of(...OLD.der, 0x30, 0)), 'db.key': OLD.key },
    /trust.*--out/,
  ],
};
for (const [name, [files, message]] of Object.entries(REFUSALS)) {
  test(`it refuses before issuance: ${name}`, () => {
    enterWith({ 'db.crt': OLD.pem, ...files });
    const options = keyOptionsOf(new Map(), 'db.crt');
    assert.throws(() => renewalOutput(options, parseCertificate(OLD.der), NOW_MS), message);
  });
}

test('a copy is reported, and a hard link needs --key-out', () => {
  const files = { 'db.crt': OLD.pem, 'db.key': OLD.key };
  enterWith({ ...files, 'bundle.pem': chain(OLD) });
  assert.match(explanationText(renew('db.crt').warning!), 'bundle.pem');
  enterWith(files);
  linkSync('db.key', '../jail.key');
  assert.throws(() => renew('db.crt'), /hard links/);
  renew('db.crt', { 'key-out': 'db.key' });
  assert.is(filesIn('.')['db.key'], NEW.key);
});

test("a default name never overwrites another's key, but explicit names do", () => {
  enterWith({ 'db.key': other.key });
  assert.throws(() => renew('db.crt'), /does not hold this certificate's key/);
  renew('x.crt', { out: 'db.crt' });
  assert.equal(filesIn('.'), { 'db.crt': chain(NEW), 'db.key': NEW.key });
});

test('--key-out moves the key, and a file that first gains one becomes private', () => {
  for (const [before, keyOut, after, mode] of [
    [{ a: OLD.pem }, 'a', { a: chain(NEW) + NEW.key }, 0o600],
    [{ a: OLD.pem + ENCRYPTED }, 'a', { a: chain(NEW) + NEW.key }, 0o640],
    [{ a: OLD.pem + OLD.key, b: '' }, 'b', { a: chain(NEW), b: NEW.key }, 0o600],
    [{ a: OLD.pem, b: ENCRYPTED + DH }, 'b', { a: chain(NEW), b: NEW.key + DH }, 0o640],
    [{ a: OLD.pem + ENCRYPTED, b: OLD.key }, 'b', { a: chain(NEW) + ENCRYPTED, b: NEW.key }, 0o640],
  ] as [Files, string, Files, number][]) {
    enterWith(before);
    chmodSync(keyOut, 0o640);
    renew('a', { 'key-out': keyOut });
    assert.equal([filesIn('.'), statSync(keyOut).mode & 0o777], [after, mode]);
  }
});

test('a renewal for the same key leaves that key in the file', () => {
  const chainPem = certify('db', ca, OLD.signer).pem + ca.pem;
  for (const key of [OLD.key, ENCRYPTED]) {
    enterWith({ a: chain(OLD) + key });
    save(csrRenewalOutput('a', parseCertificate(OLD.der), OLD.signer.publicKey.spki), {
      ...ISSUED,
      chainPem,
    });
    assert.equal(filesIn('.'), { a: chainPem + key });
  }
});

test('a CSR for another key gets a warning if the file holds the old one', () => {
  enterWith({ a: chain(OLD) + OLD.key });
  const { warning } = csrRenewalOutput('a', parseCertificate(OLD.der), NEW.signer.publicKey.spki);
  assert.match(explanationText(warning!), 'loses the old one');
});

test('--out on a copy of the certificate leaves the key in use alone', () => {
  const inUse = { 'certs/db.crt': OLD.pem, 'private/db.key': OLD.key };
  enterWith({ ...inUse, 'new/db.crt': OLD.pem });
  assert.match(
    explanationText(renew('certs/db.crt', { out: 'new/db.crt' }).warning!),
    'goes to new/db.key',
  );
  assert.equal(filesIn('.'), { ...inUse, 'new/db.crt': chain(NEW), 'new/db.key': NEW.key });
});

test('a renewal by serial number can be repeated', () => {
  const successor = certify('db', ca);
  enterWith({ 'db.crt': successor.pem, 'db.key': successor.key });
  renew('db.crt');
  assert.equal(filesIn('.'), { 'db.crt': chain(NEW), 'db.key': NEW.key });
});

test("a default name never overwrites another's PKCS#12 file", () => {
  enterWith({});
  save(pkcs12Output('db.p12', 'pkcs12', 'secret'), { ...ISSUED, names: ['db'], keyPem: NEW.key });
  const options = keyOptionsOf(new Map([['format', 'pkcs12']]), 'db.crt');
  requireOwnPkcs12(options, parseCertificate(NEW.der), 'other');
  requireOwnPkcs12(options, parseCertificate(OLD.der), 'db');
  assert.throws(() => requireOwnPkcs12(options, parseCertificate(other.der), 'other'), /--out/);
});

test('a dry run with --force checks the files, and reports hard links', () => {
  enterWith({ 'db.crt': OLD.pem });
  linkSync('db.crt', 'jail.crt');
  assert.throws(() => dryRun('none/db.crt'), /directory is missing/);
  assert.match(dryRun('db.crt'), 'db.crt has hard links');
});

test("--force overwrites neither a CA's file, nor a key file with a certificate", () => {
  enterWith({ 'data/ca/key.pem': ca.key, 'db.key': OLD.key });
  assert.throws(() => dryRun('db.crt', 'data/ca/key.pem'), /one of the CA's own files/);
  assert.throws(() => dryRun('db.key', 'other.key'), /holds a private key/);
  assert.is(dryRun('db.crt', 'db.key'), '');
  save(pkcs12Output('bundle', 'pkcs12', 'secret'), { ...ISSUED, names: ['db'], keyPem: NEW.key });
  assert.throws(() => chainFile('bundle'), /holds a private key/);
});

test('a signed CSR does not displace its own key', () => {
  for (const [key, kept] of [
    [NEW.key + NEW.key, NEW.key],
    [ENCRYPTED, ENCRYPTED],
    [other.key, ''],
  ]) {
    enterWith({ a: chain(OLD) + key });
    save({ certificate: chainFile('a') }, ISSUED);
    assert.equal(filesIn('.'), { a: chain(NEW) + kept });
  }
});

test.run();
