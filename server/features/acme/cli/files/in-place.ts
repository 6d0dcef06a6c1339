// Chooses the files that `akamu cert renew` writes: the old certificate's and its key's, unless the
// operator names others.
// Invariant: --force allows replacing that certificate and its key, and nothing else. A renewal that
// would lose more is refused before anything is issued.

import { existsSync, statSync } from 'node:fs';
import { isSamePath } from '../../../../../io/files/links.ts';
import { FileError } from '../../../../../io/files/operator-file.ts';
import { type CredentialFile, readCredentialFile } from '../../../../../io/pki/credential-file.ts';
import type { Certificate } from '../../../../../io/pki/x509/certificate.ts';
import { truncateList } from '../../../../../io/printable.ts';
import { copiesOf, keysOf, tryReading } from './contents.ts';
import { renewedFile } from './edits.ts';
import { findKey, KEEP_KEY } from './key-search.ts';
import { defaultKeyPath, type KeyOptions } from './options.ts';
import { chainFile, keyFile, type Output, pemOutput, type Target } from './output.ts';

const MAX_LISTED = 5;
const NAME_KEY_FILE = `name the key's file with --key-out FILE, or ${KEEP_KEY}`;

/** For a renewal that signs a CSR. */
export function renewedChainFile(out: string, old: Certificate): Target {
  const file = tryReading(out);
  return file && copiesOf(old, file).length > 0 ? edited(file, old, false) : chainFile(out);
}

/** For a renewal that generates a key. Throws FileError. */
export function renewalOutput(options: KeyOptions, old: Certificate, nowMs: number): Output {
  const { out, keyOut, isOutGiven } = options;
  const file = isOutGiven || !existsSync(out) ? tryReading(out) : readCredentialFile(out);
  if (file === undefined || copiesOf(old, file).length === 0) {
    if (isOutGiven) return pemOutput(options);
    if (file === undefined) return newOutput(options, old);
    const problem = 'does not hold the certificate to renew';
    throw new FileError(out, problem, 'name the file to write with --out FILE');
  }
  if (keyOut !== undefined) return withKeyAt(keyOut, file, old);
  const found = findKey(file, old, nowMs);
  if (found === undefined) {
    const usual = defaultKeyPath(out);
    if (isOutGiven && !existsSync(usual)) return withKeyAt(usual, file, old);
    throw new FileError(out, 'no readable file near it holds its key', NAME_KEY_FILE);
  }
  for (const { path } of [file, found.file]) requireOneName(path);
  const output = withKeyAt(found.file.path, file, old);
  if (found.outdated.length === 0) return output;
  const list = truncateList(found.outdated, MAX_LISTED).join(', ');
  return {
    ...output,
    warning: `the old key, or a certificate for it, is also in ${list}; update what is in use`,
  };
}

/** The names come from the certificate, so an existing key file may belong to another. */
function newOutput({ out, keyOut }: KeyOptions, old: Certificate): Output {
  const usual = defaultKeyPath(out);
  if (keyOut !== undefined || !existsSync(usual)) return pemOutput({ out, keyOut });
  const file = readCredentialFile(usual);
  if (keysOf(old, file).length > 0)
    return { certificate: chainFile(out), key: edited(file, old, true) };
  throw new FileError(
    usual,
    "does not hold this certificate's key, or is encrypted",
    NAME_KEY_FILE,
  );
}

function withKeyAt(path: string, file: CredentialFile, old: Certificate): Output {
  if (isSamePath(path, file.path)) return { certificate: edited(file, old, true) };
  const other = tryReading(path);
  const key = other && keysOf(old, other).length > 0 ? edited(other, old, true) : keyFile(path);
  return { certificate: edited(file, old, false), key };
}

function edited(file: CredentialFile, old: Certificate, isKeyFile: boolean): Target {
  if (copiesOf(old, file).some(({ der }) => der.length > old.der.length)) {
    const problem = "has OpenSSL's trust settings, which would be lost";
    throw new FileError(file.path, problem, 'name another file with --out FILE');
  }
  return { path: file.path, fill: (issued) => renewedFile(file, old, issued, isKeyFile) };
}

function requireOneName(path: string): void {
  if (statSync(path).nlink === 1) return;
  const problem = 'has hard links, which would keep the old contents';
  throw new FileError(path, problem, "to accept that, name the key's file with --key-out FILE");
}
