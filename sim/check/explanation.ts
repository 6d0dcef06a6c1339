// Explains a violation by listing the latest events for one record, nonce or node, oldest first.
// Also holds the disk readers that checkers share.
// Invariant: explanations cost nothing until an invariant is violated.

import { entryFromText } from '../../core/crdt/manifest.ts';
import { keyText, type Record, type RecordKey } from '../../core/crdt/record.ts';
import type { Schema } from '../../core/crdt/schema.ts';
import { AHEAD, HORIZON, SEEN } from '../world/disk.ts';
import type { DiskView, Observation } from '../world/observation.ts';
import type { WorldView } from '../world/world.ts';
import type { Finding, Observed } from './checker.ts';
import { storedBy } from './writes.ts';

const LINES = 12;
const MAX_NAMES = 4096;

/** Seconds since the run began, to the millisecond. */
export function timeText(atUs: number): string {
  const ms = Math.floor(atUs / 1000);
  return `${Math.floor(ms / 1000)}.${String(ms % 1000).padStart(3, '0')} s`;
}

/**
 * The `record` and `explanation` of a finding. For a bare id, the record is the one with that id on
 * any disk, if there is one.
 */
export function explainRecord(
  world: WorldView,
  subject: RecordKey | string,
  end: string,
): Pick<Finding, 'record' | 'explanation'> {
  const isId = typeof subject === 'string';
  const id = isId ? subject : subject.id;
  const explanation = [
    ...world.recent((seen) => concerns(seen, id), LINES).map((seen) => lineOf(seen, id)),
    end,
  ];
  const key = isId ? storedWithId(world, subject) : subject;
  return key === undefined ? { explanation } : { record: keyText(key), explanation };
}

/** A finding that a node does `what` with a record. */
export function recordFinding(
  world: WorldView,
  invariant: string,
  node: number,
  subject: RecordKey | string,
  what: string,
): Finding {
  return { invariant, nodes: [node], ...explainRecord(world, subject, `n${node} ${what}`) };
}

function storedWithId({ nodes, schema }: WorldView, id: string): Record | undefined {
  const found = nodes.flatMap(({ disk }) => schema.kinds.map(({ name }) => disk.get(name, id)));
  return found.find((record) => record !== undefined);
}

/** Recent events of a node's process and disk, then `end`. */
export function nodeHistory(world: WorldView, node: number, end: string): readonly string[] {
  const found = world.recent((observation) => {
    return isOfProcess(observation) && observation.node === node;
  }, LINES);
  return [...found.map((observation) => lineOf(observation, '')), end];
}

/** A finding that a node does `what`. */
export function nodeFinding(
  world: WorldView,
  invariant: string,
  node: number,
  what: string,
): Finding {
  return { invariant, nodes: [node], explanation: nodeHistory(world, node, `n${node} ${what}`) };
}

/** A summary of a record: key, dot and statuses. */
export function recordText(record: Record): string {
  const fields = Object.entries(record.fields).flatMap(([field, value]) => {
    return typeof value === 'string' ? [`${field}=${value}`] : [field];
  });
  return `${keyText(record)} at ${record.dot.origin}:${record.dot.seq} (${fields.join(' ')})`;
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

function concerns(observation: Observation, id: string): boolean {
  const isIt = (key: RecordKey): boolean => key.id === id;
  switch (observation.kind) {
    case 'durable':
      return observation.changes.some(({ records, forget }) => {
        return records.some(isIt) || forget.some(isIt);
      });
    case 'step':
      return storedBy(observation).some(isIt);
    case 'call':
      return observation.web.target.includes(id) || textOf(observation.web.body).includes(id);
    case 'reply':
      return (
        observation.reply.kind === 'response' &&
        (textOf(observation.reply.response.body).includes(id) ||
          observation.reply.response.headers.some(([, value]) => value.includes(id)))
      );
    default:
      return isOfProcess(observation);
  }
}

function isOfProcess(seen: Observation): seen is Observed<'start' | 'crash' | 'stop' | 'disk'> {
  const { kind } = seen;
  return kind === 'crash' || kind === 'stop' || kind === 'disk' || kind === 'start';
}

function lineOf(observation: Observation, id: string): string {
  const time = timeText(observation.atUs);
  const node = 'node' in observation ? ` n${observation.node}` : '';
  switch (observation.kind) {
    case 'durable':
    case 'step': {
      const records = storedBy(observation).filter((record) => record.id === id);
      if (records.length === 0) return `${time}${node} deletes it from disk`;
      const what = observation.kind === 'durable' ? 'has on disk' : 'writes';
      return `${time}${node} ${what} ${records.map(recordText).join(', ')}`;
    }
    case 'call':
      return `${time} c${observation.client} asks${node} ${observation.web.target}`;
    case 'reply': {
      const { reply } = observation;
      const answer = reply.kind === 'response' ? String(reply.response.status) : reply.kind;
      return `${time} c${observation.client} gets ${answer} from${node}`;
    }
    case 'start':
      return `${time}${node} starts (process ${observation.boot})`;
    case 'disk':
      return `${time}${node} gets another disk (${observation.how})`;
    case 'crash':
      return `${time}${node} crashes (${observation.point.at}), losing ${observation.lost.length}`;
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
export function lostTombstone(disk: DiskView, schema: Schema, key: string): Record | undefined {
  const text = disk.metadata.get(`manifest/${key}`);
  const entry = text === undefined ? undefined : entryFromText(schema, key, text);
  return entry && schema.isTombstone(entry) ? entry : undefined;
}
