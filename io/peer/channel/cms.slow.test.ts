import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ml_kem512 } from '@noble/post-quantum/ml-kem.js';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { fromBase64Url, toHex, toUtf8 } from '../../../core/lib/bytes.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { encode, sequence, setOf, TAG } from '../../pki/der.ts';
import { DerReader, readDer } from '../../pki/der-reader.ts';
import { keyIdOf } from '../../pki/x509/issuer.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { type KemSuite, ML_KEM_768 } from '../identity/kem.ts';
import { publicKeyOf, readNodeCertificate } from '../identity/node-certificate.ts';
import { makeNodeKeys, type NodeKeys, signingKeyOf } from '../identity/node-keys.ts';
import {
  AUTH_ENVELOPED_DATA,
  envelop,
  kemOtherInfo,
  keyEncryptionKey,
  openEnvelope,
} from './auth-enveloped-data.ts';
import { readSigned, signContent, verifySigned } from './signed-data.ts';

const opensslTest = skipIf(test, NO_OPENSSL);

/** The parameter set of the published example; the channel itself has ML-KEM-768 only. */
const ML_KEM_512: KemSuite = {
  kem: ml_kem512,
  kemOid: '2.16.840.1.101.3.4.4.1',
  ciphertextBytes: 768,
  keyBytes: 16,
  wrapOid: '2.16.840.1.101.3.4.1.5',
  wrapCipher: 'id-aes128-wrap',
  contentOid: '2.16.840.1.101.3.4.1.6',
  contentCipher: 'aes-128-gcm',
};

const ALICE = makeNodeKeys('http://alice.test', Date.UTC(2026, 0, 1));
const BOB = makeNodeKeys('http://bob.test', Date.UTC(2026, 0, 1));

test('RFC 9936 Appendix C: a message with any octet changed does not open', () => {
  const [der, key] = example();
  for (let i = 0; i < der.length; i++) {
    const changed = der.slice();
    changed[i]! ^= 1;
    assert.throws(() => openEnvelope(ML_KEM_512, [key], changed), undefined, `octet ${i}`);
  }
});

test('RFC 9936 Appendix C: the published message decrypts with the published values', () => {
  const [der, key] = example();
  assert.is(text(openEnvelope(ML_KEM_512, [key], der)), vector('plaintext.txt'));
  assert.is(toHex(kemOtherInfo(ML_KEM_512)).toUpperCase(), vector('ori_info.txt'));
  const sharedSecret = Buffer.from(vector('shared_secret.txt'), 'hex');
  const kek = keyEncryptionKey(ML_KEM_512, sharedSecret);
  assert.is(toHex(kek).toUpperCase(), vector('kek.txt'));
});

test('an envelope for another recipient does not open', () => {
  const sealed = envelop(ML_KEM_768, recipient(ALICE), toUtf8('hello'));
  assert.throws(() => openEnvelope(ML_KEM_768, [privateKey(BOB)], sealed), /a different KEM key/);
  const disguised = { ...privateKey(BOB), keyId: recipient(ALICE).keyId };
  assert.throws(() => openEnvelope(ML_KEM_768, [disguised], sealed));
});

test('an envelope opens with the earlier of two keys', () => {
  const sealed = envelop(ML_KEM_768, recipient(ALICE), toUtf8('hello'));
  const keys = [privateKey(BOB), privateKey(ALICE)];
  assert.is(text(openEnvelope(ML_KEM_768, keys, sealed)), 'hello');
});

test('a signed message that is changed, truncated or extended anywhere is refused', async () => {
  const der = message(toUtf8('hello'));
  const opens = (bytes: Uint8Array): boolean => {
    try {
      return text(open(bytes)) === 'hello';
    } catch {
      return false;
    }
  };
  assert.ok(opens(der));
  const mutation = fc.oneof(
    fc.tuple(fc.nat(der.length - 1), fc.integer({ min: 1, max: 255 })).map(([at, mask]) => {
      const changed = der.slice();
      changed[at]! ^= mask;
      return changed;
    }),
    fc.nat(der.length - 1).map((end) => der.slice(0, end)),
    fc.uint8Array({ minLength: 1, maxLength: 20 }).map((tail) => Buffer.concat([der, tail])),
    fc
      .tuple(fc.nat(der.length), fc.uint8Array({ minLength: 1, maxLength: 4 }))
      .map(([at, more]) => Buffer.concat([der.slice(0, at), more, der.slice(at)])),
    fc
      .tuple(fc.nat(der.length - 1), fc.integer({ min: 1, max: 9 }))
      .map(([at, less]) => Buffer.concat([der.slice(0, at), der.slice(at + less)])),
  );
  await fc.assert(
    fc.property(mutation, (bytes) => !opens(bytes)),
    { numRuns: 1_500 },
  );
});

test('the same message in BER with an indefinite length is refused', () => {
  const der = message(toUtf8('hello'));
  const { content } = readDer(der, TAG.sequence, 'it');
  const ber = Buffer.concat([Buffer.of(0x30, 0x80), content, Buffer.of(0, 0)]);
  assert.throws(() => open(ber), /indefinite length/);
});

test('substituting a certificate for another key is detected', () => {
  const der = message(toUtf8('hello'));
  const swapped = swap(der, certificateOf(ALICE), certificateOf(BOB));
  const parts = readSigned(AUTH_ENVELOPED_DATA, swapped);
  assert.equal(parts.certificate, certificateOf(BOB));
  const key = publicKeyOf(readNodeCertificate(parts.certificate).spki);
  assert.not(verifySigned(AUTH_ENVELOPED_DATA, parts, key));
});

test('content of another type is refused though the octets are signed', () => {
  const der = signContent(signer(ALICE), '1.2.3.4', toUtf8('hello'));
  assert.throws(() => readSigned(AUTH_ENVELOPED_DATA, der), /not the canonical encoding/);
});

opensslTest('openssl parses and verifies our SignedData', () => {
  const folder = tempDir();
  const file = join(folder, 'message.der');
  const content = envelop(ML_KEM_768, recipient(BOB), toUtf8('hello'));
  writeFileSync(file, signContent(signer(ALICE), AUTH_ENVELOPED_DATA, content));
  const input = ['-inform', 'DER', '-in', file];
  const printed = openssl('cms', '-cmsout', '-print', ...input).toString();
  assert.match(printed, /pkcs7-signedData \(1\.2\.840\.113549\.1\.7\.2\)/);
  assert.match(printed, /ecdsa-with-SHA256/);
  assert.match(printed, /http:\/\/alice\.test|X509v3 Subject Alternative Name/);
  const verified = openssl('cms', '-verify', '-noverify', '-binary', ...input);
  assert.equal(new Uint8Array(verified), content);
  const inner = join(folder, 'envelope.der');
  writeFileSync(inner, content);
  const parsed = openssl('asn1parse', '-inform', 'DER', '-in', inner).toString();
  assert.match(parsed, /1\.2\.840\.113549\.1\.9\.16\.13\.3|id-smime-ori-kem/);
  assert.match(parsed, /aes-256-gcm/);
  const certificate = join(folder, 'node.der');
  writeFileSync(certificate, certificateOf(ALICE));
  const shown = openssl('x509', '-inform', 'DER', '-in', certificate, '-noout', '-text');
  assert.match(shown.toString(), /URI:http:\/\/alice\.test, URI:ni:\/\/\/sha-256;/);
});

test('lengths of every size round-trip', () => {
  for (const size of [0, 1, 127, 128, 255, 256, 65_535, 65_536, 1_000_000]) {
    const content = new Uint8Array(size).fill(7);
    const digest = (octets: Uint8Array): string =>
      createHash('sha256').update(octets).digest('hex');
    assert.is(digest(open(message(content))), digest(content), `${size}`);
  }
});

function message(content: Uint8Array): Uint8Array {
  const enveloped = envelop(ML_KEM_768, recipient(BOB), content);
  return signContent(signer(ALICE), AUTH_ENVELOPED_DATA, enveloped);
}

/** Verifies as the channel does, with the pinned key and certificate. */
function open(der: Uint8Array): Uint8Array {
  const parts = readSigned(AUTH_ENVELOPED_DATA, der);
  const { spki, keyId } = readNodeCertificate(certificateOf(ALICE));
  assert.equal(parts.certificate, certificateOf(ALICE));
  assert.equal(new Uint8Array(parts.keyId), keyId);
  assert.ok(verifySigned(AUTH_ENVELOPED_DATA, parts, publicKeyOf(spki)));
  return openEnvelope(ML_KEM_768, [privateKey(BOB)], parts.content);
}

function signer(keys: NodeKeys): Parameters<typeof signContent>[0] {
  const certificate = certificateOf(keys);
  return { key: signingKeyOf(keys), certificate, keyId: readNodeCertificate(certificate).keyId };
}

function certificateOf({ descriptor }: NodeKeys): Uint8Array {
  return fromBase64Url(descriptor.certificate)!;
}

function recipient({ descriptor }: NodeKeys): Parameters<typeof envelop>[1] {
  const publicKey = fromBase64Url(descriptor.kem)!;
  return { keyId: keyIdOf(publicKey), publicKey };
}

function privateKey({ kemSeeds }: NodeKeys): { keyId: Uint8Array; secretKey: Uint8Array } {
  const { publicKey, secretKey } = ML_KEM_768.kem.keygen(kemSeeds[0]!);
  return { keyId: keyIdOf(publicKey), secretKey };
}

/** The contents of the published ContentInfo, and the key that decrypts it. */
function example(): [der: Uint8Array, key: { keyId: Uint8Array; secretKey: Uint8Array }] {
  const base64 = vector('ML-KEM-512.cms').replace(/-----[^-]+-----|\s/g, '');
  const info = new DerReader(
    readDer(Buffer.from(base64, 'base64'), TAG.sequence, 'it').content,
    '',
  );
  info.next(TAG.objectIdentifier, 'its type');
  const { secretKey } = ml_kem512.keygen(Buffer.from(vector('ML-KEM-512.seed.hex'), 'hex'));
  const keyId = Buffer.from(vector('ML-KEM-512.keyid'), 'hex');
  return [new Uint8Array(info.next(0xa0, 'the content').content), { keyId, secretKey }];
}

/** Replaces one element with another of any length, and fixes up all lengths. */
function swap(der: Uint8Array, from: Uint8Array, to: Uint8Array): Uint8Array {
  if (Buffer.compare(der, from) === 0) return to;
  const tag = der[0]!;
  if ((tag & 0x20) === 0) return der;
  const reader = new DerReader(readDer(der, tag, 'it').content, 'it');
  const children: Uint8Array[] = [];
  while (!reader.done) children.push(swap(reader.any('a child').bytes, from, to));
  if (tag === TAG.sequence) return sequence(...children);
  return tag === TAG.set ? setOf(...children) : encode(tag, ...children);
}

function vector(name: string): string {
  const file = new URL(`./testdata/rfc9936/${name}`, import.meta.url);
  return readFileSync(file, 'utf8').trim();
}

function text(octets: Uint8Array): string {
  return Buffer.from(octets).toString();
}

function openssl(...args: string[]): Buffer {
  return execFileSync('openssl', args, { stdio: ['ignore', 'pipe', 'pipe'] });
}

test.run();
