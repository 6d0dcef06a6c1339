// Which node made an order or an authorization: the id begins with a tag, the first characters of
// the id of that node (not of its process). A certificate's URL has the tag of its order as a query,
// since older nodes know no other paths. What a node made that works alone, or before there were tags,
// has none.
// Invariant: a tag only says whom to ask first; two nodes may have the same one.

import type { Transaction } from '../contract/akamu.ts';
import type { RecordKey } from '../crdt/record.ts';

const TAG = 4;
const BY_ID = /^\/acme\/(order|authz|chall)\/(([\w-]{4})[\w-]{22})(?:[/?]|$)/;
const BY_QUERY = /^\/acme\/cert\/([\w-]+)(?:\/full)?\?n=([\w-]{4})$/;

/** What a request is about, and the tag of the node that made it. */
export interface Tagged {
  readonly tag: string;
  readonly key: RecordKey;
}

/** The tag of a node. */
export function tagOf(node: string): string {
  return node.slice(0, TAG).padEnd(TAG, '-');
}

/** A new ID that names this node as the creator. */
export function newObjectId(tx: Transaction): string {
  return (tx.isSingleNode ? '' : tagOf(tx.node.options.node)) + tx.newId();
}

/** Undefined when a request is about nothing that names its maker. */
export function taggedIn(target: string): Tagged | undefined {
  const [, path, id, tag] = BY_ID.exec(target) ?? [];
  if (id !== undefined) {
    return { tag: tag!, key: { kind: path === 'order' ? 'order' : 'authorization', id } };
  }
  const [, serial, ofOrder] = BY_QUERY.exec(target) ?? [];
  return serial === undefined
    ? undefined
    : { tag: ofOrder!, key: { kind: 'certificate', id: serial } };
}

/** The path of an order's certificate, or of one of its forms. */
export function certificatePath(order: string, serial: string, form: string = ''): string {
  const tagged = taggedIn(`/acme/order/${order}`);
  return `/acme/cert/${serial}${form}${tagged === undefined ? '' : `?n=${tagged.tag}`}`;
}
