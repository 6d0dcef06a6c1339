// The two messages of anti-entropy, with their wire encodings: a sync request (the requester's
// version vector and cursor) and a delta (a batch of records).
// Invariant: `decodeRequest` and `decodeDelta` validate the form of every field, so later code
// never sees a malformed value.

import type { Json } from '../lib/json.ts';
import { isSumText } from './digest.ts';
import type { Dot, Origin, RecordKey, StoredRecord } from './record.ts';
import { isKindName, type Schema } from './schema.ts';
import { count, flag, id as isId, type Shape } from './shape.ts';
import { type Cells, cellsFromJson, cellsToJson, isWidth } from './sketch.ts';
import {
  isOrigin,
  isSeq,
  sameVector,
  type VersionVector,
  vectorFromJson,
  vectorToJson,
} from './version-vector.ts';

/** Where a delta ended. The receiver sends it back unchanged. */
export interface Cursor {
  /** The sender's process. After a restart, only the checkpoint is valid. */
  readonly boot: string;
  /** The sender's generation: see ReplicaState. */
  readonly generation: number;
  /** For each origin, the sequence number up to which all records were sent. */
  readonly bulk: VersionVector;
  /** For each origin, the sequence number up to which all urgent records were sent. */
  readonly urgent: VersionVector;
  readonly checkpoint?: Checkpoint | undefined;
}

/** Where a transfer resumes if its cursor is no longer valid: see checkpoint.ts. */
export interface Checkpoint {
  /** The sender's origin and revision when it took the checkpoint. */
  readonly origin: Origin;
  readonly revision: number;
  /** The cursor's `bulk` at that time. */
  readonly sent: VersionVector;
  /** How many writes the sender had seen, for progress reports. */
  readonly total: number;
}

/** A position in key scan order. Null is the start, or the end if used as an upper bound. */
export type Position = RecordKey | null;

export interface SyncRequest {
  /** The requester's origin; null in the synthetic request from which a push is built. */
  readonly origin: Origin | null;
  readonly vector: VersionVector;
  readonly cursor: Cursor | null;
  /** Identifies the chain of deltas that the cursor belongs to; empty before the first. */
  readonly chain: string;
  /** Also requests the next range of a key scan. */
  readonly scan: { readonly after: Position } | null;
  /** The requester's expiry clock: see ReplicaState. */
  readonly clockMs: number;
  readonly repair?: RepairRequest | undefined;
}

/** Asks a peer to build a sketch, to send it, or to send the records that it named. */
export type RepairRequest =
  | { readonly kind: 'prepare' }
  | { readonly kind: 'compare'; readonly width: number }
  | { readonly kind: 'fetch'; readonly keys: readonly RecordKey[] };

export type RepairResponse =
  | { readonly kind: 'sketch'; readonly cells: Cells }
  /** The delta's records include the sender's versions of the first `count` keys. */
  | { readonly kind: 'fetched'; readonly count: number };

/** All deletable records that the sender holds between two positions, at one instant. */
export interface KeyScan {
  readonly after: Position;
  /** The last key of the range; null if the range extends to the end. */
  readonly through: Position;
  readonly vector: VersionVector;
  readonly records: readonly StoredRecord[];
}

export interface Delta {
  /** The requester's vector, which this delta is relative to. */
  readonly base: VersionVector;
  /** The chain ID from the request. */
  readonly chain: string;
  /** The cursor at which this delta starts; null for the first of a chain. */
  readonly since: Cursor | null;
  /** The requester's last write that the sender has seen. It reveals lost writes. */
  readonly known: Dot | null;
  readonly records: readonly StoredRecord[];
  /** The dots up to which the sender has purged tombstones. */
  readonly gcWatermark: VersionVector;
  /** Where this delta ends. Set if more follows, or if the receiver needs a key scan first. */
  readonly next: Cursor | null;
  /** Set on the last delta: nothing was left to send at the instant of this vector. */
  readonly complete: {
    readonly vector: VersionVector;
    /**
     * Covers the records that expire on `day` or later, none of which the sender has dropped. The
     * sum is null if the sender has no digest, is pruning, or holds records beyond its vector.
     */
    readonly digest: { readonly day: number; readonly sum: string | null };
  } | null;
  readonly scan: KeyScan | null;
  /** The sender's expiry clock: see ReplicaState. */
  readonly clockMs: number;
  readonly isEstablished: boolean;
  readonly repair?: RepairResponse | undefined;
}

/** Encodes version vectors for one peer, in full or as diffs against a shared base. */
export interface VectorEncoder {
  readonly encode: (vector: VersionVector) => Json;
  /** Hashes of the cached vectors that a response may use as bases. */
  readonly knows: readonly string[];
}

/** Decodes the version vectors of one peer. */
export interface VectorDecoder {
  /** Undefined if the vector is malformed or its base is unknown. */
  readonly decode: (json: unknown) => VersionVector | undefined;
  /** Notes that the peer has cached the vectors with these hashes. */
  readonly mention: (names: readonly string[]) => void;
}

/** The default codec, which always sends whole vectors. */
const IN_FULL: VectorEncoder & VectorDecoder = {
  encode: vectorToJson,
  knows: [],
  decode: vectorFromJson,
  mention: () => {},
};

/** The most vector hashes in one request. */
const MAX_NAMES = 32;

/** The most records in a delta, whatever the sender's own limits are. */
export const MAX_DELTA_RECORDS = 10_000;

export function encodeRequest(
  request: SyncRequest,
  { encode, knows }: VectorEncoder = IN_FULL,
): Json {
  return {
    origin: request.origin,
    vector: encode(request.vector),
    knows,
    chain: request.chain,
    cursor: cursorToJson(request.cursor, encode),
    listing: request.scan && { after: positionToJson(request.scan.after) },
    clockMs: request.clockMs,
    ...(request.repair && { repair: repairToJson(request.repair) }),
  };
}

export function encodeDelta(
  delta: Delta,
  { encode }: Pick<VectorEncoder, 'encode'> = IN_FULL,
): Json {
  const { complete, scan: listing } = delta;
  return {
    base: encode(delta.base),
    chain: delta.chain,
    since: cursorToJson(delta.since, encode),
    known: delta.known && [delta.known.origin, delta.known.seq],
    records: delta.records.map(recordToJson),
    floor: encode(delta.gcWatermark),
    next: cursorToJson(delta.next, encode),
    complete: complete && {
      vector: encode(complete.vector),
      digest: { day: complete.digest.day, sum: complete.digest.sum },
    },
    listing: listing && {
      after: positionToJson(listing.after),
      through: positionToJson(listing.through),
      vector: encode(listing.vector),
      records: listing.records.map(recordToJson),
    },
    clockMs: delta.clockMs,
    isEstablished: delta.isEstablished,
    ...(delta.repair && { repair: repairToJson(delta.repair) }),
  };
}

/** Decodes a peer's sync request; undefined if it is malformed. */
export function decodeRequest(
  json: unknown,
  decoder: VectorDecoder = IN_FULL,
): SyncRequest | undefined {
  return attempt(() => {
    const request = readMembers(json);
    decoder.mention(read(request['knows'], isNames));
    return {
      origin: nullOr(request['origin'], (origin) => read(origin, isOrigin)),
      vector: must(decoder.decode(request['vector'])),
      cursor: readCursor(request['cursor'], decoder),
      chain: read(request['chain'], isShort),
      scan: nullOr(request['listing'], (listing) => ({
        after: readPosition(readMembers(listing)['after']),
      })),
      clockMs: read(request['clockMs'], count),
      ...('repair' in request && { repair: readRepairRequest(request['repair']) }),
    };
  });
}

/** Decodes a peer's delta; undefined if any part of it is malformed. */
export function decodeDelta(
  schema: Schema,
  json: unknown,
  decoder: VectorDecoder = IN_FULL,
): Delta | undefined {
  return attempt(() => {
    const delta = readMembers(json);
    return {
      base: must(decoder.decode(delta['base'])),
      chain: read(delta['chain'], isShort),
      since: readCursor(delta['since'], decoder),
      known: nullOr(delta['known'], readDot),
      records: readRecords(schema, delta['records']),
      gcWatermark: must(decoder.decode(delta['floor'])),
      next: readCursor(delta['next'], decoder),
      complete: nullOr(delta['complete'], (complete) => readComplete(complete, decoder)),
      scan: nullOr(delta['listing'], (listing) => readKeyScan(schema, listing, decoder)),
      clockMs: read(delta['clockMs'], count),
      isEstablished: read(delta['isEstablished'], flag),
      ...('repair' in delta && { repair: readRepairResponse(delta['repair']) }),
    };
  });
}

/** `[kind, id, origin, seq, fields]`. */
export function recordToJson(record: StoredRecord): Json {
  return [record.kind, record.id, record.dot.origin, record.dot.seq, record.fields];
}

/** Aborts decoding. It never leaves this file. */
class Malformed extends Error {}

function attempt<T>(decode: () => T): T | undefined {
  try {
    return decode();
  } catch (error) {
    if (error instanceof Malformed) return undefined;
    throw error;
  }
}

function must<T>(value: T | undefined): T {
  if (value === undefined) throw new Malformed();
  return value;
}

function nullOr<T>(json: unknown, decode: (json: unknown) => T): T | null {
  return json === null ? null : decode(json);
}

/** A missing member fails when it is read. Unknown ones, from a newer node, are ignored. */
function readMembers(json: unknown): { readonly [name: string]: unknown } {
  if (typeof json !== 'object' || json === null) throw new Malformed();
  return json as { readonly [name: string]: unknown };
}

function read<T>(json: unknown, isValid: Shape<T>): T {
  if (!isValid(json)) throw new Malformed();
  return json;
}

function isShort(json: unknown): json is string {
  return typeof json === 'string' && json.length <= 80 && json.isWellFormed();
}

function isNames(json: unknown): json is readonly string[] {
  return Array.isArray(json) && json.length <= MAX_NAMES && json.every(isShort);
}

/** A sum of sequence numbers, which need not be a safe integer. */
function isTotal(json: unknown): json is number {
  return Number.isInteger(json) && (json as number) >= 0;
}

function readCursor(json: unknown, { decode }: VectorDecoder): Cursor | null {
  return nullOr(json, (value) => {
    const { boot, generation, bulk, urgent, checkpoint } = readMembers(value);
    if (!Number.isSafeInteger(generation)) throw new Malformed();
    return {
      boot: read(boot, isShort),
      generation: generation as number,
      bulk: must(decode(bulk)),
      urgent: must(decode(urgent)),
      ...(checkpoint !== undefined && { checkpoint: readCheckpoint(checkpoint, decode) }),
    };
  });
}

function readCheckpoint(json: unknown, decode: VectorDecoder['decode']): Checkpoint {
  const { origin, revision, sent, total } = readMembers(json);
  if (!isTotal(revision) || !isTotal(total)) throw new Malformed();
  return { origin: read(origin, isOrigin), revision, sent: must(decode(sent)), total };
}

/** The inverse of `cursorToJson`; undefined for anything but a cursor. */
export function cursorFromJson(json: unknown): Cursor | undefined {
  return attempt(() => readCursor(json, IN_FULL)) ?? undefined;
}

function readPosition(json: unknown): Position {
  return nullOr(json, (value) => {
    const { kind, id } = readMembers(value);
    if (!isKindName(kind) || !isId(id)) throw new Malformed();
    return { kind, id };
  });
}

function readDot(json: unknown): Dot {
  if (!Array.isArray(json) || json.length !== 2 || !isSeq(json[1])) throw new Malformed();
  return { origin: read(json[0], isOrigin), seq: json[1] };
}

function readRecords(schema: Schema, json: unknown): readonly StoredRecord[] {
  if (!Array.isArray(json) || json.length > MAX_DELTA_RECORDS) throw new Malformed();
  return json.map((record) => readRecord(schema, record));
}

function readRecord(schema: Schema, json: unknown): StoredRecord {
  if (!Array.isArray(json) || json.length !== 5) throw new Malformed();
  const [kind, id, origin, seq, fields] = json as readonly unknown[];
  if (schema.malformed(kind, id, fields) !== undefined) throw new Malformed();
  return {
    kind: kind as string,
    id: id as string,
    fields: fields as StoredRecord['fields'],
    dot: readDot([origin, seq]),
  };
}

function readComplete(json: unknown, { decode }: VectorDecoder): NonNullable<Delta['complete']> {
  const { vector, digest } = readMembers(json);
  const { day, sum } = readMembers(digest);
  return {
    vector: must(decode(vector)),
    digest: { day: read(day, count), sum: sum === null ? null : read(sum, isSumText) },
  };
}

function readKeyScan(schema: Schema, json: unknown, { decode }: VectorDecoder): KeyScan {
  const listing = readMembers(json);
  return {
    after: readPosition(listing['after']),
    through: readPosition(listing['through']),
    vector: must(decode(listing['vector'])),
    records: readRecords(schema, listing['records']),
  };
}

function readRepairRequest(json: unknown): RepairRequest {
  const { kind, width, keys } = readMembers(json);
  if (kind === 'prepare') return { kind };
  if (kind === 'compare' && isWidth(width)) return { kind, width };
  if (kind !== 'fetch' || !Array.isArray(keys)) throw new Malformed();
  if (keys.length === 0 || keys.length > MAX_DELTA_RECORDS) throw new Malformed();
  return { kind, keys: keys.map((key) => must(readPosition(key) ?? undefined)) };
}

function readRepairResponse(json: unknown): RepairResponse {
  const { kind, cells, count: fetched } = readMembers(json);
  if (kind === 'sketch') return { kind, cells: must(cellsFromJson(cells)) };
  if (kind !== 'fetched' || fetched === 0) throw new Malformed();
  return { kind, count: read(fetched, count) };
}

function repairToJson(repair: RepairRequest | RepairResponse): Json {
  if (repair.kind === 'sketch') return { ...repair, cells: cellsToJson(repair.cells) };
  return repair.kind === 'fetch' ? { ...repair, keys: repair.keys.map(positionToJson) } : repair;
}

export function sameCursor(a: Cursor, b: Cursor): boolean {
  const isOfOne = a.boot === b.boot && a.generation === b.generation;
  return isOfOne && sameVector(a.bulk, b.bulk) && sameVector(a.urgent, b.urgent);
}

export function cursorToJson(cursor: Cursor | null, encode = IN_FULL.encode): Json {
  const checkpoint = cursor?.checkpoint;
  return (
    cursor && {
      boot: cursor.boot,
      generation: cursor.generation,
      bulk: encode(cursor.bulk),
      urgent: encode(cursor.urgent),
      ...(checkpoint && { checkpoint: { ...checkpoint, sent: encode(checkpoint.sent) } }),
    }
  );
}

function positionToJson(position: Position): Json {
  return position && { kind: position.kind, id: position.id };
}
