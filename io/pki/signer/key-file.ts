// Reads and writes CA key files, plain or encrypted.
// Invariant: where a password is configured, a key is never written unencrypted.

import { createPrivateKey } from 'node:crypto';
import { errorCode } from '../../../core/lib/errors.ts';
import { type Advice, withContext, withSuffix } from '../../../core/lib/explanation.ts';
import { scanPem } from '../../../core/lib/pem.ts';
import { FileError } from '../../files/operator-file.ts';
import { requireLength } from '../../files/passphrase.ts';
import { syncSecret } from '../../files/sync.ts';
import { OperatorError } from '../../operator-error.ts';
import { shellWord } from '../../printable.ts';
import { readAnyPrivateKey } from '../credentials.ts';
import { knownDer, splitDerValues } from '../der-kind.ts';
import { decryptWithPassword, encryptWithPassword } from '../pbes2.ts';
import { fromPem, toPem } from '../pem.ts';
import { type CaKey, readCaKey } from '../x509/keys.ts';
import { explainReading } from '../x509/refusal.ts';
import { type KeyAccess, passwordFileOf, readPassword, SET_PASSWORD } from './password.ts';

const ENCRYPTED = 'ENCRYPTED PRIVATE KEY';
const PLAIN = ['PRIVATE KEY', 'EC PRIVATE KEY', 'RSA PRIVATE KEY'];

/** What kept a key from being decrypted. One wrong password in 256 shows as bad `content`. */
type Failure = 'password' | 'cipher' | 'content';

/** The password of a key file is missing or wrong. */
export class PasswordError extends FileError {}

/** Throws an OperatorError; a FileError if the problem is the key file itself. */
export function loadKeyFile(file: string, access: KeyAccess, bytes?: Uint8Array): CaKey {
  const { pem, isEncrypted } = readAnyPrivateKey(file, bytes);
  if (bytes === undefined) syncSecret(file, pem);
  if (!isEncrypted && access.requireEncryptedKey) {
    const problem = 'is not encrypted, but require_encrypted_key is set';
    throw new FileError(file, problem, { fix: 'run', command: 'akamu ca encrypt' });
  }
  const reading = readCaKey(isEncrypted ? decryptKey(file, pem, access) : pem);
  if (reading.ok) return reading.value;
  throw new OperatorError(withContext(file, explainReading(reading)));
}

/** The content of a key file: PKCS#8, encrypted if there is a password. */
export function keyFileText(key: CaKey, access: KeyAccess): string {
  const password = access.password ?? passwordInFile(access, 'the new key');
  if (password === undefined) {
    if (!access.requireEncryptedKey) return key.toPem();
    throw new OperatorError({
      problem: 'the new key must be encrypted, but there is no password',
      fix: SET_PASSWORD,
    });
  }
  const file = access.password === undefined ? passwordFileOf(access) : undefined;
  withSource(access, 'the new key', () => requireLength(password, file));
  return toPem(ENCRYPTED, encryptWithPassword(fromPem(key.toPem())[0]!.der, password));
}

/** The content of a key file (one character per byte), with a plain key encrypted if it should be. */
export function encryptedKeyText(content: string, access: KeyAccess): string {
  if (passwordFileOf(access) === undefined && !access.requireEncryptedKey) return content;
  const encrypt = (pem: string): string | undefined => {
    const reading = readCaKey(pem);
    return reading.ok ? keyFileText(reading.value, access) : undefined;
  };
  const ofDer = pemOfKey(Buffer.from(content, 'latin1'));
  if (ofDer !== undefined) return encrypt(ofDer) ?? content;
  let result = '';
  let rest = content;
  for (const { label, start, end, encrypted } of scanPem(content).sections) {
    const isPlain = PLAIN.includes(label) && !encrypted;
    const block = isPlain ? encrypt(content.slice(start, end)) : undefined;
    if (block === undefined) continue;
    result += content.slice(content.length - rest.length, start) + block;
    rest = content.slice(end).trimStart();
  }
  return result + rest;
}

/** Undefined unless the bytes are just a private key in DER. */
function pemOfKey(bytes: Uint8Array): string | undefined {
  const known = splitDerValues(bytes).length === 1 ? knownDer(bytes) : undefined;
  return known?.kind === 'private key' ? toPem(known.label, bytes) : undefined;
}

/** Decrypts a key from `readAnyPrivateKey`, whatever its type. Throws an OperatorError. */
export function decryptKey(file: string, pem: string, access: KeyAccess): string {
  const given = access.password ?? passwordInFile(access, file);
  const fix = passwordFix(access);
  // The code tells `config check` that the service may have a credential that this user lacks.
  if (given === undefined) throw new PasswordError(file, 'is encrypted', fix, 'ENOKEY');
  const result = tryPassword(pem, given);
  if (typeof result === 'object') return result.pem;
  if (result === 'cipher')
    throw new FileError(file, 'is encrypted with an unsupported cipher', conversionOf(file));
  if (result === 'content') {
    const problem = 'has an unsupported key type or encryption, or a different password';
    const conversion = conversionOf(file);
    throw new PasswordError(file, problem, {
      ...conversion,
      fix: `${fix}. If OpenSSL opens it, ${conversion.fix}`,
    });
  }
  const problem =
    access.password === undefined
      ? `cannot be decrypted with the password in ${passwordFileOf(access)}`
      : 'cannot be decrypted with the password that you typed';
  throw new PasswordError(file, problem, fix);
}

/** The node's password file opens its other keys too, so overwriting it could stop the next start. */
function passwordFix(access: KeyAccess): string {
  const { id = 'default', passwordOption } = access;
  if (passwordOption !== undefined) {
    return `put this key's password in a file of its own, and pass that with ${passwordOption} FILE`;
  }
  if (passwordFileOf(access) === undefined) return SET_PASSWORD;
  const command = `akamu ca encrypt${id === 'default' ? '' : ` --ca ${id}`} --old-password-file FILE`;
  return (
    `if this key has a password of its own, put that in another file and run: ${command}. ` +
    "Otherwise restore the node's password in key_password_file"
  );
}

/** Undefined if no password is configured. `key` names the key in errors. */
function passwordInFile(access: KeyAccess, key: string): string | undefined {
  const file = passwordFileOf(access);
  return file && withSource(access, key, () => readPassword(file));
}

/** Adds the key, and the option or setting for its password, to the error of an action. */
function withSource<T>({ passwordOption }: KeyAccess, key: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    const source = passwordOption ?? 'key_password_file';
    throw new OperatorError(withSuffix(withContext(key, error), ` (see ${source})`), {
      cause: error.cause,
    });
  }
}

function tryPassword(pem: string, password: string): { readonly pem: string } | Failure {
  const failures = new Set<Failure>();
  for (const variant of passwordVariants(password)) {
    const result = decrypted(pem, variant);
    if (typeof result === 'object') return result;
    failures.add(result);
  }
  return failures.has('cipher') ? 'cipher' : failures.has('content') ? 'content' : 'password';
}

function conversionOf(file: string): Advice {
  return {
    fix: 'convert it with',
    command:
      'openssl pkey -provider legacy -provider default -aes256 ' +
      `-in ${shellWord(file)} -out ${shellWord(`${file}.converted`)}`,
  };
}

/**
 * What other tools read from the same password file. step-ca drops trailing white space. OpenSSL
 * keeps a carriage return and a byte order mark, and stops after 1,023 bytes.
 */
function passwordVariants(line: string): ReadonlySet<string> {
  return new Set([
    line,
    line.trimEnd(),
    `${line}\r`,
    `\ufeff${line}`,
    `\ufeff${line}\r`,
    line.slice(0, 1023),
  ]);
}

function decrypted(pem: string, passphrase: string): { readonly pem: string } | Failure {
  const content = decryptWithPassword(fromPem(pem)[0]!.der, passphrase);
  if (content === 'wrong password') return 'password';
  if (content !== 'other format') {
    const plain = pemOfKey(content);
    return plain === undefined ? 'password' : { pem: plain };
  }
  try {
    const key = createPrivateKey({ key: pem, passphrase });
    return { pem: key.export({ type: 'pkcs8', format: 'pem' }) as string };
  } catch (error) {
    const code = errorCode(error) ?? '';
    if (code.endsWith('BAD_DECRYPT')) return 'password';
    return code === 'ERR_OSSL_EVP_UNSUPPORTED' ? 'cipher' : 'content';
  }
}
