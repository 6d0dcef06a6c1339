// A host's journal: the file outside the database that keeps whatever took authority away. It is
// written and replayed as the server does, by the rules in core/runtime/journal.ts.
// Invariant: it has every commit that the process has acknowledged.

import { changedMetadata } from '../../core/crdt/metadata.ts';
import type { Draft, StoredRecord } from '../../core/crdt/record.ts';
import type { ReplicaState } from '../../core/crdt/replica.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import {
  addEntry,
  beginReplay,
  entriesFor,
  isObsolete,
  type JournalEntries,
  planReplay,
  replay,
} from '../../core/runtime/journal.ts';
import type { Disk } from './disk.ts';
import type { Changes } from './observation.ts';

/** Small, so that most replays have several pages. */
const PAGE_ENTRIES = 8;

/** The steps of a replay, which a mutant may replace. */
export const REPLAY_STEPS = { beginReplay, planReplay, replay };
export type ReplaySteps = typeof REPLAY_STEPS;

export class Journal {
  /** The database has been restored or emptied since the last replay. */
  needsReplay = false;
  readonly #schema: Schema;
  readonly #entries: JournalEntries = new Map();
  /** The entries of the latest commit, which a crash may yet keep out of the file. */
  #latest: readonly Draft[] = [];

  constructor(schema: Schema) {
    this.#schema = schema;
  }

  /** Call this once the commit is durable. */
  append(changes: readonly Changes[], nowMs: number): void {
    this.#add(this.#latest);
    this.#latest = changes.flatMap((change) => entriesFor(this.#schema, change, nowMs));
  }

  /** The process has died between its latest commit and the append. */
  loseLatest(): void {
    this.#latest = [];
  }

  /** Adds what a crash or an earlier release has left out, and drops obsolete entries. */
  catchUp(records: readonly StoredRecord[], trustedMs: number): void {
    this.#add([...this.#latest, ...entriesFor(this.#schema, { records, forget: [] }, trustedMs)]);
    this.#latest = [];
    for (const [key, entry] of this.#entries)
      if (isObsolete(this.#schema, entry, trustedMs)) this.#entries.delete(key);
  }

  /** Merges the journal into a disk with this replica, and returns the commits. */
  replayInto(
    disk: Disk,
    stored: ReplicaState,
    nowMs: number,
    steps: ReplaySteps = REPLAY_STEPS,
  ): readonly Changes[] {
    this.needsReplay = false;
    this.#add(this.#latest);
    const entries = [...this.#entries.values()];
    const commits: Changes[] = [];
    let committed = stored;
    let state = steps.beginReplay(stored);
    for (let at = 0; at < entries.length; at += PAGE_ENTRIES) {
      const page = entries.slice(at, at + PAGE_ENTRIES);
      const writes = steps.planReplay(this.#schema, page, disk.load(page), nowMs);
      const { put, local, state: next } = steps.replay(state, writes, disk.load(writes));
      if (put.length + local.length === 0) continue;
      const metadata = changedMetadata(committed, next);
      const commit = { records: put, forget: [], local, metadata };
      disk.apply(commit);
      commits.push(commit);
      committed = state = next;
    }
    return commits;
  }

  #add(entries: readonly Draft[]): void {
    for (const entry of entries) addEntry(this.#schema, this.#entries, entry);
  }
}
