// The settings of [gossip], and their constraints. Without that section a node runs on its own.

import { DURABILITIES } from '../../../core/gossip/contract.ts';
import { isLoopback, isWildcard, parseListenAddress, urlOf } from '../../../io/address.ts';
import type { Config, Reload } from '../config.ts';
import type { Path } from '../locate.ts';
import { hostOf, sharesAdminPort } from '../peer-address.ts';
import type { SettingTable, Values } from '../setting/setting.ts';
import { pathsIn, type Violation, violation } from '../violation.ts';

/** A lease must survive one failed gossip round. */
const MIN_ROUNDS_PER_LEASE = 2;

export const GOSSIP = {
  node_name: {
    type: 'text',
    scope: 'node',
    reloadable: true,
    format: 'node-name',
    optional: true,
    example: 'node1',
    doc: "This node's name in the console, the CLI and notifications. If unset, the short hostname.",
    breaks: 'Nodes that share a name are shown by address instead.',
  },
  peers: {
    type: 'texts',
    scope: 'node',
    reloadable: true,
    format: 'peer-url',
    min: 0,
    max: 255,
    default: [],
    example: ['http://node2.acme.internal:8082', 'http://node3.acme.internal:8082'],
    doc:
      'URLs of all other nodes. Use the port of their [gossip] listen_addr, or their admin port ' +
      'if they have none, and not the ACME URL.',
    breaks: 'A node that no other node lists receives changes only from the peers it lists itself.',
  },
  discovery: {
    type: 'flag',
    scope: 'node',
    default: false,
    doc:
      'Add nodes that join to peers automatically, and drop those that are removed. The first ' +
      'node can then have an empty list, and a new node needs only one URL.',
    breaks: 'Every node must be reachable at the URL that it advertises.',
  },
  existing_cluster: {
    type: 'flag',
    scope: 'node',
    reloadable: true,
    default: false,
    doc:
      'The cluster has data already, so with an empty database this node ' +
      'waits until it has copied the data from a peer. `akamu cluster join` and ' +
      '`akamu cluster mark` set it, as does the first node once another has joined.',
    breaks: 'If it is set on every node of a new cluster, none of them becomes ready.',
  },
  listen_addr: {
    type: 'text',
    scope: 'node',
    format: 'listen-address',
    optional: true,
    example: '0.0.0.0:8082',
    doc: 'Separate listener for gossip.',
    breaks:
      "Use this port in the other nodes' peers. If unset, gossip uses the admin port. If that is " +
      'on loopback and a peer is on another host, it accepts gossip, and only gossip, from other hosts.',
  },
  serve_metrics: {
    type: 'flag',
    scope: 'node',
    default: false,
    doc: 'Also serve /metrics on the gossip port, so that the admin API can stay on loopback.',
    breaks: 'Any host that can reach that port can read the metrics.',
  },
  advertise_url: {
    type: 'text',
    scope: 'node',
    format: 'peer-url',
    optional: true,
    example: 'http://node1.acme.internal:8082',
    doc: 'URL that this node advertises to nodes that do not list it in peers.',
    breaks:
      'If they cannot reach it, they sync only with the peers they list. If unset, the URL ' +
      'is derived from the gossip or admin listen_addr.',
  },
  interval_secs: {
    type: 'integer',
    scope: 'node',
    unit: 'seconds',
    min: 1,
    max: 3600,
    default: 15,
    doc: 'Time between gossip rounds.',
    breaks: 'Longer intervals increase replication lag; shorter ones add load on idle nodes.',
  },
  tombstone_ttl_secs: {
    type: 'integer',
    scope: 'cluster',
    unit: 'seconds',
    min: 3600,
    max: 31536000,
    default: 604800,
    doc: 'How long to keep tombstones (deletion markers) before garbage collection.',
    breaks: 'A node that is offline for longer needs a full resync when it returns.',
  },
  ownership_ttl_secs: {
    type: 'integer',
    scope: 'cluster',
    unit: 'seconds',
    min: 5,
    max: 86400,
    default: 150,
    doc:
      'How long a node holds the lease on a piece of work, such as an order, before ' +
      'another node may take over.',
    breaks:
      '45 is recommended. With less, slow work is repeated, and may never end; with more, ' +
      'clients that must wait for a takeover may give up.',
  },
  fan_out: {
    type: 'integer',
    scope: 'node',
    unit: 'count',
    min: 0,
    max: 255,
    default: 0,
    doc: 'Number of peers to contact per round, in shuffled rotation. 0 means all peers.',
    breaks: 'In large clusters, a small number saves traffic but spreads changes more slowly.',
  },
  durability: {
    type: 'choice',
    scope: 'cluster',
    values: DURABILITIES,
    default: 'replicated',
    doc:
      'When orders, certificates, revocations, account changes and operator actions are acknowledged. ' +
      '"replicated" waits up to a second for a peer to store the change, and then answers ' +
      'anyway. "strict" returns 503 instead. "local" waits only for the local disk.',
    breaks:
      'With "strict", a node that reaches no peer cannot issue. With "local", a destroyed ' +
      'machine takes its last changes with it.',
  },
  clock_skew_tolerance_secs: {
    type: 'integer',
    scope: 'node',
    unit: 'seconds',
    min: 1,
    max: 31536000,
    derived: 'tombstone_ttl_secs',
    example: 30,
    doc: 'Reject messages from peers whose clocks are off by more than this. 30 is recommended.',
    breaks: 'Nodes stop syncing if their actual skew is larger; a high value lets clocks drift.',
  },
  gossip_envelope_max_age_secs: {
    type: 'integer',
    scope: 'node',
    unit: 'seconds',
    min: 5,
    max: 86400,
    optional: true,
    example: 300,
    doc: 'Reject gossip messages older than this. If unset, only clock_skew_tolerance_secs applies.',
    breaks: 'Nodes stop syncing if their skew is larger. Replay protection does not need it.',
  },
} satisfies SettingTable;

export interface GossipConfig extends Values<typeof GOSSIP> {}

/** Whether the node starts gossip rounds, as opposed to only answering other nodes. */
export function callsPeers(gossip: GossipConfig | undefined): boolean {
  return gossip !== undefined && (gossip.discovery || gossip.peers.length > 0);
}

/** Whether the node neither calls peers nor is marked as a member of a cluster. */
export function isAlone(gossip: GossipConfig | undefined): boolean {
  return !callsPeers(gossip) && !gossip?.existingCluster;
}

/** The first peer on another host needs a restart: the admin port reopens, and the URL changes. */
export function reloadGossip(next: Config, { current, started }: Reload): Config {
  const needsPort = sharesAdminPort(next) && !sharesAdminPort(started);
  return needsPort ? { ...next, gossip: current.gossip } : next;
}

export function gossipErrors({ gossip: settings, baseUrl, admin }: Config): readonly Violation[] {
  if (settings === undefined) return [];
  const { intervalSecs, ownershipTtlSecs, tombstoneTtlSecs, peers } = settings;
  const found: Violation[] = [...reachability(settings, admin)];
  if (ownershipTtlSecs < MIN_ROUNDS_PER_LEASE * intervalSecs) {
    found.push({
      paths: pathsIn('gossip', 'ownership_ttl_secs', 'interval_secs'),
      message: 'leases would expire before other nodes see them renewed',
      fix: `set ownership_ttl_secs to at least ${MIN_ROUNDS_PER_LEASE * intervalSecs}`,
    });
  }
  if (tombstoneTtlSecs < ownershipTtlSecs) {
    found.push({
      paths: pathsIn('gossip', 'tombstone_ttl_secs', 'ownership_ttl_secs'),
      message: 'tombstones would be collected before leases expire',
      fix: `set tombstone_ttl_secs to at least ${ownershipTtlSecs}`,
    });
  }
  const front = peers.indexOf(baseUrl);
  if (front < 0) return found;
  const message = 'a peer is set to the ACME URL (base_url)';
  const fix = "use the port of the peer's [gossip] listen_addr, or its admin port if it has none";
  return [...found, { paths: [['gossip', 'peers', front], ['base_url']], message, fix }];
}

/** Other nodes must be able to reach the listener, and a node cannot be its own only peer. */
function reachability(settings: GossipConfig, admin: Config['admin']): readonly Violation[] {
  const address = parseListenAddress(settings.listenAddr ?? admin.listenAddr);
  const isKnown = address?.kind === 'tcp' && address.port !== 0;
  const url = settings.advertiseUrl ?? (isKnown ? urlOf(address, 'localhost') : undefined);
  // In a list that all nodes share, its own URL is normal.
  if (settings.peers.length === 1 && settings.peers[0] === url) {
    return violation(
      [
        ['gossip', 'peers', 0],
        ['gossip', 'advertise_url'],
        ['admin', 'listen_addr'],
      ],
      'this node is listed as its own peer',
      'remove it, or also list the other nodes',
    );
  }
  if (address === undefined) return [];
  if (url !== undefined) {
    const isShared = sharesAdminPort({ gossip: settings, admin });
    const isEverywhere = isShared || (address.kind === 'tcp' && isWildcard(address.host));
    return isEverywhere && !settings.advertiseUrl ? [] : remotePeerErrors(settings, url);
  }
  return violation(
    [['gossip', 'advertise_url'], ['admin', 'listen_addr'], ['gossip']],
    address.kind === 'unix'
      ? 'other nodes cannot connect to a Unix socket'
      : 'other nodes cannot find a randomly assigned port',
    'set [gossip] advertise_url to a URL they can reach, such as ' +
      '"http://node1.acme.internal:8081"',
  );
}

/** Peers on other hosts cannot connect to a loopback or wildcard address. */
function remotePeerErrors(
  { peers, advertiseUrl }: GossipConfig,
  url: string,
): readonly Violation[] {
  const remote = peers.findIndex((peer) => !isLoopback(hostOf(peer)));
  const host = hostOf(url);
  if (!isWildcard(host) && (remote < 0 || !isLoopback(host))) return [];
  const paths: readonly Path[] = [
    ['gossip', 'advertise_url'],
    ['gossip', 'listen_addr'],
    ['admin', 'listen_addr'],
    ...(remote < 0 ? [] : [['gossip', 'peers', remote]]),
    ['gossip'],
  ];
  const message = `other hosts cannot reach this node at ${url}`;
  const fix =
    advertiseUrl === undefined
      ? 'set [gossip] listen_addr to an address that they can reach, such as "0.0.0.0:8082"'
      : 'use a hostname or address that the other nodes can reach';
  return violation(paths, message, fix);
}
