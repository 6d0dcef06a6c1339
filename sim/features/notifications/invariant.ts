// Checks that a node reports a problem unless it knows that it was reported and is not over yet.
// Misses: the readings and the delivery, which are the server's.

import type { Checker } from '../../check/checker.ts';
import { type Call, commandChecker, type Wrong } from '../operators/command-checker.ts';

const INVARIANT = 'a problem is reported once, and again only after it was over';

export function notifications(): Checker {
  return commandChecker(
    { name: 'notifications', invariant: INVARIANT, kinds: ['due-notices'] },
    judge,
  );
}

function judge({ command, status, value, after }: Call<'due-notices'>): Wrong | undefined {
  if (status !== 200) return undefined;
  for (const [id, reading] of Object.entries(command.readings)) {
    const key = `${command.way}/${id}`;
    const { told = 0, over = 0 } = after('notice', key)?.fields ?? {};
    const sentMs = Math.max(Number(told), command.unsaved[key] ?? 0);
    const isSent = sentMs > Number(over);
    const isFromFuture = sentMs > (reading?.atMs ?? Infinity) + 600_000;
    const isCovered = isSent && !isFromFuture && sentMs >= (reading?.staleBeforeMs ?? 0);
    const isFailing = reading !== null && (reading.lastedMs ?? Infinity) >= 300_000;
    const wrong = (what: string): Wrong => [`notice/${key}`, `${id} is ${what}`];
    const isDue = value.due.some((one) => one.id === id);
    if (isDue !== (isFailing && !isCovered)) return wrong(isDue ? 'wrongly due' : 'not sent');
    const isOver = value.over.includes(id);
    if (isOver !== (reading === null && isSent))
      return wrong(isOver ? 'wrongly resolved' : 'not resolved');
  }
  return undefined;
}
