// What the journals on this host would do at the first start on a backup.
// Invariant: it changes nothing, and a journal that cannot be read is only a warning.

import { withdrawalKey } from '../../../core/features/journal/withdrawals.ts';
import { errorMessage } from '../../../core/lib/errors.ts';
import { SCHEMA } from '../../../core/modules.ts';
import {
  addEntry,
  hasExpired,
  type JournalEntries,
  type Withdrawal,
} from '../../../core/runtime/journal.ts';
import { endsBefore } from '../../../core/runtime/journal-timeline.ts';
import type { Config } from '../../config/config.ts';
import type { Stamp } from '../../node/journal/lines.ts';
import { previewReplay } from '../../node/journal/replay.ts';
import type { Warn } from '../ca/marker.ts';
import type { HeldJournal } from './held.ts';
import { expectedIn, findJournals, readHeld, readHistory } from './history.ts';
import { type Database, findLoss, type Loss, readLoss, withLostRows } from './loss.ts';

export interface JournalPreview {
  /** What the backup lacks, as far as this host can tell. */
  readonly loss: Loss | undefined;
  /** What the start will put back in force. Undefined if it replays no journal. */
  readonly reapplied: readonly Withdrawal[] | undefined;
  /** What it will hold instead. */
  readonly held: readonly Withdrawal[];
  readonly isJournalMissing: boolean;
  /** Set if it is missing only because it cannot be read. */
  readonly journalError?: string | undefined;
  /** It is a copy from before the backup. */
  readonly isJournalOutdated: boolean;
  readonly isJournalDamaged: boolean;
}

const NO_JOURNAL = {
  reapplied: undefined,
  held: [],
  isJournalMissing: true,
  isJournalOutdated: false,
  isJournalDamaged: false,
};

/** `saved` is what the journal must include. */
export async function previewStart(
  backup: Database,
  saved: Stamp['saved'],
  config: Config,
  warn: Warn,
): Promise<JournalPreview> {
  let journalError: string | undefined;
  const preview = await compare(backup, saved, config, warn).catch((error: unknown) => {
    journalError = errorMessage(error);
  });
  const found = preview ?? { ...NO_JOURNAL, journalError, loss: await readLoss(backup) };
  return { ...found, loss: await withLostRows(found.loss, backup) };
}

/** What the held journals withdraw from a backup, apart from what a replay does anyway. */
export async function previewHeld(
  journals: readonly HeldJournal[],
  reapplied: readonly Withdrawal[],
  backup: Database,
): Promise<readonly Withdrawal[]> {
  const entries: JournalEntries = new Map();
  for (const entry of journals.flatMap((each) => each.entries)) {
    if (!hasExpired(SCHEMA, entry, Date.now())) addEntry(SCHEMA, entries, entry);
  }
  const known = new Set(reapplied.map(withdrawalKey));
  const held = await previewReplay(SCHEMA, entries, backup);
  return held.filter((each) => !known.has(withdrawalKey(each)));
}

async function compare(
  backup: Database,
  saved: Stamp['saved'],
  config: Config,
  warn: Warn,
): Promise<JournalPreview | undefined> {
  const journals = await findJournals(config, backup, warn);
  if (journals === undefined) return undefined;
  const { replay, hold, marker, isMissing, error } = journals;
  if (error !== undefined) warn(`cannot read a journal that may be newer: ${error}`);
  const history = await readHistory(config, backup, warn, journals);
  const replays = history !== undefined && (replay.length > 0 || marker !== undefined);
  const reapplied = replays ? await previewReplay(SCHEMA, history.entries, backup) : undefined;
  return {
    loss: await (history ? findLoss(expectedIn(history), backup) : readLoss(backup)),
    reapplied,
    held: await previewHeld(
      await readHeld(config, backup, warn, journals),
      reapplied ?? [],
      backup,
    ),
    isJournalMissing: isMissing || (!replays && hold.length === 0),
    isJournalOutdated: saved !== undefined && endsBefore(history?.timeline ?? [], saved),
    isJournalDamaged: history !== undefined && history.damaged.length > 0,
  };
}
