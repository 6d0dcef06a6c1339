// The files that `akamu cert sign`, `create` and `renew` write.
// Invariant: a file that exists is replaced only with --force, and a key stays with its certificate.

import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorMessage } from '../../../../core/lib/errors.ts';
import {
  dropPending,
  type NewFile,
  pendingPath,
  settle,
  writePending,
} from '../../../../io/files/durable-files.ts';
import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { KEY_FORMATS } from '../../ca/authority/leaves/key-formats.ts';
import type { Signed } from '../api/schemas/manual.ts';

export const PKCS12_NAME = /\.(?:p12|pfx)$/i;

/** What a command generates, and where it goes. `name` gives the default file names. */
export function outputOf(values: OptionValues, context: Context, name: string) {
  const given = textOption(values, 'out');
  const keyGiven = textOption(values, 'key-out');
  const implied = PKCS12_NAME.test(given ?? '') ? 'pkcs12' : 'pem';
  const format = KEY_FORMATS.find((each) => each === (textOption(values, 'format') ?? implied));
  if (format === undefined)
    throw new UsageError(`--format must be one of ${KEY_FORMATS.join(', ')}`);
  const keyType = KEY_TYPES.find((each) => each === textOption(values, 'key-type'));
  if (values.has('key-type') && !keyType)
    throw new UsageError(`--key-type must be one of ${KEY_TYPES.join(', ')}`);
  const passwordFile = textOption(values, 'password-file');
  const isPem = format === 'pem';
  if (isPem && passwordFile !== undefined)
    throw new UsageError('--password-file requires --format pkcs12');
  if (!isPem && keyGiven !== undefined)
    throw new UsageError('--key-out does not apply to PKCS#12; use --out');
  const defaultName = `${name.replace(/^[.-]|[^\p{L}\d.@-]/gu, '_')}.${isPem ? 'crt' : 'p12'}`;
  const out = given ?? operatorPath(context, defaultName);
  const keyOut = isPem ? (keyGiven ?? `${stemOf(out)}.key`) : undefined;
  return { format, keyType, out, keyOut, passwordFile };
}

/** The options with which a renewal replaces `file`, and the key in it or beside it. */
export function replacing(values: OptionValues, file: string): OptionValues {
  if (values.has('out')) return values;
  const isPem = (textOption(values, 'format') ?? 'pem') === 'pem';
  if (!isPem) return new Map([...values, ['out', `${stemOf(file)}.p12`]]);
  const hasKey = Buffer.from(readFileBytes(file)).includes('PRIVATE KEY-----');
  return new Map([...(hasKey ? [['key-out', file] as const] : []), ...values, ['out', file]]);
}

function stemOf(path: string): string {
  return path.replace(/\.(?:crt|cer|pem)$/i, '');
}

/** A device that is given PEM in a file named `.der` or `.p12` rejects it without saying why. */
export function requireFittingName(path: string, format: string): void {
  if (format !== 'pem') return;
  const reason = 'the output is PEM, but this extension means another format';
  if (PKCS12_NAME.test(path)) {
    const fix = 'use .crt; PKCS#12 includes the key, so it needs akamu cert create --format pkcs12';
    throw new FileError(path, reason, fix);
  }
  if (/\.(?:der|p7b|jks)$/i.test(path)) {
    throw new FileError(path, reason, 'use .pem, then convert the file with openssl or keytool');
  }
}

export function requireWritable(path: string, values: OptionValues): void {
  if (values.has('dry-run')) return;
  const isFile = !existsSync(path) || statSync(path).isFile();
  if (!isFile) throw new FileError(path, 'is not a regular file', 'specify a file name');
  if (existsSync(path) && !values.has('force')) {
    throw new FileError(path, 'already exists', 'choose another name, or pass --force');
  }
  if (existsSync(pendingPath(path))) {
    throw new FileError(pendingPath(path), 'is in the way of a temporary file', 'move it');
  }
  try {
    accessSync(dirname(path), constants.W_OK);
  } catch {
    throw new FileError(path, 'its directory is missing or not writable', 'choose another path');
  }
}

/** Replaces no file until all are written, so that a key stays with its certificate. */
export function save({ serial }: Signed, files: readonly NewFile[]): void {
  try {
    for (const file of files) writePending(file);
    for (const { path } of files) settle(path);
  } catch (error) {
    for (const { path } of files) dropPending(path);
    const fix = `the certificate was issued; to revoke it, run: akamu revoke ${serial}`;
    throw new OperatorError(`${errorMessage(error)}; ${fix}`, { cause: error });
  }
}
