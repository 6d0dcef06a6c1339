// What an operator wants of the cluster: to see how it stands, to pin a node by hand, to remove one
// for ever. Invariant: looking changes nothing; every refusal names a way on.
// Never here: who may ask, how it is printed.

import type { WebResponse } from '../contract/effect.ts';
import type { ClusterCommand } from '../contract/input.ts';
import { digestFrom } from '../crdt/digest.ts';
import { compareDay, type ReplicaState, vectorOf } from '../crdt/replica.ts';
import type { VersionVector } from '../crdt/version-vector.ts';
import { type NodeDescriptor, readDescriptor } from '../gossip/descriptor.ts';
import type { Gossip } from '../gossip/gossip.ts';
import { refusalOf, register } from '../gossip/handshake.ts';
import type { Membership } from '../gossip/membership.ts';
import type { JsonObject } from '../lib/json.ts';
import { audit } from '../object/audit-trail.ts';
import { done, refusal } from '../runtime/result.ts';
import type { Transaction } from '../runtime/transaction.ts';
import { announceRotation, mayRotate } from './rotation.ts';

/** The error for any cluster command in single-node mode. */
export const SINGLE_NODE: WebResponse = refusal(
  'not_enabled',
  'this node is in single-node mode',
  'to form a cluster, add a [gossip] section to the config file and restart',
);

/** Carries out a command. `unready`: why this node does not serve, if it does not. */
export function administer(
  tx: Transaction,
  cluster: Gossip | undefined,
  unready: string | undefined,
  command: ClusterCommand,
  by?: string,
): WebResponse {
  if (cluster === undefined) return SINGLE_NODE;
  if (cluster.membership.isRemoved && (command.kind === 'register' || command.kind === 'remove')) {
    return refusal(
      'conflict',
      'this node was removed from the cluster',
      'run the command on a current member',
    );
  }
  switch (command.kind) {
    case 'status':
      return done(clusterStatus(tx, cluster, unready));
    case 'register':
      return registerNode(tx, cluster, command.descriptor, by);
    case 'remove':
      return removeNode(tx, cluster, command.node, by);
    case 'may-rotate':
      return mayRotate(tx, cluster, command.isOutdated === true);
    case 'rotated':
      return announceRotation(tx, cluster, command.descriptor, by);
  }
}

function clusterStatus(tx: Transaction, cluster: Gossip, unready: string | undefined): JsonObject {
  const { membership, errands, leases } = cluster;
  const state = tx.replica;
  const day = compareDay(state);
  return {
    node: membership.self.node,
    url: membership.self.url,
    incarnation: incarnationOf(state.origin),
    ready: unready === undefined,
    reason: unready ?? null,
    position: state.seq,
    vectorSize: vectorOf(state).size,
    digest: { day, sum: digestFrom(state.digest, day) },
    members: [...membership.present]
      .sort((a, b) => (a.node < b.node ? -1 : 1))
      .map((descriptor) => memberStatus(tx, cluster, state, descriptor)),
    /** Configured URLs at which no node has been met since the start, and that no member has. */
    strangers: membership.unidentified.filter((url) => !isOfMember(membership, url)),
    removed: [...membership.removed].sort(),
    leases: leases.size,
    redemptions: errands,
  };
}

function isOfMember(membership: Membership, url: string): boolean {
  const members = [...membership.members.values()];
  return members.some(({ node, url: own }) => own === url || membership.urlOf(node) === url);
}

function memberStatus(
  tx: Transaction,
  cluster: Gossip,
  state: ReplicaState,
  { node }: NodeDescriptor,
): JsonObject {
  const { membership, rounds } = cluster;
  const { answeredMonoMs, agrees, origin } = cluster.factsOf(node);
  const seen = rounds.seenBy(node);
  const ours = vectorOf(state);
  const reachable = answeredMonoMs === undefined ? null : rounds.isReachable(node);
  // Whoever is away may write what nobody hears: that both were equal says nothing now.
  const isEqual = agrees === true && reachable === true;
  return {
    node,
    url: membership.urlOf(node),
    status: 'member',
    /** Null while it has not been heard of since the start. */
    reachable,
    lastExchangeMs: answeredMonoMs === undefined ? null : tx.now.monoMs - answeredMonoMs,
    /** Events it lacks, and events it has that this node lacks, when it was last heard. */
    lagEvents: seen === undefined ? null : { there: lag(ours, seen), here: lag(seen, ours) },
    digest: agrees === false ? 'different' : isEqual ? 'equal' : 'unknown',
    incarnation: origin === undefined ? null : incarnationOf(origin),
  };
}

/** Events of which this node knows, from a member, and that it has not merged; by node id. */
export function lags({ membership, rounds }: Gossip, state: ReplicaState): Map<string, number> {
  const ours = vectorOf(state);
  const nodes = [...membership.members.keys()];
  return new Map(nodes.map((node) => [node, lag(rounds.seenBy(node) ?? ours, ours)]));
}

/** How many events `seen` lacks of `all`. */
function lag(all: VersionVector, seen: VersionVector): number {
  let events = 0;
  for (const [origin, seq] of all) events += Math.max(0, seq - (seen.get(origin) ?? 0));
  return events;
}

function registerNode(
  tx: Transaction,
  { membership }: Gossip,
  json: unknown,
  by: string | undefined,
): WebResponse {
  const descriptor = readDescriptor(json);
  const fault = refusalOf(tx, membership, descriptor);
  if (descriptor === undefined || fault !== undefined) {
    const fix =
      'check the output of akamu node identity on that node; a removed node ID cannot be reused';
    return refusal('conflict', `cannot register the node: ${fault}`, fix);
  }
  if (descriptor.node === membership.self.node) {
    return refusal('conflict', 'a node cannot register itself', 'run the command on another node');
  }
  if (!register(tx, descriptor)) {
    return refusal(
      'conflict',
      'the cluster already has newer keys for that node',
      'export its identity again with: akamu node identity --json',
    );
  }
  audit(tx, { kind: 'node-registered', node: descriptor.node, url: descriptor.url, by });
  return done({ node: descriptor.node, status: 'member' });
}

function removeNode(
  tx: Transaction,
  { membership }: Gossip,
  node: string,
  by: string | undefined,
): WebResponse {
  if (node === membership.self.node) {
    return refusal('conflict', 'a node cannot remove itself', 'run the command on another node');
  }
  const known = tx.get('node', node);
  if (known === undefined) {
    return refusal('not_found', 'node not found', 'check the ID with: akamu cluster status');
  }
  if (known.fields['status'] !== 'removed') {
    tx.put('node', node, { status: 'removed' });
    audit(tx, { kind: 'node-removed', node, by });
  }
  return done({ node, status: 'removed' });
}

function incarnationOf(origin: string): string {
  return origin.slice(origin.lastIndexOf('.') + 1);
}
