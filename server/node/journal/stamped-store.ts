// A store that journals its commits, and notices if its database goes back while it is open.
//
// The database holds the last two stamps, in two rows. A commit with a withdrawal writes the next
// stamp, and other data is stamped within a second. Every read also fetches a stamp, and fails if that
// is not the expected one. A commit cannot hide a restore, because it overwrites only one of the rows,
// and the next stamp is not sent until the other row has been checked.
// Invariant: a commit resolves only once its entries are in the journal, or the journal has failed.
// Requests still resolve in order.

import type { Selection } from '../../../core/crdt/columns.ts';
import {
  type Dot,
  type Draft,
  NO_EVENT,
  type RecordKey,
  type StoredRecord,
} from '../../../core/crdt/record.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import type { Loaded } from '../../../core/runtime/contract.ts';
import { countsAsData, entriesFor } from '../../../core/runtime/journal.ts';
import {
  type Batch,
  type Query,
  type SqliteInfo,
  type Store,
  StoreError,
} from '../../../io/store/store.ts';
import { isStamp, STAMP, type Stamp, versionOf } from './lines.ts';

/** The journal's side. `append` never rejects. */
export interface Recorder {
  /** The last stamp that is in the file. */
  readonly saved?: Stamp['saved'];
  /** The database has committed data under this dot. */
  noteWrite(dot: Dot): void;
  append(entries: readonly Draft[], stamp: Stamp): Promise<void>;
}

export interface StoredStamp {
  readonly stamp: Stamp | undefined;
  /** The rows are from different times: the node has written to a database that had gone back. */
  readonly isMixed: boolean;
}

const STAMP_KEYS = [0, 1].map(stampKey);
const STAMP_ROWS: Selection = { kind: STAMP, limit: STAMP_KEYS.length };
const STAMP_DELAY_MS = 1_000;
/** So that a copy of an idle node's journal is older than its later backups too. */
const IDLE_STAMP_MS = 3_600_000;
const NO_READS: Query = { keys: [], selections: [], ranges: [] };
const NO_CHANGES: Batch = { records: [], forget: [], meta: new Map() };

/** If the rows are mixed, the stamp is the earlier one. */
export async function readStamp(database: Pick<Store, 'load'>): Promise<StoredStamp> {
  const rows = await database.load(STAMP_KEYS);
  const stamps = rows.map((row): unknown => row?.fields).filter(isStamp);
  const [earlier, later] = stamps.sort((a, b) => a.count - b.count);
  if (earlier === undefined) return { stamp: undefined, isMixed: false };
  // Only the very first stamp is alone, unless the older database had none.
  if (later === undefined) {
    return earlier.count === 1
      ? { stamp: earlier, isMixed: false }
      : { stamp: undefined, isMixed: true };
  }
  const isMixed = later.count !== earlier.count + 1;
  return { stamp: isMixed ? earlier : later, isMixed };
}

/** Has the next start check that the journal includes this version, which is as of `atMs`. */
export async function expectJournal(
  database: Pick<Store, 'load' | 'commit'>,
  saved: NonNullable<Stamp['saved']>,
): Promise<void> {
  const { stamp } = await readStamp(database);
  await database.commit({ ...NO_CHANGES, records: [stampRecord({ ...stamp!, saved })] });
}

export class StampedStore implements Store {
  readonly sqlite?: SqliteInfo;
  readonly vacuum?: () => Promise<void>;
  readonly #store: Store;
  readonly #schema: Schema;
  /** Undefined before `begin`, while commits are not journaled. */
  #recorder: Recorder | undefined;
  /** The latest one, once all commits so far are done. A new database has none. */
  #stamp: Stamp | undefined;
  #timer: NodeJS.Timeout | undefined;
  #idleTimer: NodeJS.Timeout | undefined;
  /** Resolves once the last commit that wrote a stamp has been verified and journaled. */
  #stamping: Promise<void> | undefined;
  /** The same, without waiting for the journal. */
  #verified: Promise<void> | undefined;
  /** Set while requests wait to be sent. Resolves when it is the turn of the last one. */
  #turn: Promise<unknown> | undefined;
  #hasGoneBack = false;

  static async open(store: Store, schema: Schema): Promise<StampedStore> {
    return new StampedStore(store, schema, (await readStamp(store)).stamp);
  }

  private constructor(store: Store, schema: Schema, stamp: Stamp | undefined) {
    this.#stamp = stamp;
    this.#store = store;
    this.#schema = schema;
    if (store.sqlite) this.sqlite = store.sqlite;
    if (store.vacuum) this.vacuum = store.vacuum.bind(store);
  }

  get hasGoneBack(): boolean {
    return this.#hasGoneBack;
  }

  get stamp(): Stamp | undefined {
    return this.#stamp;
  }

  /**
   * Call this before a replay, so that loading the same dump again cannot undo it unnoticed. Counts
   * continue above `reached`, the journal's, so that they put its versions in order.
   */
  async mark(boot: string, reached = 0): Promise<void> {
    if (this.#stamp === undefined) return;
    const skips = reached > this.#stamp.count;
    const journaled = versionOf(this.#stamp);
    if (skips) this.#stamp = { ...this.#stamp, boot, count: reached, journaled };
    const records = skips ? [stampRecord(this.#stamp)] : [];
    await this.#commitStamped({ ...NO_CHANGES, records }, [], this.#next({ boot, journaled }));
  }

  /** The stamp with which a boot begins. Without `journal`, that boot writes to none. */
  firstStamp(boot: string, journal?: string): Stamp {
    const last = this.#stamp;
    const first = { boot, count: (last?.count ?? 0) + 1, atMs: Date.now(), isRunning: true };
    if (journal !== undefined || last === undefined) return { ...first, journal: journal ?? '' };
    return { ...first, journal: last.journal, journaled: versionOf(last) };
  }

  /** Commits the first stamp of a boot, and these local records. Later commits are journaled. */
  async begin(
    stamp: Stamp,
    recorder?: Recorder,
    records: readonly StoredRecord[] = [],
  ): Promise<void> {
    const forget = this.#stamp === undefined ? [stampKey(0)] : [];
    const saved = recorder?.saved ?? this.#stamp?.saved;
    const first = { ...stamp, ...(saved && { saved }) };
    await this.#commitStamped({ ...NO_CHANGES, records, forget }, [], first);
    this.#recorder = recorder;
    if (recorder) this.#idleTimer ??= setInterval(this.#stampLater, IDLE_STAMP_MS).unref();
  }

  async commit(batch: Batch): Promise<void> {
    this.#requireCurrent();
    if (this.#recorder === undefined) return this.#send(() => this.#store.commit(batch));
    const entries = entriesFor(this.#schema, batch, Date.now());
    if (entries.length > 0) return await this.#commitStamped(batch, entries);
    const stamping = this.#stamping;
    await this.#send(() => this.#store.commit(batch));
    if (this.#noteWrites(batch))
      this.#timer ??= setTimeout(this.#stampLater, STAMP_DELAY_MS).unref();
    await stamping;
  }

  /** A database server reads keys before selections, so the stamp must not come earlier than those. */
  async read(query: Query): Promise<Loaded> {
    const stamp = this.#stamp;
    if (stamp === undefined) return this.#store.read(query);
    const stamping = this.#stamping;
    const { keys, selections, ranges } = query;
    const isByKey = selections.length === 0;
    const withStamp = isByKey
      ? { keys: [...keys, stampKey(stamp.count)], selections, ranges }
      : { keys, selections: [...selections, STAMP_ROWS], ranges };
    const loaded = await this.#send(() => this.#store.read(withStamp));
    await stamping;
    this.#verify(isByKey ? loaded.records.slice(-1) : loaded.selections.at(-1)!, [stamp]);
    return {
      records: loaded.records.slice(0, keys.length),
      selections: loaded.selections.slice(0, selections.length),
      ranges: loaded.ranges,
    };
  }

  async load(keys: readonly RecordKey[]): Promise<(StoredRecord | undefined)[]> {
    return [...(await this.read({ ...NO_READS, keys })).records];
  }

  async select(selection: Selection): Promise<StoredRecord[]> {
    return (await this.read({ ...NO_READS, selections: [selection] })).selections.flat();
  }

  async after(origin: string, afterSeq: number, limit: number): Promise<StoredRecord[]> {
    return (await this.read({ ...NO_READS, ranges: [{ origin, afterSeq, limit }] })).ranges.flat();
  }

  async check(): Promise<void> {
    await (this.#stamp === undefined ? this.#store.check() : this.read(NO_READS));
  }

  readonly meta: Store['meta'] = () => this.#send(() => this.#store.meta());
  readonly stats: Store['stats'] = () => this.#store.stats();

  async close(): Promise<void> {
    // Even an idle node's last stamp shows that its journal went on after a rehearsal had read it.
    if (this.#recorder !== undefined) this.#stampLater(false);
    clearTimeout(this.#timer);
    clearInterval(this.#idleTimer);
    await this.#stamping?.catch(() => {});
    this.#recorder = undefined;
    await this.#store.close();
  }

  /** If this fails, so does the next request. */
  readonly #stampLater = (isRunning = true): void => {
    const stamp = this.#next({ atMs: Date.now(), isRunning });
    if (!this.#hasGoneBack) this.#commitStamped(NO_CHANGES, [], stamp).catch(() => {});
  };

  #next(changes: Partial<Stamp>): Stamp {
    const saved = this.#recorder?.saved;
    return { ...this.#stamp!, count: this.#stamp!.count + 1, ...(saved && { saved }), ...changes };
  }

  #commitStamped(
    batch: Batch,
    entries: readonly Draft[],
    stamp: Stamp = this.#next({ atMs: Date.now() }),
  ): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const expected = [this.#stamp ?? stamp, stamp];
    this.#stamp = stamp;
    const stamped = { ...batch, records: [...batch.records, stampRecord(stamp)] };
    const stored = this.#send(
      () => Promise.all([this.#store.commit(stamped), this.#store.load(STAMP_KEYS)]),
      this.#verified,
    ).then(([, rows]) => rows);
    const stamping = Promise.all([stored, this.#stamping]).then(([rows]) => {
      this.#noteWrites(batch);
      this.#verify(rows, expected);
      return this.#recorder?.append(entries, stamp);
    });
    this.#stamping = stamping;
    this.#verified = stored.then((rows) => (hasStamps(rows, expected) ? undefined : stamping));
    this.#verified.catch(() => {});
    return stamping;
  }

  /** Sends requests in order. If `condition` rejects, this one and all later ones are never sent. */
  #send<T>(request: () => Promise<T>, condition?: Promise<void>): Promise<T> {
    if (this.#turn === undefined && condition === undefined) return request();
    const turn = Promise.all([this.#turn, condition]);
    this.#turn = turn;
    return turn.then(() => {
      if (this.#turn === turn) this.#turn = undefined;
      return request();
    });
  }

  /** Returns whether the batch had any data. */
  #noteWrites({ records }: Batch): boolean {
    const data = records.filter((record) => countsAsData(this.#schema, record));
    for (const { dot } of data) this.#recorder!.noteWrite(dot);
    return data.length > 0;
  }

  #verify(rows: Loaded['records'], expected: readonly Stamp[]): void {
    if (!hasStamps(rows, expected)) this.#hasGoneBack = true;
    this.#requireCurrent();
  }

  #requireCurrent(): void {
    if (this.#hasGoneBack) throw new StoreError('failed', 'it was replaced by an older copy');
  }
}

function hasStamps(rows: Loaded['records'], stamps: readonly Stamp[]): boolean {
  return stamps.every(({ boot, count }) =>
    rows.some((row) => row?.fields['boot'] === boot && row.fields['count'] === count),
  );
}

function stampKey(count: number): RecordKey {
  return { kind: STAMP, id: String(count % 2) };
}

function stampRecord(stamp: Stamp): StoredRecord {
  return { ...stampKey(stamp.count), fields: { ...stamp }, dot: NO_EVENT };
}
