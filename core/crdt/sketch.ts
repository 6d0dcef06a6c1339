// A sketch reveals which records differ between two replicas, at a size that depends only on how
// many do. It is an invertible Bloom lookup table. Each record is XORed into three cells, as an
// entry of its key, its hash and a checksum. When two sketches are XORed, equal records cancel out.
// A cell with one entry left names a record, and removing that entry uncovers others.
// Invariant: a sketch covers the same records as the digest that its node compares with peers.

import { fromHex, fromUtf8, toHex, toUtf8 } from '../lib/bytes.ts';
import { LIMITS } from '../lib/limits.ts';
import { contribution, type Digest, isCounted, type KeyedHash, type Step } from './digest.ts';
import { keyText, type RecordKey, type StoredRecord } from './record.ts';
import { isKindName, type Schema } from './schema.ts';
import { id as isId } from './shape.ts';

/** Three interleaved tables. Their width is a power of two, so they can be folded. */
export type Cells = readonly bigint[];

export interface Sketch {
  /** The digest whose expiry watermark decides which records are covered. */
  readonly scope: Digest;
  readonly cells: Cells;
}

const TABLES = 3;
/** The longest entry, in hexadecimal digits, has a kind of 40 characters and an ID of 200. */
const CELL = /^[0-9a-f]{1,506}$/;

export function emptySketch(scope: Digest): Sketch {
  return { scope, cells: emptyCells(LIMITS.sketchWidth) };
}

export function sketchAfter(
  schema: Schema,
  sketch: Sketch | null,
  hash: KeyedHash,
  steps: readonly Step[],
): Sketch | null {
  if (sketch === null) return null;
  const cells = sketch.cells.slice();
  for (const record of steps.flatMap(({ before, after }) => [before, after])) {
    if (record === undefined || !isCounted(schema, sketch.scope, record)) continue;
    const { entry, indexes } = locate(identify(record, hash), cells, hash);
    for (const index of indexes) cells[index]! ^= entry;
  }
  return { ...sketch, cells };
}

/** The cells of a narrower sketch of the same records. */
export function fold(cells: Cells, width: number): bigint[] {
  const folded = emptyCells(width);
  for (const [index, cell] of cells.entries())
    if (cell !== 0n) folded[index % folded.length]! ^= cell;
  return folded;
}

/** The records that differ. Undefined if there are too many: over about twice a table's width. */
export function differingKeys(
  ours: Cells,
  theirs: Cells,
  hash: KeyedHash,
): readonly RecordKey[] | undefined {
  const cells = fold(ours, theirs.length / TABLES).map((cell, index) => cell ^ theirs[index]!);
  const keys = new Map<string, RecordKey>();
  const pending = [...cells.keys()];
  // Each entry empties a cell that then stays empty, unless the peer's sketch is inconsistent.
  for (let found = 0; pending.length > 0 && found < cells.length;) {
    const cell = cells[pending.pop()!]!;
    if (cell === 0n) continue;
    const identity = cell >> 32n;
    const { entry, indexes } = locate(identity, cells, hash);
    const key = entry === cell ? readKey(identity) : undefined;
    if (key === undefined) continue;
    found++;
    keys.set(keyText(key), key);
    for (const index of indexes) cells[index]! ^= entry;
    pending.push(...indexes);
  }
  return cells.every((cell) => cell === 0n) ? [...keys.values()] : undefined;
}

export function isWidth(value: unknown): value is number {
  return Number.isInteger(value) && Number(value) > 0 && LIMITS.sketchWidth % Number(value) === 0;
}

export function cellsToJson(cells: Cells): readonly string[] {
  return cells.map((cell) => cell.toString(16));
}

/** Decodes a peer's cells; undefined if they are malformed. */
export function cellsFromJson(json: unknown): Cells | undefined {
  if (!Array.isArray(json) || !isWidth(json.length / TABLES)) return undefined;
  const isValid = json.every((cell) => typeof cell === 'string' && CELL.test(cell));
  return isValid ? json.map((cell) => BigInt(`0x${cell}`)) : undefined;
}

function emptyCells(width: number): bigint[] {
  return new Array<bigint>(TABLES * width).fill(0n);
}

/** Identifies a version of a record: its key, followed by 64 bits of its hash. */
function identify(record: StoredRecord, hash: KeyedHash): bigint {
  const [high, low] = contribution(record, hash, false);
  const key = BigInt(`0x${toHex(toUtf8(keyText(record)))}`);
  return (key << 64n) | (BigInt(high) << 32n) | BigInt(low);
}

function readKey(identity: bigint): RecordKey | undefined {
  const bytes = fromHex((identity >> 64n).toString(16));
  const [, kind, id] = /^([^/]*)\/(.*)$/.exec((bytes && fromUtf8(bytes)) ?? '') ?? [];
  return isKindName(kind) && isId(id) ? { kind, id } : undefined;
}

/** Appends a checksum of 32 bits, and picks one cell in each table. */
function locate(
  identity: bigint,
  { length }: Cells,
  hash: KeyedHash,
): { readonly entry: bigint; readonly indexes: readonly number[] } {
  const [checksum, ...words] = hash(identity.toString(16));
  const indexes = words.map((word, table) => (TABLES * word + table) % length);
  return { entry: (identity << 32n) | BigInt(checksum), indexes };
}
