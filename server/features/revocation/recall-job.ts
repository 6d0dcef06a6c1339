// The recall job: pages through the recalled certificates and passes them to the core, which decides
// what happens to each (core/features/revocation/recall-step.ts).

import { setTimeout as sleep } from 'node:timers/promises';
import type { Reader } from '../../../io/store/reader.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { ClusterTask } from '../../node/jobs.ts';
import {
  type Cursor,
  RecallSearch,
  type ReplacedByName,
  recalledAfter,
  replacedAmong,
} from './queries.ts';

/** The pause after each page, as a multiple of its duration, so clients are not slowed down. */
const PAUSES = 9;
const MIN_PAUSE_MS = 50;

/** Tests set `aheadMs` to reach deadlines sooner. */
export function recallTask(reader: Reader, aheadMs = 0): ClusterTask {
  const search = new RecallSearch();
  return {
    what: 'process recalled certificates',
    isWanted: (node) => search.mayFindActive(reader, node, Date.now()),
    run: (node) => goThrough(node, reader, aheadMs),
  };
}

async function goThrough(node: OperatorSide, reader: Reader, aheadMs: number): Promise<void> {
  let cursor: Cursor | undefined;
  const cache: ReplacedByName = new Map();
  for (;;) {
    const startedMs = performance.now();
    const page = await recalledAfter(reader, cursor, Date.now());
    const replaced = await replacedAmong(reader, page.records, Date.now(), cache);
    let serials = page.records.map(({ id }) => id);
    while (serials.length > 0) {
      const result = await node.command({
        kind: 'advance-recalls',
        serials,
        replaced,
        skewedPeers: node.cluster?.calls.skewedPeers ?? [],
        aheadMs,
      });
      // The next pass retries a page that failed.
      serials = result?.ok ? result.value.remaining : [];
    }
    cursor = page.next;
    if (cursor === undefined) return;
    const pauseMs = Math.max(MIN_PAUSE_MS, PAUSES * (performance.now() - startedMs));
    await sleep(pauseMs, undefined, { ref: false });
  }
}
