// The periods in which a restore may have lost certificates. Those stay valid, and no search finds them.
// Invariant: every node reports a stored period until its certificates have expired, or there is
// evidence that a peer had them. Accepting the loss is no such evidence.

import { field, kind } from '../../crdt/kind.ts';
import { first } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { vectorOf } from '../../crdt/replica.ts';
import { object, optional, type TypeOf, time } from '../../crdt/shape.ts';
import {
  coversAll,
  isVectorJson,
  type VersionVector,
  vectorFromJson,
  vectorToJson,
} from '../../crdt/version-vector.ts';
import { done } from '../../runtime/result.ts';
import type { Transaction } from '../acme/app.ts';

/** What a host has found. `writes` are those that were lost, if its journal knows them. */
export interface HostLoss {
  readonly id: string;
  readonly fromMs: number;
  readonly toMs: number;
  readonly writes?: VersionVector | undefined;
}

export interface NotePeriodsCommand {
  readonly losses: readonly HostLoss[];
  /** For each peer that this node is in sync with, what `sync-ages` returns there for this node. */
  readonly syncAgesMs: readonly number[];
  /** The host may yet find that nothing was lost, so the losses are only reported. */
  readonly isTentative: boolean;
}

const isPeriod = object({
  fromMs: time,
  toMs: time,
  expiresMs: time,
  writes: optional(isVectorJson),
});
type Period = TypeOf<typeof isPeriod>;

const STATUS = field.ranked({ open: 10, filled: 20 });
export const LOST_PERIOD = kind('lost-period', {
  fields: { status: STATUS, period: field.opaque(isPeriod) },
  // A restore that loses this record has a period of its own.
  journal: 'never',
});

const OPEN = { kind: LOST_PERIOD.name, state: STATUS.stored('open'), limit: 1_000 };
/** A larger vector might not fit into the field. */
const MAX_ORIGINS = 100;

/** Stores the losses that no peer has made up for, and returns the periods that still matter. */
export function noteLostPeriods(
  tx: Transaction,
  { losses, syncAgesMs, isTentative }: NotePeriodsCommand,
) {
  const ids = [...new Set([...tx.select(OPEN), ...losses].map(({ id }) => id))];
  const records = tx.records(ids.map((id) => ({ kind: LOST_PERIOD.name, id })));
  // Until the initial sync is done, peers may still supply the lost writes.
  const mayStore = tx.unready === undefined && !isTentative;
  const periods: Omit<Period, 'writes'>[] = [];
  for (const [at, id] of ids.entries()) {
    const record = records[at];
    const loss = losses.find((each) => each.id === id);
    const period = record ? openPeriod(record) : loss && periodOf(tx, loss);
    if (period === undefined || period.expiresMs < tx.now.wallMs) continue;
    const { writes, ...times } = period;
    if (writes && coversAll(vectorOf(tx.replica), vectorFromJson(writes)!)) continue;
    // Without the lost writes, it takes a peer that has run since a sync before the restore.
    if (loss && !writes && syncAgesMs.some((ageMs) => tx.now.wallMs - ageMs < period.toMs)) {
      // That peer forgets the sync when it restarts.
      if (tx.unready === undefined) tx.put(LOST_PERIOD, id, { status: STATUS.stored('filled') });
      continue;
    }
    if (record === undefined && mayStore)
      tx.put(LOST_PERIOD, id, { status: OPEN.state, period: first(tx.timestamp(), period) });
    periods.push(times);
  }
  return done({ periods });
}

/** By node ID, how long ago this process first synced with each peer. */
export function syncAges({ node: { gossip }, now }: Transaction) {
  const ages = (gossip?.membership.present ?? []).flatMap(({ node }) => {
    const { firstSyncMonoMs } = gossip!.links.to(node).history;
    return firstSyncMonoMs === undefined ? [] : [[node, Math.floor(now.monoMs - firstSyncMonoMs)]];
  });
  return done<{ ages: Record<string, number> }>({ ages: Object.fromEntries(ages) });
}

function openPeriod(record: Draft): Period | undefined {
  const isOpen = LOST_PERIOD.read(record, 'status') === 'open';
  return isOpen ? LOST_PERIOD.read(record, 'period') : undefined;
}

function periodOf({ policy }: Transaction, { fromMs, toMs, writes }: HostLoss): Period {
  const profiles = [...(policy.profiles?.values() ?? [])].map(({ terms }) => terms);
  const longestMs = Math.max(...[...policy.cas, ...profiles].map(({ validityMs }) => validityMs));
  const known = writes && writes.size <= MAX_ORIGINS && { writes: vectorToJson(writes) };
  return { fromMs, toMs, expiresMs: toMs + longestMs, ...known };
}
