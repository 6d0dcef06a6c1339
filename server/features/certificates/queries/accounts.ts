// Searches and shows ACME accounts for operators, from this node's database. Invariant: contacts
// are client input, and are only ever treated as text.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { NO_KEY, workloadOf } from '../../../../core/features/acme/records/enrolled.ts';
import { ACCOUNT } from '../../../../core/features/acme/records/kinds.ts';
import {
  accountKey,
  accountStatus,
  eabKeyOf,
} from '../../../../core/features/acme/records/records.ts';
import { accountTerms, TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { sha256 } from '../../../../io/pki/crypto/primitives.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { fieldQuery } from '../../../../io/store/sql/views.ts';
import {
  afterCursor,
  all,
  hasTerm,
  loadRecords,
  type Page,
  pageOf,
  rowPositions,
  type Sql,
  skipEmptyPages,
} from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { Paging } from '../../../api/search.ts';
import type { Inputs } from '../../../api/shape.ts';
import type { ACCOUNT_QUERY } from '../api/parameters.ts';
import type { ACCOUNT_DETAILS, ACCOUNT_PAGE } from '../api/schemas/accounts.ts';
import { clientDetails, matchesClient } from './clients.ts';
import { accountKeysQuery } from './eab-keys.ts';
import { isLike, patternOf, spellingsOf, termsLike } from './patterns.ts';
import { recordSource } from './record-reader.ts';
import { requesterOf } from './requesters.ts';

export type AccountSearch = Inputs<typeof ACCOUNT_QUERY> & Paging;
export type AccountItem = Infer<typeof ACCOUNT_PAGE>['items'][number];
export type AccountDetails = Infer<typeof ACCOUNT_DETAILS>;

/** Newest first. */
export function findAccounts(
  reader: Reader,
  search: AccountSearch,
  nowMs: number,
): Promise<Page<AccountItem>> {
  return skipEmptyPages(search.after, (after) => findPage(reader, { ...search, after }, nowMs));
}

async function findPage(
  reader: Reader,
  search: AccountSearch,
  nowMs: number,
): Promise<Page<AccountItem>> {
  const { contact, key, eabKey, address, state, limit } = search;
  const exact = [
    ...(key === undefined ? [] : [TERMS.thumbprint + key]),
    ...(address === undefined ? [] : [TERMS.accountAddress + address]),
  ];
  const base: Sql =
    contact !== undefined
      ? hasContact(reader, contact)
      : { sql: 't.term = ?', values: [exact.shift() ?? TERMS.opened] };
  const conditions = all([
    base,
    ...exact.map((term) => ({ sql: hasTerm('?'), values: [term] })),
    ...(state === undefined ? [] : [inState(state)]),
    ...(eabKey === undefined ? [] : [registeredWith(reader, eabKey)]),
    afterCursor(search.after, 'DESC'),
  ]);
  const sql = `SELECT DISTINCT t.at_ms, t.id FROM search_terms t WHERE ${conditions.sql}
    ORDER BY t.at_ms DESC, t.id DESC LIMIT ${limit + 1}`;
  const rows = await reader.rows(sql, conditions.values);
  const positions = rowPositions(rows);
  const ids = positions.slice(0, limit).map(({ id }) => id);
  const items = await itemsOf(reader, ids, nowMs);
  return pageOf(positions, limit, rows.length > limit, ({ atMs, id }) => {
    const found = items.get(id);
    return found?.item.createdMs === atMs && matches(found.record, search) ? found.item : undefined;
  });
}

/** Earlier releases never deleted terms, so a hit counts only if the current record confirms it. */
function matches(record: StoredRecord, { contact, key, ...client }: AccountSearch): boolean {
  if (!matchesClient(clientDetails(record), client)) return false;
  const terms = accountTerms(record.fields).map(({ term }) => term);
  if (key !== undefined && !terms.includes(TERMS.thumbprint + key)) return false;
  const subject = workloadOf(record)?.subject;
  if (subject !== undefined) terms.push(TERMS.contact + subject.toLowerCase());
  return contact === undefined || terms.some((term) => isLike(term, TERMS.contact, contact));
}

export async function showAccount(
  reader: Reader,
  id: string,
  nowMs: number,
): Promise<(AccountItem & Pick<AccountDetails, 'thumbprint' | 'certificates'>) | undefined> {
  const found = (await itemsOf(reader, [id], nowMs)).get(id);
  if (found === undefined) return undefined;
  const { thumbprint } = accountKey(found.record);
  const sql = `SELECT count(*) FROM search_terms t WHERE t.term = ? AND t.at_ms > ? AND NOT ${hasTerm('?')}`;
  const [row] = await reader.rows(sql, [TERMS.account + id, nowMs, TERMS.revoked]);
  return { ...found.item, thumbprint, certificates: Number(row?.[0]) };
}

/** Filters by the stored state. Losing its EAB key to another account shows only in the result. */
function inState(state: string): Sql {
  const sql = `EXISTS (SELECT 1 FROM records r
    WHERE r.kind = 'account' AND r.id = t.id AND r.state = ?)`;
  return { sql, values: [state] };
}

/** A token's subject counts as a contact. It has no term, so this reads the accounts without a key. */
function hasContact(reader: Reader, text: string): Sql {
  const contacts = spellingsOf(text).map((each) => termsLike(TERMS.contact, each));
  const { sql, values } = all(contacts, 'OR');
  // Databases differ in how they lower other letters. `matches` compares them.
  const pattern = patternOf(TERMS.contact, text).replace(/\P{ASCII}+/gu, '%');
  const subjects = fieldQuery(reader.dialect, 'account', ['made', 'value', 'workload', 'subject']);
  return {
    sql: `(${sql}) OR (t.term = ? AND (SELECT lower(s.value) FROM ${subjects} s WHERE s.id = t.id) LIKE ? ESCAPE '!')`,
    values: [...values, TERMS.thumbprint + NO_KEY.thumbprint, pattern],
  };
}

function registeredWith(reader: Reader, kid: string): Sql {
  const sql = `t.id IN (SELECT id FROM ${accountKeysQuery(reader)} bound WHERE bound.value = ?)`;
  return { sql, values: [kid] };
}

async function itemsOf(
  reader: Reader,
  ids: readonly string[],
  nowMs: number,
): Promise<ReadonlyMap<string, { readonly item: AccountItem; readonly record: StoredRecord }>> {
  const accounts = await loadRecords(reader, 'account', ids);
  const bindings = [...accounts.values()].flatMap((account) => {
    return eabKeyOf({ sha256 }, account)?.id ?? [];
  });
  const keys = await loadRecords(reader, 'eab', bindings);
  const source = recordSource(keys.values(), nowMs);
  const items = [...accounts.values()].flatMap((record) => {
    const createdMs = ACCOUNT.read(record, 'made')?.createdMs;
    // Skip a partial record whose account body has not arrived yet.
    if (typeof createdMs !== 'number') return [];
    const item: AccountItem = {
      id: record.id,
      state: accountStatus(source, record),
      ...requesterOf(record),
      ...clientDetails(record),
      createdMs,
    };
    return [[record.id, { item, record }] as const];
  });
  return new Map(items);
}
