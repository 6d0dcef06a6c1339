// The journals that a running node holds, because they may belong to another history. It compares
// them with its data, and releases those that withdraw nothing more. An operator settles the others.
// Invariant: a held entry reaches the replicated data only through `apply`.

import { type Draft, keyText } from '../../../core/crdt/record.ts';
import type { VersionVector } from '../../../core/crdt/version-vector.ts';
import { entriesToRelease } from '../../../core/features/journal/held.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import type { Withdrawal } from '../../../core/runtime/journal.ts';
import type { Candidate } from '../../../core/runtime/journal-ancestry.ts';
import type { Result } from '../../../core/runtime/result.ts';
import { StoreError } from '../../../io/store/store.ts';
import { chunks } from '../../api/find.ts';
import type { OperatorSide } from '../../node/engine.ts';

export interface HeldJournal {
  readonly source: Candidate;
  readonly lastMs: number | undefined;
  readonly written: VersionVector;
  readonly file: string;
  /** Those that were not in force at the last comparison. */
  entries: readonly Draft[];
  /** What they would withdraw. Undefined before the first comparison. */
  withdrawals?: readonly Withdrawal[];
}

export type Outcome = 'in force' | 'discarded';

/** The node's own journal. */
export interface Holder {
  /** Whether the database has all these writes. */
  hasWrites(written: VersionVector): Promise<boolean>;
  /** Adds entries that have turned out to be of the node's history. */
  adopt(entries: readonly Draft[]): Promise<void>;
  release(journal: HeldJournal, outcome: Outcome): Promise<void>;
}

type Core = Pick<OperatorSide, 'command'>;

/** Comparisons that no operator has asked for pause this many times as long as they took. */
const PAUSE_FACTOR = 20;
const NO_PAUSE_MS = 1_000;

export class HeldJournals {
  /** Called when `entries` has changed. */
  onChange: () => void = () => {};
  readonly #holder: Holder;
  #journals: readonly HeldJournal[] = [];
  #last: Promise<unknown> = Promise.resolve();
  #refreshing: Promise<void> | undefined;
  #pausedUntilMs = 0;

  constructor(holder: Holder) {
    this.#holder = holder;
  }

  get journals(): readonly HeldJournal[] {
    return this.#journals;
  }

  get entries(): readonly Draft[] {
    return this.#journals.flatMap(({ entries }) => entries);
  }

  replace(journals: readonly HeldJournal[]): void {
    if (this.#journals.length + journals.length === 0) return;
    this.#journals = journals;
    this.#pausedUntilMs = 0;
    this.onChange();
  }

  /** Compares, unless a slow comparison has just ended. Like the methods below, it rejects with a StoreError. */
  async refresh(node: Core): Promise<void> {
    const beganMs = performance.now();
    if (beganMs < this.#pausedUntilMs) return;
    this.#refreshing ??= this.compare(node).finally(() => {
      const tookMs = performance.now() - beganMs;
      if (tookMs > NO_PAUSE_MS) this.#pausedUntilMs = beganMs + PAUSE_FACTOR * tookMs;
      this.#refreshing = undefined;
    });
    await this.#refreshing;
  }

  compare(node: Core): Promise<void> {
    return this.#forEach(this.#journals, async (journal) => {
      await this.#update(node, journal);
      await this.#releaseIfSettled(node, journal);
    });
  }

  /** Returns what was applied. The removal of a current member stays held. */
  async apply(node: Core, journals: readonly HeldJournal[]): Promise<readonly Withdrawal[]> {
    const applied: Withdrawal[] = [];
    await this.#forEach(journals, async (journal) => {
      const before = journal.entries;
      for (const entries of chunks(before, LIMITS.selectionPage)) {
        applied.push(
          ...valueIn(await node.command({ kind: 'apply-entries', entries })).withdrawals,
        );
      }
      await this.#update(node, journal);
      const refused = new Set(journal.withdrawals!.map(({ entry }) => entry));
      await this.#holder.adopt(before.filter((entry) => !refused.has(keyText(entry))));
      await this.#releaseIfSettled(node, journal);
    });
    return applied;
  }

  discard(journals: readonly HeldJournal[]): Promise<void> {
    return this.#forEach(journals, (journal) => this.#release(journal, 'discarded'));
  }

  /** Brings the journal's `entries` and `withdrawals` up to date. */
  async #update(node: Core, journal: HeldJournal): Promise<void> {
    const withdrawals: Withdrawal[] = [];
    const open: Draft[] = [];
    for (const entries of chunks(journal.entries, LIMITS.selectionPage)) {
      const found = valueIn(await node.command({ kind: 'compare-entries', entries }));
      const keys = new Set([...found.dormant, ...found.withdrawals.map(({ entry }) => entry)]);
      withdrawals.push(...found.withdrawals);
      open.push(...entries.filter((entry) => keys.has(keyText(entry))));
    }
    const hasChanged = open.length < journal.entries.length;
    journal.entries = open;
    journal.withdrawals = withdrawals;
    if (hasChanged) this.onChange();
  }

  async #releaseIfSettled(node: Core, journal: HeldJournal): Promise<void> {
    const { entries, written, withdrawals } = journal;
    if (withdrawals!.length > 0) return;
    const last = entriesToRelease(entries, written, await this.#holder.hasWrites(written));
    if (last === undefined) return;
    if (last.length > 0) valueIn(await node.command({ kind: 'apply-entries', entries: last }));
    if (entries.length > 0) await this.#holder.adopt(entries);
    await this.#release(journal, 'in force');
  }

  async #release(journal: HeldJournal, outcome: Outcome): Promise<void> {
    // The database has been reopened meanwhile, and may have gone back.
    if (!this.#journals.includes(journal)) throw stopped();
    await this.#holder.release(journal, outcome);
    this.replace(this.#journals.filter((each) => each !== journal));
  }

  /** Runs after earlier work, for those of the journals that are still held. */
  #forEach(
    journals: readonly HeldJournal[],
    work: (journal: HeldJournal) => Promise<void>,
  ): Promise<void> {
    const result = this.#last.then(async () => {
      for (const journal of journals) if (this.#journals.includes(journal)) await work(journal);
    });
    this.#last = result.catch(() => {});
    return result;
  }
}

function valueIn<T>(result: Result<T> | undefined): T {
  if (result === undefined) throw stopped();
  if (!result.ok) throw new Error(result.error);
  return result.value;
}

function stopped(): StoreError {
  return new StoreError('failed', 'the node has stopped');
}
