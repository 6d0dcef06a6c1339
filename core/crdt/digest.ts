// The digest is an incremental hash of all live records, independent of their order and dots. It is
// a sum of 128-bit record hashes (two halves, each modulo 2^64), so a write hashes only its record.
// Expiring records are summed by day of expiry and compared from a common day on, and tombstones
// are left out, so it does not matter which node collects garbage first.
// The record hash is truncated SHA-256 over the digest key and the canonical text, because the host
// has a native SHA-256 and the text is needed for storage anyway.
// It detects faults, not forgeries by a peer that holds the key.

import { wordAt } from '../lib/bytes.ts';
import { DAY_MS } from '../lib/time.ts';
import { fieldsText } from './canonical.ts';
import type { RecordKey, StoredRecord } from './record.ts';
import type { Schema } from './schema.ts';

/** Four 32-bit words: (low, high) of two 64-bit sums. */
export type Sum = readonly [number, number, number, number];

/** Four 32-bit words: a secret that all nodes of a cluster share. */
export type DigestKey = readonly [number, number, number, number];

export type KeyedHash = (text: string) => Sum;

type Sha256 = (text: string) => Uint8Array;

/** Sums by day of expiry, or -1 for no expiry. Days before `horizonDay` have been dropped. */
export interface Digest {
  readonly sums: ReadonlyMap<number, Sum>;
  readonly horizonDay: number;
}

/** A change to one record: a creation, an update or a removal. */
export interface Step {
  readonly before: StoredRecord | undefined;
  readonly after: StoredRecord | undefined;
}

export const EMPTY_DIGEST: Digest = { sums: new Map(), horizonDay: 0 };

/** Cached record hashes by fields object, with the record that each was computed for. */
const COUNTED = new WeakMap<StoredRecord['fields'], RecordKey & { hash: KeyedHash; sum: Sum }>();

const HASHES = new WeakMap<DigestKey, { readonly sha256: Sha256; readonly hash: KeyedHash }>();

/** A larger batch of changes is a bulk transfer, and its hashes are not cached. */
const MAX_KEPT = 64;

const NEVER = -1;
const ZERO: Sum = [0, 0, 0, 0];
const HEX = Array.from({ length: 256 }, (_, byte) => byte.toString(16).padStart(2, '0'));
const SUM = /^[0-9a-f]{32}$/;

/** The record hash function for a digest key. Memoized, so each key has one instance. */
export function keyedHash(key: DigestKey, sha256: Sha256): KeyedHash {
  const cached = HASHES.get(key);
  if (cached?.sha256 === sha256) return cached.hash;
  const prefix = `${sumText(key)}/`;
  const hash: KeyedHash = (text) => {
    const bytes = sha256(prefix + text);
    return [wordAt(bytes, 0), wordAt(bytes, 4), wordAt(bytes, 8), wordAt(bytes, 12)];
  };
  HASHES.set(key, { sha256, hash });
  return hash;
}

/** The digest after these changes. */
export function advance(
  schema: Schema,
  digest: Digest,
  hash: KeyedHash,
  steps: readonly Step[],
): Digest {
  const sums = new Map(digest.sums);
  const isKept = steps.length <= MAX_KEPT;
  for (const { before, after } of steps) {
    if (before !== undefined && isCounted(schema, digest, before)) {
      update(sums, dayOf(schema, before), subtract, contribution(before, hash, isKept));
    }
    if (after === undefined || !isCounted(schema, digest, after)) continue;
    update(sums, dayOf(schema, after), add, contribution(after, hash, isKept));
  }
  return { ...digest, sums };
}

/** Drops the sums of the days before `day`. The expiry watermark never goes back. */
export function forgetDays(digest: Digest, day: number): Digest {
  const gone = [...digest.sums.keys()].filter((of) => of !== NEVER && of < day);
  if (gone.length === 0) return digest;
  const sums = new Map(digest.sums);
  for (const of of gone) sums.delete(of);
  return { sums, horizonDay: Math.max(digest.horizonDay, Math.max(...gone) + 1) };
}

/** True if a record expires before the expiry watermark. */
export function isPastHorizon(schema: Schema, digest: Digest, record: StoredRecord): boolean {
  const day = dayOf(schema, record);
  return day !== NEVER && day < digest.horizonDay;
}

/** Caches the last digest text, which an idle cluster needs in every round. */
const TEXTS = new WeakMap<Digest['sums'], { readonly day: number; readonly text: string }>();

/** The digest of the records that do not expire before `day`, as 32 hexadecimal digits. */
export function digestFrom({ sums }: Digest, day: number): string {
  const cached = TEXTS.get(sums);
  if (cached?.day === day) return cached.text;
  let total = ZERO;
  for (const [of, sum] of sums) if (of === NEVER || of >= day) total = add(total, sum);
  const text = sumText(total);
  TEXTS.set(sums, { day, text });
  return text;
}

/** 32 hexadecimal digits. */
export function sumText(sum: Sum): string {
  return hex(sum[0]) + hex(sum[1]) + hex(sum[2]) + hex(sum[3]);
}

/** The inverse of `sumText`; undefined if the text is malformed. */
export function sumFromText(text: string): Sum | undefined {
  if (!isSumText(text)) return undefined;
  const word = (at: number): number => Number.parseInt(text.slice(at, at + 8), 16);
  return [word(0), word(8), word(16), word(24)];
}

function hex(word: number): string {
  const a = HEX[word >>> 24]!;
  const b = HEX[(word >>> 16) & 0xff]!;
  return a + b + HEX[(word >>> 8) & 0xff]! + HEX[word & 0xff]!;
}

export function isSumText(json: unknown): json is string {
  return typeof json === 'string' && SUM.test(json);
}

/** The day on which a record expires, or `NEVER`. */
function dayOf(schema: Schema, record: StoredRecord): number {
  const expiresMs = schema.expiresMsOf(record);
  return expiresMs === undefined ? NEVER : Math.max(0, Math.floor(expiresMs / DAY_MS));
}

export function isCounted(schema: Schema, digest: Digest, record: StoredRecord): boolean {
  return !schema.isTombstone(record) && !isPastHorizon(schema, digest, record);
}

/** A record's hash. It is cached because the record's next change has to subtract it. */
export function contribution(
  { kind, id, fields }: StoredRecord,
  hash: KeyedHash,
  isKept: boolean,
): Sum {
  const cached = COUNTED.get(fields);
  if (cached?.id === id && cached.kind === kind && cached.hash === hash) return cached.sum;
  const sum = hash(`${kind}/${id}/${fieldsText(fields)}`);
  if (isKept) COUNTED.set(fields, { kind, id, hash, sum });
  return sum;
}

function update(
  sums: Map<number, Sum>,
  day: number,
  operation: (a: Sum, b: Sum) => Sum,
  by: Sum,
): void {
  const sum = operation(sums.get(day) ?? ZERO, by);
  if (sum.every((word) => word === 0)) sums.delete(day);
  else sums.set(day, sum);
}

function add(a: Sum, b: Sum): Sum {
  const low0 = a[0] + b[0];
  const low1 = a[2] + b[2];
  const carry0 = low0 > 0xffffffff ? 1 : 0;
  const carry1 = low1 > 0xffffffff ? 1 : 0;
  return [low0 >>> 0, (a[1] + b[1] + carry0) >>> 0, low1 >>> 0, (a[3] + b[3] + carry1) >>> 0];
}

function subtract(a: Sum, b: Sum): Sum {
  const borrow0 = a[0] < b[0] ? 1 : 0;
  const borrow1 = a[2] < b[2] ? 1 : 0;
  return [
    (a[0] - b[0]) >>> 0,
    (a[1] - b[1] - borrow0) >>> 0,
    (a[2] - b[2]) >>> 0,
    (a[3] - b[3] - borrow1) >>> 0,
  ];
}
