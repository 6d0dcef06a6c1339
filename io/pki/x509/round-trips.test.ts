// Certificates, CSRs, CRLs and keys mean the same to their readers as to their writers, for every
// value of each table. Both share those tables, so node:crypto and OpenSSL give a second opinion.

import { spawnSync } from 'node:child_process';
import { createPrivateKey, randomBytes, verify, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toHex } from '../../../core/lib/bytes.ts';
import type { Identifier, IdentifierType } from '../../../core/lib/names/identifier.ts';
import type { SubjectPart } from '../../../core/lib/x509.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { decryptWithPassword, encryptWithPassword } from '../pbes2.ts';
import { fromPem, toPem } from '../pem.ts';
import { parseCertificate, signCertificate } from './certificate.ts';
import { buildCrl } from './crl.ts';
import { isCrlSignedBy, parseCrl } from './crl-reader.ts';
import { readFullCsr } from './csr.ts';
import { accessUrlsOf, allowsUsage, readBasicConstraints } from './extension-reader.ts';
import {
  authorityInfoAccess,
  basicConstraintsCa,
  basicConstraintsLeaf,
  extKeyUsage,
  type KeyUsage,
  keyUsage,
  subjectAltName,
} from './extensions.ts';
import { makeIssuer } from './issuer.ts';
import type { KeyType } from './key-type.ts';
import { type CaKey, generateCaKey, readCaKey } from './keys.ts';
import { makeCsr } from './make-csr.ts';
import { encodeName } from './name.ts';
import { type OcspFailure, ocspFailure } from './ocsp-response.ts';
import { OID, type OidName } from './oids.ts';
import { encodePkcs12 } from './pkcs12.ts';
import { keyTypeOf } from './public-key.ts';
import { unwrapOrRefuse } from './refusal.ts';
import { isSignedBy } from './signed-by.ts';
import { summarize } from './summary.ts';

const KEY = generateCaKey('ec:P-256', randomBytes);
const NAME = encodeName({ commonName: 'a' });

function entriesOf<Name extends string, T>(table: { readonly [name in Name]: T }) {
  return Object.entries(table) as [Name, T][];
}

function certificate(extensions: readonly Uint8Array[], key: CaKey = KEY, subject = NAME) {
  const plan = {
    serial: Uint8Array.of(1),
    issuer: subject,
    subject,
    notBeforeMs: 0,
    notAfterMs: 1000,
  };
  return signCertificate({ ...plan, spki: key.publicKey.spki, extensions }, key);
}

/** Its label, the end of its signature algorithm's DER, and the hash that this names. */
const KEY_TYPES: { readonly [type in KeyType]: readonly [string, string, string?] | 'too slow' } = {
  'ec:P-256': ['ECDSA P-256', '2a8648ce3d040302', 'sha256'],
  'ec:P-384': ['ECDSA P-384', '2a8648ce3d040303', 'sha384'],
  'ec:P-521': ['ECDSA P-521', '2a8648ce3d040304', 'sha512'],
  'rsa:2048': ['RSA 2048', '2a864886f70d01010b0500', 'sha256'],
  'rsa:3072': 'too slow',
  'rsa:4096': 'too slow',
  ed25519: ['Ed25519', '2b6570'],
  'ml-dsa-44': ['ML-DSA-44', '608648016503040311'],
  'ml-dsa-65': ['ML-DSA-65', '608648016503040312'],
  'ml-dsa-87': ['ML-DSA-87', '608648016503040313'],
};

for (const [type, facts] of entriesOf(KEY_TYPES)) {
  if (facts === 'too slow') continue;
  const [label, algorithm, hash] = facts;
  test(`a stored ${type} key signs a certificate, a CSR and a CRL that verify`, () => {
    const generated = generateCaKey(type, randomBytes);
    const pkcs8 = fromPem(generated.toPem())[0]!.der;
    const encrypted = encryptWithPassword(pkcs8, 'pässword', 1);
    const decrypted = decryptWithPassword(encrypted, 'pässword') as Uint8Array;
    const key = unwrapOrRefuse(readCaKey(toPem('PRIVATE KEY', decrypted)));
    assert.equal(
      [key.type, keyTypeOf(key.publicKey), toHex(key.seed())],
      [type, type, toHex(generated.seed())],
    );

    const der = certificate([], key);
    const parsed = parseCertificate(der);
    assert.ok(isSignedBy(parsed, parsed));
    assert.is(summarize(der)!.keyType, label);
    assert.is(
      unwrapOrRefuse(readFullCsr(makeCsr({ key, names: [], commonName: 'a.test' }))).keyType,
      type,
    );
    const crl = parseCrl(
      buildCrl({
        issuer: makeIssuer(key, der),
        number: 1,
        thisUpdateMs: 0,
        nextUpdateMs: 1000,
        revoked: [],
      }),
    );
    assert.ok(isCrlSignedBy(crl, parsed));
    for (const each of [parsed.signatureAlgorithm, parsed.signedAlgorithm, crl.algorithm]) {
      assert.is(toHex(each.subarray(4)), algorithm);
    }

    const theirs = new X509Certificate(der);
    assert.ok(verify(hash, parsed.tbs, theirs.publicKey, parsed.signature));
    const pem = toPem('ENCRYPTED PRIVATE KEY', encrypted);
    assert.ok(theirs.checkPrivateKey(createPrivateKey({ key: pem, passphrase: 'pässword' })));
    for (const isLegacy of [false, true]) {
      const content = {
        key: pkcs8,
        certificates: [der],
        alias: 'a',
        password: 'password',
        iterations: 2,
      };
      const pfx = Buffer.from(encodePkcs12({ ...content, isLegacy }));
      // It fails unless the key decrypts and matches the certificate.
      createSecureContext({ pfx, passphrase: 'password' });
      assert.is(
        pfx.includes(Buffer.from('2a864886f70d010c0103', 'hex')),
        isLegacy,
        'only legacy has 3DES',
      );
    }
  });
}

test('each key usage has its bit of RFC 5280 §4.2.1.3', () => {
  const bits = entriesOf<KeyUsage, string>({
    digitalSignature: '0780',
    contentCommitment: '0640',
    keyEncipherment: '0520',
    dataEncipherment: '0410',
    keyAgreement: '0308',
    keyCertSign: '0204',
    crlSign: '0102',
  });
  for (const [usage, hex] of bits) {
    const der = certificate([keyUsage([usage])]);
    const { extensions } = parseCertificate(der);
    assert.is(toHex(extensions[0]!.value), `0302${hex}`, usage);
    assert.equal(summarize(der)!.keyUsages, [usage]);
    assert.equal(
      bits.map(([each]) => each).filter((each) => allowsUsage(extensions, each)),
      [usage],
    );
  }
});

test('each extended key usage has its OID and name of RFC 5280 §4.2.1.12', () => {
  for (const [purpose, oid, name = purpose] of [
    ['serverAuth', '1.3.6.1.5.5.7.3.1'],
    ['clientAuth', '1.3.6.1.5.5.7.3.2'],
    ['codeSigning', '1.3.6.1.5.5.7.3.3'],
    ['emailProtection', '1.3.6.1.5.5.7.3.4'],
    ['timeStamping', '1.3.6.1.5.5.7.3.8'],
    ['ocspSigning', '1.3.6.1.5.5.7.3.9', 'OCSPSigning'],
    ['anyExtendedKeyUsage', '2.5.29.37.0'],
    ['2.999.16384', '2.999.16384'],
  ] as readonly (readonly [OidName, string, string?])[]) {
    const der = certificate([extKeyUsage([purpose])]);
    assert.equal(
      [new X509Certificate(der).keyUsage, summarize(der)!.extendedKeyUsages],
      [[oid], [name]],
    );
  }
});

test('each type of name is the GeneralName that its RFC says', () => {
  // node:crypto shows no device name, so those have their DER.
  const names = entriesOf<Exclude<IdentifierType, 'cn'>, readonly [string, string]>({
    dns: ['a.test', 'DNS:a.test'],
    ip: ['192.0.2.1', 'IP Address:192.0.2.1'],
    email: ['a@a.test', 'email:a@a.test'],
    uri: ['spiffe://a.test/b', 'URI:spiffe://a.test/b'],
    upn: ['a@a.test', 'othername:UPN:a@a.test'],
    'permanent-identifier': ['A/1.2.3', '06082b06010505070803a00930070c014106022a03'],
    'hardware-module': ['A/1.2.3', '06082b06010505070804a009300706022a03040141'],
  });
  for (const [type, [value, theirs]] of names) {
    const der = certificate([subjectAltName([{ type, value } as Identifier], 'not critical')]);
    assert.equal(summarize(der)!.sans, [{ type, value }]);
    assert.ok(
      new X509Certificate(der).subjectAltName === theirs || toHex(der).includes(theirs),
      type,
    );
  }
});

test('each part of a subject keeps its label', () => {
  const labels = {
    country: 'C',
    state: 'ST',
    locality: 'L',
    organization: 'O',
    organizationalUnit: 'OU',
    commonName: 'CN',
  };
  for (const [part, label] of entriesOf<SubjectPart | 'commonName', string>(labels)) {
    const der = certificate([], KEY, encodeName({ [part]: 'NZ' }));
    assert.equal(
      [new X509Certificate(der).subject, summarize(der)!.subject],
      [`${label}=NZ`, `${label}=NZ`],
    );
  }
});

test('access methods and basic constraints keep their meaning', () => {
  const der = certificate([authorityInfoAccess({ ocsp: 'http://o/', caIssuers: 'http://i/' })]);
  const { extensions } = parseCertificate(der);
  assert.equal(accessUrlsOf(extensions, 'accessOcsp'), ['http://o/']);
  assert.equal(accessUrlsOf(extensions, 'accessCaIssuers'), ['http://i/']);
  assert.is(
    new X509Certificate(der).infoAccess,
    'OCSP - URI:http://o/\nCA Issuers - URI:http://i/',
  );
  const read = (extension: Uint8Array) =>
    readBasicConstraints(parseCertificate(certificate([extension])).extensions[0]!.value);
  assert.equal(
    [read(basicConstraintsLeaf()), read(basicConstraintsCa())],
    [{ ca: false }, { ca: true }],
  );
  for (const pathLength of [0, 1, 128])
    assert.equal(read(basicConstraintsCa(pathLength)), { ca: true, pathLength });
});

test('a CRL keeps its number, and serial numbers and times in each of their encodings', () => {
  const times = [Date.UTC(1970, 0), Date.UTC(2049, 11, 31, 23, 59, 59), Date.UTC(2050, 0)];
  const serials = ['01', '7f', '80', '0100', 'ff'.repeat(19), '-01', '-80', '-81'];
  const revoked = serials.map((serial, at) => ({ serial, atMs: times[at % 3]!, reason: 1 }));
  for (const number of [0n, 128n, 2n ** 158n + 1n]) {
    const content = { number, thisUpdateMs: times[1]!, nextUpdateMs: times[2]!, revoked };
    const crl = parseCrl(buildCrl({ issuer: makeIssuer(KEY, certificate([])), ...content }));
    assert.equal({ ...crl, ...content }, crl);
  }
});

test('each OCSP failure has its status of RFC 6960 §4.2.1', () => {
  const statuses = { malformedRequest: 1, internalError: 2, tryLater: 3, unauthorized: 6 };
  for (const [failure, status] of entriesOf<OcspFailure, number>(statuses)) {
    assert.is(toHex(ocspFailure(failure)), `30030a010${status}`);
  }
});

/** Where OpenSSL has another name. OpenSSL 3.0 has none for those with a number. */
const OPENSSL_NAMES: { readonly [name in OidName]?: string } = {
  country: 'C',
  locality: 'L',
  state: 'ST',
  organization: 'O',
  organizationalUnit: 'OU',
  extensionRequest: 'extReq',
  microsoftExtensionRequest: 'msExtReq',
  reasonCode: 'CRLReason',
  deltaCrlIndicator: 'deltaCRL',
  extKeyUsage: 'extendedKeyUsage',
  accessOcsp: 'OCSP',
  accessCaIssuers: 'caIssuers',
  ocspBasic: 'basicOCSPResponse',
  ocspNonce: 'Nonce',
  ocspNoCheck: 'noCheck',
  ecPublicKey: 'id-ecPublicKey',
  p256: 'prime256v1',
  p384: 'secp384r1',
  p521: 'secp521r1',
  mlDsa44: '2.16.840.1.101.3.4.3.17',
  mlDsa65: '2.16.840.1.101.3.4.3.18',
  mlDsa87: '2.16.840.1.101.3.4.3.19',
  sha256WithRsa: 'RSA-SHA256',
  sha384WithRsa: 'RSA-SHA384',
  sha512WithRsa: 'RSA-SHA512',
  rsaPss: 'RSASSA-PSS',
  cmsData: 'pkcs7-data',
  cmsSignedData: 'pkcs7-signedData',
};

skipIf(test, NO_OPENSSL)('each OID is the one that OpenSSL has for its name', () => {
  const plain = (name: string) => name.toLowerCase().replace(/[\s-]/g, '');
  // Each line has a short name, perhaps a long name, and the OID.
  const { stdout } = spawnSync('openssl', ['list', '-objects'], { encoding: 'utf8' });
  const objects = stdout.split('\n').map((line) => line.split(/ = |, /).map(plain));
  const wrong = entriesOf<OidName, string>(OID).filter(([name, oid]) => {
    const theirs = plain(OPENSSL_NAMES[name] ?? name);
    return theirs !== oid && !objects.some((each) => each.at(-1) === oid && each.includes(theirs));
  });
  assert.equal(wrong, []);
});

test.run();
