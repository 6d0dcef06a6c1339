// Finds the journals that apply to a node, and reads them as one.
//
// A node writes one file, named for its host, config file and address. A test restore differs in one
// of these, and so never writes to production's journal. A node also reads the journal that its
// database was last used with, so that nothing is lost if any of them changes.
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
import { type Header, isOfSameCa, type Owner, type Stamp, stampText } from './lines.ts';
import { readHeader, readJournal } from './reader.ts';

/** Where a node keeps its journal, and who it is. */
export interface Location {
  /** It writes to the first. */
  readonly directories: readonly [string, ...string[]];
  readonly owner: Owner;
}

/** What the node's database says of itself. */
export interface Lineage {
  readonly caKeyIds: readonly string[];
  readonly stamp: Stamp | undefined;
}

export interface Source {
  readonly file: string;
  /** Only the node's own file is read without one. */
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
  readonly forgotten: Header['forgotten'];
  readonly isDamaged: boolean;
}

/** A journal, or one that was set aside as another CA's, which may be this one's again. */
export const JOURNAL_FILE_NAME: RegExp = /^journal-[0-9a-f]{12}(?:\.log|\.\d+\.foreign)$/;
const MAX_MERGED = 100;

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

/** Rejects if a directory or the node's own file cannot be read. */
export async function findSources(
  location: Location,
  lineage: Lineage,
): Promise<readonly Source[]> {
  const own = ownFile(location);
  const files = [...new Set(location.directories)].flatMap(journalFilesIn);
  const all = await Promise.all(
    files.map(async (file) => ({
      file,
      // Another node's file may belong to another user.
      header: await readHeader(file).catch((error: unknown) => {
        if (file === own) throw new Error(`${file}: ${errorMessage(error)}`);
        return undefined;
      }),
    })),
  );
  const ofThisCa = all.filter(({ file, header }) =>
    header ? isOfSameCa(header.caKeyIds, lineage.caKeyIds) : file === own,
  );
  const hasOwn = ofThisCa.some(({ file }) => file === own);
  return ofThisCa.flatMap(({ file, header }) => {
    const role = file === own ? 'own' : roleOf(header!, location.owner, lineage, hasOwn);
    return role === undefined ? [] : ({ file, header, role } as const);
  });
}

/** Joins the sources. With `kinds`, it keeps only entries of those. */
export async function readSources(
  schema: Schema,
  sources: readonly Source[],
  kinds?: readonly string[],
): Promise<Contents> {
  const entries: JournalEntries = new Map();
  const merged = [...new Set(sources.flatMap(({ header }) => header?.merged ?? []))];
  const headers: Header[] = [];
  const stamps: Stamp[] = [];
  let written = EMPTY_VECTOR;
  let isDamaged = false;
  for (const { file, header, role } of sources) {
    // Merging it twice would bring back what an operator has since accepted or forgotten.
    const last = role === 'own' ? undefined : (await readJournal(file)).stamp;
    if (last && merged.includes(stampText(last))) continue;
    if (last) merged.push(stampText(last));
    const summary = await readJournal(file, { schema, entries, ...(kinds && { kinds }) });
    written = joinVectors(written, summary.written);
    if (summary.stamp) stamps.push(summary.stamp);
    if (header) headers.push(header);
    isDamaged ||= header === undefined || summary.damagedLines > 0;
  }
  const [stamp] = stamps.sort((a, b) => b.atMs - a.atMs);
  return {
    entries,
    written,
    stamp,
    merged: merged.slice(-MAX_MERGED),
    lost: headers.flatMap(({ lost }) => lost),
    forgotten: headers.flatMap(({ forgotten }) => forgotten),
    isDamaged,
  };
}

function roleOf(
  { id, owner }: Header,
  self: Owner,
  { stamp }: Lineage,
  hasOwn: boolean,
): Source['role'] | undefined {
  const isInStamp = id === stamp?.journal;
  // Containers can have different databases under one path.
  if (owner.database === self.database && (isInStamp || owner.host === self.host)) return 'former';
  const isAlike = owner.config === self.config || owner.address === self.address;
  return isInStamp || (isAlike && !hasOwn) ? 'related' : undefined;
}
