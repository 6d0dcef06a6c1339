// `akamu cert sign` and `akamu cert create`: manual issuance.
// Invariant: a new key never leaves this machine, and the output files are checked before anything is
// issued.

import { accessSync, constants, existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorMessage } from '../../../../core/lib/errors.ts';
import {
  dropPending,
  type NewFile,
  pendingPath,
  settle,
  writePending,
} from '../../../../io/files/durable-files.ts';
import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { readPassphrase } from '../../../../io/files/passphrase.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { newPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { KEY_TYPES } from '../../../../io/pki/x509/key-type.ts';
import { findCsr } from '../../../../io/pki/x509/manual-csr.ts';
import { plainJson, printableData } from '../../../../io/printable.ts';
import { callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  listOption,
  type OptionValues,
  operatorPath,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { formatDetails, formatTimestamp } from '../../../cli/search-results.ts';
import { findServer, show } from '../../../cli/server-command.ts';
import { newKey, passwordError, toPkcs12 } from '../../ca/authority/leaves/key-bundle.ts';
import { KEY_FORMATS } from '../../ca/authority/leaves/key-formats.ts';
import type { Previewed, Signed } from '../api/schemas/manual.ts';

const PUBLIC = 0o644;
const PRIVATE = 0o600;
const PKCS12_NAME = /\.(?:p12|pfx)$/i;

export async function signCsr(values: OptionValues, context: Context): Promise<void> {
  const terms = termsOf(values);
  const file = textOption(values, 'CSR')!;
  const der = findCsr(readFileBytes(file));
  if (!der.ok) throw new FileError(file, der.reason, 'use the CSR exactly as the device wrote it');
  const csr = toPem('CERTIFICATE REQUEST', der.value);
  const names = listOption(values, 'name');
  const body = { csr, names, replaceNames: values.has('replace-names'), ...terms };
  const out = textOption(values, 'out');
  if (out !== undefined) {
    requireFittingName(out, 'pem');
    requireWritable(out, values);
  }
  const server = await findServer(values, context);
  if (values.has('dry-run')) {
    const answer = await callRoute(server, 'POST /admin/certs/preview', body, 'names');
    show(values, context, answer, summaryOf);
    return;
  }
  const signed = await callRoute(server, 'POST /admin/certs/sign', body, 'chainPem');
  if (out !== undefined) save(signed, [{ path: out, content: signed.chainPem, mode: PUBLIC }]);
  show(
    values,
    context,
    signed,
    (shown) => summaryOf(shown, [['certificate', out]]),
    context.stderr,
  );
  if (out === undefined && !values.has('json')) context.print(signed.chainPem);
}

export async function createCertificate(values: OptionValues, context: Context): Promise<void> {
  const names = listOption(values, 'NAME');
  const terms = termsOf(values);
  const output = outputOf(values, context, names[0] ?? '');
  const { format, keyType, out, keyOut, passwordFile } = output;
  const password = passwordFile === undefined ? newPassphrase() : readPassphrase(passwordFile);
  const error = passwordError(password);
  if (error !== undefined) throw new OperatorError(`${error}; change it in ${passwordFile}`);
  for (const path of keyOut === undefined ? [out] : [out, keyOut]) {
    requireFittingName(path, format);
    requireWritable(path, values);
  }
  const server = await findServer(values, context);
  const key = await newKey(keyType);
  const body = { csr: key.csrPem, names, ...terms };
  const signed = await callRoute(server, 'POST /admin/certs/sign', body, 'chainPem');
  if (format !== 'pem') {
    const content = Buffer.from(toPkcs12(key, signed, format, password)).toString('latin1');
    save(signed, [{ path: out, content, mode: PRIVATE }]);
  } else if (resolve(keyOut!) === resolve(out)) {
    save(signed, [{ path: out, content: signed.chainPem + key.keyPem, mode: PRIVATE }]);
  } else {
    save(signed, [
      { path: keyOut!, content: key.keyPem, mode: PRIVATE },
      { path: out, content: signed.chainPem, mode: PUBLIC },
    ]);
  }
  const isNew = format !== 'pem' && passwordFile === undefined;
  if (values.has('json')) {
    const files = { file: out, keyFile: keyOut ?? out };
    context.print(`${plainJson({ ...signed, ...files, ...(isNew && { password }) })}\n`);
    return;
  }
  const written: Files = [
    ['certificate', out],
    ['key', keyOut ?? out],
  ];
  context.stderr(summaryOf(printableData(signed), written));
  if (!isNew) return;
  context.stderr('\nThe password of the PKCS#12 file is shown only once:\n');
  context.print(`${password}\n`);
}

/** The options that both commands send. */
function termsOf(values: OptionValues) {
  const days = textOption(values, 'days');
  if (days !== undefined && !/^[1-9]\d{0,4}$/.test(days))
    throw new UsageError('--days must be a number of days');
  const profile = textOption(values, 'profile');
  const ca = textOption(values, 'ca');
  return { profile, ca, days: days === undefined ? undefined : Number(days) };
}

/** What `cert create` generates and where it goes. */
function outputOf(values: OptionValues, context: Context, name: string) {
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
  const defaultName = `${name.replace(/[^\p{L}\d.@-]/gu, '_')}.${isPem ? 'crt' : 'p12'}`;
  const out = given ?? operatorPath(context, defaultName);
  const keyOut = isPem ? (keyGiven ?? `${out.replace(/\.(?:crt|cer|pem)$/i, '')}.key`) : undefined;
  return { format, keyType, out, keyOut, passwordFile };
}

/** A device that is given PEM in a file named `.der` or `.p12` rejects it without saying why. */
function requireFittingName(path: string, format: string): void {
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

function requireWritable(path: string, values: OptionValues): void {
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
function save({ serial }: Signed, files: readonly NewFile[]): void {
  try {
    for (const file of files) writePending(file);
    for (const { path } of files) settle(path);
  } catch (error) {
    for (const { path } of files) dropPending(path);
    const fix = `the certificate was issued; to revoke it, run: akamu revoke ${serial}`;
    throw new OperatorError(`${errorMessage(error)}; ${fix}`, { cause: error });
  }
}

type Files = readonly (readonly [what: string, path: string | undefined])[];

function summaryOf(
  certificate: Previewed & { readonly serial?: string },
  files: Files = [],
): string {
  const { serial = null, names, ignored, notBeforeMs, notAfterMs, ca, profile } = certificate;
  // An older server does not send these.
  const { subject = [], keyUsages = [], extendedKeyUsages = [] } = certificate;
  return formatDetails([
    ['serial', serial],
    ['names', names.join(', ')],
    ['subject', subject.join(', ')],
    ['usages', [...keyUsages, ...extendedKeyUsages].join(', ')],
    ...ignored.map((label, index) => [index === 0 ? 'left out' : '', label] as const),
    ['valid', `${formatTimestamp(notBeforeMs)} to ${formatTimestamp(notAfterMs)} UTC`],
    ['key type', certificate.keyType],
    ['ca', ca],
    ['profile', profile],
    ...files.map(([what, path = null]) => [what, path] as const),
  ]);
}
