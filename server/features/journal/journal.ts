// A running node's journal. Before every boot of the core it compares the database with the journal,
// and replays that unless their stamps match. docs/internals/reference/journal.md explains the whole mechanism.
// Invariant: the core never boots on a database that lacks a journaled withdrawal. A journal that
// cannot be read or written is a failure, and never keeps the node from starting.

import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { storedVector } from '../../../core/crdt/replica.ts';
import { coversAll, EMPTY_VECTOR } from '../../../core/crdt/version-vector.ts';
import { journalEvent } from '../../../core/features/journal/events.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Report } from '../../../core/lib/event.ts';
import { type Explanation, explainError } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { afterRelease, isPredecessor } from '../../../core/runtime/journal-ancestry.ts';
import type { Failure, Fallible } from '../../../io/failure.ts';
import { volumeOf } from '../../../io/files/volume.ts';
import type { Log } from '../../../io/log.ts';
import { type Store, StoreError } from '../../../io/store/store.ts';
import type { ServerSide } from '../../api/route.ts';
import type { Config } from '../../config/config.ts';
import type { Engine } from '../../node/engine.ts';
import { tidyDirectory } from '../../node/journal/directory.ts';
import { unreadable } from '../../node/journal/failures.ts';
import { lineageRecord } from '../../node/journal/lineage.ts';
import { hasReached } from '../../node/journal/lines.ts';
import { type Location, ownFile } from '../../node/journal/sources.ts';
import { readStamp, StampedStore } from '../../node/journal/stamped-store.ts';
import { JournalWriter } from '../../node/journal/writer.ts';
import { journalLocation } from '../ca/journal.ts';
import { catchUp, headerFor, type Opened } from './catch-up.ts';
import { auditForgetting } from './forgetting.ts';
import { type HeldJournal, HeldJournals, type Outcome } from './held.ts';
import { excuseWrites, vectorIn } from './loss.ts';
import { LossTracker } from './loss-tracker.ts';
import { recoverWithoutJournal } from './recovery.ts';
import { RowCheck } from './row-check.ts';

declare module '../../api/route.ts' {
  interface ServerSide {
    readonly journal: Journal;
  }
}

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly journal: Journal;
  }
}

export interface JournalBoot {
  /** The boot ID that is stored in the database. */
  readonly boot: string;
  readonly caKeyIds: readonly string[];
  readonly trustedMs: () => number;
  readonly report: Report;
}

/** A dump is loaded table by table, and would overwrite a replay that came in between. */
const SETTLE_MS = 2_000;

export class Journal implements Fallible {
  readonly held: HeldJournals = new HeldJournals({
    hasWrites: async (written) => coversAll(await vectorIn(this.#store!), written),
    adopt: async (entries) => this.#writer?.append(entries),
    release: (journal, outcome) => this.#release(journal, outcome),
  });
  readonly rows: RowCheck;
  readonly losses: LossTracker;
  readonly #config: Config;
  readonly #log: Log;
  /** Undefined if the database is in memory. */
  readonly #location: Location | undefined;
  #store: StampedStore | undefined;
  #opened: Opened | undefined;
  #writer: JournalWriter | undefined;
  #readError: string | undefined;

  constructor(config: Config, log: Log) {
    this.#config = config;
    this.#log = log;
    this.rows = new RowCheck(config.gossip === undefined, log);
    this.#location = journalLocation(config);
    this.losses = new LossTracker({
      journal: this,
      file: this.#location && ownFile(this.#location),
      hasOwnVolume: this.#hasOwnVolume,
      holdsJournals: () => this.held.journals.length > 0,
      writer: () => this.#writer,
      log,
    });
  }

  get failures(): readonly Failure[] {
    if (this.#readError !== undefined) return [unreadable(this.#readError)];
    return this.#writer?.failures ?? [];
  }

  async probe(): Promise<void> {
    await this.#writer?.verify();
  }

  /** For the operator who has just changed something. */
  get writeWarning(): Explanation | undefined {
    if (this.failures.length === 0 && !this.losses.mayLackVolume) return undefined;
    return {
      problem: 'this node cannot use its journal, so a restore could undo this change',
      fix: 'see akamu status',
    };
  }

  /** Call with each new connection, before anything reads from it. Returns the store to use. */
  async open(database: Store): Promise<Store> {
    if (this.#location === undefined) return database;
    await this.#writer?.close();
    const wasInUse = await this.#hasGoneBack(database);
    const last = this.#writer?.memory.stamp;
    if (last && !hasReached((await readStamp(database)).stamp, last)) await sleep(SETTLE_MS);
    const store = await StampedStore.open(database, SCHEMA);
    try {
      const { held, rows } = this;
      const parts = { config: this.#config, log: this.#log, held, rows, writer: this.#writer };
      this.#opened = await catchUp(parts, store, wasInUse);
    } catch (error) {
      if (error instanceof StoreError) throw error;
      this.#opened = { kind: 'unreadable', reason: explainError(error).problem };
      await recoverWithoutJournal(this.#config, store, this.#writer?.memory.entries);
    }
    this.#store = store;
    await this.losses.open(store);
    return store;
  }

  /** Call just before the core boots. From then on, commits are journaled. */
  async begin({ boot, caKeyIds, trustedMs, report }: JournalBoot): Promise<void> {
    const location = this.#location;
    const opened = this.#opened;
    const store = this.#store;
    if (!location || !opened || !store) return;
    this.#opened = undefined;
    this.#readError = opened.kind === 'unreadable' ? opened.reason : undefined;
    if (opened.kind === 'unreadable') {
      for (const { action, ...fields } of this.failures)
        this.#log.warn('node', `cannot ${action}`, fields);
      await store.begin(store.firstStamp(boot));
      return;
    }
    const { journals } = opened;
    const { seen, isMissing, missingSinceMs } = journals;
    const hasOwnVolume = this.#hasOwnVolume;
    this.losses.mayLackVolume = hasOwnVolume && isMissing;
    const options = {
      schema: SCHEMA,
      path: ownFile(location),
      store,
      log: this.#log,
      trustedMs,
      seen,
      missingSinceMs,
      hasOwnVolume,
    };
    const header = headerFor(location, caKeyIds, journals);
    const stamp = store.firstStamp(boot, header.id);
    const lineage = [lineageRecord(location.owner, journals.earlier)];
    if (opened.kind === 'current') {
      const { header: before, summary } = journals.continued!;
      const writer = (this.#writer = new JournalWriter(options, header, summary.written));
      await store.begin(stamp, writer, lineage);
      await writer.resume(summary, stamp);
      if (!isDeepStrictEqual(header, before)) await writer.amend(header);
    } else {
      const { history, reapplied } = opened;
      const { written = EMPTY_VECTOR, lost = [] } = history ?? {};
      const writer = (this.#writer = new JournalWriter(
        options,
        { ...header, lost },
        written,
        history,
      ));
      // The file comes first, so that a crash cannot leave the database naming one that never existed.
      await writer.rebuild(stamp);
      await store.begin(stamp, writer, lineage);
      if (reapplied) report(journalEvent({ kind: 'journal-replayed', reapplied, by: undefined }));
    }
    this.rows.audit(report);
    await this.#tidy(() => tidyDirectory(location, journals));
  }

  /** Whether the running node's database has lost a withdrawal. Rejects with a StoreError. */
  async needsRepair(): Promise<boolean> {
    // A file that could not be rewritten may still have entries that were forgotten.
    if (this.#writer === undefined || this.failures.length > 0) return false;
    return await this.rows.needsRepair(this.#store!, ownFile(this.#location!));
  }

  /** Audits a run of `akamu journal forget`, once the journal has forgotten. Call it when ready. */
  async auditForgetting(
    engine: Pick<Engine, 'unreadyReason'>,
    audit: ServerSide['audit'],
  ): Promise<void> {
    if (this.#store && this.failures.length === 0)
      await auditForgetting(this.#store, engine, audit);
  }

  async close(): Promise<void> {
    await this.#writer?.close();
  }

  get #hasOwnVolume(): boolean {
    return this.#config.server.journalDir !== undefined;
  }

  /** Whether the last connection saw the database go back, or it lacks that one's last commits. */
  async #hasGoneBack(database: Store): Promise<boolean> {
    if (this.#store?.hasGoneBack) return true;
    const unstamped = this.#writer?.unstamped;
    return unstamped !== undefined && !coversAll(await vectorIn(database, storedVector), unstamped);
  }

  async #release({ source, file, written }: HeldJournal, outcome: Outcome): Promise<void> {
    const writer = this.#writer;
    if (writer === undefined) return;
    if (outcome === 'discarded') await excuseWrites(this.#store!, written, writer.memory.written);
    // Any other journal may be a peer's, whose successor this one must not seem to be.
    const isMerged = outcome === 'in force' && isPredecessor(this.#location!.owner, source);
    await writer.amend(afterRelease(writer.header, source, isMerged));
    if (isMerged) await this.#tidy(() => volumeOf(file).remove(file));
  }

  /** Deletes or renames earlier journals, unless the node's own could not be written. */
  async #tidy(work: () => Promise<void>): Promise<void> {
    if (this.failures.length > 0) return;
    await work().catch((error: unknown) => {
      const fields = { reason: errorMessage(error) };
      this.#log.warn('node', 'cannot delete or rename an earlier journal', fields);
    });
  }
}
