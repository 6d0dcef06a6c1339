// `akamu cert …`: finds and shows certificates. Never here: the search itself (../queries).

import { existsSync, statSync } from 'node:fs';
import { isOperatorManaged } from '../../../../core/features/acme/records/same-holder.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { SERIAL_DIGITS, serialDigits, serialOf, shortSerial } from '../../../../core/lib/serial.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import {
  formatDate,
  formatMinute,
  formatSecond,
  printable,
  quote,
  shellWord,
} from '../../../../io/printable.ts';
import { AdminFailure, type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import {
  type Context,
  type OptionValues,
  operatorPath,
  printsToTerminal,
  textOption,
  UsageError,
} from '../../../cli/command.ts';
import { readRouteOptions } from '../../../cli/route-options.ts';
import {
  daysOption,
  fetchFound,
  fetchPages,
  formatDetails,
  formatFingerprint,
  limitOption,
  showFound,
  timeOption,
} from '../../../cli/search-results.ts';
import { findServer, note, show } from '../../../cli/server-command.ts';
import { CERTIFICATE_QUERY, type Query } from '../api/parameters.ts';
import { enrollmentText } from '../enrollment-text.ts';
import type { CertificateDetails, CertificateItem } from '../queries/certificates.ts';
import { findName } from '../queries/exact-name.ts';
import { exactNameOption, shownNames } from '../queries/names.ts';
import { revocationText } from '../queries/recalled.ts';
import { checkNameOptions, warnAboutFilters } from './filters.ts';
import {
  certificateNamedBy,
  fetchCertificate,
  mayMeanFile,
  refuseSubordinate,
  serialFrom,
} from './serial.ts';

export const TITLES = ['SERIAL', 'EXPIRES', 'STATE', 'NAMES'];
/** Marks the certificates of the nodes' own listeners, which `akamu status` does not count. */
const OWN = "Akamu's own";

export async function listCertificates(values: OptionValues, context: Context): Promise<void> {
  const search = queryOf(values);
  // The list can be cut short, and must then keep those that expire first.
  const query = search.renewal === 'overdue' ? { ...search, soonest: true } : search;
  const limit = limitOption(values);
  const server = await findServer(values, context);
  const found = await fetchFound(server, 'GET /admin/certs', query, limit);
  showFound(values, context, found, TITLES, rowOf, ({ coverageGap }) => {
    // A pipe gets one line for each certificate.
    return coverageGap && printsToTerminal(context) ? [gapText(coverageGap)] : [];
  });
  if (found.items.length === 0) await warnAboutFilters(server, query, context);
}

export async function showCertificate(values: OptionValues, context: Context): Promise<void> {
  const text = textOption(values, 'SERIAL')!;
  const server = await findServer(values, context);
  const prefix = serialDigits(text);
  const path = operatorPath(context, text);
  if (text === '-' || (prefix === undefined ? isFilePath(path) : mayMeanFile(text, path))) {
    const { stored } = await certificateNamedBy(server, text, context);
    return show(values, context, stored, textOf);
  }
  const serial = await serialToShow(server, text, context);
  if (serial === undefined) {
    if (prefix !== undefined) await refuseSubordinate(server, prefix);
    const kinds = prefix === undefined ? 'a file' : 'the start of a serial number';
    throw new AdminFailure({
      problem: `certificate not found: ${quote(text)} is neither ${kinds} nor a name in a certificate`,
      fix: 'search with',
      command: 'akamu cert list --name TEXT',
    });
  }
  const response = await callRoute(server, 'GET /admin/certs/{serial}', { serial }, 'pem');
  show(values, context, response, textOf);
}

/** A directory is often named after a certificate's host. */
function isFilePath(path: string): boolean {
  return existsSync(path) && !statSync(path).isDirectory();
}

/** A name such as db1 can be the start of a serial number by chance, so a short prefix comes last. */
async function serialToShow(server: AdminServer, text: string, context: Context) {
  const digits = serialDigits(text);
  if (digits === undefined) return latestFor(server, text, context);
  if (digits.length >= SERIAL_DIGITS)
    return (await serialFrom(server, digits)) ?? latestFor(server, text, context);
  const whole = await fetchCertificate(server, serialOf(digits)!);
  return whole?.serial ?? (await latestFor(server, text, context)) ?? serialFrom(server, digits);
}

/** The serial number of the valid certificate for this name that expires last, or else of any. */
async function latestFor(server: AdminServer, name: string, context: Context) {
  const search = async (query: Query, option: string) => {
    for (const filter of [{ state: 'valid' }, {}] as const) {
      for await (const { items } of fetchPages(server, 'GET /admin/certs', {
        ...query,
        ...filter,
      })) {
        const [latest, other] = items.filter(({ matchedName, names, commonNames = [] }) => {
          return matchedName ?? findName([...names, ...commonNames], name);
        });
        if (other !== undefined)
          note(
            context,
            `several certificates have this name; to list them, run: akamu cert list ${option}`,
          );
        if (latest !== undefined) return latest.serial;
      }
    }
    return undefined;
  };
  const exact = await search({ exactName: name }, exactNameOption(name));
  // This also finds a common name that is not the holder's own.
  return exact ?? search({ name }, `--name ${shellWord(printable(name))}`);
}

/** The query for these options. */
export function queryOf(values: OptionValues): Query {
  const within = daysOption(values, 'within', { min: 0, max: 99_999 });
  const [afterMs, beforeMs] = ['expires-after', 'expires-before'].map((name) =>
    timeOption(values, name),
  );
  if (within !== undefined && (afterMs ?? beforeMs) !== undefined) {
    throw new UsageError('--within cannot be used with --expires-after or --expires-before');
  }
  if ((afterMs ?? 0) > (beforeMs ?? Infinity))
    throw new UsageError('--expires-after must not be later than --expires-before');
  const serialText = textOption(values, 'serial');
  const serial = serialText === undefined ? undefined : serialDigits(serialText);
  if (serialText !== undefined && serial === undefined)
    throw new UsageError('--serial must be hexadecimal');
  if (values.has('progress') && !values.has('recall')) {
    throw new UsageError({
      problem: '--progress needs --recall',
      fix: 'find its name with',
      command: 'akamu recall list',
    });
  }
  if (values.has('name') && values.has('exact-name'))
    throw new UsageError('give either --name or --exact-name, not both');
  const filters = readRouteOptions(CERTIFICATE_QUERY, values);
  checkNameOptions(values);
  const nowMs = Date.now();
  const at = (ms: number): string => new Date(ms).toISOString();
  return {
    ...filters,
    serial,
    ...(within !== undefined && {
      endsAfter: at(nowMs),
      endsBefore: at(nowMs + within * DAY_MS),
      soonest: true,
    }),
  };
}

export function rowOf(item: CertificateItem): readonly string[] {
  const { serial, notAfterMs, account, recall } = item;
  const standing = standingOf(item);
  const notes = [
    ...(account === SERVER ? [OWN] : []),
    ...(recall && standing !== 'recalled' ? ['recalled'] : []),
    ...(recall ? [revocationText(recall)] : []),
  ];
  const names = shownNames(item).join(', ') + (notes.length > 0 ? ` (${notes.join(', ')})` : '');
  return [shortSerial(serial), formatDate(notAfterMs), standing, names];
}

function standingOf({ state, renewed, recall }: CertificateItem): string {
  if (state !== 'valid') return state;
  return renewed ? 'renewed' : recall ? 'recalled' : state;
}

function gapText(coverageGap: string): string {
  return `may be revoked: ${coverageGap}`;
}

function textOf(certificate: CertificateDetails): string {
  const { serial, state, notBeforeMs, notAfterMs, account, order, ca, key } = certificate;
  const { revokedMs, reason, renewed, profile = null, operator = null, pem } = certificate;
  const { recall, x509 } = certificate;
  const since = revokedMs === null ? '' : ` since ${formatMinute(revokedMs)}, ${reason}`;
  // A UPN looks like an email address.
  const upns = x509?.sans.flatMap(({ type, value }) => (type === 'upn' ? value : [])) ?? [];
  const head = formatDetails([
    ['serial', serial],
    ['names', shownNames(certificate).join(', ')],
    ['UPN', upns.join(', ')],
    ['state', `${state}${since}`],
    ['recalled', recall ? `as ${recall.id}, ${revocationText(recall, formatSecond)}` : null],
    ['warning', certificate.coverageGap ? gapText(certificate.coverageGap) : null],
    ['valid', `${formatMinute(notBeforeMs)} to ${formatMinute(notAfterMs)} UTC`],
    [
      'renewed',
      renewed ? `yes${isOperatorManaged(account) ? '' : ' (by the same account)'}` : 'no',
    ],
    ['account', account === SERVER ? `${account} (${OWN} certificate)` : account],
    ['operator', operator],
    ['enrolled', enrollmentText(certificate.enrollment)],
    ['token subject', (certificate.workload ?? certificate.person)?.subject ?? null],
    ['EAB key', certificate.requester?.binding ?? null],
    ['client', certificate.address ?? null],
    ['user agent', certificate.userAgent ?? null],
    ['order', operator === null && !certificate.enrollment ? order : null],
    ['ca', ca],
    ['profile', profile],
    ['key', key],
    ['key type', x509?.keyType ?? null],
    ['key usages', x509?.keyUsages.join(', ') ?? null],
    ['EKUs', x509?.extendedKeyUsages.join(', ') ?? null],
    ['fingerprint', x509 ? formatFingerprint(x509.fingerprint) : null],
  ]);
  // Sanitizing replaced the line breaks, which are the only control characters in PEM.
  return `${head}\n${pem.replaceAll('\uFFFD', '\n')}`;
}
