// Checks that one correct clock protects the whole cluster: a node sweeps an expired record or purges
// a tombstone only once it is due by the clock of every member that the node keeps syncing with.
// Detects: GC that goes by the local clock, by the latest clock, or that leaves out a live member.
// Misses: a member that has been unreachable at any time in the last few sweeps.

import type { StoredRecord } from '../../core/crdt/record.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../check/checker.ts';
import { deletedMs } from '../check/content.ts';
import { recordFinding, recordText } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';
import { isDisplaced } from './history.ts';

const INVARIANT = 'nothing is collected before it is due on the clock of every live member';
/** A peer must have been responding for this many sweep intervals, since a sweep takes time. */
const SWEEPS = 4;

/** A series of responses from one peer, each within half a TTL of the last. */
interface Streak {
  readonly firstMonoMs: number;
  readonly lastMonoMs: number;
}

export function expiryVotes(): Checker {
  /** By node ID, the latest time that its clock has shown. */
  const latestMs = new Map<string, number>();
  const follow = (streaks: Map<string, Streak>, step: Observed<'step'>, world: WorldView) => {
    const { id } = world.nodes[step.node]!;
    latestMs.set(id, Math.max(latestMs.get(id) ?? 0, step.now.wallMs));
    note(streaks, step, world);
    return judge(streaks, latestMs, step, world);
  };
  return {
    name: 'expiry-votes',
    assumesHonestPeers: true,
    ...perProcess(() => new Map<string, Streak>(), follow),
  };
}

function note(streaks: Map<string, Streak>, step: Observed<'step'>, world: WorldView): void {
  const { input, now, effects } = step;
  if (input.kind === 'sync-response' && isJsonObject(input.page) && 'records' in input.page) {
    const before = streaks.get(input.from);
    const firstMonoMs = isCurrent(before, now.monoMs, world) ? before!.firstMonoMs : now.monoMs;
    streaks.set(input.from, { firstMonoMs, lastMonoMs: now.monoMs });
  }
  for (const effect of effects) {
    if (effect.kind !== 'members') continue;
    // A node that has itself been removed has no members left.
    if (effect.members.length === 0) streaks.clear();
    for (const id of [...effect.removed, ...effect.leaving]) streaks.delete(id);
  }
}

function isCurrent(streak: Streak | undefined, monoMs: number, { options }: WorldView): boolean {
  return streak !== undefined && monoMs - streak.lastMonoMs < options.tombstoneTtlSecs * 500;
}

function judge(
  streaks: ReadonlyMap<string, Streak>,
  latestMs: ReadonlyMap<string, number>,
  { node, now, effects }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  for (const effect of effects) {
    if (effect.kind !== 'persist') continue;
    for (const { kind, id } of effect.forget) {
      const record = world.nodes[node]!.disk.get(kind, id);
      const dueMs = record && dueMsOf(record, world);
      if (dueMs === undefined) continue;
      for (const [peer, streak] of streaks) {
        const isSteady = now.monoMs - streak.firstMonoMs > SWEEPS * world.options.sweepIntervalMs;
        const earlyMs = dueMs - latestMs.get(peer)!;
        if (!isSteady || !isCurrent(streak, now.monoMs, world)) continue;
        world.judged();
        if (earlyMs <= 0 || isDisplaced(peer, world)) continue;
        const what = `removes ${recordText(record!)} ${earlyMs} ms before it is due on ${peer}`;
        return recordFinding(world, INVARIANT, node, record!, what);
      }
    }
  }
  return undefined;
}

/** Undefined for a malformed, prunable or live deletable record, which no expiry clock removes. */
function dueMsOf(record: StoredRecord, world: WorldView): number | undefined {
  const { schema, options } = world;
  if (schema.malformed(record.kind, record.id, record.fields) !== undefined) return undefined;
  if (schema.kind(record.kind)?.prunableMs) return undefined;
  if (schema.isTombstone(record)) return deletedMs(record) + options.tombstoneTtlSecs * 1000;
  return schema.isDeletable(record.kind) ? undefined : world.ledger.sweepDueMs(record);
}
