// Records that a rebuilt node has replaced its old identity (rebuild-detector.ts decides that), and
// undoes it when the former node turns up. A replaced node is not a member: it is not called,
// waited for, or counted in a quorum.
//
// No evidence proves that a node is gone: it may be partitioned, or its volume may be mounted again
// tomorrow. So unlike a removal, a replacement is not final. The node's messages are still accepted,
// and the first one makes it a member again, with all its writes.
//
// The mark is the member `replacedBy` inside the descriptor register.
// Invariant: a wrong replacement loses no data and stops no node.

import { last } from '../../crdt/lattice.ts';
import type { Draft } from '../../crdt/record.ts';
import { isJsonObject, type JsonObject } from '../../lib/json.ts';
import type { RecordReader } from '../contract.ts';
import type { Effects } from '../effects.ts';
import { descriptorFromRecord, NODE, NODE_ID } from './descriptor.ts';

/** The ID of the node that has replaced the one in this `node` record, if any. */
export function replacedBy(record: Draft | undefined): string | undefined {
  const successor = storedIn(record)['replacedBy'];
  return typeof successor === 'string' && NODE_ID.test(successor) ? successor : undefined;
}

/** The URL in a `node` record, unless that node was removed or replaced. */
export function memberUrl(record: Draft): string | undefined {
  const hasLeft = !isMember(record) || replacedBy(record) !== undefined;
  return hasLeft ? undefined : descriptorFromRecord(record)?.url;
}

export function replace(store: RecordReader, out: Effects, node: string, successor: string): void {
  const record = store.stored({ kind: 'node', id: node });
  if (!isMember(record) || replacedBy(record) !== undefined) return;
  write(store, out, record, { ...storedIn(record), replacedBy: successor });
  out.push({ kind: 'event', event: { kind: 'node-replaced', node, successor } });
  out.mark('a rebuilt node replaced its old ID');
}

export function reinstate(store: RecordReader, out: Effects, node: string): void {
  const record = store.stored({ kind: 'node', id: node });
  if (!isMember(record) || replacedBy(record) === undefined) return;
  const { replacedBy: _, ...descriptor } = storedIn(record);
  write(store, out, record, descriptor);
  out.push({ kind: 'event', event: { kind: 'node-reinstated', node } });
  out.mark('a replaced node came back');
}

function isMember(record: Draft | undefined): record is Draft {
  return descriptorFromRecord(record) !== undefined && NODE.stored(record, 'status') !== 'removed';
}

function storedIn(record: Draft | undefined): JsonObject {
  const json = record && NODE.read(record, 'descriptor');
  return isJsonObject(json) ? json : {};
}

function write(
  store: RecordReader,
  out: Effects,
  { kind, id, fields }: Draft,
  json: JsonObject,
): void {
  const descriptor = last(NODE.stored({ fields }, 'descriptor'), store.timestamp(), json);
  out.push({ kind: 'write', record: { kind, id, fields: { descriptor } } });
}
