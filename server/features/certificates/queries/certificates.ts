// Searches and shows certificates for operators, from this node's database. Invariant: it is
// read-only. With `cas`, no part of a result depends on certificates of other CAs. Never here:
// HTTP, core commands, what counts as renewed (renewals.ts).

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { revocationReason } from '../../../../core/features/acme/certificates/compromise.ts';
import { parentGroup } from '../../../../core/features/acme/records/certificate-group.ts';
import { MAX_COMMON_NAMES } from '../../../../core/features/acme/records/certificate-holder.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import {
  certificateSpec,
  certificateStanding,
  issuedMsOf,
  MANUAL,
} from '../../../../core/features/acme/records/records.ts';
import { MAX_VALUES, TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { SERVER } from '../../../../core/features/acme/records/server-account.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import type { IssuerStanding } from '../../../../core/features/ca/standing.ts';
import { reasonName } from '../../../../core/lib/revocation-reason.ts';
import { isWithin } from '../../../../core/lib/role.ts';
import { REVOCATION_REASONS } from '../../../../core/lib/x509.ts';
import { toPem } from '../../../../io/pki/pem.ts';
import { summarize } from '../../../../io/pki/x509/summary.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import {
  afterCursor,
  all,
  hasTerm,
  LONG_LIST,
  loadRecords,
  oneOf,
  type Page,
  type Position,
  pageOf,
  type Sql,
  skipEmptyPages,
} from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { Paging } from '../../../api/search.ts';
import type { Inputs } from '../../../api/shape.ts';
import type { CERTIFICATE_QUERY } from '../api/parameters.ts';
import type { CERTIFICATE_DETAILS, CERTIFICATE_ITEM } from '../api/schemas/certificates.ts';
import { clientDetails, matchesClient } from './clients.ts';
import { candidatesFor, matchedName } from './exact-name.ts';
import { type Hit, type HitCache, queryHits } from './hits.ts';
import { withoutType } from './names.ts';
import { resolveTerms } from './patterns.ts';
import { type CertificateRecall, recallsAmong } from './recalled.ts';
import { namedAs, nameHits, Renewals } from './renewals.ts';
import { expiryRange, renewalFilter } from './unrenewed.ts';
import { hasUntrustedChain } from './untrusted.ts';

type DateFilter = 'issuedAfter' | 'issuedBefore' | 'endsAfter' | 'endsBefore';
type ParsedDates = { readonly [name in `${DateFilter}Ms`]?: number | undefined };

/**
 * `exactName`, `ca`, `userAgent`, `onlyRenewed` and the issue times filter a page after it was read,
 * and can shorten it.
 */
export type CertificateSearch = Omit<Inputs<typeof CERTIFICATE_QUERY>, DateFilter | 'state'> &
  ParsedDates &
  Paging & {
    readonly state?: CertificateItem['state'] | undefined;
    readonly onlyRenewed?: boolean;
    readonly pem?: boolean | undefined;
    /** The only CAs that the caller may know about. */
    readonly cas?: readonly string[] | undefined;
    /** The former IDs of `ca`, which select its earlier certificates. */
    readonly formerIds?: readonly string[] | undefined;
    /** Without them, no certificate is untrusted. */
    readonly issuers?: readonly IssuerStanding[];
    readonly hitCache?: HitCache;
  };

/** A search that rejects many rows reads them in growing batches, so other searches can run in between. */
const BATCH_GROWTH = 2;
const MAX_BATCH = 10_000;

export type CertificateItem = Infer<typeof CERTIFICATE_ITEM>;
export type CertificateDetails = Infer<typeof CERTIFICATE_DETAILS>;

export function findCertificates(
  reader: Reader,
  search: CertificateSearch,
  nowMs: number,
): Promise<Page<CertificateItem>> {
  const { limit } = search;
  return skipEmptyPages(search.after, async (after) => {
    const positions = await findPositions(reader, { ...search, after }, nowMs);
    const items = await itemsAt(reader, positions.slice(0, limit), search, nowMs);
    return pageOf(positions, limit, positions.length > limit, ({ id }) => items.get(id));
  });
}

/** The certificates at these places that pass the remaining filters, by serial number. */
export async function itemsAt(
  reader: Reader,
  positions: readonly Position[],
  search: CertificateSearch,
  nowMs: number,
): Promise<ReadonlyMap<string, CertificateItem>> {
  const { cas, notRenewed, hitCache } = search;
  const ids = positions.map(({ id }) => id);
  const records = await loadRecords(reader, 'certificate', ids);
  const matching = [...records.values()].filter((record) => matchesFilters(record, search));
  const renewed = await renewedAmong(reader, notRenewed ? [] : matching, nowMs, cas, hitCache);
  const name = search.exactName ?? search.name;
  const selected = search.onlyRenewed ? matching.filter(({ id }) => renewed.has(id)) : matching;
  const recalls = await recallsAmong(reader, selected, nowMs);
  const items = selected.map((each) => ({
    ...itemOf(each, nowMs, renewed.has(each.id), recalls.get(each.id), search.issuers),
    ...(name !== undefined && { matchedName: matchedName(each, name) ?? null }),
    ...(search.pem && contents(each)),
  }));
  return new Map(items.map((item) => [item.serial, item]));
}

/**
 * More than `limit` places, or all that are left. Pages and cursors are made from these, so `cas` must be
 * applied here and no later.
 */
export async function findPositions(
  reader: Reader,
  search: CertificateSearch,
  nowMs: number,
): Promise<readonly Position[]> {
  const { limit, cas, notRenewed, renewal, hitCache } = search;
  const direction = search.soonest ? 'ASC' : 'DESC';
  const filters = await filtersOf(reader, search, nowMs);
  const filterByRenewal = renewal && (await renewalFilter(reader, renewal, nowMs, cas));
  const positions = new Map<string, Position>();
  const renewals = new Renewals(reader, nowMs, cas, { hitCache });
  let { after } = search;
  // A certificate has a row for each matching name. Every batch has room for a whole certificate.
  let size = Math.min(limit, MAX_BATCH) + 1 + MAX_VALUES + MAX_COMMON_NAMES;
  while (positions.size <= limit) {
    // The cursor comes first: of two bounds on a column, SQLite seeks to the first.
    const { sql, values } = all([afterCursor(after, direction), ...filters]);
    const batch = `SELECT t.term, t.at_ms, t.id FROM search_terms t WHERE ${sql}
      ORDER BY t.at_ms ${direction}, t.id ${direction} LIMIT ?`;
    const rows = await queryHits(reader, batch, [...values, size]);
    // A full batch may have cut off rows of its last certificate; the next batch starts with it.
    const cutOff = rows[size - 1]?.id;
    let hits: readonly Hit[] = rows.filter(({ id }) => id !== cutOff);
    after = hits.at(-1);
    if (filterByRenewal) hits = await filterByRenewal(hits);
    if (notRenewed || cas !== undefined) hits = await renewals.visible(hits);
    if (notRenewed) {
      hits = await renewals.notRenewed(await expandToNames(reader, hits, isForReplacement(search)));
    }
    for (const hit of hits) positions.set(hit.id, hit);
    if (cutOff === undefined || after === undefined) break;
    size = Math.min(MAX_BATCH, size * BATCH_GROWTH);
  }
  return [...positions.values()];
}

/** Applies the filters that the search index cannot answer. */
export function matchesFilters(record: StoredRecord, search: CertificateSearch): boolean {
  const { ca, formerIds = [], userAgent, recall, issuedAfterMs, issuedBeforeMs } = search;
  const { exactName, nearMisses = false } = search;
  if (exactName !== undefined && (matchedName(record, exactName) !== undefined) === nearMisses)
    return false;
  if (!matchesClient(clientDetails(record), { userAgent })) return false;
  // The index may still have a certificate under the recall that it was moved from.
  if (recall !== undefined && CERTIFICATE.read(record, 'recall')?.id !== recall) return false;
  const issuedMs = issuedMsOf(record);
  const { ca: own } = certificateSpec(record);
  // `ca` may also name one specific key of a CA.
  const ids = ca === undefined ? undefined : [ca, ...formerIds];
  if (!ids?.includes(own) && !isWithin(ids, own)) return false;
  return issuedMs >= (issuedAfterMs ?? 0) && issuedMs < (issuedBeforeMs ?? Infinity);
}

/**
 * The details of one certificate; undefined when there is none with this serial number. Only
 * certificates of `cas` count as its renewals. The caller checks the CA of the certificate itself.
 */
export async function showCertificate(
  reader: Reader,
  serial: string,
  nowMs: number,
  cas?: readonly string[],
  issuers?: readonly IssuerStanding[],
): Promise<CertificateDetails | undefined> {
  const record = (await loadRecords(reader, 'certificate', [serial])).get(serial);
  if (record === undefined || CERTIFICATE.read(record, 'made') === undefined) return undefined;
  const renewed = await renewedAmong(reader, [record], nowMs, cas);
  const x509 = summarize(Buffer.from(certificateSpec(record).der, 'base64'));
  const recalls = await recallsAmong(reader, [record], nowMs);
  const item = itemOf(record, nowMs, renewed.has(serial), recalls.get(serial), issuers);
  return { ...item, ...contents(record), x509 };
}

function contents(record: StoredRecord): Pick<CertificateDetails, 'profile' | 'order' | 'pem'> {
  const { order, profile, der } = certificateSpec(record);
  const pem = toPem('CERTIFICATE', Buffer.from(der, 'base64'));
  return { ...(profile !== undefined && { profile }), order, pem };
}

/** The conditions on `search_terms t` for the parts of a search that the index can answer. */
export async function filtersOf(
  reader: Reader,
  search: CertificateSearch,
  nowMs: number,
): Promise<readonly Sql[]> {
  return [
    ...(await sourceOf(reader, search)),
    ...(search.serial === undefined ? [] : await serialConditions(reader, search.serial)),
    ...conditionsOf(reader, search, nowMs),
  ];
}

/** The conditions on index terms, starting from the most selective one. */
async function sourceOf(reader: Reader, search: CertificateSearch): Promise<readonly Sql[]> {
  const { name, exactName, account, key, address, group, recall, state, source } = search;
  const anyOf = (field: string, list: string | undefined) =>
    list === undefined ? [] : [list.split(',').map((each) => field + each)];
  const single = [
    ...(source === 'server' ? [TERMS.account + SERVER] : []),
    ...(source === 'manual' ? [TERMS.account + MANUAL] : []),
    ...(address === undefined ? [] : [TERMS.address + address]),
    ...(recall === undefined ? [] : [TERMS.recall + recall]),
    ...(group === undefined ? [] : termsOfGroup(group, state === 'revoked')),
    ...(state === 'revoked' ? [TERMS.revoked] : []),
  ];
  // A certificate must have one term of each list.
  const exact = [
    ...anyOf(TERMS.key, key),
    ...anyOf(TERMS.account, account),
    ...single.map((term) => [term]),
  ];
  const first =
    name !== undefined
      ? await resolveTerms(reader, [TERMS.name, TERMS.commonName], withoutType(name))
      : exactName !== undefined
        ? candidatesFor(exactName)
        : oneOf('t.term', exact.shift() ?? [TERMS.ends]);
  const rest = exact.map((values) => ({
    sql: values.map(() => hasTerm('?')).join(' OR '),
    values,
  }));
  return [first, ...rest];
}

/** A subgroup needs its group's term too: 0.6 leaves the subgroup's behind when it prunes. */
function termsOfGroup(id: string, isRevoked: boolean): readonly string[] {
  const field = isRevoked ? TERMS.revokedGroup : TERMS.group;
  const parent = parentGroup(id);
  return parent === undefined ? [field + id] : [TERMS.subgroup + id, field + parent];
}

/** The index is sorted by expiry, so this looks up when the certificates with a serial prefix expire. */
async function serialConditions(reader: Reader, prefix: string): Promise<readonly Sql[]> {
  // `g` sorts after every hex digit, so this range is a prefix match.
  const range = { sql: 't.id >= ? AND t.id < ?', values: [prefix, `${prefix}g`] };
  const sql = `SELECT expires_ms FROM records t WHERE kind = 'certificate' AND ${range.sql}
    ORDER BY id LIMIT ${LONG_LIST + 1}`;
  const times = (await reader.rows(sql, range.values)).map(([ms]) => Number(ms));
  if (times.length > LONG_LIST) return [range];
  return [range, oneOf('t.at_ms', times.filter(Number.isSafeInteger))];
}

function conditionsOf(reader: Reader, search: CertificateSearch, nowMs: number): readonly Sql[] {
  const { state, source, endsAfterMs, endsBeforeMs, notRenewed, renewal, progress } = search;
  const found: Sql[] = [];
  const add = (sql: string, ...values: Sql['values']): void => void found.push({ sql, values });
  if (state === 'valid' || state === 'untrusted') {
    const { sql, values } = hasUntrustedChain(reader, search.issuers ?? [], nowMs);
    add(`t.at_ms > ? AND NOT ${REVOKED}`, nowMs);
    add(state === 'valid' ? `NOT ${sql}` : sql, ...values);
  }
  if (state === 'expired') add(`t.at_ms <= ? AND NOT ${REVOKED}`, nowMs);
  if (endsAfterMs !== undefined) add('t.at_ms >= ?', endsAfterMs);
  if (endsBeforeMs !== undefined) add('t.at_ms < ?', endsBeforeMs);
  if (notRenewed) add(`NOT ${REVOKED}`);
  if (progress === 'waiting') add(WAITING, nowMs);
  if (progress === 'replaced') add(REPLACED);
  if (progress === 'revoked') add(REVOKED);
  if (renewal !== undefined) {
    const { afterMs, untilMs } = expiryRange(renewal, nowMs);
    add('t.at_ms > ? AND t.at_ms <= ?', afterMs, untilMs);
  }
  const excluded =
    source === 'acme' ? [SERVER, MANUAL, IMPORTED] : source === 'users' ? [SERVER] : [];
  // Akamu replaces its own certificates when it next needs them.
  if (isForReplacement(search)) excluded.push(SERVER);
  for (const account of excluded) add(`NOT ${hasTerm('?')}`, TERMS.account + account);
  return found;
}

/** The condition that the certificate of `search_terms t` is revoked. */
export const REVOKED = hasTerm(`'${TERMS.revoked}'`);
export const REPLACED = hasTerm(`'${TERMS.replaced}'`);
/** A recall is still waiting for its replacement. The parameter is the current time. */
export const WAITING = `t.at_ms > ? AND NOT ${REPLACED} AND NOT ${REVOKED}`;

/** Whether it lists what an operator must replace, which includes certificates without a name. */
function isForReplacement({ notRenewed, state, group }: CertificateSearch): boolean {
  return notRenewed === true && (state === 'untrusted' || group !== undefined);
}

/** Replaces each hit that is not on a name with one for every name of its certificate. */
async function expandToNames(
  reader: Reader,
  hits: readonly Hit[],
  keepsNameless: boolean,
): Promise<readonly Hit[]> {
  const isOnName = ({ term }: Hit): boolean => term.startsWith(TERMS.name);
  const ids = hits.filter((hit) => !isOnName(hit)).map(({ id }) => id);
  const records = await loadRecords(reader, 'certificate', ids);
  return hits.flatMap((hit) => {
    if (isOnName(hit)) return [hit];
    const record = records.get(hit.id);
    if (record === undefined || CERTIFICATE.read(record, 'made') === undefined) return [];
    const named = nameHits(record);
    // No certificate has the empty name, so none renews this one.
    return named.length === 0 && keepsNameless ? [{ ...hit, term: TERMS.name }] : named;
  });
}

/** The serial numbers of the certificates that have names, all of which were renewed. */
async function renewedAmong(
  reader: Reader,
  records: readonly StoredRecord[],
  nowMs: number,
  cas: readonly string[] | undefined,
  hitCache?: HitCache,
): Promise<ReadonlySet<string>> {
  const hits = records.flatMap(nameHits);
  const renewals = new Renewals(reader, nowMs, cas, { hitCache });
  const renewed = new Set((await renewals.visible(hits)).map(({ id }) => id));
  for (const { id } of await renewals.notRenewed(hits, records)) renewed.delete(id);
  return renewed;
}

function itemOf(
  record: StoredRecord,
  nowMs: number,
  renewed: boolean,
  recall: CertificateRecall | undefined,
  issuers: readonly IssuerStanding[] = [],
): CertificateItem {
  const { notBeforeMs, notAfterMs, account, operator, ca, spkiHash } = certificateSpec(record);
  const isRevoked = CERTIFICATE.read(record, 'status') === 'revoked';
  return {
    serial: record.id,
    ...namedAs(record),
    state: certificateStanding(record, issuers, nowMs),
    issuedMs: issuedMsOf(record),
    notBeforeMs,
    notAfterMs,
    account,
    ...(operator !== undefined && { operator }),
    ...clientDetails(record),
    ca,
    key: spkiHash,
    revokedMs: CERTIFICATE.read(record, 'revocation')?.atMs ?? null,
    reason: isRevoked ? reasonOf(record) : null,
    renewed,
    ...(recall && { recall }),
  };
}

function reasonOf(record: StoredRecord): string {
  const code = revocationReason(record) ?? REVOCATION_REASONS.unspecified;
  return reasonName(code) ?? String(code);
}
