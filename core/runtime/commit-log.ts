// Group commit. Changes gather into commits, of which several may be in flight, and held entries
// are released in order once every change before them is durable. A commit with a sidecar is
// durable only when that file is written too, which happens after the database commit.
// Invariant: after `halt`, nothing is committed or released.

import type { Metadata } from '../crdt/metadata.ts';
import { keyText, type RecordKey, type StoredRecord } from '../crdt/record.ts';
import { assert } from '../lib/assert.ts';

/** The changes of one step. They become durable together or not at all. */
export interface Changes {
  readonly records: readonly StoredRecord[];
  readonly forget: readonly RecordKey[];
  readonly metadata: Metadata;
  /** Records that are not replicated: see `isLocal`. */
  readonly local?: readonly StoredRecord[];
  /**
   * New text for a small file outside the database, which restoring a backup does not rewind. It is
   * written after the commit, and before any later effect.
   */
  readonly sidecar?: string | undefined;
}

export type Failed = (error: unknown) => void;

/** Storage must apply commits and reads in the order in which they were requested. */
export interface Storage {
  /** Runs `action` after this turn of the event loop, so that the turn's changes share a commit. */
  soon(action: () => void): void;
  commit(changes: readonly Changes[], committed: () => void, failed: Failed): void;
  writeSidecar(text: string, written: () => void, failed: Failed): void;
}

export interface CommitListener<T> {
  release(entry: T): void;
  readonly failed: Failed;
  /** Called before a commit goes to the database, and when the database has committed it. */
  reached(at: 'commit' | 'durable'): void;
}

interface Flight<T> {
  readonly held: T[];
  /** Undefined if there is nothing left to write. */
  sidecar: string | undefined;
  isCommitted: boolean;
}

export class CommitLog<T> {
  readonly #storage: Storage;
  readonly #listener: CommitListener<T>;
  #gathered: Changes[] = [];
  /** Entries that wait for the gathered changes. */
  #held: T[] = [];
  /** Oldest first. */
  readonly #flights: Flight<T>[] = [];
  #isScheduled = false;
  /** The oldest flight is writing its sidecar or releasing its entries. */
  #isLanding = false;
  #isHalted = false;

  constructor(storage: Storage, listener: CommitListener<T>) {
    this.#storage = storage;
    this.#listener = listener;
  }

  /** Changes that storage has not been given yet. */
  get gathered(): readonly Changes[] {
    return this.#gathered;
  }

  /** True if every change is durable and every entry is released. */
  isClean(): boolean {
    return this.#gathered.length === 0 && this.#flights.length === 0;
  }

  append(changes: Changes): void {
    this.#gathered.push(changes);
    this.#schedule();
  }

  /** Holds `entry` until the changes appended so far are durable. */
  hold(entry: T): void {
    assert(!this.isClean(), 'an entry must be held only while changes are pending');
    (this.#gathered.length > 0 ? this.#held : this.#flights.at(-1)!.held).push(entry);
  }

  /**
   * Sends the gathered changes to storage now, so that a read that follows sees them. If the read
   * only looks up `keys`, and none of them has changed, the changes keep accumulating.
   */
  flush(keys?: readonly RecordKey[]): void {
    if (this.#gathered.length === 0 || this.#isHalted) return;
    if (keys !== undefined && !touches(this.#gathered, keys)) return;
    this.#listener.reached('commit');
    if (this.#isHalted) return;
    const changes = this.#gathered;
    const sidecar = changes.findLast((each) => each.sidecar !== undefined)?.sidecar;
    const flight = { held: this.#held, sidecar, isCommitted: false };
    this.#flights.push(flight);
    this.#gathered = [];
    this.#held = [];
    this.#storage.commit(changes, () => this.#committed(flight), this.#fail);
  }

  halt(): void {
    this.#isHalted = true;
  }

  /** While a commit is in flight, changes gather until it lands. */
  #schedule(): void {
    if (this.#isScheduled || this.#flights.length > 0 || this.#gathered.length === 0) return;
    this.#isScheduled = true;
    this.#storage.soon(() => {
      this.#isScheduled = false;
      this.flush();
    });
  }

  #committed(flight: Flight<T>): void {
    assert(!flight.isCommitted, 'storage must report each commit only once');
    flight.isCommitted = true;
    if (!this.#isHalted) this.#listener.reached('durable');
    this.#land();
  }

  /** Completes flights strictly in order, so none overtakes a sidecar that is being written. */
  #land(): void {
    while (!this.#isLanding && !this.#isHalted && this.#flights[0]?.isCommitted) {
      const flight = this.#flights[0];
      this.#isLanding = true;
      if (flight.sidecar === undefined) this.#release(flight);
      else this.#storage.writeSidecar(flight.sidecar, () => this.#written(flight), this.#fail);
    }
  }

  #written(flight: Flight<T>): void {
    assert(
      this.#isLanding && flight === this.#flights[0],
      'a sidecar must belong to the commit that is landing',
    );
    flight.sidecar = undefined;
    this.#isLanding = false;
    this.#land();
  }

  #release({ held }: Flight<T>): void {
    // Start the next commit first, so that the disk syncs while the responses are written.
    this.flush();
    // Releasing an entry may append others to `held`.
    for (const entry of held) if (!this.#isHalted) this.#listener.release(entry);
    const landed = this.#flights.shift();
    assert(landed?.held === held, 'commits must land in order');
    this.#isLanding = false;
    this.#schedule();
  }

  readonly #fail: Failed = (error) => {
    if (this.#isHalted) return;
    this.halt();
    this.#listener.failed(error);
  };
}

function touches(changes: readonly Changes[], keys: readonly RecordKey[]): boolean {
  const wanted = new Set(keys.map(keyText));
  const isWanted = (key: RecordKey): boolean => wanted.has(keyText(key));
  return changes.some(({ records, forget, local }) => {
    return records.some(isWanted) || forget.some(isWanted) || local?.some(isWanted);
  });
}
