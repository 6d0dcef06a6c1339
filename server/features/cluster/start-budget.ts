// Keeps a cluster node's start budget (core/gossip/start-budget.ts) in its database.
// Invariant: a damaged entry counts as an empty budget, so the node waits and loses its free starts.

import type { StartBudget } from '../../../core/gossip/start-budget.ts';
import type { Store } from '../../../io/store/store.ts';

const KEY = 'start-budget';

export async function loadStartBudget(store: Store): Promise<StartBudget | undefined> {
  const text = (await store.meta()).get(KEY);
  if (text === undefined) return undefined;
  const [, creditMs = 0, atMs = Date.now()] = /^(\d{1,15}) (\d{1,15})$/.exec(text) ?? [];
  return { creditMs: Number(creditMs), atMs: Number(atMs) };
}

export function saveStartBudget(store: Store, { creditMs, atMs }: StartBudget): Promise<void> {
  return store.commit({ records: [], forget: [], meta: new Map([[KEY, `${creditMs} ${atMs}`]]) });
}
