// Finds the journals that apply to a node, and reads them as one.
//
// A node writes one file, named for its host, config file and address. A test restore differs in one
// of these, and so never writes to production's journal. A node also reads the journals that its
// database was used with, so that nothing is lost if any of them changes.
// Invariant: nothing here changes a file.

import { hash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Schema } from '../../../core/crdt/schema.ts';
import {
  EMPTY_VECTOR,
  joinVectors,
  type VersionVector,
} from '../../../core/crdt/version-vector.ts';
import { errorCode, errorMessage } from '../../../core/lib/errors.ts';
import type { JournalEntries } from '../../../core/runtime/journal.ts';
import {
  type Header,
  isOfSameCa,
  type LostRecord,
  type Owner,
  type Stamp,
  stampText,
} from './lines.ts';
import { readHeader, readJournal } from './reader.ts';

/** Where a node keeps its journal, and who it is. */
export interface Location {
  /** It writes to the first. */
  readonly directories: readonly [string, ...string[]];
  readonly owner: Owner;
  readonly isInCluster: boolean;
}

/** What the node's database says of itself. */
export interface Lineage {
  readonly caKeyIds: readonly string[];
  readonly stamp: Stamp | undefined;
}

export interface Source {
  readonly file: string;
  /** Undefined if it is damaged. */
  readonly header: Header | undefined;
  /** The node's own file, or one that it wrote under another name and can delete once it is merged. */
  readonly role: 'own' | 'former' | 'related';
}

export interface Contents {
  readonly entries: JournalEntries;
  readonly written: VersionVector;
  /** The latest one. */
  readonly stamp: Stamp | undefined;
  readonly merged: readonly string[];
  readonly lost: Header['lost'];
  /** The files that have damaged lines. */
  readonly damaged: readonly string[];
}

/** A journal, or one that was set aside as another CA's, which may be this one's again. */
export const JOURNAL_FILE_NAME: RegExp = /^journal-[0-9a-f]{12}(?:\.log|\.\d+\.foreign)$/;

export function ownFile({ directories: [directory], owner }: Location): string {
  const name = hash('sha256', JSON.stringify([owner.host, owner.config, owner.address]));
  return join(directory, `journal-${name.slice(0, 12)}.log`);
}

function journalFilesIn(directory: string): readonly string[] {
  try {
    const names = readdirSync(directory).filter((name) => JOURNAL_FILE_NAME.test(name));
    return names.sort().map((name) => join(directory, name));
  } catch (error) {
    if (errorCode(error) === 'ENOENT') return [];
    throw error;
  }
}

/** Rejects if a directory cannot be read, or a file that is or may be the node's. */
export async function findSources(
  location: Location,
  lineage: Lineage,
): Promise<readonly Source[]> {
  const own = ownFile(location);
  const readable: Omit<Source, 'role'>[] = [];
  const errors = new Map<string, Error>();
  for (const file of [...new Set(location.directories)].flatMap(journalFilesIn)) {
    try {
      const header = await readHeader(file);
      if (!header || isOfSameCa(header.caKeyIds, lineage.caKeyIds)) readable.push({ file, header });
    } catch (error) {
      errors.set(file, new Error(`${file}: ${errorMessage(error)}`));
    }
  }
  const isFormer = ({ header }: Omit<Source, 'role'>): boolean =>
    header?.owner.host === location.owner.host && header.owner.database === location.owner.database;
  const hasOwn = readable.some((each) => each.file === own || isFormer(each));
  const sources = readable.flatMap((each): Source[] => {
    if (each.file === own) return [{ ...each, role: 'own' }];
    if (isFormer(each)) return [{ ...each, role: 'former' }];
    const isInStamp = each.header !== undefined && each.header.id === lineage.stamp?.journal;
    return isInStamp || (!hasOwn && mayBeOf(location, each)) ? [{ ...each, role: 'related' }] : [];
  });
  // Another node's file may belong to another user.
  const isMissing = sources.length === 0 && lineage.stamp !== undefined;
  const error = errors.get(own) ?? (isMissing ? [...errors.values()][0] : undefined);
  if (error !== undefined) throw error;
  return sources;
}

/** Joins the sources. With `kinds`, it keeps only entries of those. */
export async function readSources(
  schema: Schema,
  sources: readonly Source[],
  kinds?: readonly string[],
): Promise<Contents> {
  const entries: JournalEntries = new Map();
  const merged = new Set(sources.flatMap(({ header }) => header?.merged ?? []));
  const lost: LostRecord[] = [];
  const stamps: Stamp[] = [];
  const damaged: string[] = [];
  let written = EMPTY_VECTOR;
  for (const { file, header, role } of sources) {
    if (role !== 'own') {
      // Merging it twice would bring back what an operator has since accepted or forgotten.
      const version = `${header?.id ?? file} ${stampText((await readJournal(file)).stamp)}`;
      if (merged.has(version)) continue;
      merged.add(version);
    }
    const summary = await readJournal(file, { schema, entries, ...(kinds && { kinds }) });
    written = joinVectors(written, summary.written);
    if (summary.stamp) stamps.push(summary.stamp);
    lost.push(...(header?.lost ?? []));
    if (header === undefined || summary.damagedLines > 0) damaged.push(file);
  }
  const [stamp] = stamps.sort((a, b) => b.atMs - a.atMs);
  return { entries, written, stamp, merged: [...merged], lost, damaged };
}

/** Whether a journal may be that of a node that has none under its present name. */
function mayBeOf(
  { owner: self, isInCluster }: Location,
  { header }: Omit<Source, 'role'>,
): boolean {
  if (header === undefined) return true;
  const { host, config, address } = header.owner;
  // The containers of a cluster may share a directory, and differ only in their host names.
  if (isInCluster && host !== self.host) return false;
  return config === self.config || address === self.address;
}
