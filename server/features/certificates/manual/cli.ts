// `akamu cert sign`, `create` and `renew`: manual issuance.
// Invariant: a new key never leaves this machine, and the output files are checked before anything is
// issued.

import { statSync } from 'node:fs';
import { withAdvice } from '../../../../core/lib/explanation.ts';
import { FileError, readFileBytes } from '../../../../io/files/operator-file.ts';
import { isPublic } from '../../../../io/files/ownership.ts';
import { permissionAdvice } from '../../../../io/files/permission-advice.ts';
import { OperatorError } from '../../../../io/operator-error.ts';
import { newPassphrase } from '../../../../io/pki/crypto/random-passphrase.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import type { KeyType } from '../../../../io/pki/x509/key-type.ts';
import { findCsr } from '../../../../io/pki/x509/manual-csr.ts';
import { explainReading } from '../../../../io/pki/x509/refusal.ts';
import { plainJson, printable, printableData } from '../../../../io/printable.ts';
import type { Api } from '../../../api/route.ts';
import { keyTypeIn, newKey, passwordError } from '../../../ca/leaves/key-bundle.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  repeatedOption,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { outputPath, PKCS12_NAME, requirePrinted } from '../../../cli/output-file.ts';
import { daysOption } from '../../../cli/search-results.ts';
import { findServer, readPassphraseFile, show, warn } from '../../../cli/server-command.ts';
import { splitNames } from '../api/name-list.ts';
import { certificateNamedBy } from '../cli/serial.ts';
import { csrRenewalOutput, renewalOutput, requireOwnPkcs12 } from './files/in-place.ts';
import { fileNameFor, keyOptionsOf } from './files/options.ts';
import {
  chainFile,
  checkOutput,
  type Output,
  pemOutput,
  pkcs12Output,
  save,
} from './files/output.ts';
import { type Files, type Predecessor, reportSurprises, summaryOf } from './summary.ts';

/** A request without its CSR. */
type Request = Omit<Api['POST /admin/certs/sign']['input'], 'csr'>;

interface Renewal extends Predecessor {
  readonly server: AdminServer;
  readonly keyType: KeyType | undefined;
  /** Its name in a PKCS#12 file. */
  readonly alias: string;
}

const KEY_OPTIONS = ['format', 'key-type', 'key-out', 'password-file'];

export async function signCsr(values: OptionValues, context: Context): Promise<void> {
  const names = namesOf(values, 'name');
  const request = { names, replaceNames: values.has('replace-names'), ...termsOf(values) };
  await issueForCsr(values, context, request, textOption(values, 'CSR')!);
}

export async function createCertificate(values: OptionValues, context: Context): Promise<void> {
  const request = { names: namesOf(values, 'NAME'), ...termsOf(values) };
  const name = request.commonName ?? request.names[0];
  if (name === undefined) throw new UsageError('give at least one NAME, or --common-name');
  await issueForNewKey(values, context, request, operatorPath(context, fileNameFor(name)));
}

export async function renewCertificate(values: OptionValues, context: Context): Promise<void> {
  const terms = termsOf(values);
  const csr = textOption(values, 'csr');
  const keyOption = KEY_OPTIONS.find((name) => values.has(name));
  if (csr !== undefined && keyOption !== undefined) {
    throw new UsageError(`--${keyOption} applies to a new key, so it cannot be used with --csr`);
  }
  const given = textOption(values, 'SERIAL')!;
  if (PKCS12_NAME.test(given)) {
    const fix = 'give the serial number from akamu cert list, and --format pkcs12';
    throw new FileError(given, 'is encrypted', fix);
  }
  const server = await findServer(values, context);
  const { stored: old, file } = await certificateNamedBy(server, given, context);
  const request = { ...terms, renews: old.serial };
  const renewal = {
    server,
    old: parseCertificate(fromPem(old.pem)[0]!.der),
    account: old.account,
    file,
    keyType: keyTypeIn(old.pem),
    alias: old.names[0] ?? '',
  };
  if (csr !== undefined) return issueForCsr(values, context, request, csr, renewal);
  const name = old.commonNames?.at(-1) ?? old.names[0] ?? old.serial;
  const defaultOut = file ?? operatorPath(context, fileNameFor(name));
  return issueForNewKey(values, context, request, defaultOut, renewal);
}

async function issueForCsr(
  values: OptionValues,
  context: Context,
  request: Request,
  file: string,
  renewal?: Renewal,
): Promise<void> {
  const der = findCsr(readFileBytes(file));
  if (!der.ok) {
    const explanation = withAdvice(explainReading(der), {
      fix: 'use the CSR exactly as the device wrote it',
    });
    throw new FileError(file, explanation.problem, explanation);
  }
  const body = { ...request, csr: toPem('CERTIFICATE REQUEST', der.value) };
  const out = outputPath(values, context);
  const outputAt = (path: string) =>
    renewal ? csrRenewalOutput(path, renewal.old, der.value) : { certificate: chainFile(path) };
  const output = out === undefined ? undefined : outputAt(out);
  const server = renewal?.server ?? (await findServer(values, context));
  if (output) checkOutput(output, values, context, server);
  if (values.has('dry-run')) return preview(values, context, server, body, output, renewal);
  const signed = await callRoute(server, 'POST /admin/certs/sign', body, 'chainPem');
  if (output) save(output, signed);
  reportSurprises(values, context, signed, output, renewal);
  show(
    values,
    context,
    signed,
    (shown) => summaryOf(shown, [['certificate', out]]),
    context.stderr,
  );
  if (out !== undefined) return;
  if (!values.has('json')) context.print(signed.chainPem);
  await requirePrinted(context, {
    fix: 'get the certificate with',
    command: `akamu cert show ${signed.serial}`,
  });
}

async function issueForNewKey(
  values: OptionValues,
  context: Context,
  request: Request,
  defaultOut: string,
  renewal?: Renewal,
): Promise<void> {
  const options = keyOptionsOf(values, defaultOut);
  const { format, keyType = renewal?.keyType, out, passwordFile } = options;
  const password =
    passwordFile === undefined ? newPassphrase() : readPassphraseFile(passwordFile, context);
  const error = passwordError(password);
  if (error !== undefined)
    throw new OperatorError({ problem: error, fix: `change it in ${passwordFile}` });
  if (renewal && format !== 'pem') requireOwnPkcs12(options, renewal.old, renewal.alias);
  const asPem = () =>
    renewal ? renewalOutput(options, renewal.old, Date.now()) : pemOutput(options);
  const output = format === 'pem' ? asPem() : pkcs12Output(out, format, password);
  const server = renewal?.server ?? (await findServer(values, context));
  checkOutput(output, values, context, server);
  const key = await newKey(keyType);
  const body = { ...request, csr: key.csrPem };
  if (values.has('dry-run')) return preview(values, context, server, body, output, renewal);
  const signed = await callRoute(server, 'POST /admin/certs/sign', body, 'chainPem');
  save(output, { ...signed, keyPem: key.keyPem });
  reportSurprises(values, context, signed, output, renewal);
  const keyFile = output.key?.path ?? out;
  if (isPublic(statSync(keyFile)))
    warn(context, {
      problem: 'other users can read the key',
      ...permissionAdvice(keyFile, 'secret', undefined),
    });
  const isNew = format !== 'pem' && passwordFile === undefined;
  if (values.has('json')) {
    const files = { file: out, keyFile };
    context.print(`${plainJson({ ...signed, ...files, ...(isNew && { password }) })}\n`);
    return;
  }
  const written: Files = [
    ['certificate', out],
    ['key', printable(keyFile)],
  ];
  context.stderr(summaryOf(printableData(signed), written));
  if (!isNew) return;
  context.stderr('\nThe password of the PKCS#12 file is shown only once:\n');
  context.print(`${password}\n`);
}

async function preview(
  values: OptionValues,
  context: Context,
  server: AdminServer,
  body: Request & { readonly csr: string },
  output: Output | undefined,
  renewal: Renewal | undefined,
): Promise<void> {
  const answer = await callRoute(server, 'POST /admin/certs/preview', body, 'names');
  reportSurprises(values, context, answer, output, renewal);
  show(values, context, answer, summaryOf);
}

/** Only the server knows whether the profile allows a common name, so it may split further. */
function namesOf(values: OptionValues, option: string): readonly string[] {
  return splitNames(repeatedOption(values, option), true);
}

/** The options that the commands share. */
function termsOf(values: OptionValues) {
  const days = daysOption(values, 'days', { min: 1, max: 99_999 });
  const profile = textOption(values, 'profile');
  const ca = textOption(values, 'ca');
  const commonName = textOption(values, 'common-name');
  return { commonName, profile, ca, days };
}
