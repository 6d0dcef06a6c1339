// Identifies the node that created an order or authorization. The object's id starts with a tag:
// the first characters of the node id (not of the incarnation). A certificate URL has its order's
// tag in the query. Objects created in single-node mode, or before tags existed, have none.
// Invariant: a tag is only a hint for forwarding; two nodes may share one.

import type { RecordKey } from '../../../crdt/record.ts';
import { NODE_TAG_LENGTH, nodeTag } from '../../../lib/id.ts';
import type { Transaction } from '../app.ts';

const UNTAGGED = 22;
const BY_ID = /^\/acme\/(order|authz|chall)\/(([\w-]{4})[\w-]{22})(?:[/?]|$)/;
const BY_QUERY = /^\/acme\/cert\/([\w-]+)(?:\/full|\/alternate)?\?n=([\w-]{4})$/;

/** The object of a request, and the tag of its creator. */
export interface Tagged {
  readonly tag: string;
  readonly key: RecordKey;
}

/** A new ID that names this node as the creator. */
export function newObjectId(tx: Transaction): string {
  return (tx.isSingleNode ? '' : nodeTag(tx.node.options.node)) + tx.newId();
}

/** Whether the ID of an order or authorization has the tag of this node. */
export function isCreatedBy(id: string, node: string): boolean {
  return id.length === NODE_TAG_LENGTH + UNTAGGED && id.startsWith(nodeTag(node));
}

/** Undefined if the request does not refer to a tagged object. */
export function parseTaggedTarget(target: string): Tagged | undefined {
  const [, path, id, tag] = BY_ID.exec(target) ?? [];
  if (id !== undefined) {
    return { tag: tag!, key: { kind: path === 'order' ? 'order' : 'authorization', id } };
  }
  const [, serial, ofOrder] = BY_QUERY.exec(target) ?? [];
  return serial === undefined
    ? undefined
    : { tag: ofOrder!, key: { kind: 'certificate', id: serial } };
}

/** The path of an order's certificate. `form` is a suffix such as `/full`. */
export function certificatePath(order: string, serial: string, form: string = ''): string {
  const tagged = parseTaggedTarget(`/acme/order/${order}`);
  return `/acme/cert/${serial}${form}${tagged === undefined ? '' : `?n=${tagged.tag}`}`;
}
