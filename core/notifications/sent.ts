// Of what operators have been told, by mail or otherwise: kept for the whole cluster, so that whoever is
// on duty next does not tell it again.
// Invariant: moments only grow.

import type { WebResponse } from '../contract/effect.ts';
import type { NoticeCommand } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import type { Record } from '../crdt/record.ts';
import { done, notReady, refusal } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';

const ID = /^[\x21-\x7e]{1,200}$/;

/** When operators were last told of something, and when it was last seen to be over, Unix ms. */
export function toldIn({ fields }: Pick<Record, 'fields'>): {
  readonly toldMs: number;
  readonly overMs: number;
} {
  return { toldMs: Number(fields['told'] ?? 0), overMs: Number(fields['over'] ?? 0) };
}

/** Writes down what was told, or is over. */
export function noteNotices(
  tx: Transaction,
  unready: string | undefined,
  { ids, what, atMs }: NoticeCommand,
): WebResponse {
  if (unready !== undefined) return notReady(unready);
  if (ids.length > LIMITS.noticesAtOnce || !ids.every((id) => ID.test(id))) {
    return refusal(
      'invalid_request',
      'invalid notification IDs',
      'send fewer IDs, in printable ASCII',
    );
  }
  tx.need(ids.map((id) => ({ kind: 'notice', id })));
  for (const id of ids) tx.put('notice', id, { [what]: atMs });
  return done({ noted: ids.length });
}
