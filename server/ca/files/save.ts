// Saves certificates and CRLs to a CA's files.
// Invariant: a private key in the same file is kept as it is, encrypted or not.

import { existsSync } from 'node:fs';
import { errorCode } from '../../../core/lib/errors.ts';
import { scanPem } from '../../../core/lib/pem.ts';
import { dropPending, settle, writePending } from '../../../io/files/durable-files.ts';
import { decodeText, MAX_FILE_BYTES, readFileBytes } from '../../../io/files/operator-file.ts';
import { createNodeFile } from '../../../io/files/ownership.ts';
import { replaceFiles } from '../../../io/files/replace.ts';
import { knownDer, splitDerValues } from '../../../io/pki/der-kind.ts';
import { CaError } from '../config.ts';

/** Replaces the certificates and CRLs in a file, or creates it. Throws CaError with `remedy`. */
export function saveCertificates(path: string, pem: string, remedy: string): void {
  saveFile(path, remedy, () => {
    // No node could start with it.
    if (pem.length > MAX_FILE_BYTES)
      throw new Error(`it would be larger than ${MAX_FILE_BYTES >> 20} MiB`);
    if (!existsSync(path)) return createNodeFile({ path, content: pem, mode: 0o644 });
    const bytes = readFileBytes(path);
    const text = decodeText(bytes);
    const keys = scanPem(text)
      .sections.filter(({ label }) => label.endsWith('PRIVATE KEY'))
      .map(({ start, end }) => text.slice(start, end));
    if (keys.length === 0 && hasKey(path)) throw new Error('it also has a key in DER format');
    replaceFiles({ path, content: [...keys, pem].join('\n') });
  });
}

/** Creates a key file that only its owner can read. Throws CaError with `remedy`. */
export function saveKey(
  path: string,
  content: string,
  owner: 'server' | 'operator',
  remedy: string,
): void {
  const file = { path, content, mode: 0o600 };
  saveFile(path, remedy, () => {
    // Time has passed since the command looked, and two of its options may name one file.
    if (existsSync(path)) throw new Error('it exists');
    if (owner === 'server') return createNodeFile(file);
    dropPending(path);
    writePending(file);
    settle(path);
  });
}

function hasKey(path: string): boolean {
  return splitDerValues(readFileBytes(path)).some((der) => knownDer(der)?.kind.endsWith('key'));
}

function saveFile(path: string, remedy: string, write: () => void): void {
  try {
    write();
  } catch (error) {
    const reason = errorCode(error) ?? (error as Error).message;
    throw new CaError(
      { problem: `cannot write ${path} (${reason})`, fix: remedy },
      { cause: error },
    );
  }
}
