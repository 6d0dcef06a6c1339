// Writes `notice` records, whose kind recalls and notifications share. They tell the next node that
// holds the jobs lease what has been sent already.
// Invariant: the recorded times only increase, and an end is never before the notification.

import { done, refusal } from '../../runtime/result.ts';
import type { Transaction } from '../../runtime/transaction.ts';
import { NOTICE } from './records/kinds.ts';

/** Notifications handled by one command. */
export const NOTICES_PAGE = 200;

const ID = /^[\x21-\x7e]{1,200}$/;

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
  for (const id of ids) {
    // The clock may have been ahead when the notification was sent.
    const notice = tx.get('notice', id);
    const sentMs = notice && NOTICE.read(notice, 'told');
    tx.put(NOTICE, id, { [what]: Math.max(atMs, sentMs ?? atMs) });
  }
  return done({ noted: ids.length });
}
