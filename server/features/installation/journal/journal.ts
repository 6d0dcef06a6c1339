// A running node's journal. Before every boot of the core it compares the database with the journal,
// and replays that unless their stamps match. docs/internals/node.md explains the whole mechanism.
// Invariant: the core never boots on a database that lacks a journaled withdrawal. A journal that
// cannot be read or written is a failure, and never keeps the node from starting.

import { readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { storedVector } from '../../../../core/crdt/replica.ts';
import { coversAll, EMPTY_VECTOR } from '../../../../core/crdt/version-vector.ts';
import { journalEvent } from '../../../../core/features/installation/events.ts';
import { errorMessage } from '../../../../core/lib/errors.ts';
import type { Report } from '../../../../core/lib/event.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { addEntry } from '../../../../core/runtime/journal.ts';
import type { Failure, Fallible } from '../../../../io/failure.ts';
import type { Log } from '../../../../io/log.ts';
import { type Store, StoreError } from '../../../../io/store/store.ts';
import type { ServerSide } from '../../../api/route.ts';
import type { Config } from '../../../config/config.ts';
import type { Engine } from '../../../node/engine.ts';
import { type AsideReason, asideReason } from '../../../node/journal/file.ts';
import { type Header, hasReached } from '../../../node/journal/lines.ts';
import { readJournal, type Summary } from '../../../node/journal/reader.ts';
import { findSources, type Location, ownFile } from '../../../node/journal/sources.ts';
import { readStamp, StampedStore } from '../../../node/journal/stamped-store.ts';
import { JournalWriter, WRITE_ACTION, WRITE_FIX } from '../../../node/journal/writer.ts';
import { journalLocation } from '../../ca/journal.ts';
import { auditForgetting } from './forgetting.ts';
import { type History, headerFor, lineageOf, readHistory } from './history.ts';
import { type Loss, readLoss, saveLoss, storedLoss, unlessStopped, vectorIn } from './loss.ts';
import { recover, recoverWithoutJournal } from './recovery.ts';

declare module '../../../api/route.ts' {
  interface ServerSide {
    readonly journal: Journal;
  }
}

declare module '../../../health/check.ts' {
  interface CheckContext {
    readonly journal: Journal;
  }
}

/** What `open` has found, for `begin`. */
type Opened =
  | { readonly kind: 'current'; readonly header: Header; readonly summary: Summary }
  | { readonly kind: 'replayed'; readonly history: History | undefined; readonly reapplied: string }
  | { readonly kind: 'unreadable'; readonly reason: string };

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
  readonly #config: Config;
  readonly #log: Log;
  /** Undefined if the database is in memory. */
  readonly #location: Location | undefined;
  #store: StampedStore | undefined;
  #opened: Opened | undefined;
  #writer: JournalWriter | undefined;
  #readError: string | undefined;
  #mayHaveLoss = false;

  constructor(config: Config, log: Log) {
    this.#config = config;
    this.#log = log;
    this.#location = journalLocation(config);
  }

  get failures(): readonly Failure[] {
    if (this.#readError !== undefined) {
      const action = 'read its journal, so a restore may have undone revocations';
      const fix = 'make the journal readable or move it away, then restart the node';
      return [{ action, reason: this.#readError, fix }];
    }
    const reason = this.#writer?.error;
    return reason === undefined ? [] : [{ action: WRITE_ACTION, reason, fix: WRITE_FIX }];
  }

  /** For the operator who has just changed something. */
  get writeWarning(): string | undefined {
    if (this.failures.length === 0) return undefined;
    return 'this node cannot use its journal, so a restore could undo this change; see akamu status';
  }

  /** For the operator who has just searched the database. */
  async searchWarning(): Promise<string | undefined> {
    if ((await this.loss().catch(unlessStopped)) === undefined) return undefined;
    return "this result may be incomplete, because the node's database has lost data; see akamu status";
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
      this.#opened =
        (wasInUse ? undefined : await this.#current(store)) ??
        (await this.#replay(store, wasInUse));
    } catch (error) {
      if (error instanceof StoreError) throw error;
      this.#opened = { kind: 'unreadable', reason: errorMessage(error) };
      await recoverWithoutJournal(store);
    }
    this.#store = store;
    const loss = await storedLoss(store);
    this.#mayHaveLoss = loss !== undefined && !loss.isAccepted;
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
      await store.begin(store.stamp?.journal ?? '', boot, undefined);
      return;
    }
    const options = { schema: SCHEMA, path: ownFile(location), store, log: this.#log, trustedMs };
    if (opened.kind === 'current') {
      const { header: before, summary } = opened;
      const header = {
        ...before,
        owner: location.owner,
        caKeyIds: [...new Set([...before.caKeyIds, ...caKeyIds])],
      };
      const writer = (this.#writer = new JournalWriter(options, header, summary.written));
      await writer.resume(summary, await store.begin(header.id, boot, writer));
      if (!isDeepStrictEqual(header, before)) await writer.amend(header);
      return;
    }
    const { history, reapplied } = opened;
    const header = headerFor(location, caKeyIds, history);
    const writer = (this.#writer = new JournalWriter(
      options,
      header,
      history?.written ?? EMPTY_VECTOR,
      history,
    ));
    const wasMissing = history === undefined && store.stamp !== undefined;
    await writer.rebuild(await store.begin(header.id, boot, writer));
    if (wasMissing) await writer.noteMissing();
    if (reapplied !== '')
      report(journalEvent({ kind: 'journal-replayed', reapplied, by: undefined }));
    if (writer.error === undefined) this.#removeFormer(history);
  }

  /** What the database has lost and not regained. Rejects with a StoreError. */
  async loss(): Promise<Loss | undefined> {
    if (!this.#mayHaveLoss) return undefined;
    const loss = await readLoss(this.#store!);
    // Otherwise a record that is deleted later would look lost again.
    if (loss === undefined) await this.acceptLoss();
    return loss;
  }

  /** Stops reporting the loss. Whatever was put back in force stays so. */
  async acceptLoss(): Promise<void> {
    const store = this.#store!;
    const loss = await storedLoss(store);
    if (loss !== undefined) {
      await saveLoss(store, { ...loss, isAccepted: true });
      await this.#writer?.amend({ lost: [] }, await vectorIn(store));
    }
    this.#mayHaveLoss = false;
  }

  /** Audits a run of `akamu journal forget`, once the journal has forgotten. Call it when ready. */
  async auditForgetting(
    engine: Pick<Engine, 'unreadyReason'>,
    audit: ServerSide['audit'],
  ): Promise<void> {
    if (this.#store && this.failures.length === 0)
      await auditForgetting(this.#store, engine, audit);
  }

  /** The files that say that the journal was missing, damaged or another CA's. */
  async asideFiles(): Promise<readonly { readonly file: string; readonly reason: AsideReason }[]> {
    if (this.#location === undefined || this.failures.length > 0) return [];
    await this.#writer?.verify();
    const own = ownFile(this.#location);
    const names = this.failures.length > 0 ? [] : readdirSync(dirname(own));
    return names.flatMap((name) => {
      const file = join(dirname(own), name);
      const reason = asideReason(own, file);
      return reason === undefined ? [] : { file, reason };
    });
  }

  async close(): Promise<void> {
    await this.#writer?.close();
  }

  /** Whether the last connection saw the database go back, or it lacks that one's last commits. */
  async #hasGoneBack(database: Store): Promise<boolean> {
    if (this.#store?.hasGoneBack) return true;
    const unstamped = this.#writer?.unstamped;
    return unstamped !== undefined && !coversAll(await vectorIn(database, storedVector), unstamped);
  }

  /** An ordinary start: one intact journal, which has seen the database's last commit. */
  async #current(store: Store): Promise<Opened | undefined> {
    const lineage = await lineageOf(this.#config, store);
    const { stamp } = lineage;
    const [only, other] = await findSources(this.#location!, lineage);
    if (only?.role !== 'own' || only.header === undefined || other !== undefined) return undefined;
    // An earlier release may have used the database since.
    if (stamp?.boot !== (await store.meta()).get('boot')) return undefined;
    const summary = await readJournal(only.file);
    const isSame = hasReached(stamp, summary.stamp) && hasReached(summary.stamp, stamp);
    const hasMore = this.#writer?.error !== undefined;
    if (!isSame || hasMore || !summary.isComplete || summary.damagedLines > 0) return undefined;
    return { kind: 'current', header: only.header, summary };
  }

  async #replay(store: StampedStore, wasInUse: boolean): Promise<Opened> {
    const warn = (message: string): void => this.#log.warn('node', message);
    const history = this.#withMemory(await readHistory(this.#config, store, warn));
    if (history === undefined) return { kind: 'replayed', history, reapplied: '' };
    return { kind: 'replayed', ...(await recover(store, history, wasInUse, this.#log)) };
  }

  /** Adds what the last boot may have failed to write. */
  #withMemory(history: History | undefined): History | undefined {
    if (this.#writer === undefined) return history;
    const { entries, written, stamp } = this.#writer.memory;
    const { merged, lost } = this.#writer.header;
    const known = history ?? { sources: [], entries: new Map(), damaged: [] };
    for (const entry of entries.values()) addEntry(SCHEMA, known.entries, entry);
    return { ...known, written, stamp: stamp ?? history?.stamp, merged, lost };
  }

  #removeFormer(history: History | undefined): void {
    for (const { file, role } of history?.sources ?? []) {
      try {
        if (role === 'former') rmSync(file, { force: true });
      } catch (error) {
        const fields = { file, reason: errorMessage(error) };
        this.#log.warn('node', 'cannot delete a journal that has been merged', fields);
      }
    }
  }
}
