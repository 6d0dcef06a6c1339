// Keeps a cluster node's start budget (core/gossip/sync/start-budget.ts) in its database.
// Invariant: a damaged entry counts as an empty budget, so the node waits and loses its free starts.

import { setTimeout as sleep } from 'node:timers/promises';
import { planStart, type StartBudget } from '../../../core/gossip/sync/start-budget.ts';
import type { Log } from '../../../io/log.ts';
import type { Store } from '../../../io/store/store.ts';
import type { Boot } from '../../node/supervisor.ts';

const KEY = 'start-budget';

/** Waits until the node may take a new origin. Returns the budget that is left once it has. */
export async function awaitStart(boot: Boot, log: Log): Promise<StartBudget> {
  const { waitMs, waiting, started } = planStart(await loadStartBudget(boot.store), Date.now());
  if (waitMs === 0) return started;
  await saveStartBudget(boot.store, waiting);
  const message = 'restarted too often; waiting to start';
  await boot.announceWait(message, `the wait ends at ${new Date(started.atMs).toISOString()}`);
  log.warn('node', message, {
    secs: Math.ceil(waitMs / 1000),
    fix: 'look for the cause earlier in this log; to start at once, set [debug] unlimited_starts = true and restart',
  });
  await sleep(waitMs, undefined, { signal: boot.signal });
  return started;
}

async function loadStartBudget(store: Store): Promise<StartBudget | undefined> {
  const text = (await store.meta()).get(KEY);
  if (text === undefined) return undefined;
  const [, creditMs = 0, atMs = Date.now()] = /^(\d{1,15}) (\d{1,15})$/.exec(text) ?? [];
  return { creditMs: Number(creditMs), atMs: Number(atMs) };
}

export function saveStartBudget(store: Store, { creditMs, atMs }: StartBudget): Promise<void> {
  return store.commit({ records: [], forget: [], meta: new Map([[KEY, `${creditMs} ${atMs}`]]) });
}
