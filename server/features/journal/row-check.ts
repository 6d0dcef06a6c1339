// Checks that the database still has the row of each withdrawal in the node's own journal. Matching
// stamps do not prove that, because a disk or a person can lose or revert single rows.
// Invariant: rows are repaired only before the core boots, so no cache can outlive the damage.

import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Draft, distinctKeys, keyText } from '../../../core/crdt/record.ts';
import { journalEvent } from '../../../core/features/journal/events.ts';
import { keysToVerify, undonePart } from '../../../core/features/journal/undone.ts';
import { countWithdrawals, summarize } from '../../../core/features/journal/withdrawals.ts';
import { NODE } from '../../../core/gossip/members/descriptor.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import type { Report } from '../../../core/lib/event.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { JournalEntries } from '../../../core/runtime/journal.ts';
import type { Failure, Fallible } from '../../../io/failure.ts';
import type { Log } from '../../../io/log.ts';
import { type Store, StoreError } from '../../../io/store/store.ts';
import { loadIdentity } from '../../node/identity.ts';
import type { NodeTask } from '../../node/jobs.ts';
import { hasReached } from '../../node/journal/lines.ts';
import { readJournal } from '../../node/journal/reader.ts';
import { replayInto } from '../../node/journal/replay.ts';
import type { Source } from '../../node/journal/sources.ts';
import type { StampedStore } from '../../node/journal/stamped-store.ts';
import { scanRecords } from '../../node/scan-records.ts';
import { saveLostRows, unlessStopped } from './loss.ts';

const CHECK_ACTION = 'compare the database with its journal';

/** Some 57,000 revocations, which take about five seconds. A larger journal is checked after the start. */
export const MAX_BYTES_AT_START = 10_000_000;
/** An hour for 100,000 revocations, so that an idle node's work does not grow with its journal. */
const INTERVAL_PER_BYTE_MS = 0.2;

/** `reboot` discards the running core, so that the next boot repairs the database. */
export function rowCheckTask(
  needsRepair: () => Promise<boolean>,
  reboot: (cause: StoreError) => void,
): NodeTask {
  return {
    what: CHECK_ACTION,
    runsOnEveryNode: true,
    run: async (node) => {
      if (node !== 'stopped' && (await needsRepair().catch(unlessStopped)))
        reboot(new StoreError('failed', 'it has lost rows that the journal has'));
    },
  };
}

export class RowCheck implements Fallible {
  /** The first run of the background tasks after this time checks again. */
  dueMonoMs = 0;
  readonly #isSingleNode: boolean;
  readonly #log: Log;
  #hasFoundDamage = false;
  #reapplied = '';
  /** The last repair has failed, so another boot would not help. */
  #isRepairUnfinished = false;
  #error: string | undefined;

  constructor(isSingleNode: boolean, log: Log) {
    this.#isSingleNode = isSingleNode;
    this.#log = log;
  }

  get failures(): readonly Failure[] {
    if (this.#error === undefined) return [];
    const fix = 'if the database is corrupt, restore it; otherwise restart the node';
    return [{ action: CHECK_ACTION, reason: this.#error, fix }];
  }

  /** Call before a boot, with the journals of the database's history. Rejects only with a StoreError. */
  async repair(store: StampedStore, [source, other]: readonly Source[]): Promise<void> {
    this.#isRepairUnfinished = false;
    // Then the database has gone back, and needs a whole replay.
    if (!source || other || !hasReached(store.stamp, source.summary.stamp)) return;
    if (source.summary.entryBytes > MAX_BYTES_AT_START && !this.#hasFoundDamage) {
      this.dueMonoMs = 0;
      return;
    }
    await this.#attempt(async () => {
      const undone = await this.#findUndone(store, source.file);
      if (undone.size === 0) return;
      // This replay discards the digest, so the scrub will not report the loss again. A peer would see it.
      const isAlone = this.#isSingleNode || !(await hasOtherMembers(store));
      if (isAlone) await saveLostRows(store, {});
      this.#log.error(
        'node',
        'database records are missing or corrupted; repairing from the journal',
      );
      const { replica } = await loadIdentity(store, SCHEMA, randomBytes(4).toString('hex'));
      this.#isRepairUnfinished = true;
      const withdrawals = await replayInto(store, replica, undone, () => {});
      this.#isRepairUnfinished = false;
      this.#reapplied = summarize(withdrawals);
      if (isAlone) await saveLostRows(store, countWithdrawals(withdrawals, {}));
    });
  }

  /** Audits the last repair, once. */
  audit(report: Report): void {
    const reapplied = this.#reapplied;
    this.#reapplied = '';
    if (reapplied !== '')
      report(journalEvent({ kind: 'journal-replayed', reapplied, by: undefined }));
  }

  /** Whether a running node needs a repair. It reads nothing until the next check is due. */
  async needsRepair(store: Store, file: string): Promise<boolean> {
    if (performance.now() < this.dueMonoMs || this.#isRepairUnfinished) return false;
    const pause = () => sleep(LIMITS.jobPauseMs, undefined, { ref: false });
    const undone = await this.#attempt(() => this.#findUndone(store, file, pause));
    this.#hasFoundDamage = undone !== undefined && undone.size > 0;
    return this.#hasFoundDamage;
  }

  /** A row that cannot be parsed or repaired must not keep the node from running. */
  async #attempt<T>(work: () => Promise<T>): Promise<T | undefined> {
    try {
      const result = await work();
      this.#error = undefined;
      return result;
    } catch (error) {
      if (error instanceof StoreError) throw error;
      this.#error = errorMessage(error);
      this.#log.warn('node', `cannot ${CHECK_ACTION}`, { reason: this.#error });
      return undefined;
    }
  }

  /** The file is read first: an entry gets there only after its row is committed. */
  async #findUndone(
    store: Store,
    file: string,
    pause?: () => Promise<void>,
  ): Promise<JournalEntries> {
    const entries: JournalEntries = new Map();
    const { entryBytes } = await readJournal(file, { schema: SCHEMA, entries });
    this.dueMonoMs = performance.now() + entryBytes * INTERVAL_PER_BYTE_MS;
    // By key, because a database stores its rows in that order.
    const keys = [...entries.keys()].sort();
    const undone: JournalEntries = new Map();
    for (let start = 0; start < keys.length; start += LIMITS.selectionPage) {
      if (start > 0) await pause?.();
      const page = keys.slice(start, start + LIMITS.selectionPage).map((key) => entries.get(key)!);
      for (const entry of await undoneAmong(page, store)) undone.set(keyText(entry), entry);
    }
    return undone;
  }
}

async function undoneAmong(entries: readonly Draft[], store: Store): Promise<readonly Draft[]> {
  const own = await store.load(entries);
  const needed = entries.map((entry, at) => keysToVerify(SCHEMA, entry, own[at], Date.now()));
  const suspects = entries.filter((_, at) => needed[at]!.length > 0);
  if (suspects.length === 0) return [];
  const rows = (await store.load(distinctKeys(needed.flat()))).filter((row) => row !== undefined);
  const stored = new Map(rows.map((row) => [keyText(row), row]));
  return suspects.flatMap(
    (entry) => undonePart(SCHEMA, entry, (key) => stored.get(keyText(key))) ?? [],
  );
}

async function hasOtherMembers(store: Store): Promise<boolean> {
  const self = (await store.meta()).get('node');
  for await (const { id, fields } of scanRecords(store, NODE.name)) {
    if (id !== self && fields['status'] !== 'removed') return true;
  }
  return false;
}
