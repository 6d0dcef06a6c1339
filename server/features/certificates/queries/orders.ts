// Searches and shows recent orders for operators, with the reasons why they failed. Expired orders
// are removed a day later. Invariant: the status is the one that an ACME client would see.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { AUTHORIZATION, ORDER } from '../../../../core/features/acme/records/kinds.ts';
import {
  authorizationSpec,
  authorizationStatus,
  challengeStatus,
  orderSpec,
  orderStatus,
} from '../../../../core/features/acme/records/records.ts';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import {
  afterCursor,
  all,
  loadRecords,
  MAX_ITEMS,
  type Page,
  pageOf,
  rowPositions,
  type Sql,
} from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { Paging } from '../../../api/search.ts';
import type { Inputs } from '../../../api/shape.ts';
import { findAudit } from '../../audit/queries.ts';
import type { ORDER_QUERY } from '../api/parameters.ts';
import type { AUTHORIZATION_ITEM, ORDER_DETAILS, ORDER_PAGE } from '../api/schemas/orders.ts';
import { clientDetails, matchesClient } from './clients.ts';
import { findName, isNameLike, keysOf } from './exact-name.ts';
import { withoutType } from './names.ts';
import { patternOf, spellingsOf } from './patterns.ts';
import { parseFailure } from './problems.ts';
import { recordSource } from './record-reader.ts';
import type { OrderState } from './states.ts';

export type OrderSearch = Inputs<typeof ORDER_QUERY> & Paging;
export type OrderItem = Infer<typeof ORDER_PAGE>['items'][number];
export type OrderDetails = Infer<typeof ORDER_DETAILS>;
export type AuthorizationItem = Infer<typeof AUTHORIZATION_ITEM>;

/**
 * A search by client has to read the candidates. So does one by state, which depends on authorizations.
 * After this many it returns what it has, and `next` continues it.
 */
const MAX_EXAMINED = 1_000;

/** Newest first, by creation time: expiry depends on the authorizations that an order reuses. */
export async function findOrders(
  reader: Reader,
  search: OrderSearch,
  nowMs: number,
): Promise<Page<OrderItem>> {
  const { limit, state, address, userAgent, name, exactName } = search;
  const examined =
    (state ?? address ?? userAgent ?? name ?? exactName) === undefined
      ? limit
      : Math.max(limit, MAX_EXAMINED);
  const conditions = all([...conditionsOf(search, nowMs), afterCursor(search.after, 'DESC')]);
  const sql = `SELECT t.at_ms, t.id FROM (SELECT created_ms AS at_ms, id, account AS owner, names AS name,
      status, expires_ms FROM orders WHERE created_ms IS NOT NULL) t
    WHERE ${conditions.sql} ORDER BY t.at_ms DESC, t.id DESC LIMIT ${examined + 1}`;
  const rows = await reader.rows(sql, conditions.values);
  const positions = rowPositions(rows).slice(0, examined);
  const items = new Map<string, OrderItem>();
  let seen = 0;
  while (seen < positions.length && items.size < limit) {
    const ids = positions.slice(seen, seen + (seen === 0 ? limit : MAX_ITEMS)).map(({ id }) => id);
    const details = await detailsOf(reader, ids, nowMs);
    for (const id of ids) {
      if (items.size === limit) break;
      seen++;
      const order = details.get(id);
      if (order === undefined || (state !== undefined && order.state !== state)) continue;
      if (!matchesClient(order, search)) continue;
      if (name !== undefined && !order.names.some((each) => isNameLike(each, name))) continue;
      if (exactName !== undefined && findName(order.names, exactName) === undefined) continue;
      const { authorizations: _, ...item } = order;
      items.set(id, item);
    }
  }
  const page = pageOf(positions, seen, rows.length > seen, ({ id }) => items.get(id));
  return { ...page, items: await withRefusals(reader, page.items) };
}

export async function showOrder(
  reader: Reader,
  id: string,
  nowMs: number,
): Promise<OrderDetails | undefined> {
  const details = await detailsOf(reader, [id], nowMs);
  return (await withRefusals(reader, [...details.values()]))[0];
}

/** A refused CSR leaves its order unchanged (RFC 8555 §7.4), so only the audit log has the reason. */
async function withRefusals<T extends OrderItem>(reader: Reader, orders: readonly T[]) {
  const open = orders.filter(({ state, failure }) => !failure && /ready|invalid/.test(state));
  if (open.length === 0) return orders;
  const sinceMs = Math.min(...open.map(({ createdMs }) => createdMs));
  const search = { words: [], chain: 'clients', type: 'denied', sinceMs, limit: Infinity } as const;
  const latest = await findAudit(reader, search);
  // A busy CA's log is too long to read back that far. Most clients send their CSR within minutes.
  const untilMs = Math.max(...open.map(({ createdMs }) => createdMs)) + 600_000;
  const earlier =
    latest.next === null ? [] : (await findAudit(reader, { ...search, untilMs })).items;
  const events = [...latest.items, ...earlier].map(({ event }) => event);
  return orders.map((order) => {
    const event = open.includes(order) && events.find((each) => each['order'] === order.id);
    const error = event && { type: String(event['problem']), detail: String(event['detail']) };
    return error ? { ...order, failure: parseFailure(error) } : order;
  });
}

function conditionsOf(
  { name, exactName, account, state }: OrderSearch,
  nowMs: number,
): readonly Sql[] {
  const found: Sql[] = [];
  if (account !== undefined) found.push({ sql: 't.owner = ?', values: [account] });
  if (name !== undefined)
    found.push(withName(spellingsOf(withoutType(name)).map((each) => patternOf(TERMS.name, each))));
  if (exactName !== undefined) {
    // This only finds candidates. Databases differ in how they fold other characters.
    found.push(
      withName(keysOf(exactName).map((key) => key.toLowerCase().replace(/[^\w.*@:-]+/g, '%'))),
    );
  }
  if (state !== undefined) found.push(mayBe(state, nowMs));
  return found;
}

/** Rules out the orders whose stored status shows that they are in another state. */
function mayBe(state: OrderState, nowMs: number): Sql {
  if (state === 'valid' || state === 'processing') return { sql: 't.status = ?', values: [state] };
  const status = `coalesce(t.status, '')`;
  if (state === 'invalid') return { sql: `${status} NOT IN ('valid', 'processing')`, values: [] };
  const sql = `${status} NOT IN ('valid', 'processing', 'invalid') AND t.expires_ms > ?`;
  return { sql, values: [nowMs] };
}

/** An order's names are stored in one column, separated by commas. */
function withName(alternatives: readonly string[]): Sql {
  const patterns = alternatives.flatMap((each) => [each, `${each},%`, `%,${each}`, `%,${each},%`]);
  return {
    sql: patterns.map(() => `lower(t.name) LIKE ? ESCAPE '!'`).join(' OR '),
    values: patterns,
  };
}

async function detailsOf(
  reader: Reader,
  ids: readonly string[],
  nowMs: number,
): Promise<ReadonlyMap<string, OrderDetails>> {
  const orders = [...(await loadRecords(reader, 'order', ids)).values()];
  const complete = orders.filter((order) => ORDER.read(order, 'made') !== undefined);
  const parts = complete.flatMap((order) => orderSpec(order).authorizations);
  const authorizations = await loadRecords(reader, 'authorization', parts);
  const source = recordSource(authorizations.values(), nowMs);
  const show = (order: StoredRecord): OrderDetails => {
    const { identifiers, account, profile, createdMs, expiresMs } = orderSpec(order);
    const state = orderStatus(source, order);
    const items = orderSpec(order).authorizations.flatMap((id) => {
      const record = authorizations.get(id);
      return record && AUTHORIZATION.read(record, 'made') ? [authorizationItem(record, nowMs)] : [];
    });
    const why = parseFailure(ORDER.read(order, 'error')) ?? items.find(isLost)?.failure ?? null;
    const certificate = ORDER.read(order, 'certificate')?.serial ?? null;
    return {
      id: order.id,
      names: identifiers.map(({ value }) => value),
      state,
      account,
      createdMs,
      expiresMs,
      certificate,
      ...clientDetails(order),
      ...(profile !== undefined && { profile }),
      failure: state === 'invalid' ? why : null,
      authorizations: items,
    };
  };
  return new Map(complete.map((order) => [order.id, show(order)]));
}

function isLost({ failure, state }: AuthorizationItem): boolean {
  return state === 'invalid' && failure !== null;
}

function authorizationItem(record: StoredRecord, nowMs: number): AuthorizationItem {
  const { identifier, wildcard, challenges } = authorizationSpec(record);
  const states = challenges.map((type) => [type, challengeStatus(record, type)]);
  return {
    id: record.id,
    name: wildcard ? `*.${identifier.value}` : identifier.value,
    state: authorizationStatus(record, nowMs),
    challenges: Object.fromEntries(states),
    failure: parseFailure(AUTHORIZATION.read(record, 'error')),
  };
}
