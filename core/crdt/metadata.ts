// Stores the durable part of a replica as key-value metadata, and restores it after a restart.
// Invariant: a state change commits together with its records, or the vector would cover records
// that are missing. The same goes for the cursors that a new node stores to resume its download.

import { parseJson } from '../lib/json.ts';
import { compareText } from './canonical.ts';
import { revisionOf } from './checkpoint.ts';
import { cursorFromJson, cursorToJson } from './delta.ts';
import { type Sum, sumFromText, sumText } from './digest.ts';
import { EMPTY_MANIFEST, type Entry, entryFromText, entryText, type Manifest } from './manifest.ts';
import type { Origin } from './record.ts';
import { emptyReplica, type Pull, type ReplicaState } from './replica.ts';
import type { Schema } from './schema.ts';
import { differences, EMPTY_VECTOR, isOrigin, isSeq } from './version-vector.ts';

/** Values by key; null removes a key. */
export type Metadata = ReadonlyMap<string, string | null>;

/** Marks the stored digest as unknown, so that the next scrub replaces it without comparing. */
export const NO_DIGEST: Metadata = new Map([['replica/uncounted', '1']]);

const NO_METADATA: Metadata = new Map();
/** The vectors of a replica, by their stored names. */
const VECTORS = [
  ['seen', 'seen'],
  ['floor', 'gcWatermark'],
  ['ahead', 'ahead'],
] as const;
const MANIFEST = 'manifest/';
const CURSOR = 'cursor/';
const SINGLE_NODE = 'single-node-origin';
const NO_PULLS: ReplicaState['pulls'] = new Map();

/** The metadata that differs between two states. `before` is undefined for the first state. */
export function changedMetadata(before: ReplicaState | undefined, after: ReplicaState): Metadata {
  // Hot path: most inputs only read.
  if (before === after) return NO_METADATA;
  const metadata = new Map<string, string | null>();
  const note = <T extends string | number>(name: string, old: T | undefined, now: T): void => {
    if (old !== now) metadata.set(`replica/${name}`, String(now));
  };
  const noteFlag = (name: string, old: boolean, now: boolean): void => {
    if (old !== now) metadata.set(`replica/${name}`, now ? '1' : null);
  };
  note('origin', before?.origin, after.origin);
  note('seq', before?.seq, after.seq);
  note('peer-day', before?.peerDay, after.peerDay);
  note('horizon', before?.digest.horizonDay, after.digest.horizonDay);
  noteFlag('uncounted', before?.hasDigest === false, !after.hasDigest);
  noteFlag('established', before?.isEstablished === true, after.isEstablished);
  if (before?.singleNodeOrigin !== after.singleNodeOrigin)
    metadata.set(SINGLE_NODE, after.singleNodeOrigin ?? null);
  for (const [name, member] of VECTORS) {
    const old = before?.[member];
    if (old === after[member]) continue;
    const changes = differences(after[member], old ?? EMPTY_VECTOR, Number.POSITIVE_INFINITY)!;
    for (const [origin, seq] of changes) {
      metadata.set(`replica/${name}/${origin}`, seq === 0 ? null : seq.toString());
    }
  }
  noteManifest(metadata, before?.manifest ?? EMPTY_MANIFEST, after.manifest);
  noteCursors(metadata, storedPulls(before), storedPulls(after));
  const oldSums = before?.digest.sums;
  if (oldSums === after.digest.sums) return metadata;
  for (const [day, sum] of after.digest.sums) {
    const old = oldSums?.get(day);
    if (old !== sum) note(`digest/${day}`, old && sumText(old), sumText(sum));
  }
  for (const day of oldSums?.keys() ?? []) {
    if (!after.digest.sums.has(day)) metadata.set(`replica/digest/${day}`, null);
  }
  return metadata;
}

function storedPulls(state: ReplicaState | undefined): ReplicaState['pulls'] {
  return state === undefined || state.isEstablished ? NO_PULLS : state.pulls;
}

function noteCursors(
  metadata: Map<string, string | null>,
  before: ReplicaState['pulls'],
  after: ReplicaState['pulls'],
): void {
  if (before === after) return;
  for (const peer of new Set([...before.keys(), ...after.keys()])) {
    const cursor = after.get(peer)?.cursor ?? null;
    if (cursor === (before.get(peer)?.cursor ?? null)) continue;
    metadata.set(CURSOR + peer, cursor && JSON.stringify(cursorToJson(cursor)));
  }
}

/** The transfers to resume. Key scans start over, and so does a transfer with a malformed cursor. */
function loadPulls(metadata: ReadonlyMap<string, string>, boot: string): ReplicaState['pulls'] {
  const pulls = new Map<string, Pull>();
  for (const [name, text] of metadata) {
    const cursor = name.startsWith(CURSOR) && cursorFromJson(parseJson(text));
    if (!cursor) continue;
    const pull = { cursor, chain: `${boot}.0`, everything: false, scan: null };
    pulls.set(name.slice(CURSOR.length), pull);
  }
  return pulls;
}

function noteManifest(
  metadata: Map<string, string | null>,
  before: Manifest,
  after: Manifest,
): void {
  if (before === after) return;
  for (const [key, entry] of after) {
    const old = before.get(key);
    if (old === entry) continue;
    const text = entryText(entry);
    if (old === undefined || entryText(old) !== text) metadata.set(MANIFEST + key, text);
  }
  for (const key of before.keys()) if (!after.has(key)) metadata.set(MANIFEST + key, null);
}

/** Whether the node has served from this database, or has copied the data of a peer that has. */
export function isEstablishedIn(metadata: ReadonlyMap<string, string | null>): boolean {
  return metadata.get('replica/established') === '1';
}

/**
 * Restores a replica from a database's metadata. Returns undefined if there is none, and the
 * offending key as `broken` if it is malformed.
 */
export function replicaFrom(
  schema: Schema,
  metadata: ReadonlyMap<string, string>,
  boot: string,
): ReplicaState | undefined | { readonly broken: string } {
  const origin = metadata.get('replica/origin');
  if (origin === undefined) return undefined;
  if (!isOrigin(origin)) return { broken: 'replica/origin' };
  const vectors = { seen: new Map(), gcWatermark: new Map(), ahead: new Map() } as const;
  const numbers = { seq: 0, horizon: 0, 'peer-day': 0 };
  const sums = new Map<number, Sum>();
  const manifest = new Map<string, Entry>();
  for (const [name, text] of [...metadata].sort(([a], [b]) => compareText(a, b))) {
    if (name.startsWith(MANIFEST)) {
      const key = name.slice(MANIFEST.length);
      const entry = entryFromText(schema, key, text);
      if (entry === undefined) return { broken: name };
      manifest.set(key, entry);
    }
    if (!name.startsWith('replica/') || name === 'replica/origin') continue;
    if (name === 'replica/uncounted' || name === 'replica/established') {
      if (text === '1') continue;
      return { broken: name };
    }
    if (!take(name.slice('replica/'.length), text, vectors, numbers, sums)) return { broken: name };
  }
  const digest = { sums, horizonDay: numbers.horizon };
  const { seq, 'peer-day': peerDay } = numbers;
  const isCounted = !metadata.has('replica/uncounted');
  const isEstablished = isEstablishedIn(metadata);
  const flags = { hasDigest: isCounted, isEstablished };
  const singleNodeOrigin = metadata.get(SINGLE_NODE);
  const state = {
    ...emptyReplica(schema, origin, boot),
    ...vectors,
    ...flags,
    ...(singleNodeOrigin !== undefined && { singleNodeOrigin }),
    seq,
    manifest,
    digest,
    peerDay,
    pulls: isEstablished ? NO_PULLS : loadPulls(metadata, boot),
  };
  // Single-node mode keeps the origin, so a backup that ran in it may have repeated revisions.
  if (!isCounted || singleNodeOrigin === origin) return state;
  return { ...state, loaded: { origin, revision: revisionOf(state) } };
}

function take(
  name: string,
  text: string,
  vectors: { readonly [name in (typeof VECTORS)[number][1]]: Map<Origin, number> },
  numbers: { seq: number; horizon: number; 'peer-day': number },
  sums: Map<number, Sum>,
): boolean {
  const number = Number(text);
  if (name === 'seq' || name === 'horizon' || name === 'peer-day') {
    numbers[name] = number;
    return Number.isSafeInteger(number) && number >= 0;
  }
  const slash = name.indexOf('/');
  const family = name.slice(0, slash);
  const member = name.slice(slash + 1);
  if (family === 'digest') {
    const sum = sumFromText(text);
    if (sum !== undefined) sums.set(Number(member), sum);
    return sum !== undefined && Number.isSafeInteger(Number(member));
  }
  const [, field] = VECTORS.find(([stored]) => stored === family) ?? [];
  const vector = field && vectors[field];
  vector?.set(member, number);
  return vector !== undefined && isOrigin(member) && isSeq(number);
}
