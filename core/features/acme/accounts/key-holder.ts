// Finds the account that holds a key: by the id that is derived from an account's first key, or by
// the record of a key change.

import type { Draft, RecordKey } from '../../../crdt/record.ts';
import { toBase64Url } from '../../../lib/bytes.ts';
import { toId } from '../../../lib/id.ts';
import type { Primitives } from '../../../lib/primitives.ts';
import type { Transaction } from '../app.ts';
import { KEY } from '../records/kinds.ts';
import { accountKey } from '../records/records.ts';

/**
 * The IDs that an account created with this key can have. New accounts get the last one. There are
 * two if the hash begins with a dash, which earlier releases kept.
 */
export function accountIdsFor(primitives: Primitives, thumbprint: string): readonly string[] {
  const hash = primitives.sha256(`account/${thumbprint}`).subarray(0, 20);
  const plain = toBase64Url(hash);
  return plain.startsWith('-') ? [plain, toId(hash)] : [plain];
}

/**
 * Finds the account that holds a key, since its creation or since a key change. `former` is an
 * account that has replaced this key. If no account is known, syncs with the peers first. Peers
 * that time out are ignored, or a partitioned node could not create accounts.
 */
export function accountOfKey(
  tx: Transaction,
  thumbprint: string,
): { readonly account: Draft | undefined; readonly former: Draft | undefined } {
  const { account, made, changed } = knownHolder(tx, thumbprint);
  if (account === undefined) tx.trySync('a key is bound');
  return { account, former: account === undefined ? (made ?? changed) : undefined };
}

export function isAccountKey(tx: Transaction, thumbprint: string): boolean {
  return knownHolder(tx, thumbprint).account !== undefined;
}

/** The records that may bind a key to an account. */
export function recordKeysForThumbprint(tx: Transaction, thumbprint: string): readonly RecordKey[] {
  const accounts = accountIdsFor(tx.primitives, thumbprint).map((id) => ({ kind: 'account', id }));
  return [...accounts, { kind: 'key', id: thumbprint }];
}

/** The account created with a key, the one that changed to it, and its holder (`account`). */
function knownHolder(
  tx: Transaction,
  thumbprint: string,
): { readonly [who in 'account' | 'made' | 'changed']: Draft | undefined } {
  const keys = recordKeysForThumbprint(tx, thumbprint);
  tx.need(keys);
  const found = keys.map(({ kind, id }) => tx.get(kind, id));
  const bound = found.pop();
  const made = found.find((account) => account !== undefined);
  const changed = bound && tx.get('account', KEY.read(bound, 'account'));
  const account = [made, changed].find((candidate) => {
    return candidate !== undefined && accountKey(candidate).thumbprint === thumbprint;
  });
  return { account, made, changed };
}
