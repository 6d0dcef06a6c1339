// Runs the scrub in single-node mode. In a cluster, gossip does that (core/gossip/repair).
// Invariant: a loss is stored in the commit that corrects the digest, so a restart cannot hide it.

import { beginScrub, lossReport } from '../crdt/scrub.ts';
import { scrubBatch } from '../gossip/repair/scrub-batch.ts';
import { LIMITS } from '../lib/limits.ts';
import { type Context, slot } from './context.ts';
import type { Job } from './module.ts';

/** When the next batch may start: never, while one is running. */
const turnOf = slot((_: Context) => ({ monoMs: 0 }));

export const BEGIN_SCRUB: Job = {
  on: ['background'],
  run: (tx) => {
    if (isScrubbed(tx.node)) tx.update = { state: beginScrub(tx.replica), put: [], remove: [] };
    return undefined;
  },
};

export const SCRUB: Job = {
  timer: {
    nextMonoMs,
    takeDue: (node) => {
      if (node.now.monoMs < nextMonoMs(node)) return false;
      turnOf(node).monoMs = Number.POSITIVE_INFINITY;
      return true;
    },
  },
  run: (tx) => {
    const batch = scrubBatch(tx, tx.node.hash!);
    turnOf(tx.node).monoMs = tx.now.monoMs + LIMITS.jobPauseMs;
    tx.update = batch?.update;
    if (!batch?.isLast) return undefined;
    tx.mark('a scrub finished');
    const report = lossReport(tx.replica, batch.update.state, tx.now.wallMs);
    if (report === undefined) return undefined;
    tx.mark('the scrub found a digest mismatch');
    tx.log('error', 'node', 'database records are missing or corrupted');
    tx.write(report, report.fields);
    return undefined;
  },
};

function isScrubbed({ gossip, hash }: Context): boolean {
  return gossip === undefined && hash !== undefined;
}

function nextMonoMs(node: Context): number {
  if (node.replica.scrub === null || !isScrubbed(node)) return Number.POSITIVE_INFINITY;
  return Math.max(turnOf(node).monoMs, node.now.monoMs);
}
