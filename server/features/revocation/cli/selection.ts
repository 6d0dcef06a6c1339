// Checks and shows the certificates that a filter selects for a revocation or a recall.
// Invariant: before anything changes, the operator learns of every certificate that a name matches only
// in part, and of those that it narrowly misses.

import { pluralize } from '../../../../core/lib/time.ts';
import { formatSecond, printableData, quote, truncateList } from '../../../../io/printable.ts';
import { type AdminServer, callRoute } from '../../../cli/admin-client.ts';
import type { Context } from '../../../cli/command.ts';
import { fetchFound, table } from '../../../cli/search-results.ts';
import { note, warn } from '../../../cli/server-command.ts';
import { fetchLive, rowOf, TITLES } from '../../certificates/cli/certificates.ts';
import {
  AS_SHARED_NAME,
  exactNameOption,
  ifSupported,
  type Query,
} from '../../certificates/cli/filters.ts';
import type { CertificateItem } from '../../certificates/queries/certificates.ts';
import { findName } from '../../certificates/queries/exact-name.ts';

export type Missed = { readonly count: string; readonly rows: readonly string[] } | undefined;

export const PREVIEW = 20;
/** Revoking more than this calls for a decision about the CA itself. */
export const MAX_REVOKED = 10_000;
/** The most certificates that a warning counts. */
const MAX_MISSED = 1_000;
const STOP_PERSON = { fix: 'to lock one out, disable them at their provider' };
const STOP_MACHINE = {
  fix: 'to lock a machine out permanently, run',
  command: 'akamu account deactivate ID',
};

export async function previewSelection(
  server: AdminServer,
  context: Context,
  query: Query,
  items: readonly CertificateItem[],
): Promise<void> {
  if (items.length > 0) printSelected(context, query, items);
  const selected = new Set(items.map(({ serial }) => serial));
  const warnOfMissed = async (search: Query, description: string, fix: string): Promise<void> => {
    const missed = await ifSupported(findMissed(server, search, selected));
    if (missed === undefined) return;
    const problem = `not selected: ${missed.count} ${description}`;
    warn(context, { problem, fix, details: missed.rows });
  };
  const { name, exactName } = query;
  if (name !== undefined) {
    const search = { ...query, name: undefined, exactName: name };
    const description = 'with this name in another spelling, or as the email address';
    await warnOfMissed(search, description, `use ${exactNameOption(name)}`);
  }
  if (exactName === undefined) return;
  await warnOfMissed(
    { ...query, nearMisses: true },
    `with a similar name, or with this one only ${AS_SHARED_NAME}`,
    'if you meant one, give its serial number',
  );
  if (items.length === 0) {
    await warnOfMissed({ exactName }, 'with this name', 'check the other filters');
  }
}

/** Warns of the periods whose certificates a restore may have lost, and returns them. */
export async function warnOfLostPeriods(server: AdminServer, context: Context) {
  // Every search has them, and one that matches nothing is the fastest.
  const { lostPeriods } = await callRoute(server, 'GET /admin/certs', { key: 'none' }, 'items');
  for (const { fromMs, toMs, expiresMs } of lostPeriods ?? []) {
    const start = fromMs === 0 ? 'before' : `between ${formatSecond(fromMs)} and`;
    const lost = `certificates that were issued ${start} ${formatSecond(toMs)}`;
    warn(context, {
      problem: `this result may be incomplete: a restore may have lost ${lost}, and can be valid until ${formatSecond(expiresMs)}`,
      fix: "an administrator can replace and revoke the intermediate, or find such a certificate's serial number in a server's log, and run",
      command: 'akamu revoke SERIAL --without-certificate --ca ID',
    });
  }
  return lostPeriods;
}

/**
 * The valid matches that the person with this address has under other addresses. An address can pass
 * to a new person, so it stands for the one who last logged in with it.
 */
export async function fetchRenamed(server: AdminServer, context: Context, query: Query) {
  const { exactName, account, renewal } = query;
  if (!exactName?.includes('@') || account !== undefined || renewal !== undefined) return [];
  const { items } = await fetchFound(server, 'GET /admin/certs', { exactName }, MAX_REVOKED);
  const logins = items.filter(({ person }) => person).sort((a, b) => b.issuedMs - a.issuedMs);
  if (logins[0] === undefined) return [];
  const { serial, person } = logins[0];
  const holder = await callRoute(
    server,
    'GET /admin/certs/{serial}/same-holder',
    { serial },
    'items',
  );
  // A section may have been removed since.
  const own = logins.filter(
    (each) => each.person!.issuer === person!.issuer && each.person!.subject === person!.subject,
  );
  const accounts = new Set([...(holder.accounts ?? []), ...own.map((each) => each.account)]);
  const named = new Set(items.map((each) => each.serial));
  const renamed: CertificateItem[] = [];
  for (const id of accounts.union(new Set(logins.map((each) => each.account)))) {
    const search = { ...query, exactName: undefined, account: id };
    const live = (await fetchLive(server, search, MAX_REVOKED)).items;
    if (accounts.has(id)) {
      renamed.push(...live.filter((each) => !named.has(each.serial)));
      continue;
    }
    const missed = describeMissed(live, named);
    if (missed === undefined) continue;
    const problem = `not selected: ${missed.count} of another login that had this address`;
    warn(context, {
      problem,
      fix: 'if you meant one, give its serial number',
      details: missed.rows,
    });
  }
  if (renamed.length > 0)
    note(
      context,
      `this person has ${pluralize(renamed.length, 'valid certificate')} under another address`,
    );
  return renamed;
}

/** Warns if devices, workloads or people hold some of these certificates. `effect` continues that sentence. */
export function warnOfEnrolled(
  context: Context,
  items: readonly CertificateItem[],
  effect: string,
  fix = '',
): void {
  const enrolled = items.filter(({ enrollment }) => enrollment);
  const groups = Map.groupBy(enrolled, ({ workload, person }) => {
    if (person) return 'people';
    return workload ? 'workloads' : 'EST devices';
  });
  for (const [holders, { length }] of groups) {
    const problem = `${holders} hold ${length} of these certificates, and ${effect}`;
    const advice = holders === 'people' ? STOP_PERSON : STOP_MACHINE;
    warn(context, { problem, ...advice, fix: fix + advice.fix });
  }
}

/** The valid matches that are not selected, for a warning. Undefined if there are none. */
export async function findMissed(
  server: AdminServer,
  search: Query,
  selected: ReadonlySet<string>,
): Promise<Missed> {
  const { items, next } = await fetchLive(server, search, selected.size + MAX_MISSED);
  return describeMissed(items, selected, next !== null);
}

export function describeMissed(
  items: readonly CertificateItem[],
  selected: ReadonlySet<string>,
  isCapped = false,
): Missed {
  const missed = printableData(items.filter(({ serial }) => !selected.has(serial)));
  if (missed.length === 0) return undefined;
  return {
    count: `${isCapped ? 'at least ' : ''}${pluralize(missed.length, 'valid certificate')}`,
    rows: truncateList(table(missed.map(rowOf)), PREVIEW).map((row) => `  ${row}`),
  };
}

/** Subordinate CAs come first, as they matter most, and then partial matches. */
function printSelected(context: Context, { name }: Query, items: readonly CertificateItem[]): void {
  const partial = new Set(items.filter((item) => name !== undefined && !hasName(item, name)));
  const rank = (item: CertificateItem): number => (item.isCa ? 0 : partial.has(item) ? 1 : 2);
  const kind = name?.includes('*') ? 'pattern match' : 'partial match';
  const rows = items
    .toSorted((a, b) => rank(a) - rank(b))
    .slice(0, PREVIEW)
    .map((item) => {
      const row = rowOf(printableData(item));
      return partial.has(item) ? row.with(-1, `${row.at(-1)} (${kind})`) : row;
    });
  const rest = items.length > PREVIEW ? [`and ${items.length - PREVIEW} more`] : [];
  context.stderr(`${[...table([TITLES, ...rows]), ...rest].join('\n')}\n`);
  if (name === undefined || partial.size === 0) return;
  const hasWhole = partial.size < items.length;
  // A pattern is meant to match many names, unless it is also the name of a wildcard certificate.
  if (kind === 'pattern match' && !hasWhole) return;
  const share = `${partial.size} of ${pluralize(items.length, 'certificate')}`;
  const option = exactNameOption(hasWhole ? name : 'NAME');
  warn(context, {
    problem: `${quote(name)} is only a ${kind} for ${share}`,
    fix: `for a whole name, use ${option}`,
  });
}

/** A server of an earlier release does not send `matchedName`. */
function hasName({ matchedName, names, commonNames = [] }: CertificateItem, text: string): boolean {
  if (matchedName !== undefined) return matchedName !== null;
  return findName([...names, ...commonNames.slice(-1)], text) !== undefined;
}
