// Adds the contacts and the EAB key of the ordering account to certificates and orders.
// Invariant: accounts belong to no CA, so an operator who is limited to some CAs gets none of this.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { ACCOUNT } from '../../../../core/features/acme/records/kinds.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { loadRecords } from '../../../api/find.ts';
import type { Infer } from '../../../api/schema.ts';
import type { REQUESTER } from '../api/schemas/accounts.ts';

export type Requester = Infer<typeof REQUESTER>;

/** `requester` is missing if the account is unknown here, or the caller may not see it. */
export type WithRequester<T> = T & { readonly requester?: Requester };

export async function withRequesters<T extends { readonly account: string }>(
  reader: Reader,
  items: readonly T[],
  cas?: readonly string[],
): Promise<readonly WithRequester<T>[]> {
  if (cas !== undefined) return items;
  const ids = items.map(({ account }) => account);
  const accounts = await loadRecords(reader, 'account', ids);
  return items.map((item) => {
    const record = accounts.get(item.account);
    return record === undefined ? item : { ...item, requester: requesterOf(record) };
  });
}

export function requesterOf(account: StoredRecord): Requester {
  const contact = ACCOUNT.read(account, 'contact');
  const binding = ACCOUNT.read(account, 'eab')?.kid ?? null;
  return { contact: (Array.isArray(contact) ? contact : []).map(String), binding };
}

/** The same for one certificate or order that may not exist. */
export async function withRequester<T extends { readonly account: string }>(
  reader: Reader,
  item: T | undefined,
  cas?: readonly string[],
): Promise<WithRequester<T> | undefined> {
  return item && (await withRequesters(reader, [item], cas))[0];
}

/** Contacts without `mailto:`. */
export function contactText(contact: readonly string[]): string {
  return contact.map((each) => each.replace(/^mailto:/, '')).join(', ');
}
