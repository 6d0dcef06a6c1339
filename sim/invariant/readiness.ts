// Checks that a node is unready only for a reason that can be seen from outside: it was removed, it
// is new and no established peer has sent it everything, it has just started or is catching up, or
// another machine has run under its ID. So a node cannot excuse its own 503s by failing /readyz.
// Also checks that it is not ready in the middle of catching up.
// Misses: how long storage stalls (hung-disk.ts), clock verdicts (wrong-clock.ts), and the start of a cluster
// whose nodes are all new, which only the run's deadline bounds.

import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import type { JsonObject } from '../../core/lib/json.ts';
import { type Checker, type Finding, type Observed, on } from '../check/checker.ts';
import { isCompleteDelta, recordsIn } from '../check/deltas.ts';
import { completesDownload, nodeFinding, vectorOfDisk } from '../check/explanation.ts';
import { storedBy } from '../check/writes.ts';
import { MS } from '../lib/clock.ts';
import { hasAheadKey } from '../world/disk.ts';
import { wasAnyRebuilt } from '../world/rebuilds.ts';
import type { Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';
import { yields } from './copies.ts';
import { isDisplaced } from './history.ts';

const INVARIANT = 'a node is unready only for a reason';
const CATCHES_UP = 'a restarted node catches up before it serves';
/** A backlog holds up a restarted node for this long after its last sign. */
const STALL_MS = 30_000;
/** A restarted node waits for its peers for this many gossip intervals. */
const WAIT_INTERVALS = 2;
/** One response proves too little: it may be late, or refer to a vector that the node has dropped. */
const SYNCS_OF_NEW_NODE = 5;
/** What any start may take, besides that wait and reading its records. */
const START_MS = 5000;
const START_DISK_OPERATIONS = 30;

interface Process {
  state: 'starting' | 'ready' | 'no longer judged';
  /** How many more syncs must show that it has all of an established peer's data. */
  missingSyncs: number;
  /** At one of those syncs, it had a part of an earlier download. */
  hadPartialData?: boolean;
  /** Since when nothing has excused its start, on its own monotonic clock. */
  sinceMs: number | undefined;
  /** The worst slowdown of its disk. Operations stay slow after the fault has ended. */
  slowdown: number;
  /** When a peer last showed that it has a backlog for the node. */
  backlogMs?: number;
  bootMs?: number;
  /** When its first partial delta came. `over`: something may have ended the catch-up. */
  catchUpMs?: number | 'over';
  /** The sender of its latest partial delta. */
  source?: string;
  /** It requested a further delta before its wait for silent peers ran out. */
  isCatchingUp?: boolean;
}

export function readiness(): Checker {
  const processes: Process[] = [];
  const copiedIds = new Set<string>();
  const hooks = on({
    start: ({ node, id }, { nodes }) => {
      if (id !== (nodes[node]!.ownId ?? id)) copiedIds.add(id);
      const { startedEmpty, slowdown = 1 } = nodes[node]!;
      const missingSyncs = startedEmpty && nodes.length > 1 ? SYNCS_OF_NEW_NODE : 0;
      processes[node] = { state: 'starting', missingSyncs, sinceMs: undefined, slowdown };
    },
    fault: ({ decision }) => {
      const affected = 'node' in decision ? processes[decision.node] : undefined;
      if (affected === undefined) return;
      affected.sinceMs = undefined;
      if (decision.kind === 'disk')
        affected.slowdown = Math.max(affected.slowdown, decision.slowdown);
    },
    // A new phase ends all faults.
    phase: () => {
      for (const each of Object.values(processes)) each.sinceMs = undefined;
    },
    step: (seen, world) => {
      const at = processes[seen.node]!;
      // copies.ts judges it from then on.
      if (copiedIds.has(world.nodes[seen.node]!.id) && yields(seen)) at.state = 'no longer judged';
      return judge(at, seen, world);
    },
  });
  return { name: 'readiness', assumesHonestPeers: true, ...hooks };
}

function judge(at: Process, step: Observed<'step'>, world: WorldView): Finding | undefined {
  if (at.state === 'no longer judged') return undefined;
  const { isReady, diskHangs } = world.nodes[step.node]!;
  if (at.state === 'starting') noteBacklog(at, step, world);
  if (isReady) {
    if (at.state === 'ready') return undefined;
    world.judged();
    at.state = 'ready';
    return judgeCatchUp(at, step, world);
  }
  if (diskHangs) at.sinceMs = undefined;
  const isRemoved = wasRemoved(step, world);
  const violation = isRemoved ? undefined : describeViolation(at, step, world);
  if (isRemoved || violation) at.state = 'no longer judged';
  return violation ? nodeFinding(world, INVARIANT, step.node, violation) : undefined;
}

function describeViolation(
  at: Process,
  step: Observed<'step'>,
  world: WorldView,
): string | undefined {
  const { disk } = world.nodes[step.node]!;
  if (at.state === 'ready') return 'was ready and now fails /readyz, although it is still a member';
  // That peer may have been restored or wiped, and lack the rest of an earlier download.
  if (at.missingSyncs > 0 && showsNothingMissing(step.input) && completesDownload(disk, disk)) {
    at.missingSyncs--;
    at.hadPartialData ||= hasAheadKey(disk.metadata);
  }
  if (at.missingSyncs > 0) return undefined;
  at.sinceMs ??= step.now.monoMs;
  const { gossipIntervalMs, selectionPage, jobPauseMs, diskUs, readUs } = world.options;
  const pages = disk.size / selectionPage;
  const diskMs = ((pages + START_DISK_OPERATIONS) * at.slowdown * (diskUs + readUs)) / MS;
  const limitMs = WAIT_INTERVALS * gossipIntervalMs + START_MS + pages * jobPauseMs + diskMs;
  const waitedMs = step.now.monoMs - at.sinceMs;
  if (waitedMs <= limitMs) return undefined;
  if (step.now.monoMs <= (at.backlogMs ?? -Infinity) + STALL_MS + START_MS + diskMs)
    return undefined;
  // The node that had the rest may have been rebuilt.
  if (world.excused('nothing-to-copy', at.hadPartialData === true && wasAnyRebuilt(world))) {
    Object.assign(at, {
      missingSyncs: SYNCS_OF_NEW_NODE,
      sinceMs: undefined,
      hadPartialData: false,
    });
    return undefined;
  }
  return `still fails /readyz after ${Math.round(waitedMs / 1000)} s with its data and a working disk`;
}

function noteBacklog(at: Process, step: Observed<'step'>, world: WorldView): void {
  const { node, input, effects, now } = step;
  const { disk, startedEmpty } = world.nodes[node]!;
  at.bootMs ??= now.monoMs;
  const isSourceRemoved = effects.some((effect) => {
    return (
      effect.kind === 'members' &&
      [...effect.removed, ...effect.leaving].some((id) => id === at.source)
    );
  });
  if (isCompleteDelta(input) || isSourceRemoved) at.catchUpMs = 'over';
  if (startedEmpty || (input.kind !== 'sync-request' && input.kind !== 'sync-response')) return;
  if (input.kind === 'sync-request') {
    const own = vectorOfDisk(disk);
    // The vector may be a diff, and then the sender's disk stands in for it.
    const sender = world.nodes.find(({ id }) => id === input.from);
    const shown = originalVector((input.ask as JsonObject)['vector']!);
    let missing = 0;
    for (const [origin, seq] of shown ?? vectorOfDisk(sender?.disk ?? disk))
      missing += Math.max(0, seq - (own.get(origin) ?? 0));
    if (missing > world.options.pageRecords) at.backlogMs = now.monoMs;
    return;
  }
  const { base, since, next } = input.page as JsonObject;
  // A full sync has an empty base.
  if (!next || originalVector(base!)?.size === 0) return;
  at.backlogMs = now.monoMs;
  at.source = input.from;
  at.catchUpMs ??= now.monoMs;
  if (since && !hasTimedOut(at, now.monoMs, world)) at.isCatchingUp = true;
}

function hasTimedOut({ bootMs }: Process, monoMs: number, { options }: WorldView): boolean {
  return monoMs >= bootMs! + WAIT_INTERVALS * options.gossipIntervalMs;
}

/** Judges a node that has just become ready. */
function judgeCatchUp(
  at: Process,
  { node, now }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const { isCatchingUp, catchUpMs } = at;
  if (!isCatchingUp || typeof catchUpMs !== 'number') return undefined;
  if (!hasTimedOut(at, now.monoMs, world) || now.monoMs >= catchUpMs + STALL_MS) return undefined;
  // The source may no longer be a member.
  const isGone = !world.cluster.some(({ id }) => id === at.source);
  if (world.excused('unreachable-member', isGone) || isDisplaced(at.source!, world))
    return undefined;
  return nodeFinding(world, CATCHES_UP, node, 'is ready while a peer is still sending its backlog');
}

function wasRemoved(step: Observed<'step'>, { nodes, ledger }: WorldView): boolean {
  const { id } = nodes[step.node]!;
  const durable = ledger.writesOf({ kind: 'node', id }).map(({ record }) => record);
  return [...durable, ...storedBy(step)].some((record) => {
    return record.kind === 'node' && record.id === id && record.fields['status'] === 'removed';
  });
}

function showsNothingMissing(input: Input): boolean {
  if (input.kind !== 'sync-response') return false;
  const { complete, next, isEstablished } = input.page as JsonObject;
  return Boolean(isEstablished && complete && !next) && recordsIn(input).length === 0;
}
