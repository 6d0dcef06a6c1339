// Certificate and key files in real-world formats. Each command that an error suggests is run, and
// its output must be accepted.

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { NO_OPENSSL } from '../../tools/rig/requirements.ts';
import { makeTlsIdentity } from '../../tools/rig/tls-identity.ts';
import { FileError } from '../files/operator-file.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { readCertificates, readPrivateKey } from './credentials.ts';
import { knownDer, splitDerValues } from './der-kind.ts';
import { fromPem } from './pem.ts';

const opensslTest = skipIf(test, NO_OPENSSL);

const directory = join(tempDir(), "akamu's files");
mkdirSync(directory);
const at = (name: string): string => join(directory, name);
const openssl = (line: string): Buffer => {
  return execFileSync('openssl', line.split(' '), { cwd: directory, stdio: 'pipe' });
};

const { key, certificate: one } = makeIdentity();
const two = makeIdentity().certificate;
put('key.pem', key);
put('one.pem', one);

function makeIdentity(): { key: string; certificate: string } {
  const { keyFile, certificateFile } = makeTlsIdentity(directory, Date.now());
  return { key: readFileSync(keyFile, 'utf8'), certificate: readFileSync(certificateFile, 'utf8') };
}

function put(name: string, content: string | Uint8Array): string {
  writeFileSync(at(name), content);
  return at(name);
}

const ENCODINGS: readonly (readonly [what: string, of: (pem: string) => string | Uint8Array])[] = [
  ['with the line ends of Windows', (pem) => pem.replaceAll('\n', '\r\n')],
  ['with a blank at each line end', (pem) => pem.replaceAll('\n', ' \n')],
  ['indented, as in YAML', (pem) => pem.replace(/^/gm, '    ')],
  ['with line ends in letters, as in JSON', (pem) => pem.replaceAll('\n', '\\n')],
  ['with dashes of a word processor', (pem) => pem.replaceAll('-----', '\u2014\u2014-')],
  ['without a newline at its end', (pem) => pem.trimEnd()],
  ['with a byte order mark', (pem) => `\ufeff${pem}`],
  ['in UTF-16, as PowerShell writes it', (pem) => Buffer.from(`\ufeff${pem}`, 'utf16le')],
  ['in UTF-16, big end first', (pem) => Buffer.from(`\ufeff${pem}`, 'utf16le').swap16()],
  ['with notes in Latin-1', (pem) => Buffer.from(`von Jürgen:\n${pem}Grüße\n`, 'latin1')],
  ['indented in Latin-1', (pem) => Buffer.from(pem.replace(/^/gm, '\u00a0'), 'latin1')],
  ['in DER', (pem) => Buffer.from(pem.split('\n').slice(1, -2).join(''), 'base64')],
];

for (const [what, of] of ENCODINGS) {
  test(`a certificate and a key ${what} are accepted`, () => {
    assert.is(readCertificates(put('way.pem', of(one))), one);
    assert.is(readPrivateKey(put('way.pem', of(key))), key);
  });
}

test('certificates concatenated without a newline, or duplicated, are each read once', () => {
  const joined = put('joined.pem', one.trimEnd() + two.trimEnd() + one);
  assert.is(readCertificates(joined), one + two);
});

test('key and certificates in one file are both found, in either order', () => {
  for (const text of [key + one + two, one + two + key]) {
    const file = put('both.pem', text);
    assert.equal([readPrivateKey(file), readCertificates(file)], [key, one + two]);
  }
});

opensslTest('an OpenSSL trusted certificate is read without its trust settings', () => {
  openssl('x509 -in one.pem -addtrust serverAuth -trustout -out trusted.pem');
  assert.is(readCertificates(at('trusted.pem')), one);
});

opensslTest('keys are accepted in every form that OpenSSL writes', () => {
  openssl('genrsa -out rsa.pem 2048');
  for (const [form, source] of [
    ['sec1', 'key.pem'],
    ['pkcs1', 'rsa.pem'],
  ] as const) {
    openssl(`pkey -in ${source} -traditional -out ${form}.pem`);
    openssl(`pkey -in ${source} -traditional -outform DER -out ${form}.der`);
    assert.match(readPrivateKey(at(`${form}.pem`)), / (?:EC|RSA) PRIVATE KEY/);
    assert.is(readPrivateKey(at(`${form}.der`)), readPrivateKey(at(`${form}.pem`)));
  }
});

const SECRET = '-passin pass:secret';

/** How a file is generated, how it is recognized, and the input for the suggested command. */
const CONVERTED: readonly (readonly [name: string, made: string, known: string, typed: string])[] =
  [
    ['ca.pfx', 'pkcs12 -export -inkey key.pem -in one.pem -passout pass:secret', '#12', SECRET],
    ['ca.p7b', 'crl2pkcs7 -nocrl -certfile one.pem -outform DER', '#7', ''],
    ['ca.p7c', 'crl2pkcs7 -nocrl -certfile one.pem', '#7', ''],
    ['locked.key', 'pkey -in key.pem -aes256 -passout pass:secret', 'encrypted', SECRET],
    ['old.key', 'ec -in key.pem -aes256 -passout pass:secret', 'encrypted', SECRET],
    [
      'locked.der',
      'pkcs8 -topk8 -in key.pem -outform DER -passout pass:secret',
      'encrypted',
      SECRET,
    ],
  ];

for (const [name, created, known, typed] of CONVERTED) {
  opensslTest(`openssl ${created}: the error names the format, and how to convert it`, () => {
    openssl(`${created} -out ${name}`);
    const isKey = known === 'encrypted';
    const read = isKey ? readPrivateKey : readCertificates;
    const { reason, fix } = refusalOf(() => read(at(name)));
    assert.match(reason, known);
    const command = fix.replace(/^.*? with: /, '');
    execFileSync('sh', ['-c', `${command} ${typed}`], { stdio: 'pipe' });
    const converted = at(name).replace(/\.\w+$/, '-converted.pem');
    assert.is(read(converted), isKey ? key : one);
  });
}

const REFUSED: readonly (readonly [what: string, content: string, pattern: RegExp])[] = [
  ['an empty file', '\n', /is empty; put the certificate in it/],
  [
    'UTF-16 without a byte order mark',
    one.replace(/./gs, '$&\0'),
    /is UTF-16 without a byte order mark; save it as UTF-8/,
  ],
  ['a key in place of a certificate', key, /has a private key, but no certificate; use the file/],
  [
    'a file that was cut off',
    one + two.slice(0, 200),
    /PEM block "CERTIFICATE" is truncated; copy/,
  ],
  [
    'a block with a character too few',
    one.replace('\nMII', '\nMI'),
    /"CERTIFICATE" is corrupted; copy/,
  ],
  ['PEM in base64', Buffer.from(one).toString('base64'), /decode it with: base64 -d/],
  ['a page of a web server', '<!DOCTYPE html>', /contains no certificate; use PEM/],
];

for (const [what, content, pattern] of REFUSED) {
  test(`${what} is rejected with advice`, () => {
    const { message } = refusalOf(() => readCertificates(put('refused.pem', content)));
    assert.match(message, pattern);
    assert.ok(message.startsWith(`${at('refused.pem')}: `));
  });
}

opensslTest('a CSR, a Java keystore, an OpenSSH key and a directory are rejected by name', () => {
  openssl('req -new -key key.pem -subj /CN=x -out request.pem');
  assert.match(refusalOf(() => readCertificates(at('request.pem'))).message, /contains a CSR; use/);
  const keystore = put('store.jks', Buffer.from('feedfeed00000002', 'hex'));
  assert.match(
    refusalOf(() => readPrivateKey(keystore)).message,
    /Java keystore; convert it to PKCS#12/,
  );
  const label = 'OPENSSH PRIVATE KEY';
  const content = Buffer.from('openssh-key-v1\0none').toString('base64');
  const ssh = put('id', `-----BEGIN ${label}-----\n${content}\n-----END ${label}-----\n`);
  assert.match(refusalOf(() => readPrivateKey(ssh)).message, /in OpenSSH format; convert a copy/);
  mkdirSync(at('folder'));
  assert.match(
    refusalOf(() => readPrivateKey(at('folder'))).message,
    /is a directory; specify a file/,
  );
});

test('format detection never throws, whatever the bytes', async () => {
  const nested = fc
    .uint8Array({ maxLength: 40 })
    .map((tail) => Uint8Array.of(0x30, tail.length, ...tail));
  await fc.assert(
    fc.property(fc.oneof(nested, fc.uint8Array()), (bytes) => {
      knownDer(bytes);
      const all = Buffer.concat(splitDerValues(bytes));
      assert.ok(all.equals(bytes));
    }),
    { numRuns: 2000 },
  );
});

test('junk that passes for DER is not split to its end, but what precedes it is found', () => {
  const certificate = fromPem(one)[0]!.der;
  for (const hex of ['0000', '3000', '300402000400']) {
    const junk = Buffer.alloc(6000, hex, 'hex');
    const bytes = Buffer.concat([...Array(50).fill(certificate), junk]);
    const values = splitDerValues(bytes);
    assert.ok(values.length < 100, hex);
    assert.ok(Buffer.concat(values).equals(bytes));
    assert.is(values.filter((each) => knownDer(each)?.kind === 'certificate').length, 50);
  }
});

test('a value is identified by its first members, and the rest is not read', () => {
  // The last byte is a truncated member, which would be an error.
  const content = Buffer.from(`${'020100'.repeat(20)}02`, 'hex');
  assert.is(knownDer(Uint8Array.of(0x30, content.length, ...content))?.label, 'RSA PRIVATE KEY');
});

test('a DER key is found after its parameters', () => {
  const curve = Buffer.from('06082a8648ce3d030107', 'hex');
  assert.is(readPrivateKey(put('way.der', Buffer.concat([curve, fromPem(key)[0]!.der]))), key);
});

function refusalOf(read: () => unknown): FileError {
  try {
    read();
  } catch (error) {
    assert.instance(error, FileError);
    return error as FileError;
  }
  throw new Error('it was taken');
}

test.run();
