// How nodes get to know each other: what a handshake does to the `node` records, and how a node
// writes its own.
// Invariant: a record holds its node's descriptor with the newest keys, and a removed node is
// always rejected. Never here: when to send a handshake (membership.ts).

import { last } from '../../crdt/lattice.ts';
import { keyOf } from '../../crdt/record.ts';
import { LIMITS } from '../../lib/limits.ts';
import type { Handshake, RecordReader } from '../contract.ts';
import type { Effects } from '../effects.ts';
import {
  descriptorFromRecord,
  descriptorToJson,
  NODE,
  type NodeDescriptor,
  readDescriptor,
  sameDescriptor,
} from './descriptor.ts';
import { supersedes } from './duplicates.ts';
import type { Membership, MembershipView } from './membership.ts';
import { reinstate } from './replacement.ts';

const COPIED =
  'another node has the same node ID, probably from a copied database; ' +
  'one of the two will stop serving, and its log says what to do';

/** Reads one page of `node` records after a start. After the last one, writes our own. */
export function loadMembers(
  store: RecordReader,
  out: Effects,
  membership: Membership,
  afterId?: string,
): void {
  const limit = LIMITS.selectionPage;
  const page = store.select({ kind: 'node', ...(afterId !== undefined && { afterId }), limit });
  // The selection is as old as its load, so look up the current versions.
  for (const record of store.records(page.map(keyOf))) if (record) membership.observe(record);
  if (page.length === limit) {
    out.push({ kind: 'queue', input: { kind: 'load-members', afterId: page.at(-1)!.id } });
    return;
  }
  announce(store, out, membership.self);
  membership.announcements.publish(store, out);
  out.afterCommit({ kind: 'members-loaded' });
}

/**
 * Writes this node's own record, if it differs. A new key is reported here, so that a rotation is
 * audited even if a crash leaves it to the next start to announce it.
 */
export function announce(
  store: RecordReader,
  out: Effects,
  self: NodeDescriptor,
  by?: string,
): void {
  const known = storedDescriptor(store, self.node);
  if (sameDescriptor(known, self)) return;
  writeNode(store, out, self);
  if (known !== undefined && known.kem !== self.kem && known.madeMs < self.madeMs) {
    out.push({ kind: 'event', event: { kind: 'node-key-rotated', node: self.node, by } });
  }
}

/** Handles a handshake that the host has authenticated. */
export function receiveHandshake(
  store: RecordReader,
  out: Effects,
  membership: Membership,
  handshake: Handshake,
): void {
  const { url, sightings } = handshake;
  const descriptor = readDescriptor(handshake.descriptor);
  if (descriptor !== undefined) noteCopies(membership, handshake, store.now.monoMs);
  if (membership.isOffline) return;
  const rejection = membershipError(store, membership, descriptor);
  if (descriptor === undefined || rejection !== undefined) {
    const fields = { peer: url, node: descriptor?.node ?? null };
    if (membership.isNewRejection(descriptor?.node ?? url ?? '', rejection ?? '')) {
      out.log('warn', `peer handshake rejected: ${rejection}`, fields);
    }
    if (url !== null) membership.noteHandshakeFailure(url, rejection ?? '', store.now.monoMs);
    if (descriptor && membership.removed.has(descriptor.node) && membership.isGenuine(descriptor)) {
      membership.notifyRemoved(descriptor, url);
    }
    return;
  }
  const { node } = descriptor;
  const peer = url ?? descriptor.url;
  if (node === membership.self.node) {
    // Nodes that share one list of peers all list themselves, under any of their names.
    if (descriptor.url === membership.self.url) {
      membership.noteHandshake(url, descriptor);
      return;
    }
    if (membership.isNewRejection(peer, COPIED)) out.log('error', COPIED, { peer });
    // Keep trying: the operator will replace the copy with another node.
    if (url !== null) membership.noteHandshakeFailure(url, COPIED, store.now.monoMs);
    return;
  }
  if (register(store, out, descriptor)) {
    out.push({ kind: 'event', event: { kind: 'peer-introduced', peer, node } });
  } else {
    if (url !== null && !sightings) out.log('info', 'peer introduced itself', { peer, node });
    reinstate(store, out, node);
  }
  out.afterCommit({ kind: 'identified', url, descriptor });
}

/** Passes on what a handshake shows about other copies of this node. */
function noteCopies(
  { duplicates, self }: Membership,
  { url, descriptor, sightings }: Handshake,
  monoMs: number,
): void {
  const isOwnId = descriptor.node === self.node;
  // A request may be a late one from a process that has ended.
  if (url === null) {
    if (supersedes(descriptor, self)) duplicates.suspect(descriptor.url);
    return;
  }
  duplicates.noteEnded(url);
  if (sightings && !isOwnId) duplicates.noteReport(descriptor.node, sightings, monoMs);
  // A node that has yielded answers no handshakes, so it cannot have reached itself.
  if (supersedes(descriptor, self) || (isOwnId && duplicates.hasYielded))
    duplicates.noteCopy(descriptor.url, false, monoMs);
}

/** Stores a descriptor, unless it or a newer one is stored already. Returns whether it did. */
export function register(store: RecordReader, out: Effects, descriptor: NodeDescriptor): boolean {
  const known = storedDescriptor(store, descriptor.node);
  if (sameDescriptor(known, descriptor) || (known && known.madeMs > descriptor.madeMs))
    return false;
  writeNode(store, out, descriptor);
  return true;
}

/** Why a node cannot become a member; undefined if it can. */
export function membershipError(
  store: RecordReader,
  membership: MembershipView,
  descriptor: NodeDescriptor | undefined,
): string | undefined {
  if (descriptor === undefined) return 'invalid node descriptor';
  if (!membership.isGenuine(descriptor)) return 'the node ID does not match its certificate';
  const { node } = descriptor;
  if (NODE.stored(store.stored({ kind: 'node', id: node }), 'status') === 'removed') {
    return 'this node was removed from the cluster';
  }
  const fits = node === membership.self.node || membership.canAdmit(node);
  return fits ? undefined : 'the cluster has too many nodes';
}

export function storedDescriptor(store: RecordReader, node: string): NodeDescriptor | undefined {
  return descriptorFromRecord(store.stored({ kind: 'node', id: node }));
}

function writeNode(store: RecordReader, out: Effects, descriptor: NodeDescriptor): void {
  const key = { kind: 'node', id: descriptor.node };
  const before = NODE.stored(store.stored(key), 'descriptor');
  const register = last(before, store.timestamp(), descriptorToJson(descriptor));
  out.push({
    kind: 'write',
    record: { ...key, fields: { descriptor: register, status: 'member' } },
  });
}
