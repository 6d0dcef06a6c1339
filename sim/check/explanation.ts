// Explains a violation by listing the latest events for one record, nonce or node, oldest first.
// Also holds the disk readers that checkers share.
// Invariant: explanations cost nothing until an invariant is violated.

import { entryFromText } from '../../core/crdt/manifest.ts';
import { keyText, type RecordKey, type StoredRecord } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { pluralize } from '../../core/lib/time.ts';
import { AHEAD, CURSOR, HORIZON, SEEN } from '../world/disk.ts';
import type { DiskView, Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import type { Finding, Observed } from './checker.ts';
import type { Invariant } from './invariants.ts';
import { isMergeAt, storedBy } from './writes.ts';

const LINES = 12;
const MAX_NAMES = 4096;
/** This many writes beyond the vector may come from greetings, so they do not show a download. */
const GREETING_WRITES = 20;

/** Seconds since the run began, to the millisecond. */
export function timeText(atUs: number): string {
  const ms = Math.floor(atUs / 1000);
  return `${Math.floor(ms / 1000)}.${String(ms % 1000).padStart(3, '0')}s`;
}

/**
 * The `record` and `explanation` of a finding. For a bare id, the record is the one with that id on
 * any disk, if there is one.
 */
export function explainRecord(
  world: WorldView,
  subject: StoredRecord | RecordKey | string,
  end: string,
  describe: (version: StoredRecord) => string = versionText,
): Pick<Finding, 'record' | 'write' | 'explanation'> {
  const isId = typeof subject === 'string';
  const id = isId ? subject : subject.id;
  const key = isId ? storedWithId(world, subject) : subject;
  // A record's history is its writes. A nonce has only the requests that carried it.
  const concerns = key === undefined ? carries : changes;
  const history = world.recent((seen) => isDisruption(seen) || concerns(seen, id), LINES);
  return {
    ...(key !== undefined && { record: keyText(key) }),
    ...(!isId && 'dot' in subject && { write: subject.dot }),
    explanation: [...history.map((seen) => lineOf(seen, id, describe)), end],
  };
}

/** A finding that a node does `what` with a record. */
export function recordFinding(
  world: WorldView,
  invariant: Invariant,
  node: number,
  subject: StoredRecord | RecordKey | string,
  what: string,
): Finding {
  return { invariant, nodes: [node], ...explainRecord(world, subject, `n${node} ${what}`) };
}

function storedWithId({ nodes, schema }: WorldView, id: string): StoredRecord | undefined {
  const found = nodes.flatMap(({ disk }) => schema.kinds.map(({ name }) => disk.get(name, id)));
  return found.find((record) => record !== undefined);
}

/** Recent events of a node's process and disk, then `end`. */
export function nodeHistory(world: WorldView, node: number, end: string): readonly string[] {
  const found = world.recent((observation) => {
    return isDisruption(observation) && observation.node === node;
  }, LINES);
  return [...found.map((observation) => lineOf(observation, '')), end];
}

/** A finding that a node does `what`. */
export function nodeFinding(
  world: WorldView,
  invariant: Invariant,
  node: number,
  what: string,
): Finding {
  return { invariant, nodes: [node], explanation: nodeHistory(world, node, `n${node} ${what}`) };
}

/** A summary of a record: key, dot and statuses. */
export function recordText(record: StoredRecord): string {
  return `${keyText(record)} ${versionText(record)}`;
}

export function versionText({ dot, fields }: StoredRecord): string {
  const states = Object.entries(fields).flatMap(([field, value]) => {
    if (field === 'deleted') return [field];
    return typeof value === 'string' && /^[a-z]+$/.test(value) ? [`${field}=${value}`] : [];
  });
  return `version ${dot.origin}:${dot.seq}${states.length === 0 ? '' : ` (${states.join(' ')})`}`;
}

/** The origin of the node that writes to this disk. */
export function originOf({ metadata }: DiskView): string | undefined {
  return metadata.get('replica/origin');
}

/** This disk's version vector entry for an origin. */
export function seenSeq({ metadata }: DiskView, origin: string): number {
  const isOwn = metadata.get('replica/origin') === origin;
  return Number(metadata.get(isOwn ? 'replica/seq' : seenName(origin)) ?? 0);
}

/** Cached metadata keys, to avoid building a string on every disk read. */
const SEEN_NAMES = new Map<string, string>();

function seenName(origin: string): string {
  let name = SEEN_NAMES.get(origin);
  if (name === undefined) {
    name = SEEN + origin;
    // One run has few origins; the limit stops growth across many runs.
    if (SEEN_NAMES.size >= MAX_NAMES) SEEN_NAMES.clear();
    SEEN_NAMES.set(origin, name);
  }
  return name;
}

/** The highest sequence number of an origin on this disk, whether or not the vector covers it. */
export function highestSeq(disk: DiskView, origin: string): number {
  return Math.max(seenSeq(disk, origin), Number(disk.metadata.get(AHEAD + origin) ?? 0));
}

/** This disk's GC watermark for an origin. */
export function watermarkSeq({ metadata }: DiskView, origin: string): number {
  return Number(metadata.get(`replica/floor/${origin}`) ?? 0);
}

/** This disk's expiry watermark, as a day. */
export function horizonOf({ metadata }: DiskView): number {
  return Number(metadata.get(HORIZON) ?? 0);
}

/**
 * Whether a copy of `disk` ends the download on `partial`. It does not if part of that download stays
 * beyond both vectors, and neither knows its source: the source may have had other data.
 */
export function completesDownload(partial: DiskView, disk: DiskView): boolean {
  const vector = new Map(vectorOfDisk(partial));
  for (const [origin, seq] of vectorOfDisk(disk))
    vector.set(origin, Math.max(seq, vector.get(origin) ?? 0));
  const known = [...vector.keys()].map((origin) => origin.split('.', 1)[0]);
  let knowsSources = true;
  let writesAhead = 0;
  for (const [name, value] of partial.metadata) {
    if (name.startsWith(CURSOR)) knowsSources &&= known.includes(name.slice(CURSOR.length));
    if (name.startsWith(AHEAD))
      writesAhead += Math.max(0, Number(value) - (vector.get(name.slice(AHEAD.length)) ?? 0));
  }
  return knowsSources || writesAhead <= GREETING_WRITES;
}

/** The version vector stored on this disk. */
export function vectorOfDisk({ metadata }: DiskView): ReadonlyMap<string, number> {
  const vector = new Map<string, number>();
  for (const [name, value] of metadata) {
    if (name.startsWith(SEEN)) vector.set(name.slice(SEEN.length), Number(value));
  }
  const seq = Number(metadata.get('replica/seq') ?? 0);
  const origin = metadata.get('replica/origin');
  if (origin !== undefined && seq > 0) vector.set(origin, seq);
  return vector;
}

function changes(seen: Observation, id: string): boolean {
  if (seen.kind !== 'step' && seen.kind !== 'durable' && seen.kind !== 'replayed') return false;
  const removed = seen.kind === 'durable' ? seen.changes.flatMap(({ forget }) => forget) : [];
  return [...storedBy(seen), ...removed].some((key) => key.id === id);
}

/** An empty ID or a path would match unrelated requests. */
function carries(seen: Observation, id: string): boolean {
  if (id === '' || id.startsWith('/')) return false;
  if (seen.kind === 'call')
    return seen.web.target.includes(id) || textOf(seen.web.body).includes(id);
  if (seen.kind !== 'reply' || seen.reply.kind !== 'response') return changes(seen, id);
  const { body, headers } = seen.reply.response;
  return textOf(body).includes(id) || headers.some(([, value]) => value.includes(id));
}

function isDisruption(seen: Observation): seen is Observed<'start' | 'crash' | 'stop' | 'disk'> {
  const { kind } = seen;
  return (
    kind === 'crash' || kind === 'stop' || kind === 'disk' || (kind === 'start' && seen.atUs > 0)
  );
}

function lineOf(observation: Observation, id: string, describe = versionText): string {
  const time = timeText(observation.atUs);
  const node = 'node' in observation ? ` n${observation.node}` : '';
  switch (observation.kind) {
    case 'durable':
    case 'replayed':
    case 'step': {
      const record = storedBy(observation).findLast((one) => one.id === id);
      if (record === undefined) return `${time}${node} deletes the record`;
      if (observation.kind === 'durable') return `${time}${node} commits ${describe(record)}`;
      if (observation.kind === 'replayed') return `${time}${node} replays ${describe(record)}`;
      const verb = observation.effects.some((one, at) => {
        return (
          one.kind === 'persist' &&
          one.records.includes(record) &&
          isMergeAt(observation.effects, at)
        );
      })
        ? 'merges'
        : 'writes';
      return `${time}${node} ${verb} ${describe(record)}`;
    }
    case 'call': {
      const { client, web } = observation;
      return `${time} c${client} sends ${web.method} ${web.target} to${node}`;
    }
    case 'reply': {
      const { reply } = observation;
      const status = reply.kind === 'response' ? String(reply.response.status) : reply.kind;
      return `${time} c${observation.client} gets ${status} from${node}`;
    }
    case 'start':
      return `${time}${node} ${observation.boot === 1 ? 'starts' : 'restarts'}`;
    case 'disk':
      return `${time}${node} has its disk ${observation.how}`;
    case 'crash':
      return `${time}${node} crashes with ${pluralize(observation.lost.length, 'commit')} pending`;
    case 'stop':
      return `${time}${node} stops: ${observation.reason}`;
    default:
      return `${time}${node} ${observation.kind}`;
  }
}

function textOf(body: unknown): string {
  return typeof body === 'string' ? body : '';
}

/** A tombstone whose row was lost is still durable in the manifest. */
export function lostTombstone(
  disk: DiskView,
  schema: Schema,
  key: string,
): StoredRecord | undefined {
  const text = disk.metadata.get(`manifest/${key}`);
  const entry = text === undefined ? undefined : entryFromText(schema, key, text);
  return entry && schema.isTombstone(entry) ? entry : undefined;
}
