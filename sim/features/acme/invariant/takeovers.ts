// Checks that work is taken over on time. A node claims an order or authorization once it has seen
// its lease unchanged for the TTL plus 5%, or released, and the candidates ranked before it have had
// their steps. Time is the node's own and counts only at its ticks, so a pause or a clock fault
// never makes it late.
// Detects: expired leases that are never noticed, or noticed late; waiting for a dead holder's turn.
// Misses: a wrong rank among the nodes that do not hold the lease; the write slot and named
// leases, which are taken over only on demand; leases first seen while the watch list is full, or
// after the rescan that follows.
// The deadline includes the time for pending loads and earlier batches of takeovers.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { leaseOf } from '../../../../core/lease/leases.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { type ProcessView, perView, type Watched, type WatchedWork } from './watched-work.ts';

const INVARIANT = 'work is taken over once its lease has expired';

/** The step between candidates for a released lease. */
const RELEASED_STEP_MS = 1000;
/** The pause between two batches of takeovers. */
const BATCH_PAUSE_MS = 100;

/** How close the node is to taking over one version of a lease. */
interface Turn {
  /** Ticks before this time do not count as a batch. */
  readonly nextMonoMs: number;
  /** How many more batches the node may need to reach it. Undefined until its turn has come. */
  readonly batchesLeft?: number;
}

interface AtNode {
  /** The node's ID. */
  readonly id: string;
  readonly watcher: WatchedWork;
  readonly turns: WeakMap<Watched, Turn>;
}

export function takeovers(): Checker {
  const start = ({ watcher }: ProcessView, { id }: Observed<'start'>): AtNode => {
    return { id, watcher, turns: new WeakMap() };
  };
  return { name: 'takeovers', ...perView(start, step) };
}

function step(at: AtNode, seen: Observed<'step'>, world: WorldView): Finding | undefined {
  // Single-node mode has no leases.
  if (world.options.nodes === 1) return undefined;
  const { node, now, input } = seen;
  const { watcher, turns } = at;
  if (input.kind !== 'tick' && input.kind !== 'loaded') return undefined;
  for (const [key, watched] of watcher.awaitingTakeover) {
    world.judged();
    const { record } = watched;
    const obstacle = watcher.obstacle(record, now);
    if (obstacle !== undefined) {
      const waitedMs = now.monoMs - (watched.sinceMonoMs ?? now.monoMs);
      if (obstacle !== 'stopping') world.excused(obstacle, waitedMs > limitMs(at, record, world));
      // A node that declines a takeover tries again after every step.
      turns.set(watched, { nextMonoMs: now.monoMs + stepMs(world) });
    } else if (input.kind === 'tick') countBatch(at, watched, now.monoMs, world);
    // Any pending load may be the one that a takeover, or the scan after a start, is waiting for.
    if (watcher.loads.size > 0) continue;
    watched.sinceMonoMs ??= now.monoMs;
    if (turns.get(watched)?.batchesLeft !== 0) continue;
    watcher.awaitingTakeover.delete(key);
    if (!world.cluster.some(({ index }) => index === node)) continue;
    if (world.excused('overloaded', watched.mayBeUnwatched)) continue;
    const what = `has not taken over ${recordText(record)} after seeing its lease unchanged for ${now.monoMs - watched.sinceMonoMs} ms; the limit is ${limitMs(at, record, world)} ms`;
    return recordFinding(world, INVARIANT, node, record, what);
  }
  return undefined;
}

/** Counts a tick after the node's turn has come. Every other lease may be ahead in the queue. */
function countBatch(at: AtNode, watched: Watched, monoMs: number, world: WorldView): void {
  const { record, sinceMonoMs } = watched;
  const { nextMonoMs, batchesLeft } = at.turns.get(watched) ?? { nextMonoMs: 0 };
  if (sinceMonoMs === undefined || monoMs < nextMonoMs) return;
  if (monoMs < sinceMonoMs + limitMs(at, record, world)) return;
  const batches = Math.ceil(at.watcher.leases.size / world.options.takeoversPerTick);
  // A tick just after the last batch starts none, so allow one more when there are several.
  const before = batchesLeft ?? (batches > 1 ? batches + 1 : 1);
  const turn = { nextMonoMs: monoMs + BATCH_PAUSE_MS, batchesLeft: Math.max(0, before - 1) };
  at.turns.set(watched, turn);
}

/** How long the last-ranked candidate waits for a lease to change. No node waits for its holder. */
function limitMs(
  { id, watcher: { peers } }: AtNode,
  record: StoredRecord,
  world: WorldView,
): number {
  const { nodes, ownershipTtlSecs } = world.options;
  const holder = leaseOf(record)?.node ?? '';
  const isOtherNode = holder !== id && world.nodes.some((node) => node.id === holder);
  const rank = Math.max(peers.size - Number(peers.has(holder)), nodes - 1 - Number(isOtherNode));
  if (leaseOf(record)?.released) return rank * RELEASED_STEP_MS;
  return ownershipTtlSecs * 1050 + rank * stepMs(world);
}

function stepMs({ options }: WorldView): number {
  return 2 * options.gossipIntervalMs;
}
