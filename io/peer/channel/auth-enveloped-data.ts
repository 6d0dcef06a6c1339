// CMS AuthEnvelopedData (RFC 5083) for a single recipient with a KEM key: KEMRecipientInfo (RFC
// 9629), AES-GCM content (RFC 5084), no attributes. It does not authenticate the sender. A message
// has exactly one valid encoding: it is accepted only if `build` reproduces it byte for byte from
// its parts.

import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { equalBytes } from '../../../core/lib/bytes.ts';
import { syntheticNonce, TAG_BYTES } from '../../pki/crypto/gcm.ts';
import {
  contextTag,
  encode,
  implicit,
  integer,
  objectIdentifier,
  octetString,
  sequence,
  setOf,
  TAG,
} from '../../pki/der.ts';
import { DerReader, readDer } from '../../pki/der-reader.ts';
import { encodedOid } from '../../pki/x509/oids.ts';
import type { KemSuite } from '../identity/kem.ts';

/** id-ct-authEnvelopedData (RFC 5083 §2.1). */
export const AUTH_ENVELOPED_DATA = '1.2.840.113549.1.9.16.1.23';
const ORI_KEM = objectIdentifier('1.2.840.113549.1.9.16.13.3');
const HKDF_SHA256 = sequence(objectIdentifier('1.2.840.113549.1.9.16.3.28'));
const DATA = encodedOid('cmsData');
const VERSION_0 = integer(0);
/** RFC 3394 §2.2.3.1. */
const WRAP_IV = Buffer.from('a6a6a6a6a6a6a6a6', 'hex');

export interface KemRecipient {
  /** subjectKeyIdentifier of the KEM key. */
  readonly keyId: Uint8Array;
  readonly publicKey: Uint8Array;
}

export interface KemPrivateKey {
  readonly keyId: Uint8Array;
  readonly secretKey: Uint8Array;
}

interface Parts {
  readonly keyId: Uint8Array;
  readonly kemCiphertext: Uint8Array;
  readonly wrappedKey: Uint8Array;
  readonly nonce: Uint8Array;
  readonly ciphertext: Uint8Array;
  readonly tag: Uint8Array;
}

/** The AuthEnvelopedData (without ContentInfo), DER. */
export function envelop(suite: KemSuite, to: KemRecipient, content: Uint8Array): Uint8Array {
  const { cipherText, sharedSecret } = suite.kem.encapsulate(to.publicKey);
  const contentKey = randomBytes(suite.keyBytes);
  const wrap = createCipheriv(suite.wrapCipher, keyEncryptionKey(suite, sharedSecret), WRAP_IV);
  const nonce = syntheticNonce(randomBytes(suite.keyBytes), content);
  const cipher = createCipheriv(suite.contentCipher, contentKey, nonce, {
    authTagLength: TAG_BYTES,
  });
  const ciphertext = cipher.update(content);
  cipher.final();
  return build(suite, {
    keyId: to.keyId,
    kemCiphertext: cipherText,
    wrappedKey: Buffer.concat([wrap.update(contentKey), wrap.final()]),
    nonce,
    ciphertext,
    tag: cipher.getAuthTag(),
  });
}

/** Decrypts with the key that the envelope names. Throws if that key is not in `keys`. */
export function openEnvelope(
  suite: KemSuite,
  keys: readonly KemPrivateKey[],
  der: Uint8Array,
): Uint8Array {
  const parts = read(der);
  if (parts.kemCiphertext.length !== suite.ciphertextBytes) throw new Error('kemct: length');
  if (!equalBytes(build(suite, parts), der)) throw new Error('not the canonical encoding');
  const key = keys.find(({ keyId }) => equalBytes(keyId, parts.keyId));
  if (key === undefined) throw new Error('encrypted for a different KEM key');
  const sharedSecret = suite.kem.decapsulate(parts.kemCiphertext, key.secretKey);
  const kek = keyEncryptionKey(suite, sharedSecret);
  const unwrap = createDecipheriv(suite.wrapCipher, kek, WRAP_IV);
  const contentKey = Buffer.concat([unwrap.update(parts.wrappedKey), unwrap.final()]);
  const decipher = createDecipheriv(suite.contentCipher, contentKey, parts.nonce, {
    authTagLength: TAG_BYTES,
  });
  decipher.setAuthTag(parts.tag);
  const content = decipher.update(parts.ciphertext);
  decipher.final();
  return content;
}

/** CMSORIforKEMOtherInfo (RFC 9629 §5): the KDF's `info` input. */
export function kemOtherInfo(suite: KemSuite): Uint8Array {
  return sequence(sequence(objectIdentifier(suite.wrapOid)), integer(suite.keyBytes));
}

/** HKDF without salt (RFC 8619 §2, RFC 9936 §2.2.1). */
export function keyEncryptionKey(suite: KemSuite, sharedSecret: Uint8Array): Uint8Array {
  const info = kemOtherInfo(suite);
  return new Uint8Array(hkdfSync('sha256', sharedSecret, '', info, suite.keyBytes));
}

function build(suite: KemSuite, parts: Parts): Uint8Array {
  const recipient = sequence(
    VERSION_0,
    implicit(0, octetString(parts.keyId)),
    sequence(objectIdentifier(suite.kemOid)),
    octetString(parts.kemCiphertext),
    HKDF_SHA256,
    integer(suite.keyBytes),
    sequence(objectIdentifier(suite.wrapOid)),
    octetString(parts.wrappedKey),
  );
  const gcm = sequence(octetString(parts.nonce), integer(TAG_BYTES));
  return sequence(
    VERSION_0,
    setOf(encode(contextTag(4, 'constructed'), ORI_KEM, recipient)),
    sequence(
      DATA,
      sequence(objectIdentifier(suite.contentOid), gcm),
      encode(contextTag(0, 'primitive'), parts.ciphertext),
    ),
    octetString(parts.tag),
  );
}

/** Extracts the variable parts. The caller checks the rest by re-encoding and comparing. */
function read(der: Uint8Array): Parts {
  const outer = inside(readDer(der, TAG.sequence, 'the envelope').content);
  outer.any('version');
  const recipients = inside(outer.next(TAG.set, 'recipients').content);
  const other = inside(recipients.next(contextTag(4, 'constructed'), 'the recipient').content);
  other.any('its type');
  const kem = inside(other.next(TAG.sequence, 'KEMRecipientInfo').content);
  kem.any('version');
  const keyId = kem.next(contextTag(0, 'primitive'), 'rid').content;
  kem.any('kem');
  const kemCiphertext = kem.next(TAG.octetString, 'kemct').content;
  kem.any('kdf');
  kem.any('kekLength');
  kem.any('wrap');
  const wrappedKey = kem.next(TAG.octetString, 'encryptedKey').content;
  const info = inside(outer.next(TAG.sequence, 'the content').content);
  info.any('its type');
  const algorithm = inside(info.next(TAG.sequence, 'the content algorithm').content);
  algorithm.any('its identifier');
  const gcm = inside(algorithm.next(TAG.sequence, 'GCMParameters').content);
  const nonce = gcm.next(TAG.octetString, 'the nonce').content;
  const ciphertext = info.next(contextTag(0, 'primitive'), 'the ciphertext').content;
  const tag = outer.next(TAG.octetString, 'the tag').content;
  return { keyId, kemCiphertext, wrappedKey, nonce, ciphertext, tag };
}

function inside(content: Uint8Array): DerReader {
  return new DerReader(content, 'the envelope');
}
