// Chores a node gives itself, a page at a time: after a start it takes up again what was under way
// (probes, issuance) and learns which authorizations can be reused; now and then it removes what
// expired. And the work of a node that is silent, which this one takes over.
// Invariant: all of it can be done twice without harm.

import type { CLUSTER_CHORES, JobInput, LOG_CHORES } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { type Selection, stateOf } from '../crdt/columns.ts';
import { LATTICES } from '../crdt/lattice.ts';
import type { Record, RecordKey } from '../crdt/record.ts';
import { expire, expiryWatermarkMs } from '../crdt/replica.ts';
import { ownerOf } from '../lease/leases.ts';
import { assert } from '../lib/assert.ts';
import { authorizationSpec, orderSpec } from '../object/records.ts';
import type { Draft, Transaction } from '../runtime/transaction.ts';
import { validateAgain } from './challenge.ts';
import { disableIfRemoved, publishKeys } from './external-account.ts';
import { resumeIssuance } from './finalize.ts';
import type { Held } from './held.ts';
import { loadForGate } from './issue.ts';
import { isForKeepers, noteEntry } from './logged-order.ts';

/** Done once after a start, in this order, before the node serves. */
export const START_CHORES = ['revalidate', 'reissue'] as const;
/**
 * Done once after a start, while it serves: until then the database is asked. In a cluster the keys
 * are learned as the records are counted.
 */
export function backgroundChores(knowsKeys: boolean): readonly ('index' | 'keys')[] {
  return knowsKeys ? ['index'] : ['index', 'keys'];
}
/** Whose a key is: of these a node that works alone is asked for what it lacks, at each certificate. */
export const KEY_KINDS: readonly string[] = ['account', 'compromised-key', 'key'];
/** Done at every sweep. */
export const SWEEP_CHORES = ['sweep-order', 'sweep-authorization', 'purge'] as const;
/** Done when not every lease could be watched. */
export const WATCH_CHORES = ['watch-authorization', 'watch-order'] as const;

interface Work {
  readonly select: (tx: Transaction, nowMs: number) => Omit<Selection, 'limit' | 'afterId'>;
  readonly limit: number;
  /** What `each` reads besides: made warm for the whole page at once, not record by record. */
  readonly needs: (record: Record) => readonly RecordKey[];
  /** Loads what depends on those records in turn. */
  readonly prepare?: (tx: Transaction, page: readonly Record[]) => void;
  readonly each: (tx: Transaction, held: Held, record: Record) => void;
}

const sweep = (kind: 'order' | 'authorization'): Work => ({
  select: (tx, nowMs) => ({ kind, expiresBeforeMs: sweepHorizonMs(tx, nowMs) }),
  limit: LIMITS.selectionPage,
  needs: () => [],
  each: (tx, _, { id }) => tx.forget({ kind, id }),
});

const watch = (kind: 'order' | 'authorization'): Work => ({
  select: () => ({ kind, state: 'processing' }),
  limit: LIMITS.selectionPage,
  needs: () => [],
  each: (tx, { leases }, record) => leases?.observe(record, tx.now.monoMs),
});

/** The chores that go through all records of a kind. */
type Walk = Exclude<
  JobInput['job'],
  | (typeof CLUSTER_CHORES)[number]
  | (typeof LOG_CHORES)[number]
  | 'purge'
  | 'external-accounts'
  | 'keys'
  | 'ready'
>;

const WORK: { readonly [C in Walk]: Work } = {
  revalidate: {
    select: () => ({ kind: 'authorization', state: 'processing' }),
    limit: LIMITS.selectionPage,
    needs: (record) => [keyOf(record), { kind: 'account', id: authorizationSpec(record).account }],
    each: resume,
  },
  reissue: {
    select: () => ({ kind: 'order', state: 'processing' }),
    limit: LIMITS.selectionPage,
    needs: (record) => {
      const { authorizations } = orderSpec(record);
      return [keyOf(record), ...authorizations.map((id) => ({ kind: 'authorization', id }))];
    },
    prepare: loadForGate,
    each: resume,
  },
  index: {
    select: (_, nowMs) => ({ kind: 'authorization', state: 'valid', expiresAfterMs: nowMs }),
    limit: LIMITS.indexPage,
    needs: () => [],
    each: (tx, { reusable }, record) => reusable.write(record, tx.now.wallMs),
  },
  'removed-external-accounts': {
    select: () => ({ kind: 'eab' }),
    limit: LIMITS.selectionPage,
    needs: (record) => (record.fields['listed'] === undefined ? [] : [keyOf(record)]),
    each: disableIfRemoved,
  },
  'watch-authorization': watch('authorization'),
  'watch-order': watch('order'),
  'sweep-order': sweep('order'),
  'sweep-authorization': sweep('authorization'),
};

/**
 * Learns which keys there are, so that new ones are not looked for in the database. `afterId` of the
 * chore is a kind, and the last id of it.
 */
function learnKeys(tx: Transaction, chore: JobInput): JobInput | undefined {
  const [kind = KEY_KINDS[0]!, afterId] = chore.afterId.split(' ').filter((part) => part !== '');
  const limit = LIMITS.selectionPage;
  const page = tx.select({ kind, ...(afterId !== undefined && { afterId }), limit });
  const isLast = page.length < limit;
  const next = isLast ? KEY_KINDS[KEY_KINDS.indexOf(kind) + 1] : kind;
  tx.know(page, next === undefined);
  if (next === undefined) return undefined;
  return { ...chore, afterId: isLast ? next : `${next} ${page.at(-1)!.id}` };
}

/** Does one page. Returns the chore for the next one, or undefined when this was the last. */
export function doChore(tx: Transaction, held: Held, chore: JobInput): JobInput | undefined {
  assert(chore.job !== 'members' && chore.job !== 'announce', 'a chore of the cluster');
  if (chore.job === 'external-accounts') return publishKeys(tx, held, chore);
  if (chore.job === 'keys') return learnKeys(tx, chore);
  const { select, limit, needs, prepare, each } = WORK[chore.job as Walk];
  const page = tx.select({
    ...select(tx, chore.nowMs),
    ...(chore.afterId !== '' && { afterId: chore.afterId }),
    limit,
  });
  tx.need(page.flatMap(needs));
  prepare?.(tx, page);
  for (const record of page) each(tx, held, record);
  if (page.length === limit) return { ...chore, afterId: page.at(-1)!.id };
  if (chore.job === 'index') held.reusable.markLoaded(chore.nowMs);
  return undefined;
}

/** Takes over the work on a record whose owner has been silent for too long. */
export function takeOver(tx: Transaction, held: Held, { kind, id }: RecordKey): void {
  const record = tx.get(kind, id);
  const quietMs = record && held.leases?.lapsedMs(record, tx.now.monoMs);
  if (quietMs === undefined) return;
  if (kind === 'order' && isForKeepers(tx, held.policy, record!)) return;
  const before = ownerOf(record!);
  const { owner } = held.leases!.claimed(record!, tx.timestamp());
  if (before !== undefined && LATTICES.lease.leq(owner, before)) {
    // A peer that lies has used up the epochs, and would have the client wait for good.
    work(tx, held, record!);
    // Last, because a cache miss would not undo it.
    held.leases!.seize({ kind, id }, tx.now.monoMs);
    tx.mark('work was done without a lease');
    tx.log('warn', 'cluster', 'lease has run out of epochs; continuing without the lease', {
      record: `${kind}/${id}`,
      from: before.node,
    });
    return;
  }
  tx.put(kind, id, { owner });
  work(tx, held, record!);
  tx.mark('a lease was taken over');
  const who = before?.released ? 'a node that released it' : 'an unresponsive node';
  tx.log('info', 'cluster', `took over work from ${who}`, {
    record: `${kind}/${id}`,
    from: before?.node ?? null,
    epoch: owner.epoch,
    quietMs,
  });
}

/**
 * What expires before this moment is removed. In a cluster it first goes out of the digest, which
 * then agrees with that of peers that remove the same rows earlier or later. A horizon beyond the
 * moment was set by wrong clocks: what is below it is removed when its time has come.
 */
function sweepHorizonMs(tx: Transaction, nowMs: number): number {
  const expiredMs = nowMs - LIMITS.expiredRetentionMs;
  if (tx.isSingleNode) return expiredMs;
  const state = expire(tx.replica, nowMs, LIMITS.expiredRetentionMs);
  tx.advance({ state, put: [], remove: [] });
  return Math.min(expiryWatermarkMs(state), expiredMs);
}

/** After a start: own work goes on at once, that of others is watched. */
function resume(tx: Transaction, held: Held, row: Record): void {
  const { leases, keeper } = held;
  // As it is by now: the row is as old as its load, and another node can have taken it over since.
  const record = tx.stored(keyOf(row));
  if (record === undefined || stateOf(record) !== 'processing') return;
  if (record.kind === 'order') noteEntry(keeper, record, tx.now.monoMs);
  if (leases === undefined) {
    work(tx, held, record);
  } else if (leases.isOwn(record)) {
    tx.put(record.kind, record.id, leases.continued(record, tx.timestamp()));
    work(tx, held, record);
  } else leases.observe(record, tx.now.monoMs);
}

function keyOf({ kind, id }: Record): RecordKey {
  return { kind, id };
}

/** Has a challenge probed, or a certificate made. */
function work(tx: Transaction, held: Held, record: Draft): void {
  if (record.kind === 'authorization') validateAgain(tx, held.policy, record);
  else resumeIssuance(tx, held, record);
}
