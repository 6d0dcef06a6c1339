// Lists EAB keys for operators, with the accounts that used them. Invariant: secrets are never read
// from the records.

import { registerMember } from '../../../../core/crdt/fields.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import {
  agreedFingerprint,
  entriesOf,
  REMOVED,
} from '../../../../core/features/acme/records/eab-listing.ts';
import { EAB, eabPolicyOf } from '../../../../core/features/acme/records/kinds.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { fieldQuery } from '../../../../io/store/sql/views.ts';
import { oneOf, type Page, recordsWhere } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { Config } from '../../../config/config.ts';
import type { EAB_KEY_PAGE } from '../api/schemas/accounts.ts';
import { patternOf } from './patterns.ts';

export interface BindingSearch {
  /** A substring of the key ID, or a whole key ID with `*` as a wildcard. */
  readonly kid?: string | undefined;
  /** The last key ID of the previous page. */
  readonly after?: string | undefined;
  readonly limit: number;
}

export type BindingItem = Infer<typeof EAB_KEY_PAGE>['items'][number];
type KeyDetails = Omit<BindingItem, 'accounts'>;

export async function findBindings(
  reader: Reader,
  { kid, after, limit }: BindingSearch,
  config?: Config,
): Promise<Page<BindingItem>> {
  const sql = `id > ? AND lower(id) LIKE ? ESCAPE '!' ORDER BY id LIMIT ${limit + 1}`;
  const pattern = patternOf('kid:', kid?.toLowerCase() ?? '');
  const rows = await recordsWhere(reader, 'eab', sql, [after ?? '', pattern]);
  const records = rows.slice(0, limit);
  const isMore = rows.length > limit;
  const items = records.map((record) => itemOf(record, config));
  const counts = await countAccounts(reader, items);
  return {
    items: items.map((item) => {
      return { ...item, accounts: counts.get(item.kid) ?? Number(item.account !== null) };
    }),
    next: isMore ? records.at(-1)!.id : null,
  };
}

/** A subquery for the `id` of each account, with the ID of its EAB key as `value`. */
export function accountKeysQuery({ dialect }: Reader): string {
  return fieldQuery(dialect, 'account', ['eab', 'value', 'kid']);
}

/** A key that is or was shared does not record its accounts, so this scans them. */
async function countAccounts(
  reader: Reader,
  keys: readonly KeyDetails[],
): Promise<ReadonlyMap<string, number>> {
  const kids = keys.filter(({ state }) => state !== 'used').map(({ kid }) => kid);
  const { sql, values } = oneOf('bound.value', kids);
  const rows = await reader.rows(
    `SELECT bound.value, count(*) FROM ${accountKeysQuery(reader)} bound
      WHERE ${sql} GROUP BY bound.value`,
    values,
  );
  return new Map(rows.map(([kid, count]) => [String(kid), Number(count)]));
}

function itemOf(record: StoredRecord, config: Config | undefined): KeyDetails {
  const { grants = [], profile = null } = eabPolicyOf(record);
  const createdBy = registerMember(record, 'made', 'by');
  return {
    kid: record.id,
    state: stateOf(record, config?.server.sharedEabKeys ?? []),
    account: EAB.read(record, 'used')?.account ?? null,
    grants,
    profile: config?.policy.bindings.get(record.id)?.profile ?? profile,
    createdMs: (registerMember(record, 'made', 'createdMs') ?? null) as number | null,
    ...(typeof createdBy === 'string' && { createdBy }),
  };
}

function stateOf(record: StoredRecord, shared: readonly string[]): BindingItem['state'] {
  if (EAB.read(record, 'status') === 'revoked') return 'revoked';
  const isDisabled = agreedFingerprint(entriesOf(record)) === REMOVED;
  if (isDisabled && EAB.read(record, 'used') === undefined) return 'disabled';
  const wasCreatedShared = registerMember(record, 'made', 'isShared') === true;
  if (wasCreatedShared || shared.includes(record.id)) return 'shared';
  return EAB.read(record, 'used') === undefined ? 'free' : 'used';
}
