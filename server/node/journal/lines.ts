// The format of a journal file: a header, then entries and stamps in the order of their commits. Each
// line is the CRC-32 of a JSON array, a space, and that array.
// Invariant: lines are independent, so damage costs only the lines that it touches.

import { crc32 } from 'node:zlib';
import type { Draft } from '../../../core/crdt/record.ts';
import {
  count,
  flag,
  object,
  optional,
  type Shape,
  string,
  type TypeOf,
  time,
} from '../../../core/crdt/shape.ts';
import { type VersionVector, vectorToJson } from '../../../core/crdt/version-vector.ts';
import { parseJson } from '../../../core/lib/json.ts';
import type { Ancestry, Version } from '../../../core/runtime/journal-ancestry.ts';
import type { Milestone } from '../../../core/runtime/journal-timeline.ts';

/** Record kinds contain no period, so these cannot be mistaken for entries. */
export const HEADER = 'journal.header';
export const STAMP = 'journal.stamp';

const isOwner = object({ host: string, config: string, address: string, database: string });

/** Something that an earlier release has reported as lost, and that a replay cannot bring back. */
export const isLostRecord = object({
  kind: string,
  id: string,
  text: string,
  untilMs: optional(time),
});
export type LostRecord = TypeOf<typeof isLostRecord>;

export const isHeader = object({
  /** Random. The database's stamp names it. */
  id: string,
  owner: isOwner,
  /** The CAs that it was written for. It says nothing about a CA that shares no key with them. */
  caKeyIds: unboundedList(string),
  /** These four are its `Ancestry`. */
  merged: unboundedList(string),
  missing: optional(unboundedList(string)),
  held: optional(unboundedList(string)),
  dismissed: optional(unboundedList(string)),
  lost: unboundedList(isLostRecord),
});
export type Header = TypeOf<typeof isHeader> & Ancestry;

export const isVersion = object({ journal: string, boot: string, count });

/** A point in a database's history. The database and the journal each hold the latest one. */
export const isStamp = object({
  journal: string,
  /** The boot of the core that wrote it. A copy of a database repeats counts, but not with this. */
  boot: string,
  count,
  /** The database had all of the node's writes up to this time. */
  atMs: time,
  /** If this stamp is not meant for the journal, the last one that was. */
  journaled: optional(isVersion),
  /** The last stamp that the journal had saved by then. A journal without it has gone back. */
  saved: optional(object({ journal: string, boot: string, count, atMs: time })),
  /** False in the stamp with which a node stops. */
  isRunning: optional(flag),
});
export type Stamp = TypeOf<typeof isStamp>;

const CHECKSUM_LENGTH = 8;
const JOURNAL_LINE = Buffer.from('["journal.');

export function headerLine(header: Header): string {
  return lineOf([HEADER, header]);
}

export function entryLine({ kind, id, fields }: Draft): string {
  return lineOf([kind, id, fields]);
}

/**
 * `written` has the dots of the data that was committed since the last stamp. `isComplete` is false
 * while the journal may lack withdrawals that the database has.
 */
export function stampLine(stamp: Stamp, written: VersionVector, isComplete: boolean): string {
  return lineOf([STAMP, stamp, vectorToJson(written), isComplete]);
}

/** The version of its journal that a database with this stamp belongs to. */
export function versionOf({ journal, boot, count, journaled }: Stamp): Version {
  return journaled?.journal === journal ? journaled : { journal, boot, count };
}

export function milestoneOf(stamp: Stamp, written: VersionVector): Milestone {
  const { journal, boot, count, atMs } = stamp;
  return { journal, boot, count, atMs, written };
}

export function stampText(stamp: Stamp | undefined): string {
  return stamp === undefined ? 'none' : `${stamp.boot}/${stamp.count}`;
}

/** Whether a database with the first stamp has everything up to the second. */
export function hasReached(stamp: Stamp | undefined, other: Stamp | undefined): boolean {
  return stamp !== undefined && stamp.boot === other?.boot && stamp.count >= other.count;
}

export function isOfSameCa(caKeyIds: readonly string[], others: readonly string[]): boolean {
  return caKeyIds.some((id) => others.includes(id));
}

/** The JSON of a line without its line break; undefined if the line is damaged. */
export function verifyLine(line: Buffer): Buffer | undefined {
  const json = line.subarray(CHECKSUM_LENGTH + 1);
  const isIntact =
    json.length > 0 && line.toString('latin1', 0, CHECKSUM_LENGTH) === checksum(json);
  return isIntact ? json : undefined;
}

/** Tells without parsing, so that a start need not parse any entry. */
export function isEntry(json: Buffer): boolean {
  return !JOURNAL_LINE.equals(json.subarray(0, JOURNAL_LINE.length));
}

export function parseLine(json: Buffer): readonly unknown[] {
  const parsed = parseJson(json.toString());
  return Array.isArray(parsed) ? parsed : [];
}

/** The `list` of a record's fields has a limit on its length. */
export function unboundedList<T>(shape: Shape<T>): Shape<readonly T[]> {
  return (value): value is T[] => Array.isArray(value) && value.every(shape);
}

function lineOf(parts: readonly unknown[]): string {
  const json = JSON.stringify(parts);
  return `${checksum(json)} ${json}\n`;
}

function checksum(json: string | Buffer): string {
  return crc32(json).toString(16).padStart(CHECKSUM_LENGTH, '0');
}
