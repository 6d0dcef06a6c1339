// Checks that work is taken over on time. A node claims an order or authorization once it has seen
// its lease unchanged for the TTL plus 5%, or released, and the candidates ranked before it have had
// their steps. Time is the node's own and counts only at its ticks, so a pause or a clock fault
// never makes it late.
// Detects: expired leases that are never noticed, or noticed late; waiting for a dead holder's turn.
// Misses: a wrong rank among the nodes that do not hold the lease; the write slot and named
// leases, which are taken over only on demand; leases first seen while the watch list is full, or
// after the rescan that follows.
// The deadline includes the time for pending loads and earlier batches of takeovers.

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { keyText, type StoredRecord } from '../../../../core/crdt/record.ts';
import { caOf, orderSpec } from '../../../../core/features/acme/records/records.ts';
import { LOG_CA } from '../../../../core/features/issuance-log/contract.ts';
import { LEASE, leaseOf } from '../../../../core/lease/leases.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { SHUTDOWN_LIMITS } from '../../../../core/shutdown.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../../../check/checker.ts';
import { recordFinding, recordText } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { holdsAgainstClients } from './reasons-for-503.ts';

const INVARIANT = 'work is taken over once its lease has expired';

/** The step between candidates for a released lease. */
const RELEASED_STEP_MS = 1000;
/** The pause between two batches of takeovers. */
const BATCH_PAUSE_MS = 100;
/** The longest time for which a node takes no orders after its signer has failed. */
const SIGNER_BACKOFF_MS = 16_000;

/** One version of the lease on active work. */
interface Watched {
  readonly record: StoredRecord;
  /** When the node first saw it. Undefined while it may still be reading it from its disk. */
  sinceMonoMs: number | undefined;
  /** Ticks before this time do not count as a batch. */
  nextMonoMs: number;
  /** How many more batches the node may need to reach it. Undefined until its turn has come. */
  batchesLeft: number | undefined;
  /** The node's watch list may have had no room for it. */
  mayBeUnwatched: boolean;
}

class Watcher {
  /** The node's ID. */
  id = '';
  /** Everything that takes up room in the node's watch list. */
  readonly leases = new Set<string>();
  readonly work = new Map<string, Watched>();
  readonly loads = new Set<number>();
  /** The peers that it has heard from, which are all that can rank before it. */
  readonly peers = new Set<string>();
  runsLog = false;
  backoffEndMonoMs = -Infinity;
  /** The `leave` commands that have no result yet. */
  readonly leaves = new Set<number>();
  /** A node that is stopping leaves validations to its peers. */
  awayUntilMonoMs = -Infinity;
  hasOverflowed = false;
  /** It has scanned its disk after an overflow, so the contents of its watch list are unknown. */
  hasRescanned = false;
}

export function takeovers(): Checker {
  return { name: 'takeovers', ...perProcess(start, step) };
}

function start({ node, disk }: Observed<'start'>, world: WorldView): Watcher {
  const watcher = new Watcher();
  watcher.id = world.nodes[node]!.id;
  watcher.runsLog = world.nodes[node]!.policy.log !== undefined;
  for (const record of disk.records()) store(watcher, record, undefined, world);
  return watcher;
}

function step(watcher: Watcher, seen: Observed<'step'>, world: WorldView): Finding | undefined {
  // Single-node mode has no leases.
  if (world.options.nodes === 1) return undefined;
  const { node, now, input } = seen;
  follow(watcher, seen, world);
  if (input.kind !== 'tick' && input.kind !== 'loaded') return undefined;
  for (const [key, watched] of watcher.work) {
    world.judged();
    const lacksSigner = watched.record.kind === 'order' && now.monoMs < watcher.backoffEndMonoMs;
    const mayBeHeld =
      watched.record.kind === 'order' && holdsAgainstClients(world.nodes[node]!.policy);
    if (lacksSigner || mayBeHeld || lacksLog(watcher, watched.record, now.wallMs)) {
      const waitedMs = now.monoMs - (watched.sinceMonoMs ?? now.monoMs);
      world.excused(
        mayBeHeld ? 'held-entry' : 'cannot-sign',
        waitedMs > limitMs(watcher, watched.record, world),
      );
      postpone(watched, now.monoMs, world);
    } else if (watched.record.kind === 'authorization' && now.monoMs < watcher.awayUntilMonoMs)
      postpone(watched, now.monoMs, world);
    else if (input.kind === 'tick') countBatch(watcher, watched, now.monoMs, world);
    // Any pending load may be the one that a takeover, or the scan after a start, is waiting for.
    if (watcher.loads.size > 0) continue;
    watched.sinceMonoMs ??= now.monoMs;
    if (watched.batchesLeft !== 0) continue;
    watcher.work.delete(key);
    if (!world.cluster.some(({ index }) => index === node)) continue;
    if (world.excused('overloaded', watched.mayBeUnwatched)) continue;
    const { record, sinceMonoMs } = watched;
    const what = `has not taken over ${recordText(record)} after seeing its lease unchanged for ${now.monoMs - sinceMonoMs} ms; the limit is ${limitMs(watcher, record, world)} ms`;
    return recordFinding(world, INVARIANT, node, record, what);
  }
  return undefined;
}

/** A node that declines a takeover tries again after every step. */
function postpone(watched: Watched, monoMs: number, world: WorldView): void {
  watched.nextMonoMs = monoMs + stepMs(world);
  watched.batchesLeft = undefined;
}

function follow(
  watcher: Watcher,
  { now, input, effects }: Observed<'step'>,
  world: WorldView,
): void {
  if ('from' in input && typeof input.from === 'string') watcher.peers.add(input.from);
  if (input.kind === 'loaded') watcher.loads.delete(input.load);
  if (input.kind === 'configure') watcher.runsLog = input.policy.log !== undefined;
  if (input.kind === 'unsigned' || input.kind === 'crl-unsigned') {
    watcher.backoffEndMonoMs = now.monoMs + SIGNER_BACKOFF_MS;
  }
  if (input.kind === 'command' && input.command.kind === 'leave') watcher.leaves.add(input.request);
  if (watcher.leaves.size > 0) watcher.awayUntilMonoMs = now.monoMs + SHUTDOWN_LIMITS.awayMs;
  for (const effect of effects) {
    if (effect.kind === 'respond') watcher.leaves.delete(effect.request);
    if (effect.kind === 'load') {
      watcher.loads.add(effect.load);
      const isScan = effect.selections.some(({ state }) => state === 'processing');
      watcher.hasRescanned ||= isScan && watcher.hasOverflowed;
    }
    if (effect.kind !== 'persist') continue;
    for (const record of effect.records) store(watcher, record, now.monoMs, world);
    for (const key of effect.forget) forget(watcher, keyText(key));
  }
}

function store(
  watcher: Watcher,
  record: StoredRecord,
  monoMs: number | undefined,
  world: WorldView,
): void {
  const isWork = record.kind === 'order' || record.kind === 'authorization';
  if (!isWork && record.kind !== LEASE.name) return;
  const key = keyText(record);
  if (isWork && SCHEMA.stateOf(record) !== 'processing') {
    forget(watcher, key);
    return;
  }
  const isFull = watcher.leases.add(key).size > world.options.watchedLeases;
  if (isFull) {
    watcher.hasOverflowed = true;
    // The leases on the disk may not have been read yet, and there is no longer room for all.
    for (const other of watcher.work.values())
      other.mayBeUnwatched ||= other.sinceMonoMs === undefined;
  }
  const before = watcher.work.get(key);
  if (!isWork || (before && sameJson(leaseOf(before.record) ?? null, leaseOf(record) ?? null)))
    return;
  const times = { sinceMonoMs: monoMs, nextMonoMs: 0, batchesLeft: undefined };
  watcher.work.set(key, { record, ...times, mayBeUnwatched: isFull || watcher.hasRescanned });
}

function forget({ leases, work }: Watcher, key: string): void {
  leases.delete(key);
  work.delete(key);
}

/** Counts a tick after the node's turn has come. Every other lease may be ahead in the queue. */
function countBatch(watcher: Watcher, watched: Watched, monoMs: number, world: WorldView): void {
  const { record, sinceMonoMs, nextMonoMs } = watched;
  if (sinceMonoMs === undefined || monoMs < nextMonoMs) return;
  if (monoMs < sinceMonoMs + limitMs(watcher, record, world)) return;
  const batches = Math.ceil(watcher.leases.size / world.options.takeoversPerTick);
  // A tick just after the last batch starts none, so allow one more when there are several.
  watched.batchesLeft = Math.max(0, (watched.batchesLeft ?? (batches > 1 ? batches + 1 : 1)) - 1);
  watched.nextMonoMs = monoMs + BATCH_PAUSE_MS;
}

/** How long the last-ranked candidate waits for a lease to change. No node waits for its holder. */
function limitMs({ id, peers }: Watcher, record: StoredRecord, world: WorldView): number {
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

/** Until it expires, an order for the issuance log's CA is left to the nodes that run the log. */
function lacksLog({ runsLog }: Watcher, record: StoredRecord, wallMs: number): boolean {
  if (runsLog || record.kind !== 'order') return false;
  const spec = orderSpec(record);
  return caOf(spec) === LOG_CA && wallMs < spec.expiresMs;
}
