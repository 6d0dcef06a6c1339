// Checks the serial number of `akamu ca root-list --revoke`, since a revocation cannot be undone.
// Invariant: an unknown number is accepted unless it looks like a mistake, because the root may have
// signed CAs that Akamu has never seen.

import { type Explanation, withPrefix, withSuffix } from '../../../../core/lib/explanation.ts';
import {
  MIN_PREFIX_DIGITS,
  matchSerial,
  SERIAL_DIGITS,
  serialDigits,
  serialOf,
} from '../../../../core/lib/serial.ts';
import {
  type Certificate,
  formatIssuer,
  isSelfIssued,
} from '../../../../io/pki/x509/certificate.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import { requireSwitched } from '../../../ca/changes/new-root.ts';
import { CaError } from '../../../ca/config.ts';
import { latestGeneration } from '../../../ca/history/key-history.ts';
import { AdminFailure, callRoute } from '../../../cli/admin-client.ts';
import { textOption } from '../../../cli/command.ts';
import type { CaSession } from './session.ts';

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
  const digits = serialDigits(text)!;
  const signed = known.filter((each) => isSignedBy(each, root));
  const [named, ...others] = matchSerial(text, signed);
  if (named !== undefined && others.every((each) => each.serial === named.serial)) {
    requireIntermediate(session, named);
    return named.serial;
  }
  if (session.values.has('force')) return serial;
  const own = matchSerial(text, signed, MIN_PREFIX_DIGITS);
  const matches = matchSerial(text, known, MIN_PREFIX_DIGITS);
  const mistake = mismatch(own, matches) ?? (await issuedMistake(session, digits, serial));
  if (mistake === undefined) return serial;
  throw new CaError(
    withSuffix(
      withPrefix(`nothing was revoked: ${digits} `, mistake),
      '. If it is the whole serial number of a CA that the parent has signed, add --force',
    ),
  );
}

function requireIntermediate({ history }: CaSession, certificate: Certificate): void {
  if (isSelfIssued(certificate)) {
    throw new CaError({
      problem: `nothing was revoked: ${certificate.serial} is the root itself`,
      fix:
        'pass the serial number of an intermediate from akamu ca show, or replace the root ' +
        'with akamu ca new-root',
    });
  }
  // A new key would not recover from the loss of the cross-certificate in the default chain.
  const current = latestGeneration(history);
  if (current.parents.some(({ serial }) => serial === certificate.serial)) requireSwitched(current);
}

function mismatch(
  own: readonly Certificate[],
  [other]: readonly Certificate[],
): Explanation | undefined {
  if (own.length > 0) {
    return {
      problem: `is only the start of ${own.map(({ serial }) => serial).join(' and ')}`,
      fix: 'pass all of it',
    };
  }
  if (other === undefined) return undefined;
  return isSelfIssued(other)
    ? { problem: 'is a root', fix: 'to retire an earlier one, use akamu ca retire-root' }
    : {
        problem: `was signed by ${formatIssuer(other)}`,
        fix: 'pass that key with --root-key FILE',
      };
}

/** A short number counts only if it is the whole serial number of a stored certificate. */
async function issuedMistake(
  { config }: CaSession,
  digits: string,
  serial: string,
): Promise<Explanation | undefined> {
  const mistake = {
    problem: 'belongs to a certificate of the issuing CA',
    fix: 'if you mean that one, use akamu revoke',
  };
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
