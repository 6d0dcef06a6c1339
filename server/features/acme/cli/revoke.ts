// `akamu revoke`, `akamu account deactivate` and `akamu eab revoke`. Invariant: arguments are
// validated before the server is called, and repeating a command is not an error. Never here: the
// effect on records (core/features/acme/commands.ts).

import { reasonName } from '../../../../core/features/acme/records/revocation-reason.ts';
import { nearest } from '../../../../core/lib/suggest.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { AdminFailure, askAdmin } from '../../../cli/admin-client.ts';
import {
  type Context,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { messageText } from '../../../cli/layout.ts';
import { misused, SERIAL_DIGITS, serialFrom } from '../../../cli/search-results.ts';
import { read, show, withConfig } from '../../../cli/server-command.ts';

interface Revoked {
  readonly serial: string;
  readonly names: readonly string[];
  readonly reason: number;
  readonly revokedMs: number | null;
  readonly changed: boolean;
}

interface Deactivated {
  readonly account: string;
  readonly status: string;
  readonly changed: boolean;
}

interface Withdrawn {
  readonly kid: string;
  readonly usedBy: string | null;
  readonly changed: boolean;
}

const REASON_NAMES = Object.keys(REVOCATION_REASONS);
const MAX_SERIAL_BYTES = 20;
/** This CA's serial numbers have 32 digits, or fewer if leading zeros were dropped. */
const MIN_WHOLE_DIGITS = 28;

export async function revokeCertificate(values: OptionValues, context: Context): Promise<ExitCode> {
  const text = textOption(values, 'SERIAL')!;
  const given = serialOf(text);
  const reason = reasonOf(textOption(values, 'reason') ?? 'unspecified');
  if (given === undefined) {
    return misused(
      context,
      'akamu revoke: SERIAL must be a hex number of at most 20 bytes; find it with akamu ' +
        'cert list or openssl x509 -serial',
    );
  }
  if (typeof reason === 'string') return misused(context, `akamu revoke: ${reason}`);
  return withConfig('akamu revoke', values, context, async (config) => {
    const digits = digitsOf(text);
    const isPart = digits.length >= SERIAL_DIGITS && digits.length < MIN_WHOLE_DIGITS;
    const serial = (isPart ? await serialFrom(config, digits) : undefined) ?? given;
    const answer = await askAdmin(config, 'POST', '/admin/revoke', { serial, reason }).catch(
      (error: unknown) => {
        const isUnknown = error instanceof AdminFailure && error.status === 404;
        if (!isUnknown || digits.length >= SERIAL_DIGITS) throw error;
        const fix = `give at least its first ${SERIAL_DIGITS} digits, as shown by akamu cert list`;
        throw new AdminFailure(`certificate not found; ${fix}`);
      },
    );
    show(values, context, read<Revoked>(answer, 'serial'), revokedText, wrapping(context));
  });
}

/** Deactivates an account (RFC 8555 §7.3.6). */
export async function deactivateAccount(values: OptionValues, context: Context): Promise<ExitCode> {
  const id = textOption(values, 'ID')!;
  return withConfig('akamu account deactivate', values, context, async (config) => {
    const path = `/admin/accounts/${encodeURIComponent(id)}/deactivate`;
    const answer = await askAdmin(config, 'POST', path, {});
    show(values, context, read<Deactivated>(answer, 'account'), deactivatedText, context.tell);
  });
}

/** Revokes an EAB key. */
export async function revokeKey(values: OptionValues, context: Context): Promise<ExitCode> {
  const kid = textOption(values, 'KID')!;
  return withConfig('akamu eab revoke', values, context, async (config) => {
    const answer = await askAdmin(
      config,
      'POST',
      `/admin/eab/${encodeURIComponent(kid)}/revoke`,
      {},
    );
    show(values, context, read<Withdrawn>(answer, 'kid'), withdrawnText, wrapping(context));
  });
}

/** A serial number as stored: lower case, whole bytes, no leading zeros. Undefined if invalid. */
export function serialOf(text: string): string | undefined {
  const digits = digitsOf(text);
  if (!/^[0-9a-f]+$/.test(digits)) return undefined;
  const whole = digits.length % 2 === 0 ? digits : `0${digits}`;
  const serial = whole.replace(/^(?:00)+(?=..)/, '');
  return serial.length <= 2 * MAX_SERIAL_BYTES ? serial : undefined;
}

/** Strips the prefixes and separators that tools add to serial numbers. */
export function digitsOf(text: string): string {
  return text
    .replace(/^(?:serial=|0x)/i, '')
    .replace(/[\s:]/g, '')
    .toLowerCase();
}

/** The code for a revocation reason given by name or number, or an error message. */
export function reasonOf(text: string): number | string {
  const lower = text.toLowerCase();
  const found = Object.entries(REVOCATION_REASONS).find(([name, code]) => {
    return name.toLowerCase() === lower || String(code) === text;
  });
  if (found !== undefined) return found[1];
  const close = nearest(text, REASON_NAMES);
  const suggestion = close === undefined ? '' : `; did you mean ${close}?`;
  const known = REASON_NAMES.map((name, at) => `${Object.values(REVOCATION_REASONS)[at]} ${name}`);
  return `--reason is not an RFC 5280 revocation reason${suggestion}\nReasons: ${known.join(', ')}`;
}

function revokedText({ serial, names, reason, revokedMs, changed }: Revoked): string {
  const name = reasonName(reason) ?? reason;
  const since = revokedMs === null ? '' : ` as of ${new Date(revokedMs).toISOString()}`;
  return `${serial} (${names.join(', ')}) is revoked${since}, reason ${name}${already(changed)}`;
}

function deactivatedText({ account, status, changed }: Deactivated): string {
  return `account ${account} is ${status}${already(changed)}`;
}

function withdrawnText({ kid, usedBy, changed }: Withdrawn): string {
  const user =
    usedBy === null
      ? `accounts registered with it stay active, without any grants; to find them, run: akamu audit list --text ${kid}`
      : `account ${usedBy} registered with it and stays active, without any grants; to deactivate it, run: ` +
        `akamu account deactivate ${usedBy}`;
  return `EAB key ${kid} is revoked${already(changed)}${user}\n`;
}

function wrapping({ tell, isTerminal }: Context): Context['tell'] {
  return (text) => tell(messageText(text.trimEnd(), isTerminal));
}

/** The suffix of the result message. */
function already(changed: boolean): string {
  return changed ? '\n' : ' (no change)\n';
}
