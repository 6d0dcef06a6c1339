// The log as it lies in the database of each node: tiles, batches, where each certificate stands,
// the checkpoint that was signed last, and the node's votes. These are local records: kinds with a
// dot in their name, which no node of any version takes from another or tells another of.
// Invariant: rows of one place never change, but for tiles and the list of a tile's batches, which
// grow; rows of two logs lie side by side.

import type { Selection } from '../crdt/columns.ts';
import type { Record, RecordKey } from '../crdt/record.ts';
import { fromBase64, toBase64 } from '../lib/bytes.ts';
import type { Json } from '../lib/json.ts';
import { FORMAT } from './format.ts';

type Fields = Record['fields'];

/** Digits of a place: there are at most 2^48. */
const DIGITS = 15;

/** What stands at one place of the log. */
export interface LoggedEntry {
  /**
   * The certificate's serial number, as its record has it; empty: the entry stands for none. Of a Merkle
   * Tree certificate, whose serial number follows from the place, the name of its order (`orderName`).
   */
  readonly serial: string;
  readonly entry: Uint8Array;
}

/** The newest checkpoint that was signed here; the node has all tiles for it. */
export interface Checkpoint {
  readonly size: number;
  readonly note: string;
  /** By the clock of this node; older versions did not note it. */
  readonly atMs?: number;
}

export function tileKey(log: string, level: number, index: number): RecordKey {
  return { kind: 'log.tile', id: `${log}/${level}/${padded(index)}` };
}

export function tileFields(hashes: Uint8Array): Fields {
  return { hashes: toBase64(hashes) };
}

/** The hashes of a tile, one after the other: as many as the log has by now. */
export function tileHashes({ fields }: Pick<Record, 'fields'>): Uint8Array {
  return fromBase64(fields['hashes'] as string)!;
}

/** A batch, by its place: how many entries the log has before it. */
export function batchKey(log: string, place: number): RecordKey {
  return { kind: 'log.batch', id: `${log}/${padded(place)}` };
}

/** Some batches, beginning with the one at this place. */
export function batchesFrom(log: string, place: number, limit: number): Selection {
  // Whatever begins with the name of the log and a slash comes after that.
  const afterId = place === 0 ? `${log}/` : batchKey(log, place - 1).id;
  return { kind: 'log.batch', afterId, limit };
}

/** What these batches have of a tile of level 0, by place. Each ends with its tile at the latest. */
export function entriesOfTile(
  log: string,
  index: number,
  batches: readonly Pick<Record, 'id' | 'fields'>[],
): readonly LoggedEntry[] {
  const endId = batchKey(log, (index + 1) * FORMAT.tileWidth).id;
  const own = batches.filter(({ id }) => id.startsWith(`${log}/`) && id < endId);
  return own.flatMap(({ fields }) => (fields['entries'] as readonly string[]).map(readLogged));
}

/** An entry as batches have it. */
export function loggedText({ serial, entry }: LoggedEntry): string {
  return `${serial} ${toBase64(entry)}`;
}

export function readLogged(text: string): LoggedEntry {
  const space = text.indexOf(' ');
  return { serial: text.slice(0, space), entry: fromBase64(text.slice(space + 1))! };
}

/**
 * How an entry names the order that gets its certificate by it. Two sides of a partition may decide on
 * two CSRs, and then there are two entries: `decidedAt` is the stamp of the CSR.
 */
export function orderName(order: string, decidedAt: string): string {
  return `order:${order}:${decidedAt}`;
}

/** The id of that order; undefined for the name of a certificate. */
export function orderIn(name: string): string | undefined {
  return /^order:(.+):[^:]+$/.exec(name)?.[1];
}

/** The serial number of the certificate that an entry stands for; empty: it stands for none. */
export function serialOf({ serial }: Pick<LoggedEntry, 'serial'>, place: number): string {
  return serial.startsWith('order:') ? serialAt(place) : serial;
}

/** MTC, Certificate Format: the number of the log, which is 1, and the place in 48 bits. */
export function serialAt(place: number): string {
  return `0${(FORMAT.maxEntries + 1 + place).toString(16)}`;
}

/** Where a certificate stands, by its serial number, or by its order (`orderName`). */
export function placeKey(log: string, serial: string): RecordKey {
  return { kind: 'log.place', id: `${log}/${serial}` };
}

export function placeOf({ fields }: Pick<Record, 'fields'>): number {
  return fields['place'] as number;
}

/** What this node has voted, and what belongs to it: see `DurableVotes`. */
export function votesKey(log: string): RecordKey {
  return { kind: 'log.votes', id: log };
}

/** What this node knew of what the log lacks, and when: see walk.ts. */
export function knownKey(log: string): RecordKey {
  return { kind: 'log.known', id: log };
}

export function checkpointKey(log: string): RecordKey {
  return { kind: 'log.checkpoint', id: log };
}

export function checkpointOf({ fields }: Pick<Record, 'fields'>): Checkpoint {
  const { size, note, atMs } = fields as { readonly [field: string]: Json };
  const when = atMs === undefined ? {} : { atMs: atMs as number };
  return { size: size as number, note: note as string, ...when };
}

function padded(number: number): string {
  return number.toString().padStart(DIGITS, '0');
}
