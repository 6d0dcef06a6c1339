// Finds the certificate that a command's argument means: a serial number, its prefix or a file.
// Invariant: for a file, the serial number alone is no match, because other CAs use the same ones.

import type { X509Certificate } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { matchSerial, SERIAL_DIGITS, serialOf, serialPrefix } from '../../../../core/lib/serial.ts';
import { formatTime } from '../../../../core/lib/time.ts';
import { FileError } from '../../../../io/files/operator-file.ts';
import { OperatorError, unlessThrown } from '../../../../io/operator-error.ts';
import { readX509Certificates } from '../../../../io/pki/credentials.ts';
import { fromPem, toPem } from '../../../../io/pki/pem.ts';
import { isSameCertificate, parseCertificate } from '../../../../io/pki/x509/certificate.ts';
import { unlessMalformed } from '../../../../io/pki/x509/refusal.ts';
import { summarize } from '../../../../io/pki/x509/summary.ts';
import { printableData, quote, shellWord } from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute, ignoring } from '../../../cli/admin-client.ts';
import { type Context, operatorPath, UsageError } from '../../../cli/command.ts';
import { fetchFound } from '../../../cli/search-results.ts';
import { fetchCas } from '../../ca/cli/exposed-keys.ts';
import { caOption } from '../../ca/next-steps.ts';

/** A file, which is `-` for standard input, or a full serial number. The server may know neither. */
export type Target = { readonly file: string } | { readonly serial: string };

/** This CA's serial numbers have 32 digits, or fewer if leading zeros were dropped. */
const MIN_FULL_SERIAL_DIGITS = 28;

/** Throws if the text names one certificate as a file, and another as a serial number. */
export async function resolveTarget(
  server: AdminServer,
  text: string,
  context: Context,
): Promise<Target> {
  const file = operatorPath(context, text);
  if (/^[^/@]+@[^/]+$/.test(text) && !existsSync(file)) {
    const fix = `to select certificates by address, use --exact-name ${shellWord(text)} with akamu cert list or akamu cert revoke`;
    throw new UsageError({ problem: `${quote(text)} is no serial number or file`, fix });
  }
  if (serialOf(text) === undefined) return { file };
  const serial = await fullSerial(server, text);
  if (!mayMeanFile(text, file)) return { serial };
  const stored = await fetchCertificate(server, serial);
  if (stored === undefined) return { file };
  if (isCopyOf(stored.pem, leafIn(file))) return { serial };
  throw new UsageError({
    problem: `${quote(text)} is both a file and the serial number of another certificate`,
    fix: `give ${shellWord(`./${text}`)} for the file, or 0x${serial} for the serial number`,
  });
}

/** The stored certificate that the text means, and its file if the text named one. */
export async function certificateNamedBy(server: AdminServer, text: string, context: Context) {
  const target = await resolveTarget(server, text, context);
  if ('serial' in target) {
    const stored = await fetchCertificate(server, target.serial);
    return { stored: stored ?? (await refuseUnknown(server, text)), file: undefined };
  }
  const { file } = target;
  const { stored, leaf } = await lookUpFile(server, file);
  if (stored !== undefined) return { stored, file: file === '-' ? undefined : file };
  refuseExpired(file, leaf);
  const fix = {
    fix: 'if it is a CA certificate, see akamu ca show; if another program issued it with this CA, first run',
    command: `akamu cert import ${shellWord(file)}`,
  };
  throw new FileError(file, 'is not a certificate that this server knows', fix);
}

/** Throws the error for a serial number that no stored certificate has. */
export async function refuseUnknown(
  server: AdminServer,
  text: string,
  advice = '',
): Promise<never> {
  await refuseSubordinate(server, text);
  const fix =
    serialPrefix(text) === undefined
      ? `give at least its first ${SERIAL_DIGITS} digits, as shown by akamu cert list`
      : "pass the certificate's file, or check the serial number with: akamu cert list";
  throw new AdminFailure({ problem: 'certificate not found', fix: `${fix}${advice}` });
}

/** The stored serial number that equals these digits, or else the one that starts with them. */
export async function serialFrom(server: AdminServer, digits: string): Promise<string | undefined> {
  const exact = await fetchCertificate(server, serialOf(digits)!);
  if (exact !== undefined) return exact.serial;
  const { items } = await fetchFound(server, 'GET /admin/certs', { serial: digits }, 2);
  if (items.length <= 1) return items[0]?.serial;
  throw new AdminFailure({
    problem: 'more than one serial number has this prefix',
    fix: 'give more digits',
  });
}

/** The certificate with exactly this serial number, if there is one. */
export function fetchCertificate(server: AdminServer, serial: string) {
  return callRoute(server, 'GET /admin/certs/{serial}', { serial }, 'pem').catch(ignoring(404));
}

/** Reads a certificate's file, which may also hold its chain and its key, and asks the server for it. */
export async function lookUpFile(server: AdminServer, file: string) {
  const leaf = readLeaf(file);
  const pem = toPem('CERTIFICATE', leaf.raw);
  const serial = serialOf(leaf.serialNumber);
  const found = serial === undefined ? undefined : await fetchCertificate(server, serial);
  const stored = found && isCopyOf(found.pem, leaf) ? found : undefined;
  if (stored === undefined && leaf.ca) await refuseSubordinate(server, leaf.serialNumber);
  return { leaf, pem, serial, stored };
}

/** Whether text that reads as a serial number may have been meant as the file of that name. */
export function mayMeanFile(text: string, file: string): boolean {
  const stats = existsSync(file) ? statSync(file) : undefined;
  // The shell creates an empty file for a command's own output.
  if (!stats?.isFile() || stats.size === 0) return false;
  // A long name is no coincidence: such a file is about the certificate with that number.
  return serialPrefix(text) === undefined || leafIn(file) !== undefined;
}

/** Throws if the text is the serial number of a subordinate CA, or a long enough prefix. */
export async function refuseSubordinate(server: AdminServer, text: string): Promise<void> {
  for (const ca of await fetchCas(server)) {
    const [found] = matchSerial(text, ca.subordinates);
    if (found === undefined) continue;
    const { serial, subject, state } = found;
    const changes =
      `\nTo renew it: akamu ca sign CSR${caOption(ca)} --replaces ${serial}` +
      `\nTo revoke it with the root key: akamu ca root-list${caOption(ca)} --revoke ${serial}`;
    throw new AdminFailure(
      `${serial} is the ${state} subordinate CA ${quote(subject)}\n` +
        `To see it: akamu ca show${caOption(ca)}${state === 'revoked' ? '' : changes}`,
    );
  }
}

/** An expired certificate may have been pruned with its revocation, and an import would skip it. */
function refuseExpired(file: string, leaf: X509Certificate): void {
  const old = summarize(leaf.raw);
  if (leaf.ca || old === null || old.notAfterMs > Date.now()) return;
  const sans = old.sans.map(({ type, value }) => `${type.toUpperCase()}:${value}`).join(' ');
  throw new OperatorError({
    problem: `${file}: expired at ${formatTime(old.notAfterMs)}, and the server does not have it, so it may have been revoked`,
    fix: 'if its holder should have a new one, use akamu cert create or akamu cert sign',
    details: printableData([`subject: ${old.subject || 'empty'}`, `SANs: ${sans || 'none'}`]),
  });
}

async function fullSerial(server: AdminServer, text: string): Promise<string> {
  const whole = serialOf(text)!;
  const prefix = serialPrefix(text);
  if (prefix === undefined) return whole;
  try {
    return (await serialFrom(server, prefix)) ?? whole;
  } catch (error) {
    // A node that cannot search can still revoke by the full number.
    if (error instanceof AdminFailure && prefix.length >= MIN_FULL_SERIAL_DIGITS) return whole;
    throw error;
  }
}

function isCopyOf(pem: string, leaf: X509Certificate | undefined): boolean {
  const given = leaf && unlessMalformed(() => parseCertificate(leaf.raw));
  return given !== undefined && isSameCertificate(given, parseCertificate(fromPem(pem)[0]!.der));
}

/** Undefined if the file cannot be read as one certificate. */
function leafIn(file: string): X509Certificate | undefined {
  return unlessThrown(FileError, () => readLeaf(file));
}

function readLeaf(file: string): X509Certificate {
  const [leaf, ...others] = lowestOf(readX509Certificates(file));
  if (leaf !== undefined && others.length === 0) return leaf;
  throw new FileError(file, 'has several certificates', 'give one at a time');
}

/** The leaves, or else the CAs that have issued no other certificate in the file. */
function lowestOf(certificates: readonly X509Certificate[]): readonly X509Certificate[] {
  const leaves = certificates.filter(({ ca }) => !ca);
  if (leaves.length > 0) return leaves;
  return certificates.filter(
    (ca) => !certificates.some((each) => each !== ca && each.checkIssued(ca)),
  );
}
