// Checks that garbage is collected: a node sweeps at its interval, and removes the expired records and
// the tombstones that are due by its own expiry clock and those that its peers report.
// Detects: a sweep that never runs, stops after a page, or commits nothing. Misses: a node that does not
// hear from every member in each interval; removals that are too early (expiry-votes.ts).

import type { StoredRecord } from '../../core/crdt/record.ts';
import { type ReplicaState, vectorOf } from '../../core/crdt/replica.ts';
import { covers, dotFromText } from '../../core/crdt/version-vector.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import { DAY_MS } from '../../core/lib/time.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../check/checker.ts';
import { deletedMs } from '../check/content.ts';
import { nodeFinding, recordFinding, recordText } from '../check/explanation.ts';
import type { NodeView, WorldView } from '../world/world.ts';

const INVARIANT = 'expired records and old tombstones are removed';
/** A record may stay for this many sweeps, because a peer's report can take a while to count. */
const SWEEPS = 3;

interface AtNode {
  bootMs: number;
  nextMs: number;
  /** By peer, the earliest expiry clock that it has reported since the last sweep. */
  readonly reports: Map<string, number>;
  count: number;
  /** A record that was due at each of the latest sweeps. */
  due?: { readonly record: StoredRecord; sweeps: number } | undefined;
}

export function sweeps(): Checker {
  const start = (): AtNode => ({ bootMs: 0, nextMs: 0, reports: new Map(), count: 0 });
  const hooks = perProcess(start, (at, step, world) => {
    const { input, now } = step;
    if (isPurgeLost(step))
      return nodeFinding(world, INVARIANT, step.node, 'purges tombstones, but deletes no row');
    if (input.kind === 'sync-response' && isJsonObject(input.page) && input.page['complete']) {
      const earliestMs = at.reports.get(input.from) ?? Infinity;
      at.reports.set(input.from, Math.min(earliestMs, Number(input.page['clockMs'])));
    }
    if (input.kind === 'boot') at.bootMs = now.monoMs;
    else if (input.kind !== 'tick' || now.monoMs < at.nextMs) return undefined;
    at.nextMs = now.monoMs + LIMITS.sweepIntervalMs;
    const finding = judge(at, step, world);
    at.reports.clear();
    return finding;
  });
  return { name: 'sweeps', assumesHonestPeers: true, ...hooks };
}

/** Unlike `judge`, this needs only one sweep. */
function isPurgeLost({ effects }: Observed<'step'>): boolean {
  const purges = effects.some(
    (one) => one.kind === 'mark' && one.name === 'tombstones were purged',
  );
  return purges && !effects.some((one) => one.kind === 'persist' && one.forget.length > 0);
}

function judge(at: AtNode, step: Observed<'step'>, world: WorldView): Finding | undefined {
  const { node, now } = step;
  if (now.monoMs < at.bootMs + LIMITS.sweepCautionMs) return undefined;
  const view = world.nodes[node]!;
  const { replica } = view.node!.context;
  if (replica.clockMs === 0) return nodeFinding(world, INVARIANT, node, 'has no expiry clock');
  const nowMs = agreedMs(at, view);
  const isDue = (record: StoredRecord): boolean =>
    view.disk.get(record.kind, record.id) === record && isGarbage(record, nowMs, replica, world);
  // The previous sweep may still be waiting for a slow disk.
  const loads = step.effects.filter(({ kind }) => kind === 'load').length;
  const isIdle = view.isClean && view.parked === loads + view.node!.waits!.length;
  if (at.due !== undefined && !(isIdle && isDue(at.due.record))) at.due = undefined;
  if (at.due === undefined) {
    const record = nowMs > 0 && ++at.count % SWEEPS === 0 && [...view.disk.records()].find(isDue);
    if (record) world.judged();
    at.due = record ? { record, sweeps: 0 } : undefined;
  }
  if (at.due === undefined || at.due.sweeps++ < SWEEPS) return undefined;
  const what = `keeps ${recordText(at.due.record)}, which was due at its last ${SWEEPS} sweeps`;
  return recordFinding(world, INVARIANT, node, at.due.record, what);
}

/** A time that has passed on every expiry clock; 0 if one is unknown. */
function agreedMs({ reports }: AtNode, { node }: NodeView): number {
  const { replica, gossip } = node!.context;
  const { peers = [], unknownUrls = [] } = gossip?.membership ?? {};
  const clocks = [...peers, ...unknownUrls].map((peer) => reports.get(peer) ?? 0);
  return Math.min(replica.clockMs, ...clocks);
}

function isGarbage(record: StoredRecord, nowMs: number, replica: ReplicaState, world: WorldView) {
  const { schema } = replica;
  if (!schema.isTombstone(record)) {
    // In a cluster, records leave the digest by whole days.
    const expiresMs = schema.expiresMsOf(record) ?? Infinity;
    return expiresMs + DAY_MS + LIMITS.expiredRetentionMs < nowMs;
  }
  const dots = [record.dot, dotFromText(record.fields['born']) ?? record.dot];
  // A single node has no such setting.
  const ttlMs =
    world.options.nodes > 1 ? world.options.tombstoneTtlSecs * 1000 : LIMITS.tombstoneTtlMs;
  return deletedMs(record) + ttlMs <= nowMs && dots.every((dot) => covers(vectorOf(replica), dot));
}
