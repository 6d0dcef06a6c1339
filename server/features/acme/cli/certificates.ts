// `akamu cert …`: finds and shows certificates. Never here: the search itself (../queries).

import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { formatDate, printableData } from '../../../../io/printable.ts';
import type { Api } from '../../../api/route.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import { type Context, type OptionValues, textOption, UsageError } from '../../../cli/command.ts';
import { readRouteOptions } from '../../../cli/route-options.ts';
import {
  fetchFound,
  formatDetails,
  formatTimestamp,
  limitOption,
  showFound,
  table,
  timeOption,
} from '../../../cli/search-results.ts';
import { findServer, show } from '../../../cli/server-command.ts';
import { serialDigits } from '../../ca/cli/serial.ts';
import { refuseSubordinate } from '../../ca/cli/subordinate-serial.ts';
import { CERTIFICATE_QUERY } from '../api/parameters.ts';
import type { CertificateDetails, CertificateItem } from '../queries/certificates.ts';
import { shownNames } from '../queries/names.ts';
import { warnAboutFilters } from './filters.ts';
import { listedSerial, serialFrom } from './serial.ts';

const TITLES = ['SERIAL', 'EXPIRES', 'STATE', 'NAMES'];
export const PREVIEW = 20;

export async function listCertificates(values: OptionValues, context: Context): Promise<void> {
  const search = queryOf(values);
  // The list can be cut short, and must then keep those that expire first.
  const query = search.renewal === 'overdue' ? { ...search, soonest: true } : search;
  const limit = limitOption(values);
  const server = await findServer(values, context);
  const found = await fetchFound(server, 'GET /admin/certs', query, limit);
  showFound(values, context, found, TITLES, rowOf);
  if (found.items.length === 0) await warnAboutFilters(server, query, context);
}

export async function showCertificate(values: OptionValues, context: Context): Promise<void> {
  const serial = beginningOf(textOption(values, 'SERIAL')!);
  if (serial === undefined) {
    throw new UsageError('SERIAL must be a hex serial number, or a prefix of one');
  }
  const server = await findServer(values, context);
  const fullSerial = await serialFrom(server, serial);
  if (fullSerial === undefined) {
    await refuseSubordinate(server, serial);
    throw new AdminFailure('certificate not found');
  }
  const response = await callRoute(
    server,
    'GET /admin/certs/{serial}',
    { serial: fullSerial },
    'pem',
  );
  show(values, context, response, textOf);
}

/** The matches that are neither revoked nor expired. Some clients still accept an untrusted one. */
export async function fetchLive(
  server: AdminServer,
  query: Api['GET /admin/certs']['input'],
  limit: number,
) {
  const inState = (state: 'valid' | 'untrusted') =>
    fetchFound(server, 'GET /admin/certs', { ...query, state }, limit);
  const valid = await inState('valid');
  try {
    const { items, next } = await inState('untrusted');
    return { items: [...valid.items, ...items], next: valid.next ?? next };
  } catch (error) {
    // An earlier release lists them as valid.
    if (error instanceof AdminFailure && error.status === 400) return valid;
    throw error;
  }
}

/** Shows the first few of the affected certificates. Subordinate CAs come first, as they matter most. */
export function preview(context: Context, items: readonly CertificateItem[]): void {
  const sorted = items.toSorted((a, b) => Number(b.isCa ?? false) - Number(a.isCa ?? false));
  const shown = table([TITLES, ...printableData(sorted.slice(0, PREVIEW)).map(rowOf)], true);
  const rest = items.length > PREVIEW ? [`and ${items.length - PREVIEW} more`] : [];
  context.stderr(`${[...shown, ...rest].join('\n')}\n`);
}

/** The query for these options. */
export function queryOf(values: OptionValues): Api['GET /admin/certs']['input'] {
  const within = textOption(values, 'within');
  const days = within === undefined || /^\d{1,5}$/.test(within) ? Number(within) : undefined;
  if (days === undefined) throw new UsageError('--within must be a number of days');
  const [afterMs, beforeMs] = ['expires-after', 'expires-before'].map((name) =>
    timeOption(values, name),
  );
  if (within !== undefined && (afterMs ?? beforeMs) !== undefined) {
    throw new UsageError('--within cannot be used with --expires-after or --expires-before');
  }
  if ((afterMs ?? 0) > (beforeMs ?? Infinity))
    throw new UsageError('--expires-after must not be later than --expires-before');
  const serialText = textOption(values, 'serial');
  const serial = serialText === undefined ? undefined : beginningOf(serialText);
  if (serialText !== undefined && serial === undefined)
    throw new UsageError('--serial must be hexadecimal');
  if (values.has('progress') && !values.has('recall')) {
    throw new UsageError('--progress needs --recall; find its name with: akamu recall list');
  }
  const nowMs = Date.now();
  const at = (ms: number): string => new Date(ms).toISOString();
  return {
    ...readRouteOptions(CERTIFICATE_QUERY, values),
    serial,
    ...(within !== undefined && {
      endsAfter: at(nowMs),
      endsBefore: at(nowMs + days * DAY_MS),
      soonest: true,
    }),
  };
}

/** The digits of a serial number or a prefix of one, in any common notation. */
function beginningOf(text: string): string | undefined {
  const digits = serialDigits(text).replace(/^(?:00)+(?=..)/, '');
  return /^[0-9a-f]{1,40}$/.test(digits) ? digits : undefined;
}

function rowOf(item: CertificateItem): readonly string[] {
  const { serial, notAfterMs, state, renewed } = item;
  const standing = state === 'valid' && renewed ? 'renewed' : state;
  return [listedSerial(serial), formatDate(notAfterMs), standing, shownNames(item).join(', ')];
}

function textOf(certificate: CertificateDetails): string {
  const { serial, state, notBeforeMs, notAfterMs, account, order, ca, key } = certificate;
  const { revokedMs, reason, renewed, profile = null, operator = null, pem } = certificate;
  const since = revokedMs === null ? '' : ` since ${formatTimestamp(revokedMs)}, ${reason}`;
  // A UPN looks like an email address.
  const upns =
    certificate.x509?.sans.flatMap(({ type, value }) => (type === 'upn' ? value : [])) ?? [];
  const head = formatDetails([
    ['serial', serial],
    ['names', shownNames(certificate).join(', ')],
    ['UPN', upns.join(', ')],
    ['state', `${state}${since}`],
    ['valid', `${formatTimestamp(notBeforeMs)} to ${formatTimestamp(notAfterMs)} UTC`],
    ['renewed', renewed ? `yes${account === IMPORTED ? '' : ' (by the same account)'}` : 'no'],
    ['account', account],
    ['operator', operator],
    ['EAB key', certificate.requester?.binding ?? null],
    ['client', certificate.address ?? null],
    ['user agent', certificate.userAgent ?? null],
    ['order', operator === null ? order : null],
    ['ca', ca],
    ['profile', profile],
    ['key', key],
  ]);
  // Sanitizing replaced the line breaks, which are the only control characters in PEM.
  return `${head}\n${pem.replaceAll('\uFFFD', '\n')}`;
}
