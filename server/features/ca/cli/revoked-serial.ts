// Checks the serial number of `akamu ca root-list --revoke`, since a revocation cannot be undone.
// Invariant: an unknown number is accepted unless it looks like a mistake, because the root may have
// signed CAs that Akamu has never seen.

import {
  type Certificate,
  formatIssuer,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import { AdminFailure, callRoute } from '../../../cli/admin-client.ts';
import { textOption } from '../../../cli/command.ts';
import { isSignedBy } from '../authority/chain/chain.ts';
import { requireSwitched } from '../authority/changes/new-root.ts';
import { CaError } from '../authority/config.ts';
import { latestGeneration } from '../authority/history/key-history.ts';
import { SERIAL_DIGITS, serialDigits, serialOf } from './serial.ts';
import type { CaSession } from './session.ts';

/** A shorter number, such as OpenSSL's 01 or 1000, could match the start of ours by chance. */
const MIN_PREFIX_DIGITS = 5;

/** The value of --revoke, completed if it is a long enough prefix. Throws CaError. */
export async function serialToRevoke(
  session: CaSession,
  root: Certificate,
  known: readonly Certificate[],
): Promise<string | undefined> {
  const text = textOption(session.values, 'revoke');
  if (text === undefined) return undefined;
  const serial = serialOf(text);
  if (serial === undefined) {
    throw new CaError('--revoke must be a hex serial number, as printed by openssl x509 -serial');
  }
  const digits = serialDigits(text).replace(/^(?:00)+/, '');
  const isPrefix = digits.length >= MIN_PREFIX_DIGITS;
  const matches = known.filter(
    (each) => each.serial === serial || (isPrefix && each.serial.startsWith(digits)),
  );
  const own = matches.filter((each) => isSignedBy(each, root));
  const isUnique = own.length === 1 && digits.length >= SERIAL_DIGITS;
  const named = isUnique ? own[0] : own.find((each) => each.serial === serial);
  if (named !== undefined) {
    requireIntermediate(session, named);
    return named.serial;
  }
  if (session.values.has('force')) return serial;
  const mistake = mismatch(own, matches) ?? (await issuedMistake(session, digits, serial));
  if (mistake === undefined) return serial;
  throw new CaError(
    `nothing was revoked: ${digits} ${mistake}. If it is the whole serial number of a CA that the parent has signed, add --force`,
  );
}

function requireIntermediate({ history }: CaSession, certificate: Certificate): void {
  if (isSelfIssued(certificate)) {
    throw new CaError(
      `nothing was revoked: ${certificate.serial} is the root itself; pass the serial number of ` +
        'an intermediate from akamu ca show, or replace the root with akamu ca new-root',
    );
  }
  // A new key would not recover from the loss of the cross-certificate in the default chain.
  const current = latestGeneration(history);
  if (current.parents.some(({ serial }) => serial === certificate.serial)) requireSwitched(current);
}

function mismatch(
  own: readonly Certificate[],
  [other]: readonly Certificate[],
): string | undefined {
  if (own.length > 0) {
    return `is only the start of ${own.map(({ serial }) => serial).join(' and ')}; pass all of it`;
  }
  if (other === undefined) return undefined;
  return isSelfIssued(other)
    ? 'is a root; to retire an earlier one, use akamu ca retire-root'
    : `was signed by ${formatIssuer(other)}; pass that key with --root-key FILE`;
}

/** A short number counts only if it is the whole serial number of a stored certificate. */
async function issuedMistake(
  { config }: CaSession,
  digits: string,
  serial: string,
): Promise<string | undefined> {
  const mistake =
    'belongs to a certificate of the issuing CA; if you mean that one, use akamu revoke';
  try {
    if (digits.length < SERIAL_DIGITS) {
      await callRoute(config, 'GET /admin/certs/{serial}', { serial }, 'serial');
      return mistake;
    }
    for (const prefix of new Set([digits, serial])) {
      const { items } = await callRoute(config, 'GET /admin/certs', { serial: prefix }, 'items');
      if (items.length > 0) return mistake;
    }
    return undefined;
  } catch (error) {
    // A database in memory cannot be searched. The command still warns of an unknown number.
    if (error instanceof AdminFailure && (error.status === 404 || error.status === 503))
      return undefined;
    throw error;
  }
}
