// Password-based encryption in the format of an encrypted PKCS#8 key (RFC 8018 §6.2, RFC 5958 §3):
// PBKDF2 with HMAC-SHA-256, and AES-256-CBC. Node.js writes it with only 2,048 iterations, and
// cannot read it if it does not know the type of the key inside.
// Invariant: OpenSSL reads what is written here.

import { createCipheriv, createDecipheriv, pbkdf2Sync, randomBytes } from 'node:crypto';
import { equalBytes } from '../../core/lib/bytes.ts';
import { unlessThrown } from '../operator-error.ts';
import { integer, nullValue, objectIdentifier, octetString, sequence, TAG } from './der.ts';
import { DerError, type DerValue, readChildren, readDer, readSmallInteger } from './der-reader.ts';

const ITERATIONS = 600_000;
const CIPHER = 'aes-256-cbc';

interface Parameters {
  readonly salt: Uint8Array;
  readonly iterations: number;
  readonly iv: Uint8Array;
}

/** An EncryptedPrivateKeyInfo, as DER. */
export function encryptWithPassword(
  content: Uint8Array,
  password: string,
  iterations: number = ITERATIONS,
): Uint8Array {
  const parameters = { salt: randomBytes(16), iterations, iv: randomBytes(16) };
  const cipher = createCipheriv(CIPHER, keyOf(password, parameters), parameters.iv);
  return sequence(algorithmOf(parameters), octetString(cipher.update(content), cipher.final()));
}

/** The format is not authenticated: a wrong password sometimes yields random bytes instead. */
export function decryptWithPassword(
  der: Uint8Array,
  password: string,
): Uint8Array | 'wrong password' | 'other format' {
  const parsed = unlessThrown(DerError, () => parse(der));
  if (parsed === undefined) return 'other format';
  try {
    const decipher = createDecipheriv(CIPHER, keyOf(password, parsed), parsed.iv);
    return Buffer.concat([decipher.update(parsed.content), decipher.final()]);
  } catch {
    return 'wrong password';
  }
}

function keyOf(password: string, { salt, iterations }: Parameters): Uint8Array {
  return pbkdf2Sync(password, salt, iterations, 32, 'sha256');
}

function algorithmOf({ salt, iterations, iv }: Parameters): Uint8Array {
  const hmacWithSha256 = sequence(objectIdentifier('1.2.840.113549.2.9'), nullValue());
  const pbkdf2 = sequence(
    objectIdentifier('1.2.840.113549.1.5.12'),
    sequence(octetString(salt), integer(iterations), hmacWithSha256),
  );
  const aes256Cbc = sequence(objectIdentifier('2.16.840.1.101.3.4.1.42'), octetString(iv));
  return sequence(objectIdentifier('1.2.840.113549.1.5.13'), sequence(pbkdf2, aes256Cbc));
}

function parse(der: Uint8Array): (Parameters & { readonly content: Uint8Array }) | undefined {
  const outer = readDer(der, TAG.sequence, 'it');
  const at = (...path: number[]): DerValue => path.reduce(childAt, outer);
  const parameters = {
    salt: at(0, 1, 0, 1, 0).content,
    iterations: readSmallInteger(at(0, 1, 0, 1, 1), 'the iteration count'),
    iv: at(0, 1, 1, 1).content,
  };
  const isOurs = equalBytes(algorithmOf(parameters), at(0).bytes);
  return isOurs ? { ...parameters, content: at(1).content } : undefined;
}

function childAt(value: DerValue, index: number): DerValue {
  const child = readChildren(value, 'it')[index];
  if (child === undefined) throw new DerError('a member is missing');
  return child;
}
