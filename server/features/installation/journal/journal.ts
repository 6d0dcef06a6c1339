// A running node's journal. Before every boot of the core it compares the database with the journal,
// and replays that unless their stamps match. docs/internals/node.md explains the whole mechanism.
// Invariant: the core never boots on a database that lacks a journaled withdrawal. A journal that
// cannot be read or written is a failure, and never keeps the node from starting.

import { readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { EMPTY_VECTOR } from '../../../../core/crdt/version-vector.ts';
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
import { journalEvent } from './events.ts';
import { type History, headerFor, lineageOf, readHistory } from './history.ts';
import { isLossStored, type Loss, readLoss, saveLoss, vectorIn } from './loss.ts';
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
  get warning(): string | undefined {
    if (this.failures.length === 0) return undefined;
    return 'this node cannot write its journal, so a restore could undo this change; see akamu status';
  }

  /** Runs of `akamu journal forget` that have yet to be audited. */
  get forgotten(): Header['forgotten'] {
    return this.#writer?.header.forgotten ?? [];
  }

  /** Call with each new connection, before anything reads from it. Returns the store to use. */
  async open(database: Store): Promise<Store> {
    if (this.#location === undefined) return database;
    const wasInUse = this.#store?.hasGoneBack === true;
    await this.#writer?.close();
    const last = this.#writer?.memory.stamp;
    if (last && !hasReached((await readStamp(database)).stamp, last)) await sleep(SETTLE_MS);
    const store = await StampedStore.open(database, SCHEMA);
    try {
      this.#opened = (await this.#current(store)) ?? (await this.#replay(store, wasInUse));
    } catch (error) {
      if (error instanceof StoreError) throw error;
      this.#opened = { kind: 'unreadable', reason: errorMessage(error) };
      await recoverWithoutJournal(store);
    }
    this.#store = store;
    this.#mayHaveLoss = await isLossStored(store);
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
    const path = ownFile(location);
    const history = opened.kind === 'current' ? contentsOf(path, opened) : opened.history;
    const header = headerFor(location, caKeyIds, history);
    const options = { schema: SCHEMA, path, store, log: this.#log, trustedMs };
    const writer = new JournalWriter(
      options,
      header,
      history ?? { entries: new Map(), written: EMPTY_VECTOR },
    );
    this.#writer = writer;
    const stamp = await store.begin(header.id, boot, writer);
    if (opened.kind === 'current' && isDeepStrictEqual(header, opened.header)) {
      return writer.resume(opened.summary, stamp);
    }
    await writer.rebuild(stamp);
    if (opened.kind === 'replayed' && opened.reapplied !== '') {
      report(journalEvent({ kind: 'journal-replayed', reapplied: opened.reapplied }));
    }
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
    await this.#writer?.amend({ lost: [] }, await vectorIn(store));
    await saveLoss(store, undefined);
    this.#mayHaveLoss = false;
  }

  async markAudited(): Promise<void> {
    await this.#writer?.amend({ forgotten: [] });
  }

  /** The copies of the journal that were kept because it was damaged or another CA's. */
  async copies(): Promise<readonly { readonly file: string; readonly reason: AsideReason }[]> {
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
    if (history === undefined) {
      if (store.stamp !== undefined) {
        warn('this host has no journal for the database; if that was restored, see docs/backup.md');
      }
      return { kind: 'replayed', history, reapplied: '' };
    }
    return { kind: 'replayed', ...(await recover(store, history, wasInUse, this.#log)) };
  }

  /** Adds what the last boot may have failed to write. */
  #withMemory(history: History | undefined): History | undefined {
    if (this.#writer === undefined) return history;
    const { entries, written, stamp } = this.#writer.memory;
    const { merged, lost, forgotten } = this.#writer.header;
    const known = history ?? { sources: [], entries: new Map(), written, isDamaged: false };
    for (const entry of entries.values()) addEntry(SCHEMA, known.entries, entry);
    return { ...known, written, stamp, merged, lost, forgotten };
  }

  #removeFormer(history: Pick<History, 'sources'> | undefined): void {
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

/** Moves the runs of `akamu journal forget` into the audit log. Call it once the node is ready. */
export async function auditForgetting(
  journal: Journal,
  engine: Pick<Engine, 'unreadyReason'>,
  audit: ServerSide['audit'],
): Promise<void> {
  if (journal.forgotten.length === 0) return;
  for (const run of journal.forgotten) {
    audit.report(journalEvent({ kind: 'withdrawals-forgotten', ...run, by: 'local operator' }));
  }
  await audit.settled();
  if (engine.unreadyReason === undefined) await journal.markAudited();
}

/** The history of a journal that needs no replay, without its entries. */
function contentsOf(file: string, { header, summary }: Extract<Opened, { kind: 'current' }>) {
  const sources = [{ file, header, role: 'own' } as const];
  return { ...header, sources, entries: new Map(), written: summary.written };
}
