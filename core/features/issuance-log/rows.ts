// The log's rows in each node's database: tiles, batches, each certificate's index, the latest
// signed checkpoint, and the node's votes. They are local records (kinds with a dot in their name),
// which no version replicates.
// Invariant: the rows for an index never change, except that tiles and a tile's list of batches
// grow. The rows of different logs coexist.

import type { Selection } from '../../crdt/columns.ts';
import type { RecordKey, StoredRecord } from '../../crdt/record.ts';
import { fromBase64, toBase64 } from '../../lib/bytes.ts';
import type { Json } from '../../lib/json.ts';
import { FORMAT } from './format.ts';

type Fields = StoredRecord['fields'];

/** The digits in an index, which is at most 2^48. */
const DIGITS = 15;

/** The contents of the log at one index. */
export interface LoggedEntry {
  /**
   * The certificate's serial number, or empty for a null entry. For a Merkle Tree Certificate,
   * whose serial is derived from the index, this is the name of its order (`orderName`).
   */
  readonly serial: string;
  readonly entry: Uint8Array;
}

/** The newest checkpoint that was signed here; the node has all tiles for it. */
export interface Checkpoint {
  readonly size: number;
  readonly note: string;
  /** By this node's clock. Older versions did not store it. */
  readonly atMs?: number;
}

export function tileKey(log: string, level: number, index: number): RecordKey {
  return { kind: 'log.tile', id: `${log}/${level}/${padded(index)}` };
}

export function tileFields(hashes: Uint8Array): Fields {
  return { hashes: toBase64(hashes) };
}

/** The hashes that a tile has so far, concatenated. */
export function tileHashes({ fields }: Pick<StoredRecord, 'fields'>): Uint8Array {
  return fromBase64(fields['hashes'] as string)!;
}

/** A batch is keyed by the index of its first entry. */
export function batchKey(log: string, index: number): RecordKey {
  return { kind: 'log.batch', id: `${log}/${padded(index)}` };
}

/** Selects up to `limit` batches, starting with the one at this index. */
export function batchesFrom(log: string, index: number, limit: number): Selection {
  // All of this log's ids sort after its name and a slash.
  const afterId = index === 0 ? `${log}/` : batchKey(log, index - 1).id;
  return { kind: 'log.batch', afterId, limit };
}

/** The entries of a level 0 tile in these batches, in order. No batch spans two tiles. */
export function entriesOfTile(
  log: string,
  index: number,
  batches: readonly Pick<StoredRecord, 'id' | 'fields'>[],
): readonly LoggedEntry[] {
  const endId = batchKey(log, (index + 1) * FORMAT.tileWidth).id;
  const own = batches.filter(({ id }) => id.startsWith(`${log}/`) && id < endId);
  return own.flatMap(({ fields }) => (fields['entries'] as readonly string[]).map(readLogged));
}

/** An entry as it is stored in a batch. */
export function loggedText({ serial, entry }: LoggedEntry): string {
  return `${serial} ${toBase64(entry)}`;
}

export function readLogged(text: string): LoggedEntry {
  const space = text.indexOf(' ');
  return { serial: text.slice(0, space), entry: fromBase64(text.slice(space + 1))! };
}

/**
 * The name of an MTC order's entry. Each side of a partition may accept a different CSR, which
 * gives two entries, so the name includes the CSR's timestamp.
 */
export function orderName(order: string, decidedAt: string): string {
  return `order:${order}:${decidedAt}`;
}

/** The order id in such a name; undefined for a certificate's serial. */
export function parseOrderName(name: string): string | undefined {
  return /^order:(.+):[^:]+$/.exec(name)?.[1];
}

/** The serial number of an entry's certificate; empty for a null entry. */
export function serialOf({ serial }: Pick<LoggedEntry, 'serial'>, index: number): string {
  return serial.startsWith('order:') ? serialAt(index) : serial;
}

/** MTC, Certificate Format: the log number, which is 1, followed by the 48-bit index. */
export function serialAt(index: number): string {
  return `0${(FORMAT.maxEntries + 1 + index).toString(16)}`;
}

/** The row with a certificate's index, keyed by its serial number or its `orderName`. */
export function indexKey(log: string, serial: string): RecordKey {
  return { kind: 'log.place', id: `${log}/${serial}` };
}

export function readIndex({ fields }: Pick<StoredRecord, 'fields'>): number {
  return fields['place'] as number;
}

/** This node's acceptor state: see `DurableVotes`. */
export function votesKey(log: string): RecordKey {
  return { kind: 'log.votes', id: log };
}

/** The saved backlog: see scan.ts. */
export function knownKey(log: string): RecordKey {
  return { kind: 'log.known', id: log };
}

export function checkpointKey(log: string): RecordKey {
  return { kind: 'log.checkpoint', id: log };
}

export function checkpointOf({ fields }: Pick<StoredRecord, 'fields'>): Checkpoint {
  const { size, note, atMs } = fields as { readonly [field: string]: Json };
  const when = atMs === undefined ? {} : { atMs: atMs as number };
  return { size: size as number, note: note as string, ...when };
}

function padded(number: number): string {
  return number.toString().padStart(DIGITS, '0');
}
