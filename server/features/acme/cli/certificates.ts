// `akamu cert …`: finds, shows and revokes certificates, singly or in bulk.
// Invariant: exactly the certificates that were shown and confirmed are revoked.
// Never here: the search itself (server/records).

import { counted, DAY_MS } from '../../../../core/lib/time.ts';
import { dayOf, firstOf, printableData, wrap } from '../../../../io/printable.ts';
import {
  AdminFailure,
  type AskedServer,
  askAdmin,
  requireAllowed,
} from '../../../cli/admin-client.ts';
import {
  type Context,
  EXIT,
  type ExitCode,
  type OptionValues,
  textOption,
} from '../../../cli/command.ts';
import { WIDTH } from '../../../cli/layout.ts';
import {
  type Found,
  facts,
  fetchFound,
  limitIn,
  listedSerial,
  misused,
  momentOf,
  type Query,
  serialFrom,
  showFound,
  stateFault,
  table,
} from '../../../cli/search-results.ts';
import { read, show, withConfig } from '../../../cli/server-command.ts';
import type { CertificateDetails, CertificateItem } from '../queries/certificates.ts';
import { CERTIFICATE_STATES } from '../queries/states.ts';
import { digitsOf, reasonOf } from './revoke.ts';

const TITLES = ['SERIAL', 'EXPIRES', 'STATE', 'NAMES'];
/** Revoking more than this calls for a decision about the CA itself. */
const MAX_REVOKED = 10_000;
const PREVIEW = 20;
const AT_ONCE = 8;

export async function listCertificates(values: OptionValues, context: Context): Promise<ExitCode> {
  const command = 'akamu cert list';
  const limit = limitIn(command, values, context);
  const query = queryOf(values);
  if (typeof query === 'string') return misused(context, `${command}: ${query}`);
  if (limit === undefined) return EXIT.usage;
  return withConfig(command, values, context, async (server) => {
    const found = await fetchFound<CertificateItem>(server, '/admin/certs', query, limit);
    showFound(values, context, found, TITLES, rowOf);
  });
}

export async function showCertificate(values: OptionValues, context: Context): Promise<ExitCode> {
  const serial = beginningOf(textOption(values, 'SERIAL')!);
  if (serial === undefined) {
    return misused(
      context,
      'akamu cert show: SERIAL must be a hex serial number, or a prefix of one',
    );
  }
  return withConfig('akamu cert show', values, context, async (server) => {
    const whole = await serialFrom(server, serial);
    if (whole === undefined) throw new AdminFailure('certificate not found');
    const answer = await askAdmin(server, 'GET', `/admin/certs/${whole}`);
    show(values, context, read<CertificateDetails>(answer, 'pem'), textOf);
  });
}

/** Revokes all matching certificates, after a preview and confirmation. */
export async function revokeCertificates(
  values: OptionValues,
  context: Context,
): Promise<ExitCode> {
  const command = 'akamu cert revoke';
  const query = queryOf(values);
  const reason = reasonOf(textOption(values, 'reason') ?? 'unspecified');
  if (typeof query === 'string') return misused(context, `${command}: ${query}`);
  if (typeof reason === 'string') return misused(context, `${command}: ${reason}`);
  if (Object.values(query).every((value) => value === undefined)) {
    return misused(
      context,
      `${command}: select certificates with a filter, such as --name, --account, --key or --serial`,
    );
  }
  let isDone = false;
  const code = await withConfig(command, values, context, async (server) => {
    await requireAllowed(server, 'POST', '/admin/revoke');
    const found = await fetchFound<CertificateItem>(
      server,
      '/admin/certs',
      { ...query, state: 'valid' },
      MAX_REVOKED,
    );
    if (found.next !== null)
      throw new AdminFailure(`more than ${MAX_REVOKED} certificates match; use a narrower filter`);
    isDone = await revokeFound(server, values, context, found, reason);
  });
  return code === EXIT.ok && !isDone ? EXIT.failure : code;
}

async function revokeFound(
  server: AskedServer,
  values: OptionValues,
  context: Context,
  { items }: Found<CertificateItem>,
  reason: number,
): Promise<boolean> {
  if (items.length === 0) {
    context.tell('no valid certificates match; nothing to revoke\n');
    if (values.has('json')) show(values, context, { revoked: [], failed: [] }, () => '');
    return true;
  }
  preview(context, items);
  const question = `Permanently revoke ${counted(items.length, 'certificate')}? Type yes to confirm: `;
  if (!(await isAgreed(values, context, question, 'nothing was revoked'))) return false;
  const revoked: string[] = [];
  const failed: { readonly serial: string; readonly reason: string }[] = [];
  const left = [...items];
  const work = async (): Promise<void> => {
    for (let next = left.shift(); next !== undefined; next = left.shift()) {
      const { serial } = next;
      try {
        await askAdmin(server, 'POST', '/admin/revoke', { serial, reason });
        revoked.push(serial);
      } catch (error) {
        if (!(error instanceof AdminFailure)) throw error;
        failed.push({ serial, reason: error.message });
      }
    }
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  const failures = failed.map(({ serial, reason: why }) => `${serial}: ${why}`);
  for (const line of firstOf(failures, PREVIEW)) context.tell(`${line}\n`);
  const end =
    failed.length === 0 ? '' : `, ${failed.length} failed; run the command again to retry`;
  context.tell(`${counted(revoked.length, 'certificate')} revoked${end}\n`);
  if (values.has('json')) show(values, context, { revoked, failed }, () => '');
  return failed.length === 0;
}

/** Shows the first few of the affected certificates. */
export function preview(context: Context, items: readonly CertificateItem[]): void {
  const shown = table([TITLES, ...printableData(items.slice(0, PREVIEW)).map(rowOf)]);
  const rest = items.length > PREVIEW ? [`and ${items.length - PREVIEW} more`] : [];
  context.tell(`${[...shown, ...rest].join('\n')}\n`);
}

/** Asks for confirmation, and prints `otherwise` if it is not given. */
export async function isAgreed(
  values: OptionValues,
  context: Context,
  question: string,
  otherwise: string,
): Promise<boolean> {
  if (values.has('yes')) return true;
  if (context.ask === undefined) {
    context.tell(`${otherwise}: no terminal to confirm on; pass --yes\n`);
    return false;
  }
  const answer = await context.ask(wrap(question, WIDTH).join('\n'));
  const word = answer?.trim().toLowerCase() ?? '';
  if (word === 'yes') return true;
  // Explain why nothing happened, in case the user meant to confirm.
  context.tell(
    word === 'y' ? `${otherwise}: type the full word "yes" to confirm\n` : `${otherwise}\n`,
  );
  return false;
}

/** The query for these options, or an error message. */
export function queryOf(values: OptionValues): Query | string {
  const within = textOption(values, 'within');
  const days = within === undefined || /^\d{1,5}$/.test(within) ? Number(within) : undefined;
  if (days === undefined) return '--within must be a number of days';
  const serialText = textOption(values, 'serial');
  const serial = serialText === undefined ? undefined : beginningOf(serialText);
  if (serialText !== undefined && serial === undefined) return '--serial must be hexadecimal';
  const fault = stateFault(values, CERTIFICATE_STATES);
  if (fault !== undefined) return fault;
  const nowMs = Date.now();
  const at = (ms: number): string => new Date(ms).toISOString();
  return {
    name: textOption(values, 'name'),
    serial,
    account: textOption(values, 'account'),
    key: textOption(values, 'key'),
    ca: textOption(values, 'ca'),
    issuedAfter: textOption(values, 'issued-after'),
    issuedBefore: textOption(values, 'issued-before'),
    state: textOption(values, 'state'),
    notRenewed: values.has('not-renewed') ? 'true' : undefined,
    ...(within !== undefined && {
      ...{ endsAfter: at(nowMs), endsBefore: at(nowMs + days * DAY_MS), soonest: 'true' },
    }),
  };
}

/** The digits of a serial number or a prefix of one, in any common notation. */
function beginningOf(text: string): string | undefined {
  const digits = digitsOf(text).replace(/^(?:00)+(?=..)/, '');
  return /^[0-9a-f]{1,40}$/.test(digits) ? digits : undefined;
}

function rowOf({ serial, notAfterMs, state, renewed, names }: CertificateItem): readonly string[] {
  const standing = state === 'valid' && renewed ? 'renewed' : state;
  return [listedSerial(serial), dayOf(notAfterMs), standing, names.join(', ')];
}

function textOf(certificate: CertificateDetails): string {
  const { serial, names, state, notBeforeMs, notAfterMs, account, order, ca, key } = certificate;
  const { revokedMs, reason, renewed, profile = null, operator = null, pem } = certificate;
  const since = revokedMs === null ? '' : ` since ${momentOf(revokedMs)}, ${reason}`;
  const head = facts([
    ['serial', serial],
    ['names', names.join(', ')],
    ['state', `${state}${since}`],
    ['valid', `${momentOf(notBeforeMs)} to ${momentOf(notAfterMs)} UTC`],
    ['renewed', renewed ? 'yes (by the same account)' : 'no'],
    ['account', account],
    ['operator', operator],
    ['order', operator === null ? order : null],
    ['ca', ca],
    ['profile', profile],
    ['key', key],
  ]);
  // Sanitizing replaced the line breaks, which are the only control characters in PEM.
  return `${head}\n${pem.replaceAll('\uFFFD', '\n')}`;
}
