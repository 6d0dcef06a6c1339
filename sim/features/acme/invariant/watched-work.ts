// Follows the leased work that one process knows of, and what may keep the process from doing it.
// The checkers of takeovers, assists and polls share one view of each process.
// Invariant: it learns from inputs and effects only, except for the list of peers (contacts.ts).

import { sameJson } from '../../../../core/crdt/canonical.ts';
import { keyText, type RecordKey, type StoredRecord } from '../../../../core/crdt/record.ts';
import {
  authorizationSpec,
  caOf,
  orderSpec,
} from '../../../../core/features/acme/records/records.ts';
import { LOG_CA } from '../../../../core/features/issuance-log/contract.ts';
import { LEASE, leaseOf } from '../../../../core/lease/leases.ts';
import type { Now } from '../../../../core/lib/time.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { SHUTDOWN_LIMITS } from '../../../../core/shutdown.ts';
import { type Finding, type Hooks, type Observed, perProcess } from '../../../check/checker.ts';
import { type Syncs, syncsOf } from '../../../check/syncs.ts';
import { type Overlay, overlayOn } from '../../../check/writes.ts';
import type { Options } from '../../../plan/options.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { Contacts } from './contacts.ts';
import { holdsAgainstClients } from './reasons-for-503.ts';
import { SignerBackoff } from './signer-backoff.ts';

/** One version of the lease on active work. */
export interface Watched {
  readonly record: StoredRecord;
  /** When the node first saw it. Undefined while it may still be reading it from its disk. */
  sinceMonoMs: number | undefined;
  /** The node's watch list may have had no room for it. */
  mayBeUnwatched: boolean;
}

export class ProcessView {
  readonly watcher: WatchedWork;
  readonly syncs: Syncs;
  readonly contacts: Contacts;
  /** The records before the current step. */
  readonly #records: Overlay;
  #step: Observed<'step'> | undefined;

  constructor(start: Observed<'start'>, world: WorldView) {
    this.watcher = new WatchedWork(start, world);
    this.syncs = syncsOf(start);
    this.contacts = new Contacts(world.nodes[start.node]!, world.options);
    this.#records = overlayOn(start.disk);
  }

  /** Records a step, unless another checker has already done so. */
  see(step: Observed<'step'>): void {
    if (step === this.#step) return;
    for (const effect of this.#step?.effects ?? [])
      if (effect.kind === 'persist') this.#records.store(effect);
    this.#step = step;
    this.syncs.see(step);
    this.watcher.see(step);
    this.contacts.see(step, this.watcher.loads.size > 0);
  }

  /** Whether the node must take a lease holder for reachable, or must not. Undefined if that is open. */
  reaches(holder: string): boolean | undefined {
    const link = this.syncs.to(holder);
    if (link === undefined) return undefined;
    return link.isSilent ? false : link.isSteady || this.contacts.isCallable(holder);
  }

  /** A record after this many effects of the current step (default: all). */
  held(key: RecordKey, effectCount?: number): StoredRecord | undefined {
    const isKey = ({ kind, id }: RecordKey) => kind === key.kind && id === key.id;
    let record = this.#records.held(key);
    for (const effect of this.#step?.effects.slice(0, effectCount) ?? []) {
      if (effect.kind !== 'persist') continue;
      record = effect.forget.some(isKey) ? undefined : (effect.records.findLast(isKey) ?? record);
    }
    return record;
  }
}

const VIEWS = new WeakMap<Observed<'start'>, ProcessView>();

/** Like `perProcess`, with a view that all checkers share, and that has already seen the step. */
export function perView<State>(
  create: (view: ProcessView, start: Observed<'start'>, world: WorldView) => State,
  judge: (state: State, step: Observed<'step'>, world: WorldView) => Finding | undefined,
): Hooks {
  return perProcess(
    (start, world) => {
      const view = VIEWS.get(start) ?? new ProcessView(start, world);
      VIEWS.set(start, view);
      return { view, state: create(view, start, world) };
    },
    ({ view, state }, step, world) => {
      view.see(step);
      return judge(state, step, world);
    },
  );
}

class WatchedWork {
  /** Everything that takes up room in the node's watch list. */
  readonly leases = new Set<string>();
  readonly work = new Map<string, Watched>();
  /** A copy of `work` for the takeovers checker, which dates and removes entries. */
  readonly awaitingTakeover = new Map<string, Watched>();
  readonly loads = new Set<number>();
  /** For each record that the current step writes, its entry of `work` before that. */
  readonly superseded = new Map<string, Watched>();
  /** When the node has asked for its next tick. */
  wakeMonoMs = Infinity;
  readonly #node: NodeView;
  readonly #options: Options;
  #runsLog: boolean;
  readonly #backoff = new SignerBackoff();
  /** The `leave` commands that have no result yet. */
  readonly #leaves = new Set<number>();
  #awayUntilMonoMs = -Infinity;
  #hasOverflowed = false;
  /** It has scanned its disk after an overflow, so the contents of its watch list are unknown. */
  #hasRescanned = false;

  constructor({ node, disk }: Observed<'start'>, world: WorldView) {
    this.#node = world.nodes[node]!;
    this.#options = world.options;
    this.#runsLog = this.#node.policy.log !== undefined;
    for (const record of disk.records()) this.#store(record, undefined);
  }

  see(step: Observed<'step'>): void {
    const { now, input, effects } = step;
    if (this.superseded.size > 0) this.superseded.clear();
    if (input.kind === 'tick') this.wakeMonoMs = Infinity;
    if (input.kind === 'loaded') this.loads.delete(input.load);
    if (input.kind === 'configure') this.#runsLog = input.policy.log !== undefined;
    if (input.kind === 'command' && input.command.kind === 'leave') this.#leaves.add(input.request);
    if (this.#leaves.size > 0) this.#awayUntilMonoMs = now.monoMs + SHUTDOWN_LIMITS.awayMs;
    for (const effect of effects) {
      if (effect.kind === 'respond') this.#leaves.delete(effect.request);
      if (effect.kind === 'wake') this.wakeMonoMs = effect.monoMs;
      if (effect.kind === 'load') {
        this.loads.add(effect.load);
        const isScan = effect.selections.some(({ state }) => state === 'processing');
        this.#hasRescanned ||= isScan && this.#hasOverflowed;
      }
      if (effect.kind !== 'persist') continue;
      for (const record of effect.records) this.#store(record, now.monoMs);
      for (const key of effect.forget) this.#forget(keyText(key));
    }
    this.#backoff.see(step, this.loads.size > 0);
  }

  /** Why the node may leave this work to others now. One that is stopping starts no validation. */
  obstacle(record: StoredRecord, now: Now): 'stopping' | 'held-entry' | 'cannot-sign' | undefined {
    if (record.kind !== 'order') return now.monoMs < this.#awayUntilMonoMs ? 'stopping' : undefined;
    if (holdsAgainstClients(this.#node.policy)) return 'held-entry';
    // Until it expires, an order for the issuance log's CA is left to the nodes that run the log.
    const spec = orderSpec(record);
    const lacksLog = !this.#runsLog && caOf(spec) === LOG_CA && now.wallMs < spec.expiresMs;
    return lacksLog || this.#backoff.isActive(now.monoMs, caOf(spec)) ? 'cannot-sign' : undefined;
  }

  #store(record: StoredRecord, monoMs: number | undefined): void {
    const isWork = record.kind === 'order' || record.kind === 'authorization';
    if (!isWork && record.kind !== LEASE.name) return;
    const key = keyText(record);
    const former = this.work.get(key);
    if (former !== undefined && !this.superseded.has(key)) this.superseded.set(key, former);
    if (isWork && SCHEMA.stateOf(record) !== 'processing') {
      this.#forget(key);
      return;
    }
    const isFull = this.leases.add(key).size > this.#options.watchedLeases;
    if (isFull) {
      this.#hasOverflowed = true;
      // The leases on the disk may not have been read yet, and there is no longer room for all.
      for (const other of [...this.work.values(), ...this.awaitingTakeover.values()])
        other.mayBeUnwatched ||= other.sinceMonoMs === undefined;
    }
    if (!isWork) return;
    const mayBeUnwatched = isFull || this.#hasRescanned;
    for (const work of [this.work, this.awaitingTakeover]) {
      const before = work.get(key);
      if (before && sameJson(leaseOf(before.record) ?? null, leaseOf(record) ?? null)) continue;
      work.set(key, { record, sinceMonoMs: monoMs, mayBeUnwatched });
    }
  }

  #forget(key: string): void {
    this.leases.delete(key);
    this.work.delete(key);
    this.awaitingTakeover.delete(key);
  }
}

/** Whether this is an authorization that is being validated, rather than sending an email. */
export function isValidating(record: StoredRecord): boolean {
  if (record.kind !== 'authorization' || SCHEMA.stateOf(record) !== 'processing') return false;
  return authorizationSpec(record).identifier.type !== 'email';
}
