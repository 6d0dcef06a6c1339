import { generateKeyPairSync } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { GENERAL_NAME } from '../../../core/lib/names/name-types.ts';
import { characterString, contextTag, encode, integer, sequence, setOf, TAG } from '../der.ts';
import { type Contents, compareCertificates, plannedContents } from './compare.ts';
import * as x from './extensions.ts';
import { encodeName } from './name.ts';
import { encodedOid, OID, type Oid } from './oids.ts';

const spkiOf = (namedCurve: string) =>
  generateKeyPairSync('ec', { namedCurve }).publicKey.export({ type: 'spki', format: 'der' });
const NAME = encodeName({ commonName: 'a' });
const BASE = { subject: NAME, issuer: NAME, spki: spkiOf('P-256') };

const cert = (...extensions: Uint8Array[]) => plannedContents({ ...BASE, extensions });
const withSubject = (...rdns: Uint8Array[]) => ({ ...cert(), subject: sequence(...rdns) });
const rdn = (type: Oid, text: string, tag: number = TAG.utf8String) =>
  setOf(sequence(encodedOid(type), characterString(tag, text)));
const dns = (text: string) => characterString(GENERAL_NAME.dns, text);
const uri = (text: string) => characterString(GENERAL_NAME.uri, text);
const ip = (...bytes: number[]) => encode(GENERAL_NAME.ip, Uint8Array.from(bytes));
const withExtension = (oid: Oid, ...members: Uint8Array[]) =>
  cert(x.extension(oid, 'not critical', sequence(...members)));

function constrained(permitted: Uint8Array[], excluded: Uint8Array[] = []): Contents {
  const lists = [permitted, excluded].map((bases, field) => {
    return encode(contextTag(field, 'constructed'), ...bases.map((base) => sequence(base)));
  });
  return withExtension('nameConstraints', ...lists);
}

function assertDiff(old: Contents, renewal: Contents, ...expected: string[]): void {
  const found = compareCertificates(old, renewal);
  assert.equal(
    found.map(({ kind, message }) => message.replace('the renewal', `${kind}:`)),
    expected,
  );
}

test('subjects are compared by their fields and order, and by encoding only for a CA', () => {
  const cn = rdn('commonName', 'a');
  const ou = rdn('organizationalUnit', 'b');
  assertDiff(
    withSubject(ou, ou, cn),
    withSubject(ou, cn),
    'dropped: drops OU "b" from the subject',
  );
  assertDiff(withSubject(cn), withSubject(ou, cn), 'widened: adds OU "b" to the subject');
  assertDiff(
    withSubject(cn, ou),
    withSubject(ou, cn),
    "changed: changes the order or grouping of the subject's fields",
  );
  const { subject } = withSubject(rdn('commonName', 'a', TAG.printableString));
  assertDiff({ ...cert(), subject }, cert());
  const ca = cert(x.basicConstraintsCa());
  assertDiff({ ...ca, subject }, ca, 'changed: changes the encoding of the subject');
});

test('SANs are compared in full, in their canonical form and in any order', () => {
  const sans = (...names: Uint8Array[]) => withExtension('subjectAltName', ...names);
  assertDiff(sans(dns('A.test'), dns('b.test')), sans(dns('b.test'), dns('a.test')));
  assertDiff(sans(dns('a')), sans(dns('b')), 'dropped: drops SAN "a"', 'widened: adds SAN "b"');
  const long = `urn:x:${'y'.repeat(99)}`;
  assert.is(compareCertificates(sans(uri(`${long}1`)), sans(uri(`${long}2`))).length, 2);
});

test('a missing usage extension allows every usage', () => {
  const client = cert(x.extKeyUsage(['clientAuth']));
  assertDiff(cert(), client, 'dropped: allows only extended key usage clientAuth instead of any');
  assertDiff(client, cert(), 'widened: allows any extended key usage');
  assertDiff(cert(x.extKeyUsage(['anyExtendedKeyUsage'])), cert());
  assertDiff(
    cert(x.extKeyUsage(['clientAuth'], 'critical')),
    client,
    'widened: no longer marks extKeyUsage as critical',
  );
  assertDiff(
    cert(x.keyUsage(['keyAgreement'])),
    cert(x.keyUsage(['crlSign'])),
    'dropped: drops key usage keyAgreement',
    'widened: adds key usage crlSign',
  );
});

test('basic constraints are compared by what they allow', () => {
  const ca = (pathLength?: number) => cert(x.basicConstraintsCa(pathLength));
  assertDiff(cert(), cert(x.basicConstraintsLeaf()));
  assertDiff(cert(), ca(), 'widened: adds CA:TRUE');
  assertDiff(ca(0), ca(), 'widened: changes the path length from 0 to any');
  assertDiff(ca(1), ca(0), 'dropped: changes the path length from 1 to 0');
});

test('name constraints are compared by the names that they allow', () => {
  const a = dns('a.test');
  const sub = dns('x.a.test');
  assertDiff(constrained([a, sub]), constrained([a], [dns('b.test')]));
  assertDiff(constrained([sub]), constrained([a]), 'widened: also permits DNS "a.test"');
  assertDiff(
    constrained([a]),
    constrained([a, dns('ba.test')]),
    'widened: also permits DNS "ba.test"',
  );
  assertDiff(
    constrained([a]),
    constrained([a], [sub]),
    'dropped: no longer permits DNS "x.a.test"',
  );
  assertDiff(
    constrained([a, uri('a.test')]),
    constrained([a]),
    'widened: also permits all URI names',
  );
  assertDiff(constrained([a]), cert(), 'widened: also permits all DNS names');
  const everyAddress = [8, 32].map((length) => ip(...new Uint8Array(length)));
  const ten = constrained([ip(10, 0, 0, 0, 255, 0, 0, 0)]);
  const wider = 'widened: also permits IP "10.0.0.0/8"';
  assertDiff(constrained([], everyAddress), ten, wider);
  assertDiff(constrained([ip(10, 1, 0, 0, 255, 255, 0, 0)]), ten, wider);
});

test('a lost revocation location is reported, and a new one is not', () => {
  const crl = cert(x.crlDistributionPoints('http://a/'));
  assertDiff(cert(), crl);
  assertDiff(
    crl,
    cert(x.noRevAvail()),
    'dropped: drops CRL location "http://a/"',
    'widened: adds extension noRevAvail',
  );
  const ocsp = (url: string) => cert(x.authorityInfoAccess({ ocsp: url }));
  assertDiff(
    ocsp('http://a/'),
    ocsp('http://b/'),
    'changed: replaces OCSP location "http://a/" with OCSP location "http://b/"',
  );
  assertDiff(
    ocsp('http://a/'),
    cert(x.authorityInfoAccess({ caIssuers: 'http://b/' })),
    'dropped: replaces OCSP location "http://a/" with issuer location "http://b/"',
  );
});

test('policies, must-staple and unknown extensions are compared', () => {
  assertDiff(
    cert(x.certificatePolicies('1.2.3')),
    cert(),
    'dropped: drops certificate policy 1.2.3',
  );
  assertDiff(
    withExtension('1.3.6.1.5.5.7.1.24', integer(5)),
    cert(),
    'dropped: drops extension tlsFeature',
  );
  assertDiff(
    withExtension('1.2.3', integer(1)),
    withExtension('1.2.3'),
    'changed: changes extension 1.2.3',
  );
});

test('a weaker key and another issuer are reported', () => {
  const strong = { ...cert(), spki: spkiOf('P-384') };
  assertDiff(cert(), strong);
  assertDiff(strong, cert(), 'changed: has a weaker key: ECDSA P-256 instead of ECDSA P-384');
  const issuer = encodeName({ commonName: 'b' });
  assertDiff(
    cert(),
    { ...cert(), issuer },
    'changed: has another issuer: "CN=b" instead of "CN=a"',
  );
});

test('an issuer with the same name and another key is reported', () => {
  const signedBy = (keyId: number) => cert(x.authorityKeyIdentifier(Uint8Array.of(keyId)));
  assertDiff(signedBy(1), signedBy(2), 'changed: has another issuer with the same name');
  assertDiff(cert(), signedBy(2));
});

test('any extension equals itself, and its differences are printable', async () => {
  const oids = fc.constantFrom(...Object.values(OID).filter((oid) => oid.startsWith('2.5.29')));
  await fc.assert(
    fc.property(oids, fc.uint8Array(), (oid, bytes) => {
      const contents = withExtension(oid, bytes);
      assertDiff(contents, contents);
      for (const { message } of compareCertificates(contents, cert()))
        assert.not.match(message, /\p{Cc}/u);
    }),
  );
});

test.run();
