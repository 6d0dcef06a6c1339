// Response schemas for cluster status and membership.

import type { NodeDescriptor } from '../../../core/gossip/descriptor.ts';
import {
  choice,
  flag,
  integer,
  list,
  map,
  nullable,
  number,
  object,
  optional,
  type Schema,
  text,
  texts,
  time,
} from '../../api/schema.ts';

const NODE = text('Node ID.');
const NODE_URL = text('URL at which other nodes reach the node.');
const INCARNATION = text('Identifies the current run of the node. Changes on restart.');
const PROTOCOL = integer('Protocol version that the node has announced, or 0.');

const LAG = object('ReplicationLag', 'Replication lag at the last contact, in events.', {
  there: integer('Events that the peer is missing.'),
  here: integer('Events that this node is missing.'),
});

const PEER = object('Peer', 'Another node, as seen from this one.', {
  node: NODE,
  url: NODE_URL,
  status: choice(['member'], 'Membership state.'),
  protocol: PROTOCOL,
  reachable: nullable(flag('Null if there has been no contact since this node started.')),
  blocked: nullable(
    choice(
      ['outgoing', 'incoming'],
      'Set if calls fail in one direction only: `outgoing` if this node cannot call the peer, `incoming` if the peer cannot call this node.',
    ),
  ),
  lastExchangeMs: nullable(number('Milliseconds since the peer last answered a sync request.')),
  lastCallMs: nullable(number('The same, but only for requests over a connection from this node.')),
  syncOverdue: flag(
    'True if the peer has not answered a sync request for four rotations through the peers. It may then be down even if reachable is true.',
  ),
  lagEvents: nullable(LAG, 'Null if not known yet.'),
  digest: choice(['equal', 'different', 'unknown'], 'Whether both nodes have the same data.'),
  incarnation: nullable(INCARNATION),
  clockSkewSecs: nullable(integer("Seconds by which the peer's clock is ahead of this node's.")),
});

const GATE = object('FeatureGate', 'A feature that needs support from every node.', {
  feature: text('Name of the feature.'),
  enabled: flag('True if every node supports it.'),
  waitsFor: texts('IDs of the nodes that do not, and peer URLs that have not been reached yet.'),
});

export const SETTINGS_DRIFT: Schema = list(
  object('SettingDrift', 'A shared setting that differs between nodes.', {
    setting: text('Name of the setting.'),
    nodes: list(
      object('NodeName', 'A node.', { node: NODE, url: NODE_URL }),
      "The nodes whose value differs from this node's.",
    ),
  }),
  'Shared settings that differ on other nodes.',
);

export const CLUSTER_STATUS: Schema = object(
  'ClusterStatus',
  'The cluster as seen from this node.',
  {
    node: NODE,
    url: NODE_URL,
    incarnation: INCARNATION,
    ready: flag('True if this node is ready to serve clients.'),
    reason: nullable(text('Why this node is not ready.')),
    position: integer('Number of events that this node has written in its current run.'),
    vectorSize: integer("Number of entries in this node's version vector."),
    digest: object('Digest', "Checksum of this node's replicated data.", {
      day: integer('Records that expire before this day (days since 1970) are left out.'),
      sum: text('The checksum.'),
    }),
    members: list(PEER, 'The other nodes.'),
    strangers: texts('Configured peer URLs that match no member and have not responded.'),
    removed: texts('IDs of removed nodes.'),
    replaced: map(
      text('ID of its successor.'),
      'Nodes that were rebuilt under a new ID, by old ID.',
    ),
    protocol: PROTOCOL,
    features: list(GATE, 'The feature gates.'),
    settingsDrift: SETTINGS_DRIFT,
    leases: integer('Number of leases that this node is tracking.'),
    redemptions: integer('Number of requests to other nodes that are in progress.'),
    reasons: map(text('Error message.'), 'The last connection error for each failing URL.'),
  },
);

export const NODE_IDENTITY: Schema = object<NodeDescriptor>(
  'NodeIdentity',
  "This node's public identity.",
  {
    node: NODE,
    url: NODE_URL,
    kem: text('ML-KEM-768 public key, in base64url.'),
    certificate: text('Signing certificate (DER), in base64url.'),
    madeMs: time('When the identity was created'),
  },
);

export const MEMBERSHIP: Schema = object('Membership', "The node's new membership state.", {
  node: NODE,
  status: choice(['member', 'removed'], 'Membership state.'),
  successor: optional(text("ID of the member that now uses the removed node's URL, if any.")),
});

const SECRET_HOLDER = object('SecretHolder', 'A node, and its part in the last rotation.', {
  node: NODE,
  url: NODE_URL,
  share: choice(
    ['confirmed', 'pending', 'none'],
    'Whether the node has saved the secret. `none` if the secret has not been rotated since the node joined.',
  ),
});

export const SECRET_STATUS: Schema = object('ClusterSecret', 'The state of the cluster secret.', {
  generation: integer('How many times it has been rotated.'),
  fingerprint: text('Identifies the secret without revealing it.'),
  members: list(SECRET_HOLDER, 'All nodes, this one first. Empty in single-node mode.'),
});
