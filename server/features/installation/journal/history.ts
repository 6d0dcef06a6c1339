// Reads all that a host remembers of a node outside its database: its journals and, until they include
// it, the marker of an earlier release. The start, `restore`, `backup` and `journal forget` use it.
// Invariant: it changes nothing.

import { randomBytes } from 'node:crypto';
import { errorMessage } from '../../../../core/lib/errors.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { addEntry } from '../../../../core/runtime/journal.ts';
import type { Config } from '../../../config/config.ts';
import type { Header } from '../../../node/journal/lines.ts';
import {
  type Contents,
  findSources,
  type Lineage,
  type Location,
  readSources,
  type Source,
} from '../../../node/journal/sources.ts';
import { readStamp } from '../../../node/journal/stamped-store.ts';
import { caKeyIdsFor, journalLocation } from '../../ca/journal.ts';
import { readMarker } from '../../ca/marker.ts';
import { type Database, findLoss, type Loss, readLoss } from './loss.ts';
import { convertMarker, recordsIn } from './marker.ts';

export interface History extends Contents {
  readonly sources: readonly Source[];
}

export async function lineageOf(config: Config, database: Database): Promise<Lineage> {
  const caKeyIds = caKeyIdsFor(config, new Map(await database.meta()));
  return { caKeyIds, stamp: (await readStamp(database)).stamp };
}

/** Undefined if the host remembers nothing. Rejects if a journal cannot be read. */
export async function readHistory(
  config: Config,
  database: Database,
  warn: (message: string) => void,
): Promise<History | undefined> {
  const location = journalLocation(config);
  if (location === undefined) return undefined;
  const lineage = await lineageOf(config, database);
  const sources = await findSources(location, lineage);
  const history = { ...(await readSources(SCHEMA, sources)), sources };
  const marker = readMarker(config, lineage.caKeyIds, warn);
  if (marker === undefined || history.merged.includes(marker.fingerprint)) {
    return sources.length === 0 ? undefined : history;
  }
  const { entries, lost } = await convertMarker(marker, config, database, warn);
  for (const entry of entries) addEntry(SCHEMA, history.entries, entry);
  return { ...history, lost, merged: [...history.merged, marker.fingerprint] };
}

/**
 * Returns the function that finds what a snapshot of the database has lost. Call this before taking the
 * snapshot, which then has all that the journal knows of, unless the database has gone back.
 */
export async function prepareLossCheck(
  config: Config,
  warn: (message: string) => void,
): Promise<(snapshot: Database) => Promise<Loss | undefined>> {
  const location = journalLocation(config);
  if (location === undefined) return readLoss;
  try {
    const caKeyIds = caKeyIdsFor(config, new Map());
    const sources = await findSources(location, { caKeyIds, stamp: undefined });
    // Another node's journal says nothing about this database.
    const own = sources.filter(({ role }) => role !== 'related');
    const contents = await readSources(SCHEMA, own, []);
    const marker = own.length === 0 ? readMarker(config, caKeyIds, warn) : undefined;
    const lost = marker ? recordsIn(marker) : contents.lost;
    return (snapshot) => findLoss({ ...contents, lost }, snapshot);
  } catch (error) {
    warn(`cannot check the journal for lost data: ${errorMessage(error)}`);
    return readLoss;
  }
}

/** The header of the node's own journal, once that includes the history. */
export function headerFor(
  { owner }: Location,
  caKeyIds: readonly string[],
  history: Pick<History, 'sources' | 'merged' | 'lost'> | undefined,
): Header {
  const { sources = [], merged = [], lost = [] } = history ?? {};
  const own = sources.find(({ role }) => role === 'own')?.header;
  const earlier = sources.flatMap(({ header }) => header?.caKeyIds ?? []);
  const id = own?.id ?? randomBytes(8).toString('hex');
  return { id, owner, caKeyIds: [...new Set([...earlier, ...caKeyIds])], merged, lost };
}
