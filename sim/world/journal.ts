// A node's journal: the file outside the database that keeps whatever took authority away. It is
// chosen, written and replayed as the server does, by the rules in core/runtime/journal*.ts.
// Invariant: it has every commit that the process has acknowledged.

import { changedMetadata } from '../../core/crdt/metadata.ts';
import type { Draft } from '../../core/crdt/record.ts';
import type { ReplicaState } from '../../core/crdt/replica.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import {
  EMPTY_VECTOR,
  joinVectors,
  type VersionVector,
  withDot,
} from '../../core/crdt/version-vector.ts';
import { NODE } from '../../core/gossip/members/descriptor.ts';
import {
  addEntry,
  beginReplay,
  countsAsData,
  entriesFor,
  isObsolete,
  type JournalEntries,
  planReplay,
  replay,
} from '../../core/runtime/journal.ts';
import {
  afterRelease,
  type Candidate,
  chooseJournals,
  isPredecessor,
  type Lineage,
  type Owner,
  type StartingNode,
} from '../../core/runtime/journal-ancestry.ts';
import type { Disk } from './disk.ts';
import type { Changes, DiskView } from './observation.ts';

/** Small, so that most replays and comparisons have several pages. */
export const PAGE_ENTRIES = 8;
const LINEAGE = 'journal/lineage';
const NO_LINEAGE: Lineage = { named: undefined, database: undefined, earlier: [] };

/** The steps of a replay, which a mutant may replace. */
export const REPLAY_STEPS = { planReplay, replay };
export type ReplaySteps = typeof REPLAY_STEPS;

export interface JournalFile extends Omit<Candidate, 'place'> {
  readonly owner: Owner;
  readonly entries: JournalEntries;
  /** The dots of the data that its processes have stored. */
  readonly written: VersionVector;
  /** It was renamed to make room for another. */
  readonly isMoved?: boolean;
}

export interface HeldJournal {
  readonly file: JournalFile;
  /** Those that were not in force at the last comparison. */
  entries: readonly Draft[];
  /** None of them withdrew anything at that time, so the node reports no finding. */
  isDormant?: boolean;
}

/** The files in a host's journal directory, by ID. */
export type Directory = Map<string, JournalFile>;

export interface Start extends StartingNode {
  /** Unique in the run. It is also the ID of the journal, if that is new. */
  readonly boot: string;
}

/** The journal as one process has it open. */
export class Journal {
  /** The entries that the database may be missing. */
  readonly toReplay: readonly Draft[];
  /** The node warns that the journal of its database is absent. */
  readonly isMissing: boolean;
  held: readonly HeldJournal[];
  readonly #schema: Schema;
  readonly #directory: Directory;
  readonly #disk: Disk;
  readonly #id: string;
  readonly #earlier: Lineage['earlier'];
  /** The entries of the latest stamped commit, which a crash may yet keep out of the file. */
  #latest: readonly Draft[] | undefined;

  constructor(schema: Schema, directory: Directory, disk: Disk, start: Start) {
    const { owner, boot } = start;
    const lineage = lineageOf(disk);
    const { named } = lineage;
    const files = [...directory.values()].map((file) => ({ ...file, place: placeOf(file, owner) }));
    const choice = chooseJournals(start, lineage, files);
    const entries: JournalEntries = new Map();
    for (const entry of choice.replay.flatMap((file) => [...file.entries.values()]))
      if (!choice.holdsRemovals || entry.kind !== NODE.name) addEntry(schema, entries, entry);
    const isCurrent = choice.replay.every(
      (file) => file.boot === named?.boot && file.count <= named.count,
    );
    this.toReplay = isCurrent ? [] : [...entries.values()];
    this.isMissing = choice.isMissing;
    this.held = choice.hold.map((file) => ({ file, entries: [...file.entries.values()] }));
    this.#schema = schema;
    this.#directory = directory;
    this.#disk = disk;
    this.#id = choice.continued?.journal ?? boot;
    this.#earlier = choice.earlier;
    for (const file of files)
      if (file.place === 'own') directory.set(file.journal, { ...file, isMoved: true });
    for (const { journal } of choice.obsolete) directory.delete(journal);
    const count = Math.max(named?.count ?? 0, choice.continued?.count ?? 0) + 1;
    const written = choice.replay.reduce(
      (all, file) => joinVectors(all, file.written),
      EMPTY_VECTOR,
    );
    const version = { journal: this.#id, boot, count };
    directory.set(this.#id, { ...choice.ancestry, ...version, owner, entries, written });
    this.#stamp(count);
  }

  /** Call this once the commit is durable. */
  append(changes: readonly Changes[], nowMs: number): void {
    this.flush();
    const schema = this.#schema;
    const entries = changes.flatMap((change) => entriesFor(schema, change, nowMs));
    const data = changes.flatMap(({ records }) =>
      records.filter((one) => countsAsData(schema, one)),
    );
    if (entries.length + data.length === 0) return;
    this.#update({ written: data.map(({ dot }) => dot).reduce(withDot, this.#file.written) });
    this.#latest = entries;
    this.#stamp(this.#file.count + 1);
  }

  /** Call this when the process ends, unless it dies between a commit and the append. */
  flush(): void {
    if (this.#latest === undefined) return;
    this.add(this.#latest);
    this.#latest = undefined;
    this.#update({ count: this.#file.count + 1 });
  }

  add(entries: Iterable<Draft>): void {
    for (const entry of entries) addEntry(this.#schema, this.#file.entries, entry);
  }

  /** Adds what a crash has left out, and drops obsolete entries. */
  catchUp(trustedMs: number): void {
    const records = [...this.#disk.records()];
    this.add(entriesFor(this.#schema, { records, forget: [] }, trustedMs));
    const { entries } = this.#file;
    for (const [key, entry] of entries)
      if (isObsolete(this.#schema, entry, trustedMs)) entries.delete(key);
  }

  release(held: HeldJournal, isInForce: boolean): void {
    const source = { ...held.file, place: 'other' } as const;
    const isMerged = isInForce && isPredecessor(this.#file.owner, source);
    this.#update(afterRelease(this.#file, source, isMerged));
    if (isMerged) this.#directory.delete(source.journal);
    this.held = this.held.filter((each) => each !== held);
  }

  get written(): VersionVector {
    return this.#file.written;
  }

  get #file(): JournalFile {
    return this.#directory.get(this.#id)!;
  }

  #update(changes: Partial<JournalFile>): void {
    this.#directory.set(this.#id, { ...this.#file, ...changes });
  }

  #stamp(count: number): void {
    const { journal, boot, owner } = this.#file;
    const named = { journal, boot, count };
    const lineage: Lineage = { named, database: owner.database, earlier: this.#earlier };
    const metadata = new Map([[LINEAGE, JSON.stringify(lineage)]]);
    this.#disk.apply({ records: [], forget: [], metadata });
  }
}

export function lineageOf({ metadata }: DiskView): Lineage {
  const text = metadata.get(LINEAGE);
  return text === undefined ? NO_LINEAGE : JSON.parse(text);
}

/** Merges entries into a disk with this replica, and returns the commits. */
export function replayInto(
  disk: Disk,
  stored: ReplicaState,
  entries: readonly Draft[],
  nowMs: number,
  steps: ReplaySteps,
): readonly Changes[] {
  const commits: Changes[] = [];
  let committed = stored;
  let state = beginReplay(stored);
  for (let at = 0; at < entries.length; at += PAGE_ENTRIES) {
    const page = entries.slice(at, at + PAGE_ENTRIES);
    const writes = steps.planReplay(stored.schema, page, disk.load(page), nowMs);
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

function placeOf({ owner, isMoved }: JournalFile, self: Owner): Candidate['place'] {
  if (isMoved) return 'moved';
  return owner.host === self.host && owner.config === self.config ? 'own' : 'other';
}
