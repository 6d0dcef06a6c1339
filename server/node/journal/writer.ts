// Keeps a running node's journal up to date: appends what is committed, fills in what the database
// already had, compacts the file, and writes it again after a failure.
// Invariant: nothing here fails a commit. What cannot be written stays in memory, and is a failure
// until it is in the file.

import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Dot, type Draft, keyText } from '../../../core/crdt/record.ts';
import type { Schema } from '../../../core/crdt/schema.ts';
import { meetVectors, type VersionVector } from '../../../core/crdt/version-vector.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import {
  addEntry,
  countsAsData,
  entriesFor,
  isMissing,
  isObsolete,
  type JournalEntries,
} from '../../../core/runtime/journal.ts';
import { condense, extend, type Milestone } from '../../../core/runtime/journal-timeline.ts';
import type { Failure } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { type Store, StoreError } from '../../../io/store/store.ts';
import { within } from '../../../io/timeout.ts';
import { scanRecords } from '../scan-records.ts';
import { appeared, missing, unwritable } from './failures.ts';
import { JournalFile } from './file.ts';
import {
  entryLine,
  type Header,
  headerLine,
  isOfSameCa,
  milestoneOf,
  type Stamp,
  stampLine,
} from './lines.ts';
import { readHeader, readJournal, type Summary } from './reader.ts';
import type { Contents, Memory } from './sources.ts';
import type { Recorder } from './stamped-store.ts';

export interface WriterOptions {
  readonly schema: Schema;
  readonly path: string;
  readonly store: Pick<Store, 'select'>;
  readonly log: Log;
  /** A time that has passed by a trusted clock; 0 if there is none. */
  readonly trustedMs: () => number;
  /** The IDs of the journals that the boot saw. Any other is on a volume that was mounted later. */
  readonly seen?: readonly string[];
  /** Set if the boot found no journal of the database, or only an older copy. See `AsideFile.sinceMs`. */
  readonly missingSinceMs?: number | undefined;
  /** If the file vanishes, its volume may have been unmounted. */
  readonly hasOwnVolume?: boolean;
}

/** Less than a commit may take, so that a hung disk does not take the node out of service. */
const APPEND_MS = 5_000;
/** `akamu status` waits 5 s for a check. A longer repair goes on in the background. */
const VERIFY_MS = 4_000;
const REPAIR_MS = 4_500;
const RETRY_MS = 5_000;
/** The scan pauses this often, so that requests go first. */
export const SCAN = { records: 1000, pauseMs: 20 };

export class JournalWriter implements Recorder {
  readonly #options: WriterOptions;
  readonly #file: JournalFile;
  #header: Header;
  #stamp: Stamp | undefined;
  #saved: Stamp['saved'];
  #written: Map<string, number>;
  #timeline: Milestone[];
  /** What the file has yet to get. */
  #pending: JournalEntries;
  /** What a running rewrite has taken from `#pending`. */
  #rewriting: JournalEntries | undefined;
  /** Set until a file says so. */
  #missingSinceMs: number | undefined;
  #hasAppeared = false;
  /** Set until the file has been written from these, whose entries are then all in `#pending`. */
  #replaces: Pick<Contents, 'damaged'> | undefined;
  readonly #unstamped = new Map<string, number>();
  #isComplete = false;
  #error: string | undefined;
  #lastRewrite: Promise<void> = Promise.resolve();
  /** Those that are running or waiting. */
  #rewrites = 0;
  #verifying: Promise<unknown> | undefined;
  #scans = 0;
  #timer: NodeJS.Timeout | undefined;
  #isClosed = false;

  /** `contents` is all that the file should hold. Without it, the file has that already. */
  constructor(options: WriterOptions, header: Header, written: VersionVector, contents?: Contents) {
    this.#options = options;
    this.#file = new JournalFile(options.path);
    this.#header = header;
    this.#written = new Map(written);
    this.#timeline = [...(contents?.timeline ?? [])];
    this.#pending = contents?.entries ?? new Map();
    this.#replaces = contents;
    this.#missingSinceMs = options.missingSinceMs;
  }

  get header(): Header {
    return this.#header;
  }

  get saved(): Stamp['saved'] {
    return this.#saved;
  }

  /** Why the file cannot be written, if it cannot. */
  get error(): string | undefined {
    return this.#error;
  }

  get failures(): readonly Failure[] {
    const { path } = this.#options;
    const late = this.#hasAppeared ? [appeared(dirname(path))] : [];
    if (this.#error === undefined) return late;
    return [
      ...(this.#missingSinceMs === undefined ? late : [missing(path)]),
      unwritable(this.#error),
    ];
  }

  /** What the next boot must know, in case the file does not have it. */
  get memory(): Memory {
    return {
      header: this.#header,
      entries: this.#pending,
      written: this.#written,
      stamp: this.#stamp,
      timeline: this.#timeline,
    };
  }

  /** The dots of the data that was committed after the last stamp. */
  get unstamped(): VersionVector {
    return new Map(this.#unstamped);
  }

  /** Continues a file that has all of the database's withdrawals. */
  async resume(summary: Summary, stamp: Stamp): Promise<void> {
    this.#file.resume(summary);
    this.#timeline = [...summary.timeline];
    this.#isComplete = true;
    await this.append([], stamp);
  }

  /** Writes the file again, and then adds the database's withdrawals in the background. */
  rebuild(stamp: Stamp | undefined = this.#stamp): Promise<void> {
    if (this.#stamp === undefined && stamp) this.#takeStamp(stamp);
    return this.#rewrite(true);
  }

  noteWrite({ origin, seq }: Dot): void {
    if (seq <= (this.#written.get(origin) ?? 0)) return;
    this.#written.set(origin, seq);
    this.#unstamped.set(origin, seq);
  }

  async append(entries: readonly Draft[], stamp: Stamp = this.#stamp!): Promise<void> {
    this.#takeStamp(stamp);
    for (const entry of entries) addEntry(this.#options.schema, this.#pending, entry);
    await this.#flush();
    if (this.#file.isBloated && this.#rewrites === 0 && this.#error === undefined)
      void this.#rewrite(false);
  }

  /** Changes the header. With `vector`, also gives up on the writes beyond it. */
  amend(changes: Partial<Header>, vector?: VersionVector): Promise<void> {
    this.#header = { ...this.#header, ...changes };
    if (vector) {
      this.#written = new Map(meetVectors(this.#written, vector));
      this.#timeline = this.#timeline.map((each) =>
        milestoneOf(each, meetVectors(each.written, vector)),
      );
    }
    return this.#rewrite(this.#error !== undefined);
  }

  /** Notices a file that has been deleted or changed while nothing was written, and repairs it. */
  async verify(): Promise<void> {
    this.#verifying ??= within(REPAIR_MS, this.#verifyAndRepair()).finally(() => {
      this.#verifying = undefined;
    });
    await this.#verifying;
  }

  /** Tries once more to write a file that has failed. Afterwards, nothing changes the file. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    // The operator may just have mounted the volume, which hides the file.
    if (this.#options.missingSinceMs !== undefined) await this.verify();
    await within(APPEND_MS, this.#error === undefined ? this.#lastRewrite : this.rebuild());
    this.#isClosed = true;
    this.#file.close();
    if (this.#rewriting) this.#putBack(this.#rewriting);
    clearTimeout(this.#timer);
  }

  async #verifyAndRepair(): Promise<void> {
    if (this.#isClosed || this.#error !== undefined || !this.#file.wasInUse) return;
    const error = await this.#errorOf(this.#file.verify(), VERIFY_MS);
    if (error === undefined) return;
    this.#fail(error);
    await this.rebuild();
  }

  async #errorOf(work: Promise<void>, timeoutMs: number): Promise<string | undefined> {
    const error = await within(
      timeoutMs,
      work.then(() => '', errorMessage),
    );
    return error === '' ? undefined : (error ?? `${dirname(this.#options.path)} is not responding`);
  }

  async #flush(): Promise<void> {
    if (this.#error !== undefined) return;
    const entries = this.#takePending();
    const text = [...entries.values()].map(entryLine).join('');
    const { written, ...stamp } = milestoneOf(this.#stamp!, this.unstamped);
    const line = stampLine(stamp, written, this.#isComplete);
    this.#unstamped.clear();
    const error = await this.#errorOf(this.#file.append(text + line), APPEND_MS);
    if (error === undefined) this.#saved = stamp;
    else {
      this.#putBack(entries);
      this.#fail(error);
    }
  }

  /** Runs after any earlier rewrite. Never rejects. */
  #rewrite(mustScan: boolean): Promise<void> {
    this.#rewrites++;
    this.#lastRewrite = this.#lastRewrite.then(async () => {
      if (mustScan) this.#requireScan();
      if (!this.#isClosed) await this.#replaceFile();
      this.#rewrites--;
    });
    return this.#lastRewrite;
  }

  async #replaceFile(): Promise<void> {
    const entries = (this.#rewriting = this.#takePending());
    this.#timeline = condense(this.#timeline);
    const stamps = this.#timeline.map(({ written, ...stamp }) => stampLine(stamp, written, false));
    try {
      await this.#file.replace(
        () => headerLine(this.#header) + stamps.join(''),
        (bytes) => this.#entriesToKeep(entries, bytes),
        () =>
          stampLine(
            this.#stamp!,
            new Map(this.#written),
            this.#isComplete && this.#pending.size === 0,
          ),
      );
    } catch (error) {
      this.#putBack(entries);
      return this.#fail(errorMessage(error));
    } finally {
      this.#rewriting = undefined;
    }
    if (this.#error !== undefined) this.#options.log.info('node', 'the journal is written again');
    this.#error = undefined;
    this.#replaces = undefined;
    // This also notes that the stamp is saved.
    await this.#flush();
    if (!this.#isComplete) void this.#scan(entries);
  }

  /** Adds the entries in the first `bytes` of the file to `entries`, and returns those that still matter. */
  async #entriesToKeep(
    entries: JournalEntries,
    bytes: number | undefined,
  ): Promise<readonly Draft[]> {
    const { schema, trustedMs } = this.#options;
    for (const file of this.#replaces?.damaged ?? []) {
      await this.#file.setAside('damaged', file);
    }
    if (bytes !== undefined) await this.#salvage(entries, bytes);
    else if (this.#options.hasOwnVolume && this.#file.wasInUse) this.#missingSinceMs ??= Date.now();
    if (this.#missingSinceMs !== undefined) await this.#file.noteMissing(this.#missingSinceMs);
    this.#missingSinceMs = undefined;
    const nowMs = trustedMs();
    return [...entries.values()].filter((entry) => !isObsolete(schema, entry, nowMs));
  }

  /** Keeps what replacing the file would lose: in `entries` if it is this journal's, or else in a file. */
  async #salvage(entries: JournalEntries, bytes: number): Promise<void> {
    const { schema, path } = this.#options;
    const header = await readHeader(path);
    if (header && !isOfSameCa(header.caKeyIds, this.#header.caKeyIds)) {
      return this.#file.setAside('foreign');
    }
    const id = header?.id ?? (await readJournal(path)).stamp?.journal ?? this.#header.id;
    if (id !== this.#header.id) {
      this.#requireScan();
      if (this.#options.seen?.includes(id) === false) this.#holdLateJournal(id);
      return this.#file.moveAway(id);
    }
    if (this.#replaces !== undefined) return;
    const { damagedLines } = await readJournal(path, { schema, entries }, bytes);
    if (header !== undefined && damagedLines === 0) return;
    await this.#file.setAside('damaged');
    this.#requireScan();
  }

  /** Only a boot can replay it. Holding it makes sure that the next one does not ignore it. */
  #holdLateJournal(id: string): void {
    this.#header = { ...this.#header, held: [...new Set([...this.#header.held, id])] };
    this.#hasAppeared = true;
    if (this.#header.missing.includes(id)) this.#missingSinceMs = undefined;
  }

  /** Adds the withdrawals in the database that are not among `known`. A later scan takes over. */
  async #scan(known: JournalEntries): Promise<void> {
    const { schema, store, trustedMs } = this.#options;
    const scan = ++this.#scans;
    const isFirst = this.#written.size === 0;
    let count = 0;
    try {
      for (const { name } of schema.kinds.filter(({ journal }) => journal !== 'never')) {
        for await (const record of scanRecords(store, name)) {
          if (isFirst && countsAsData(schema, record)) this.noteWrite(record.dot);
          for (const entry of entriesFor(schema, { records: [record], forget: [] }, 0)) {
            const isNew = isMissing(schema, entry, known.get(keyText(entry)));
            if (isNew && !isObsolete(schema, entry, trustedMs()))
              addEntry(schema, this.#pending, entry);
          }
          if (++count % SCAN.records !== 0) continue;
          if (this.#pending.size > 0) await this.#flush();
          await sleep(SCAN.pauseMs, undefined, { ref: false });
          if (this.#isClosed || scan !== this.#scans) return;
        }
      }
    } catch (error) {
      // The node reports a failed database itself, and then boots again.
      if (!(error instanceof StoreError)) this.#fail(errorMessage(error));
      return;
    }
    if (this.#isClosed || scan !== this.#scans) return;
    this.#isComplete = true;
    await this.#flush();
  }

  /** Also ends a scan that is running, which may have passed what is now missing. */
  #requireScan(): void {
    this.#isComplete = false;
    this.#scans++;
  }

  #takeStamp(stamp: Stamp): void {
    this.#stamp = stamp;
    extend(this.#timeline, milestoneOf(stamp, this.unstamped));
  }

  #takePending(): JournalEntries {
    const entries = this.#pending;
    this.#pending = new Map();
    return entries;
  }

  #putBack(entries: JournalEntries): void {
    for (const entry of entries.values()) addEntry(this.#options.schema, this.#pending, entry);
  }

  #fail(reason: string): void {
    const { log, path } = this.#options;
    if (this.#error === undefined && !this.#isClosed) {
      const { action, ...fields } = unwritable(reason);
      log.warn('node', `cannot ${action}`, { file: path, ...fields });
    }
    this.#error = reason;
    clearTimeout(this.#timer);
    if (this.#isClosed) return;
    this.#timer = setTimeout(() => {
      if (this.#error !== undefined) void this.rebuild();
    }, RETRY_MS).unref();
  }
}
