// Reads all that a host remembers of a node outside its database: its journals and, until they include
// it, the marker of an earlier release. The start, `restore`, `backup` and `journal forget` use it.
// Invariant: it changes nothing.

import { EMPTY_VECTOR } from '../../../core/crdt/version-vector.ts';
import { isNodeRemoval } from '../../../core/features/journal/entries.ts';
import { NODE } from '../../../core/gossip/members/descriptor.ts';
import { explainError, withContext } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { addEntry } from '../../../core/runtime/journal.ts';
import { isNamesake, NO_ANCESTRY, versionText } from '../../../core/runtime/journal-ancestry.ts';
import { endsBefore } from '../../../core/runtime/journal-timeline.ts';
import type { Config } from '../../config/config.ts';
import { finalPath } from '../../node/journal/directory.ts';
import { readLineage } from '../../node/journal/lineage.ts';
import {
  type Contents,
  chooseSources,
  type Expected,
  expectedBy,
  type Memory,
  readSources,
  type Scan,
  type Source,
  type Sources,
  scanJournals,
  withMemory,
} from '../../node/journal/sources.ts';
import { readStamp } from '../../node/journal/stamped-store.ts';
import { caKeyIdsFor, journalLocation } from '../ca/journal.ts';
import { isListed, type Marker, readMarker, type Warn } from '../ca/marker.ts';
import type { HeldJournal } from './held.ts';
import { type Database, findLoss, type Loss, readLoss, vectorIn } from './loss.ts';
import { convertMarker, recordsIn } from './marker.ts';

/** What applies to a database, of all that is on the host. */
export interface Journals extends Sources {
  /** Those that are held from now on, and may be this node's from a later time than the database. */
  readonly newer: readonly Source[];
  /** If a journal is missing or is an older copy: since when withdrawals may be lost, or 0 if unknown. */
  readonly missingSinceMs: number | undefined;
  readonly marker?: Marker;
  readonly heldMarker?: Marker;
  /** What a marker that is held from now on lists. Not all of that can be made into entries. */
  readonly listed?: Expected['lost'];
}

/** What a start replays. */
export interface History extends Contents, Pick<Journals, 'newer'> {
  /** The highest count of its stamps. */
  readonly reached: number;
}

/** Undefined if the database is in memory. Rejects if the node's journal cannot be read. */
export async function findJournals(
  config: Config,
  database: Database,
  warn: Warn,
  memory?: Memory,
): Promise<Journals | undefined> {
  const location = journalLocation(config);
  if (location === undefined) return undefined;
  const caKeyIds = caKeyIdsFor(config, new Map(await database.meta()));
  const scan = await scanJournals(location, caKeyIds);
  return journalsFor(database, scan, readMarker(config, caKeyIds, warn), memory);
}

/** Undefined if the host remembers nothing of the database. Rejects if a journal cannot be read. */
export async function readHistory(
  config: Config,
  database: Database,
  warn: Warn,
  found?: Journals,
): Promise<History | undefined> {
  const journals = found ?? (await findJournals(config, database, warn));
  if (journals === undefined) return undefined;
  const { replay, holdsRemovals, newer, marker, listed = [] } = journals;
  if (replay.length + newer.length + listed.length === 0 && marker === undefined) return undefined;
  const reached = Math.max(0, ...replay.map(({ count }) => count));
  const history = { ...(await readSources(SCHEMA, replay)), newer, reached };
  for (const [key, entry] of holdsRemovals ? history.entries : []) {
    if (isNodeRemoval(entry)) history.entries.delete(key);
  }
  if (marker === undefined) return { ...history, lost: [...history.lost, ...listed] };
  const { entries, lost } = await convertMarker(marker, config, database, warn);
  for (const entry of entries) addEntry(SCHEMA, history.entries, entry);
  return { ...history, lost };
}

/** Writes that a held journal shows are reported as lost too, until an operator discards it. */
export function expectedIn(history: History): Expected {
  return expectedBy(history.newer, history);
}

export async function readHeld(
  config: Config,
  database: Database,
  warn: Warn,
  { hold, heldMarker: marker, ancestry }: Journals,
): Promise<readonly HeldJournal[]> {
  const held: HeldJournal[] = [];
  for (const source of hold) {
    const isReplayed = ancestry.merged.includes(versionText(source));
    const contents = await readSources(SCHEMA, [source], isReplayed ? [NODE.name] : undefined);
    const { entries, written, stamp, damaged } = contents;
    if (damaged.length > 0) warn(`${source.file} is damaged, so it may be missing withdrawals`);
    const file = finalPath(source);
    held.push({ source, file, lastMs: stamp?.atMs, written, entries: [...entries.values()] });
  }
  if (marker === undefined) return held;
  const { file, fingerprint } = marker;
  const { entries } = await convertMarker(marker, config, database, warn);
  const version = { journal: fingerprint, boot: '', count: 0 };
  const source = { ...NO_ANCESTRY, ...version, owner: undefined, place: 'other' } as const;
  return [...held, { source, file, lastMs: undefined, written: EMPTY_VECTOR, entries }];
}

/**
 * Returns the function that finds what a snapshot of the database has lost. Call this before taking the
 * snapshot, which then has all that the journal knows of, unless the database has gone back.
 */
export async function prepareLossCheck(
  config: Config,
  warn: Warn,
): Promise<(snapshot: Database) => Promise<Loss | undefined>> {
  const location = journalLocation(config);
  if (location === undefined) return readLoss;
  try {
    const caKeyIds = caKeyIdsFor(config, new Map());
    const scan = await scanJournals(location, caKeyIds);
    const saved = readMarker(config, caKeyIds, warn);
    return async (snapshot) => {
      const { replay, newer, marker, isMissing } = await journalsFor(snapshot, scan, saved);
      const { journalDir } = config.server;
      if (isMissing && journalDir !== undefined)
        warn({
          problem: `cannot check for lost data without the journal in ${journalDir}`,
          fix: 'mount its volume',
        });
      const expected = expectedBy([...replay, ...newer]);
      return findLoss(marker ? { ...expected, lost: recordsIn(marker) } : expected, snapshot);
    };
  } catch (error) {
    warn(withContext('cannot check the journal for lost data', explainError(error)));
    return readLoss;
  }
}

async function journalsFor(
  database: Database,
  scan: Scan,
  marker: Marker | undefined,
  memory?: Memory,
): Promise<Journals> {
  const { owner, role } = scan.location;
  const lineage = await readLineage(database);
  // A running node knows its journal, even if its database has lost the stamp.
  const named = lineage.named ?? memory?.stamp;
  const sources = chooseSources(memory ? withMemory(scan, memory) : scan, { ...lineage, named });
  const { replay, hold, ancestry, isMissing } = sources;
  const wasHeld = (id: string): boolean => replay.some(({ held }) => held.includes(id));
  const { atMs = 0, saved } = (lineage.named && (await readStamp(database)).stamp) ?? {};
  const newer = hold
    .filter((each) => !replay.includes(each) && !wasHeld(each.journal) && isNamesake(owner, each))
    .filter(({ summary }) => (summary.stamp?.atMs ?? 0) > atMs);
  const isOutdated = saved !== undefined && endsBefore(expectedBy(replay).timeline, saved);
  const isOwnMissing = isOutdated || ancestry.missing.some((id) => id === named?.journal);
  // Otherwise it is a held journal, whose withdrawals no peer has.
  const sinceMs = isOwnMissing ? Math.max(atMs, saved?.atMs ?? 0) : 0;
  const journals = {
    ...sources,
    newer,
    missingSinceMs: isMissing || isOutdated ? sinceMs : undefined,
  };
  if (marker === undefined) return journals;
  const { fingerprint } = marker;
  const recordedAs = (list: 'merged' | 'held'): Journals => ({
    ...journals,
    ancestry: { ...ancestry, [list]: [...ancestry[list], fingerprint] },
  });
  if (isListed(marker, [...ancestry.merged, ...ancestry.dismissed])) return journals;
  if (hold.some(({ merged }) => merged.includes(fingerprint))) return recordedAs('merged');
  if (wasHeld(fingerprint)) return { ...recordedAs('held'), heldMarker: marker };
  // A marker has no ancestry, so it is as doubtful as a journal that only its name has picked.
  const isJoining = role === 'member' && (await vectorIn(database)).size === 0;
  return isJoining || isMissing
    ? { ...recordedAs('held'), heldMarker: marker, listed: recordsIn(marker) }
    : { ...recordedAs('merged'), marker };
}
