// Checks that work is taken over on time. A node claims an order or authorization once it has seen
// its lease unchanged for the TTL plus 5%, or released, and the candidates ranked before it have had
// their steps. The candidates are the peers whose messages have really reached it (contacts.ts).
// Time is the node's own and counts only at its ticks, so a pause or a clock fault never makes it
// late, but failing to ask for a tick does.
// Detects: a takeover before or after the node's turn; a wrong rank; waiting for a dead peer's turn.
// Misses: leases that are taken over on demand (named-leases.ts, and the log's timing.test.ts); leases
// first seen while the watch list is full, or after the rescan that follows; a takeover before the
// node's turn that needs a read, or whose lease was on the disk at the start.
// The deadline includes the time for pending loads and earlier batches of takeovers.

import { keyText, type StoredRecord } from '../../../../core/crdt/record.ts';
import { leaseOf } from '../../../../core/lease/leases.ts';
import type { Checker, Finding, Observed } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { type ProcessView, perView, type Watched } from './watched-work.ts';

const LATE = 'work is taken over once its lease has expired';
const EARLY = 'a node waits for its turn to take over';

/** The step between candidates for a released lease. */
const RELEASED_STEP_MS = 1000;
/** The pause between two batches of takeovers. */
const BATCH_PAUSE_MS = 100;

/** How close the node is to taking over one version of a lease. */
interface Turn {
  /** By when the node looks at the lease again. Earlier ticks do not count as a batch. */
  nextMonoMs: number;
  /** How many more batches the node may need to reach it. Undefined until its turn has come. */
  batchesLeft?: number | undefined;
}

interface AtNode {
  /** The node's ID. */
  readonly id: string;
  readonly view: ProcessView;
  readonly turns: WeakMap<Watched, Turn>;
}

export function takeovers(): Checker {
  const start = (view: ProcessView, { id }: Observed<'start'>): AtNode => {
    return { id, view, turns: new WeakMap() };
  };
  const step = (at: AtNode, seen: Observed<'step'>, world: WorldView): Finding | undefined => {
    // Single-node mode has no leases.
    if (world.options.nodes === 1) return undefined;
    const { kind } = seen.input;
    if (kind === 'tick') return early(at, seen, world) ?? late(at, seen, world);
    return kind === 'loaded' ? late(at, seen, world) : undefined;
  };
  return { name: 'takeovers', ...perView(start, step) };
}

function early(at: AtNode, seen: Observed<'step'>, world: WorldView): Finding | undefined {
  const { watcher, contacts } = at.view;
  for (const effect of seen.effects) {
    if (effect.kind !== 'log' || !effect.message.startsWith('took over work')) continue;
    const { record, sinceMonoMs } = watcher.superseded.get(String(effect.fields['record'])) ?? {};
    if (record === undefined || sinceMonoMs === undefined) continue;
    world.judged();
    const waitedMs = seen.now.monoMs - sinceMonoMs;
    const leastMs = turnMs(at.id, record, contacts.live.surely, world);
    if (waitedMs >= leastMs) continue;
    const what = `takes over ${recordText(record)} after ${waitedMs} ms; its turn comes after ${leastMs} ms`;
    return recordFinding(world, EARLY, seen.node, record, what);
  }
  return undefined;
}

function late(at: AtNode, seen: Observed<'step'>, world: WorldView): Finding | undefined {
  const { node, now, input } = seen;
  const { watcher, contacts } = at.view;
  for (const [key, watched] of watcher.awaitingTakeover) {
    world.judged();
    const { record } = watched;
    const turn = at.turns.get(watched) ?? { nextMonoMs: 0 };
    at.turns.set(watched, turn);
    const obstacle = watcher.obstacle(record, now);
    // The tick in which a stopping node releases the lease is too early to take it over.
    const isTurn = input.kind === 'tick' && !watcher.superseded.has(key);
    if (obstacle !== undefined) {
      const waitedMs = now.monoMs - (watched.sinceMonoMs ?? now.monoMs);
      if (obstacle !== 'stopping') world.excused(obstacle, waitedMs > expiryMs(record, world));
      // A node that declines a takeover tries again after every step.
      turn.nextMonoMs = now.monoMs + stepMs(world);
      turn.batchesLeft = undefined;
    } else if (isTurn) countTick(at, watched, turn, now.monoMs, world);
    // Any pending load may be the one that a takeover, or the scan after a start, is waiting for.
    if (watcher.loads.size > 0) continue;
    watched.sinceMonoMs ??= now.monoMs;
    const dueMonoMs = Math.max(watched.sinceMonoMs + expiryMs(record, world), turn.nextMonoMs);
    const isAsleep = input.kind === 'tick' && watcher.wakeMonoMs > Math.max(dueMonoMs, now.monoMs);
    if (turn.batchesLeft !== 0 && !isAsleep) continue;
    watcher.awaitingTakeover.delete(key);
    if (!world.cluster.some(({ index }) => index === node)) continue;
    if (world.excused('overloaded', watched.mayBeUnwatched)) continue;
    const what =
      turn.batchesLeft === 0
        ? `has not taken over ${recordText(record)} after seeing its lease unchanged for ${now.monoMs - watched.sinceMonoMs} ms; its turn came after ${turnMs(at.id, record, contacts.live.possibly, world)} ms`
        : `has no tick for the lease on ${recordText(record)}, which is due in ${dueMonoMs - now.monoMs} ms`;
    return recordFinding(world, LATE, node, record, what);
  }
  return undefined;
}

/** Counts a tick after the node's turn has come. Every other lease may be ahead in the queue. */
function countTick(
  { id, view }: AtNode,
  { record, sinceMonoMs }: Watched,
  turn: Turn,
  monoMs: number,
  world: WorldView,
): void {
  const waitedMs = monoMs - (sinceMonoMs ?? monoMs);
  if (waitedMs + stepMs(world) < expiryMs(record, world)) return;
  const leftMs = turnMs(id, record, view.contacts.live.possibly, world) - waitedMs;
  if (leftMs > 0 || sinceMonoMs === undefined) {
    // The node ranks the candidates again after a step, in case one has died.
    turn.nextMonoMs = Math.max(turn.nextMonoMs, monoMs + Math.min(leftMs, stepMs(world)));
    turn.batchesLeft = undefined;
  } else if (monoMs >= turn.nextMonoMs) {
    const batches = Math.ceil(view.watcher.leases.size / world.options.takeoversPerTick);
    // A tick just after the last batch starts none, so allow one more when there are several.
    const before = turn.batchesLeft ?? (batches > 1 ? batches + 1 : 1);
    turn.nextMonoMs = monoMs + BATCH_PAUSE_MS;
    turn.batchesLeft = Math.max(0, before - 1);
  }
}

/**
 * How long a node waits for a lease to change, given its live peers. The holder comes last, and the
 * others in the order of a hash. All releases must agree on that order.
 */
function turnMs(
  id: string,
  record: StoredRecord,
  live: readonly string[],
  world: WorldView,
): number {
  const { node: holder, released } = leaseOf(record) ?? {};
  const score = (node: string) =>
    world.crypto.primitives.sha256(`lease ${keyText(record)} ${node}`);
  const isAhead = (peer: string): boolean => holder === id || isLess(score(peer), score(id));
  const rank = live.filter((peer) => peer !== holder && isAhead(peer)).length;
  return expiryMs(record, world) + rank * (released ? RELEASED_STEP_MS : stepMs(world));
}

function isLess(one: Uint8Array, other: Uint8Array): boolean {
  const at = one.findIndex((byte, index) => byte !== other[index]);
  return at >= 0 && one[at]! < other[at]!;
}

function expiryMs(record: StoredRecord, { options }: WorldView): number {
  return leaseOf(record)?.released ? 0 : options.ownershipTtlSecs * 1050;
}

function stepMs({ options }: WorldView): number {
  return 2 * options.gossipIntervalMs;
}
