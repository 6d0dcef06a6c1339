// Finds the journals on a host, and reads several as one. core/runtime/journal-ancestry.ts decides
// which of them apply. A node writes one file, named for its host, config file and address, so that
// no two processes write the same one.
// Invariant: nothing here changes a file.

import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { Schema } from '../../../core/crdt/schema.ts';
import {
  EMPTY_VECTOR,
  joinVectors,
  type VersionVector,
} from '../../../core/crdt/version-vector.ts';
import { errorCode } from '../../../core/lib/errors.ts';
import { addEntry, type JournalEntries } from '../../../core/runtime/journal.ts';
import {
  type Candidate,
  type Choice,
  chooseJournals,
  type Lineage,
  NO_ANCESTRY,
  type StartingNode,
} from '../../../core/runtime/journal-ancestry.ts';
import type { Timeline } from '../../../core/runtime/journal-timeline.ts';
import { readError } from '../../../io/files/operator-file.ts';
import { VolumeError, volumeOf } from '../../../io/files/volume.ts';
import { isMoved } from './file.ts';
import { type Header, isOfSameCa, type Stamp } from './lines.ts';
import { emptySummary, readHeader, readJournal, type Summary } from './reader.ts';

/** Where a node keeps its journal, and who it is. */
export interface Location extends StartingNode {
  /** It writes to the first. */
  readonly directories: readonly [string, ...string[]];
}

interface ScannedFile {
  readonly file: string;
  /** Undefined if it is damaged. */
  readonly header: Header | undefined;
  readonly summary: Summary;
  /** Entries that a running node could not write, and whether the file is this journal's at all. */
  readonly unsaved?: { readonly entries: JournalEntries; readonly hasFile: boolean };
}

/** What a running node knows of its journal, whatever the file has. */
export interface Memory extends Pick<Summary, 'stamp' | 'written' | 'timeline'> {
  readonly header: Header;
  readonly entries: JournalEntries;
}

/** The journals of one CA on this host. */
export interface Scan {
  readonly location: Location;
  readonly files: readonly ScannedFile[];
  /** Why other files could not be read. They may be another user's. */
  readonly errors: readonly string[];
}

export interface Source extends Candidate, ScannedFile {}

/** Here `isMissing` also covers a journal that was held. */
export interface Sources extends Choice<Source> {
  /** The IDs of all the journals that there were to choose from. */
  readonly seen: readonly string[];
  /** Set if a file that cannot be read may be one that the database needs. */
  readonly error: string | undefined;
}

/** What journals expect a database to have. */
export interface Expected {
  readonly written: VersionVector;
  /** The latest one. */
  readonly stamp: Stamp | undefined;
  readonly timeline: Timeline;
  readonly lost: Header['lost'];
}

export interface Contents extends Expected {
  readonly entries: JournalEntries;
  /** The files that have damaged lines. */
  readonly damaged: readonly string[];
}

/** A journal, or one that was moved out of the way as another history's or another CA's. */
export const JOURNAL_FILE_NAME: RegExp =
  /^journal-[0-9a-f]{12}\.(?:log|\w+\.(?:earlier|foreign|foreign\.accepted))$/;
/** The files that show that a journal was damaged or missing. */
export const LOSS_FILE_NAME: RegExp =
  /^journal-[0-9a-f]{12}\.(?:\w+\.)?(?:missing|damaged|damaged\.accepted)$/;

export function ownFile({ directories: [directory], owner }: Location): string {
  const name = hash('sha256', JSON.stringify([owner.host, owner.config, owner.address]));
  return join(directory, `journal-${name.slice(0, 12)}.log`);
}

/** Rejects if a directory or the node's own file cannot be read. */
export async function scanJournals(location: Location, caKeyIds: readonly string[]): Promise<Scan> {
  const files: ScannedFile[] = [];
  const errors: string[] = [];
  for (const directory of new Set(location.directories)) {
    for (const file of await journalFilesIn(directory)) {
      try {
        const header = await readHeader(file);
        if (header && !isOfSameCa(header.caKeyIds, caKeyIds)) continue;
        files.push({ file, header, summary: await readJournal(file) });
      } catch (error) {
        if (error instanceof VolumeError) throw error;
        const failure = readError(file, error);
        if (file === ownFile(location)) throw failure;
        errors.push(failure.problem);
      }
    }
  }
  return { location, files, errors };
}

/** Adds what a running node may have failed to write. */
export function withMemory(scan: Scan, { header, entries, ...known }: Memory): Scan {
  const file = ownFile(scan.location);
  const saved = scan.files.find(
    (each) => each.file === file && (each.header ?? header).id === header.id,
  );
  const summary = { ...(saved?.summary ?? emptySummary()), ...known };
  const own = { file, header, summary, unsaved: { entries, hasFile: saved !== undefined } };
  return { ...scan, files: [own, ...scan.files.filter((each) => each !== saved)] };
}

export function chooseSources({ location, files, errors }: Scan, lineage: Lineage): Sources {
  const candidates = files.flatMap((each) => asSource(each, location, lineage) ?? []);
  const choice = chooseJournals(location, lineage, candidates);
  const seen = candidates.map(({ journal }) => journal);
  // An ID with a slash is that of an earlier release's marker.
  const held = choice.replay.flatMap((each) => each.held).filter((id) => !id.includes('/'));
  const isMissing = choice.isMissing || held.some((id) => !seen.includes(id));
  return {
    ...choice,
    seen,
    isMissing,
    error: isMissing || choice.isBehind ? errors[0] : undefined,
  };
}

/** Joins the sources. With `kinds`, it keeps only entries of those. */
export async function readSources(
  schema: Schema,
  sources: readonly Source[],
  kinds?: readonly string[],
): Promise<Contents> {
  const entries: JournalEntries = new Map();
  const damaged: string[] = [];
  for (const { file, header, unsaved } of sources) {
    for (const entry of unsaved?.entries.values() ?? []) addEntry(schema, entries, entry);
    if (unsaved?.hasFile === false) continue;
    const { damagedLines } = await readJournal(file, { schema, entries, ...(kinds && { kinds }) });
    if (header === undefined || damagedLines > 0) damaged.push(file);
  }
  return { ...expectedBy(sources), entries, damaged };
}

/** What these sources expect, together with `others`. */
export function expectedBy(sources: readonly Source[], ...others: readonly Expected[]): Expected {
  const own = sources.map(({ summary, header }) => ({ ...summary, lost: header?.lost ?? [] }));
  const all = [...own, ...others];
  return {
    written: all.reduce((sum, { written }) => joinVectors(sum, written), EMPTY_VECTOR),
    stamp: all.flatMap(({ stamp }) => stamp ?? []).sort((a, b) => b.atMs - a.atMs)[0],
    timeline: all.flatMap(({ timeline }) => timeline).sort((a, b) => a.atMs - b.atMs),
    lost: all.flatMap(({ lost }) => lost),
  };
}

export async function journalFilesIn(directory: string): Promise<readonly string[]> {
  try {
    const names = (await volumeOf(directory).readdir(directory)).filter((name) =>
      JOURNAL_FILE_NAME.test(name),
    );
    return names.sort().map((name) => join(directory, name));
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return [];
    throw errorCode(error) === 'EACCES' ? readError(directory, error) : error;
  }
}

/** Undefined for another node's file of which neither the header nor a stamp is left. */
function asSource(
  scanned: ScannedFile,
  location: Location,
  { named }: Lineage,
): Source | undefined {
  const { file, header, summary } = scanned;
  const isOwn = file === ownFile(location);
  const assumed = isOwn ? (named?.journal ?? 'unknown') : undefined;
  const journal = header?.id ?? summary.stamp?.journal ?? assumed;
  if (journal === undefined) return undefined;
  const { boot = '', count = 0 } = summary.stamp ?? {};
  const place = isOwn ? 'own' : isMoved(file) ? 'moved' : 'other';
  return { ...NO_ANCESTRY, owner: undefined, ...header, ...scanned, journal, boot, count, place };
}
