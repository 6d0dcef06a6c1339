// Checks the file for a certificate before anything is signed, and standard output afterwards.
// Invariant: a file that exists is replaced only with --force.

import { existsSync, statSync } from 'node:fs';
import { setImmediate } from 'node:timers/promises';
import type { Advice } from '../../core/lib/explanation.ts';
import { isSameInode } from '../../io/files/links.ts';
import { FileError } from '../../io/files/operator-file.ts';
import { requireReplaceable } from '../../io/files/replace.ts';
import { OperatorError } from '../../io/operator-error.ts';
import {
  type CredentialFile,
  hasAnyKey,
  readCredentialFile,
} from '../../io/pki/credential-file.ts';
import type { Config } from '../config/config.ts';
import { fileSettings } from '../config/file-settings.ts';
import { type Context, type OptionValues, textOption } from './command.ts';
import { warnIfGiven } from './server-command.ts';

export const PKCS12_NAME = /\.(?:p12|pfx)$/i;

/** The file that --out names. Undefined for standard output, where --force has no effect. */
export function outputPath(values: OptionValues, context: Context): string | undefined {
  if (!values.has('out')) warnIfGiven(values, context, ['force'], 'it needs --out');
  return textOption(values, 'out');
}

/** A device that is given PEM in a file named `.der` or `.p12` rejects it without saying why. */
export function requireFittingName(path: string): void {
  const reason = 'the output is PEM, but this extension means another format';
  if (PKCS12_NAME.test(path)) {
    const fix = 'use .crt; PKCS#12 includes the key, so it needs akamu cert create --format pkcs12';
    throw new FileError(path, reason, fix);
  }
  if (/\.(?:der|p7b|jks)$/i.test(path)) {
    throw new FileError(path, reason, 'use .pem, then convert the file with openssl or keytool');
  }
}

/** The file that output to this path would replace. Throws if it is unreadable: it may hold a key. */
export function readReplacedFile(path: string): CredentialFile | undefined {
  return existsSync(path) && statSync(path).isFile() ? readCredentialFile(path) : undefined;
}

/** For a file that gets only certificates. */
export function requireNotKeyFile(path: string): void {
  const file = readReplacedFile(path);
  if (file && hasAnyKey(file) && !file.parts.some(({ kind }) => kind === 'certificate'))
    throw new FileError(path, 'holds a private key, which would be lost', 'choose another name');
}

export function requireNotCaFile(path: string, config: Config): void {
  if (fileSettings(config).some((each) => each.path[0] === 'ca' && isSameInode(each.file, path)))
    throw new FileError(path, "is one of the CA's own files", 'choose another name');
}

export function requireWritable(path: string, values: OptionValues): void {
  if (values.has('dry-run') && !values.has('force')) return;
  requireReplaceable(path);
  if (existsSync(path) && !values.has('force')) {
    throw new FileError(path, 'already exists', 'choose another name, or pass --force');
  }
}

/** Throws if standard output was closed or full. `advice` says how to get what was printed. */
export async function requirePrinted(context: Context, advice: Advice): Promise<void> {
  // A stream reports a failed write asynchronously.
  await setImmediate();
  if (!context.isRead())
    throw new OperatorError({ problem: 'cannot write to standard output', ...advice });
}
