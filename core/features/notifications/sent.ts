// Records which notifications have been sent, for the whole cluster, so that the next node to hold
// the jobs lease does not send them again.
// Invariant: the recorded times only increase.

import type { Record } from '../../crdt/record.ts';
import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { NOTICE } from '../acme/records/kinds.ts';

/** Notifications handled by one command. */
export const NOTICES_PAGE = 200;

const ID = /^[\x21-\x7e]{1,200}$/;

/** When a notification was last sent and when its cause was last seen resolved, in Unix ms. */
export function toldIn(notice: Pick<Record, 'fields'>): {
  readonly toldMs: number;
  readonly overMs: number;
} {
  return { toldMs: NOTICE.read(notice, 'told') ?? 0, overMs: NOTICE.read(notice, 'over') ?? 0 };
}

export interface NoticeCommand {
  readonly ids: readonly string[];
  readonly what: 'told' | 'over';
  readonly atMs: number;
}

export function noteNotices(tx: Transaction, { ids, what, atMs }: NoticeCommand) {
  if (ids.length > NOTICES_PAGE || !ids.every((id) => ID.test(id))) {
    return refusal(
      'invalid_request',
      'invalid notification IDs',
      'send fewer IDs, in printable ASCII',
    );
  }
  tx.need(ids.map((id) => ({ kind: 'notice', id })));
  for (const id of ids) tx.put(NOTICE, id, { [what]: atMs });
  return done({ noted: ids.length });
}
