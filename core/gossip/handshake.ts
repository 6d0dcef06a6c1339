// How nodes come to know each other: what an introduction does to the `node` records, and how a
// node writes its own. Invariant: a record says what its node said last, by when its keys were
// made; a removed node is refused whatever it says. Never here: who is called when (membership.ts).

import type { JobInput } from '../contract/input.ts';
import { LIMITS } from '../contract/limits.ts';
import { last, valueOf } from '../crdt/lattice.ts';
import type { Dot } from '../crdt/record.ts';
import { audit } from '../object/audit-trail.ts';
import type { Draft, Transaction } from '../runtime/transaction.ts';
import {
  descriptorToJson,
  type NodeDescriptor,
  readDescriptor,
  sameDescriptor,
} from './descriptor.ts';
import type { Membership } from './membership.ts';

const THIS_NODE = 'this peer is the node itself; remove it from [gossip] peers';
const COPIED =
  'another node has the same node ID, probably from a copied database; ' +
  'stop one of them and start it with an empty database';

/** After a start: learns all members, then sees to the node's own record. */
export function loadMembers(
  tx: Transaction,
  membership: Membership,
  chore: JobInput,
): JobInput | undefined {
  const limit = LIMITS.selectionPage;
  const { afterId } = chore;
  const page = tx.select({ kind: 'node', ...(afterId !== '' && { afterId }), limit });
  tx.need(page.map(({ kind, id }) => ({ kind, id })));
  for (const key of page) {
    // As it is by now: the selection is as old as its load.
    const record = tx.stored(key);
    if (record !== undefined) membership.observe(record);
  }
  if (page.length === limit) return { ...chore, afterId: page.at(-1)!.id };
  announce(tx, membership.self);
  membership.markLoaded();
  return undefined;
}

/**
 * Writes this node's own record, if it says something else. A new key is audited here, so that a
 * rotation is recorded even if a crash leaves it to the next start to announce it.
 */
export function announce(tx: Transaction, self: NodeDescriptor, by?: string): void {
  const known = descriptorOf(tx.get('node', self.node));
  if (sameDescriptor(known, self)) return;
  writeNode(tx, self);
  if (known !== undefined && known.kem !== self.kem && known.madeMs < self.madeMs) {
    audit(tx, { kind: 'node-key-rotated', node: self.node, by });
  }
}

/**
 * The event by which the cluster knows this node as it is now: if its record says anything else, that is
 * put right at once.
 */
export function announcementOf(tx: Transaction, { self }: Membership): Dot | undefined {
  return tx.stored({ kind: 'node', id: self.node })?.dot;
}

/** Somebody who holds the CA's key has introduced himself. */
export function takeIntroduction(
  tx: Transaction,
  membership: Membership,
  url: string | null,
  json: unknown,
): void {
  const descriptor = readDescriptor(json);
  const refusal = refusalOf(tx, membership, descriptor);
  if (descriptor === undefined || refusal !== undefined) {
    const fields = { peer: url, node: descriptor?.node ?? null };
    if (membership.isNewRefusal(descriptor?.node ?? url ?? '', refusal ?? '')) {
      tx.log('warn', 'gossip', `peer handshake rejected: ${refusal}`, fields);
    }
    if (url !== null) membership.missed(url, refusal ?? '', tx.now.monoMs);
    const isRemoved = descriptor !== undefined && membership.removed.has(descriptor.node);
    if (isRemoved && membership.isGenuine(descriptor)) {
      membership.bidFarewell(descriptor, url ?? descriptor.url);
    }
    return;
  }
  if (descriptor.node === membership.self.node) {
    const isHere = descriptor.url === membership.self.url;
    const message = isHere ? THIS_NODE : COPIED;
    const peer = url ?? descriptor.url;
    if (membership.isNewRefusal(peer, message)) {
      tx.log(isHere ? 'warn' : 'error', 'gossip', message, { peer });
    }
    if (isHere) membership.met(url, descriptor);
    // Another node will be there, once somebody has read that line.
    else if (url !== null) membership.missed(url, COPIED, tx.now.monoMs);
    return;
  }
  const { node } = descriptor;
  const isKnown = sameDescriptor(descriptorOf(tx.get('node', node)), descriptor);
  if (!isKnown && register(tx, descriptor)) {
    audit(tx, { kind: 'peer-introduced', peer: url ?? descriptor.url, node });
  } else if (url !== null) tx.log('info', 'gossip', 'peer introduced itself', { peer: url, node });
  membership.met(url, descriptor);
}

/** Pins a descriptor; an older one of the same node changes nothing. False when it is older. */
export function register(tx: Transaction, descriptor: NodeDescriptor): boolean {
  const known = descriptorOf(tx.get('node', descriptor.node));
  if (sameDescriptor(known, descriptor)) return true;
  if (known !== undefined && known.madeMs > descriptor.madeMs) return false;
  writeNode(tx, descriptor);
  return true;
}

/** Why a descriptor is not taken; undefined when it is. */
export function refusalOf(
  tx: Transaction,
  membership: Membership,
  descriptor: NodeDescriptor | undefined,
): string | undefined {
  if (descriptor === undefined) return 'invalid node descriptor';
  if (!membership.isGenuine(descriptor)) return 'the node ID does not match its certificate';
  if (tx.get('node', descriptor.node)?.fields['status'] === 'removed') {
    return 'this node was removed from the cluster';
  }
  const isSelf = descriptor.node === membership.self.node;
  return isSelf || membership.hasRoomFor(descriptor.node)
    ? undefined
    : 'the cluster has too many nodes';
}

function writeNode(tx: Transaction, descriptor: NodeDescriptor): void {
  const before = tx.get('node', descriptor.node)?.fields['descriptor'];
  tx.put('node', descriptor.node, {
    descriptor: last(before, tx.timestamp(), descriptorToJson(descriptor)),
    status: 'member',
  });
}

function descriptorOf(record: Draft | undefined): NodeDescriptor | undefined {
  return readDescriptor(valueOf(record?.fields['descriptor']));
}
