import { generateKeyPairSync, sign } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { GENERAL_NAME } from '../../../core/lib/names/name-types.ts';
import {
  bitString,
  characterString,
  contextTag,
  encode,
  integer,
  objectIdentifier,
  octetString,
  sequence,
  setOf,
  TAG,
} from '../der.ts';
import { toPem } from '../pem.ts';
import { readCsr } from './csr.ts';
import { findCsr, readManualCsr, readName } from './manual-csr.ts';
import { encodeName } from './name.ts';
import { encodedOid, OID, type OidName } from './oids.ts';
import { unwrapOrRefuse } from './refusal.ts';

const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const dns = (text: string): Uint8Array => characterString(GENERAL_NAME.dns, text);

interface Parts {
  readonly cn?: string;
  readonly sans?: readonly Uint8Array[];
  readonly attribute?: OidName;
  readonly hasAttributes?: false;
  readonly hash?: 'sha1';
}

function csrOf({ cn, sans, attribute = 'extensionRequest', hasAttributes, hash }: Parts) {
  const extension = sans && sequence(encodedOid('subjectAltName'), octetString(sequence(...sans)));
  const request = extension ? [sequence(encodedOid(attribute), setOf(sequence(extension)))] : [];
  const info = sequence(
    integer(0),
    encodeName({ organization: 'Vendor', ...(cn !== undefined && { commonName: cn }) }),
    publicKey.export({ type: 'spki', format: 'der' }),
    ...(hasAttributes === false ? [] : [encode(contextTag(0, 'constructed'), ...request)]),
  );
  const algorithm = objectIdentifier(hash ? '1.2.840.10045.4.1' : OID.ecdsaWithSha256);
  return sequence(info, sequence(algorithm), bitString(sign(hash ?? 'sha256', info, privateKey)));
}

test('names are found wherever appliances put them, and the rest is reported', () => {
  const uri = characterString(contextTag(6, 'primitive'), 'https://a.test');
  const mail = characterString(GENERAL_NAME.email, 'admin@a.test');
  const cases: readonly (readonly [Parts, names: string[], ignored: string[]])[] = [
    [{ cn: 'ILO.a.test' }, ['ilo.a.test'], []],
    [{ cn: '192.0.2.7' }, ['192.0.2.7'], []],
    [{ cn: 'a.test.', hasAttributes: false }, ['a.test'], []],
    [{ cn: 'a.test', hash: 'sha1' }, ['a.test'], []],
    [{ cn: 'a.test', sans: [] }, ['a.test'], []],
    [{ cn: 'HP LaserJet 400' }, [], ['CN "HP LaserJet 400"']],
    [{ cn: 'Büro' }, [], ['CN "Büro"']],
    [{}, [], []],
    [{ sans: [dns('192.0.2.7'), dns(''), dns(' a.test')] }, ['192.0.2.7', 'a.test'], []],
    [{ sans: [dns('a.test')], attribute: 'microsoftExtensionRequest' }, ['a.test'], []],
    [{ sans: [dns('a.test\0.b.test')] }, [], ['SAN "a.test\ufffd.b.test"']],
    [{ cn: 'Ann Smith', sans: [mail] }, ['admin@a.test'], ['CN "Ann Smith"']],
    [{ cn: 'a.test', sans: [uri, mail] }, ['a.test', 'admin@a.test'], ['SAN "URI:https://a.test"']],
    [{ sans: [dns('a.test'), Uint8Array.of(0x82, 9)] }, ['a.test'], ['an unreadable SAN']],
  ];
  for (const [parts, names, ignored] of cases) {
    const csr = unwrapOrRefuse(readManualCsr(csrOf(parts)));
    const found = [...csr.commonNames, ...csr.altNames].map(({ name }) => name.value);
    const subject = ['O "Vendor"', ...csr.commonNames.map(({ text }) => `CN "${text}"`)];
    assert.equal([found, csr.requested], [names, [...subject, ...ignored]]);
  }
});

test('the signature must verify, and ACME clients still cannot use SHA-1', () => {
  const der = Buffer.from(csrOf({ cn: 'a.test' }));
  der.write('b', der.indexOf('a.test'));
  assert.throws(() => unwrapOrRefuse(readManualCsr(der)), /signature does not verify/);
  assert.throws(() => unwrapOrRefuse(readCsr(csrOf({ cn: 'a.test', hash: 'sha1' }))), /SHA-1/);
});

test('a CSR is found however it was saved or pasted', () => {
  const der = Buffer.from(csrOf({ cn: 'a.test' }));
  const pem = toPem('NEW CERTIFICATE REQUEST', der);
  const utf16 = Buffer.from(`\ufeff${pem.replaceAll('\n', '\r\n')}`, 'utf16le');
  const key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  const forms = [der, Buffer.concat([der, Buffer.alloc(3)]), utf16, pem, `\ufeff${pem}`];
  const pasted = [pem.replaceAll('\n', ' '), `Request:\n${key}${pem}`, pem.replace(/-----.*/g, '')];
  for (const form of [...forms, ...pasted, utf16.toString('base64')]) {
    assert.ok(der.equals(unwrapOrRefuse(findCsr(Buffer.from(form)))), String(form));
  }
});

test('anything else is named in the error', () => {
  const pem = toPem('CERTIFICATE REQUEST', csrOf({}));
  const pasted = `Request follows:\n${pem.replace(/-----.*/g, '')}---End`;
  const cases = [
    [`${pasted}\n${pasted}`, /found 2 CSRs/],
    [pasted.slice(0, 150), /base64 text is incomplete/],
    ['', /found no CSR/],
    ['hello, world', /found no CSR/],
    [
      Buffer.from('-----BEGIN CERTIFICATE REQUEST-----', 'utf16le'),
      /UTF-16 without a byte order mark/,
    ],
    [pem.slice(0, 150), /incomplete/],
    [pem.replace(/\n.*\n/, '\n'), /incomplete/],
    [pem + pem, /found 2 CSRs/],
    [privateKey.export({ type: 'pkcs8', format: 'pem' }), /private key/],
    [encode(TAG.sequence), /found no CSR/],
  ] as const;
  for (const [form, error] of cases)
    assert.throws(() => unwrapOrRefuse(findCsr(Buffer.from(form))), error);
});

test('operators can write names in the usual ways', () => {
  const written = ['DNS:A.test.', 'IP:2001:DB8:0::1', '*.büro.test', 'a@a.test', 'https://a.test'];
  assert.equal(
    written.map(readName).map((reading) => reading.ok && reading.value.value),
    ['a.test', '2001:db8::1', '*.xn--bro-hoa.test', 'a@a.test', false],
  );
});

test.run();
