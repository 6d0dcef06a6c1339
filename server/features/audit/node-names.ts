// Shows nodes by name in audit entries, which store their IDs.

import type { NodeNames } from '../../../core/gossip/contract.ts';
import type { Event } from './sentences.ts';

const NODE_FIELDS = ['node', 'successor'];

/** The name of a chain starts with the ID of the node that writes it. */
export function writerName(chain: string, names: NodeNames): string {
  return Object.entries(names).find(([id]) => chain.startsWith(id))?.[1] ?? chain.slice(0, 6);
}

/** Such as `node1-clients`. The chain of an unknown node keeps its full name. */
export function chainLabel(chain: string, names: NodeNames): string {
  const id = Object.keys(names).find((each) => chain.startsWith(each));
  return id === undefined ? chain : names[id] + chain.slice(id.length);
}

export function withNodeNames(event: Event, names: NodeNames): Event {
  const known = NODE_FIELDS.filter((field) => Object.hasOwn(names, String(event[field])));
  const named = known.map((field) => [field, names[String(event[field])]]);
  return { ...event, ...Object.fromEntries(named) };
}
