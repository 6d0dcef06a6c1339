// A `node` record as a member writes it.

import { last } from '../crdt/lattice.ts';
import type { StoredRecord } from '../crdt/record.ts';
import type { NodeDescriptor } from '../gossip/members/descriptor.ts';
import type { Json } from '../lib/json.ts';

export function nodeRecord(descriptor: NodeDescriptor, status = 'member'): StoredRecord {
  const register = last(undefined, '000000000001-0000-liar', { ...descriptor });
  const fields = { descriptor: register as unknown as Json, status };
  return { kind: 'node', id: descriptor.node, fields, dot: { origin: 'liar.1', seq: 1 } };
}
