// Finds the signs that a serial number without a certificate is not the one that the operator means.
// Revoking a wrong number would succeed, and leave the intended certificate valid.
// Invariant: a number that the CA's index.txt lists is doubted only if it would hit another certificate.

import { MIN_PREFIX_DIGITS, SERIAL_DIGITS, serialOf } from '../../lib/serial.ts';
import type { Transaction } from '../acme/app.ts';
import { CERTIFICATE } from '../acme/records/kinds.ts';
import { certificateSpec, issuedCertificate } from '../acme/records/records.ts';
import { configuredCaId } from '../ca/policy.ts';
import { describes, INDEX_LINE, type StoredLine } from './index-lines.ts';

/** Fewer than one in a thousand random hex numbers of this length have no letter. */
const MIN_DECIMAL_DIGITS = 16;
/** More than the CAs that share one serial number. */
const MAX_LINES = 32;

/** Completes a sentence about the serial number. `caSerials` are those of the CA certificates. */
export function doubtAbout(
  tx: Transaction,
  ca: string,
  serial: string,
  caSerials: readonly string[],
): string | undefined {
  const certificate = issuedCertificate(tx, serial);
  const owner = certificate && configuredCaId(tx.policy, certificateSpec(certificate).ca);
  const isListed = linesOf(tx, ca, serial).some((line) => !describes(line, certificate));
  if (owner === ca)
    return isListed ? 'belongs to a stored certificate that does not match index.txt' : undefined;
  if (isListed) return undefined;
  if (owner !== undefined) return `belongs to a certificate of CA "${owner}"`;
  const other = linesFrom(tx, serial).find((line) => line.serial === serial);
  if (other !== undefined) return `is in the index.txt of CA "${other.ca}"`;
  if (caSerials.includes(serial)) return 'belongs to a CA certificate that another key has signed';
  return shortened(tx, serial, caSerials) ?? decimal(tx, ca, serial);
}

/** The unapplied lines with this serial number that may belong to this CA. */
export function linesOf(tx: Transaction, ca: string, serial: string): readonly StoredLine[] {
  return linesFrom(tx, serial).filter(
    (line) => line.serial === serial && configuredCaId(tx.policy, line.ca ?? ca) === ca,
  );
}

function shortened(tx: Transaction, serial: string, caSerials: readonly string[]) {
  // An odd number of digits has been padded with a zero.
  for (const prefix of new Set([serial, serial.replace(/^0/, '')])) {
    if (prefix.length < MIN_PREFIX_DIGITS) continue;
    const full = [
      ...tx.select({ kind: CERTIFICATE.name, afterId: prefix, limit: 1 }).map(({ id }) => id),
      ...linesFrom(tx, prefix).map((line) => line.serial),
      ...caSerials,
    ].find((each) => each.startsWith(prefix));
    if (full !== undefined) return `is only the start of ${full}`;
  }
  if (serial.length !== SERIAL_DIGITS) return undefined;
  return `has ${SERIAL_DIGITS} digits, like the shortened serial numbers in lists`;
}

function decimal(tx: Transaction, ca: string, serial: string): string | undefined {
  if (!/^\d+$/.test(serial)) return undefined;
  const hex = serialOf(BigInt(serial).toString(16))!;
  const isLikely = serial.length >= MIN_DECIMAL_DIGITS || linesOf(tx, ca, hex).length > 0;
  return isLikely ? `looks like the decimal form of ${hex}` : undefined;
}

/** The first lines whose serial numbers sort at or after these digits. */
function linesFrom(tx: Transaction, digits: string): readonly StoredLine[] {
  const records = tx.select({ kind: INDEX_LINE.name, afterId: digits, limit: MAX_LINES });
  return records.map((record) => INDEX_LINE.read(record, 'line'));
}
