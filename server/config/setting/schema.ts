// The schema of akamu.toml: the single table behind the parser, the example file, `akamu init` and
// the configuration's type. The large sections are in the schema-*.ts files next to this one.
// Invariant: typed by the interfaces of config.ts, so no setting can be missing.

import { DURABILITIES } from '../../../core/gossip/contract.ts';
import type { Config, DatabaseConfig, GossipConfig } from './config.ts';
import { ATTESTATION } from './schema-attestation.ts';
import { EMAIL_CHALLENGE } from './schema-email.ts';
import { ADMIN, DEBUG, LOG, SERVER, TLS } from './schema-front.ts';
import { CA, MTC } from './schema-issuing.ts';
import { NOTICES } from './schema-notices.ts';
import { OUTBOUND } from './schema-outbound.ts';
import { POLICY } from './schema-policy.ts';
import { PROFILES } from './schema-profiles.ts';
import type { Keys } from './setting.ts';

const DATABASE: Keys<DatabaseConfig> = {
  url: {
    type: 'text',
    format: 'database-url',
    default: 'sqlite://data/akamu.db',
    doc: 'Database URL: "sqlite://PATH", "postgres://…" or "mariadb://…".',
    breaks:
      'Never point two nodes at the same database. A node with a new database has a new identity.',
  },
  password: {
    type: 'text',
    format: 'password',
    optional: true,
    example: 'a password',
    doc: 'PostgreSQL or MariaDB password, not percent-encoded. Overrides a password in url.',
  },
  max_connections: {
    type: 'integer',
    unit: 'count',
    min: 1,
    max: 100,
    derived: '1 for SQLite, 10 for others',
    example: 1,
    doc: 'Maximum number of database connections. One is used for writes, the rest for reads.',
    breaks: "Must be 1 for SQLite. Keep it below your database server's connection limit.",
  },
  require_tls: {
    type: 'flag',
    default: false,
    doc: 'Reject a database URL that does not enforce TLS. Has no effect on SQLite.',
    breaks: 'If false, traffic to a remote database may be unencrypted.',
  },
};

const GOSSIP: Keys<GossipConfig> = {
  peers: {
    type: 'texts',
    format: 'peer-url',
    min: 0,
    max: 255,
    default: [],
    example: ['http://node2.acme.internal:8081', 'http://node3.acme.internal:8081'],
    doc: 'URLs of all other nodes. Use their admin or gossip listener, not the ACME URL.',
    breaks: 'A node that no other node lists receives changes only from the peers it lists itself.',
  },
  discovery: {
    type: 'flag',
    default: false,
    doc:
      'Add nodes that join to peers automatically, and drop those that are removed. The first ' +
      'node can then have an empty list, and a new node needs only one URL.',
    breaks: 'Every node must be reachable at the URL that it advertises.',
  },
  listen_addr: {
    type: 'text',
    format: 'listen-address',
    optional: true,
    example: '0.0.0.0:8082',
    doc: 'Separate listener for gossip.',
    breaks:
      "Use this port in the other nodes' peers. If unset, gossip uses the admin port. If that is " +
      'on loopback and a peer is on another host, it accepts gossip, and only gossip, from other hosts.',
  },
  advertise_url: {
    type: 'text',
    format: 'peer-url',
    optional: true,
    example: 'http://node1.acme.internal:8081',
    doc: 'URL that this node advertises to nodes that do not list it in peers.',
    breaks:
      'If they cannot reach it, they sync only with the peers they list. If unset, the URL ' +
      'is derived from the gossip or admin listen_addr.',
  },
  interval_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 1,
    max: 3600,
    default: 15,
    doc: 'Time between gossip rounds.',
    breaks: 'Longer intervals increase replication lag; shorter ones add load on idle nodes.',
  },
  tombstone_ttl_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 3600,
    max: 31536000,
    default: 604800,
    doc: 'How long to keep tombstones (deletion markers) before garbage collection.',
    breaks: 'A node that is offline for longer needs a full resync when it returns.',
  },
  ownership_ttl_secs: {
    type: 'integer',
    unit: 'seconds',
    min: 5,
    max: 86400,
    default: 150,
    doc:
      "How long a node holds the lease on an order or the issuance log's write slot before " +
      'another node may take over.',
    breaks: 'Too short causes duplicate work; too long delays failover.',
  },
  fan_out: {
    type: 'integer',
    unit: 'count',
    min: 0,
    max: 255,
    default: 0,
    doc: 'Number of peers to contact per round, in shuffled rotation. 0 means all peers.',
    breaks: 'In large clusters, a small number saves traffic but spreads changes more slowly.',
  },
  durability: {
    type: 'choice',
    values: DURABILITIES,
    default: 'replicated',
    doc:
      'When certificates, revocations, account changes and operator actions are acknowledged. ' +
      '"replicated" waits up to a second for a peer to store the change, and then answers ' +
      'anyway. "strict" returns 503 instead. "local" waits only for the local disk.',
    breaks:
      'With "strict", a node that reaches no peer cannot issue. With "local", a destroyed ' +
      'machine takes its last changes with it.',
  },
  clock_skew_tolerance_secs: {
    type: 'integer',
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
    unit: 'seconds',
    min: 5,
    max: 86400,
    optional: true,
    example: 300,
    doc: 'Reject gossip messages older than this. If unset, only clock_skew_tolerance_secs applies.',
    breaks: 'Nodes stop syncing if their skew is larger. Replay protection does not need it.',
  },
};

export const SCHEMA: Keys<Omit<Config, 'externalSecrets'>> = {
  listen_addr: {
    type: 'text',
    format: 'listen-address',
    default: '127.0.0.1:8443',
    doc: 'Address of the ACME listener: "host:port", or "unix:/path" for a Unix socket.',
    breaks:
      'The default accepts local connections only. To serve other hosts, use an address such ' +
      'as "0.0.0.0:443".',
  },
  base_url: {
    type: 'text',
    format: 'base-url',
    default: 'https://localhost:8443',
    doc: 'Public URL of this CA, without a trailing slash. Use the same value on every node.',
    breaks:
      'ACME requests are signed for a specific URL, so requests to any other URL are rejected.',
  },
  former_base_urls: {
    type: 'texts',
    format: 'base-url',
    min: 0,
    max: 16,
    default: [],
    example: ['https://old-ca.example.com'],
    doc:
      "Previous base URLs that clients still use. Their hostnames are added to the server's " +
      'own TLS certificate.',
    breaks: 'Clients that use an unlisted URL are rejected until you reconfigure them.',
  },
  ca_listen_addr: {
    type: 'text',
    format: 'listen-address',
    optional: true,
    example: '0.0.0.0:80',
    doc: 'Optional plain HTTP listener that serves only CRLs, OCSP and CA certificates.',
    breaks: 'Most software fetches these over HTTP rather than HTTPS.',
  },
  database: {
    type: 'section',
    doc: "This node's database. Every node has its own.",
    breaks: 'Data that has not replicated to a peer exists only here, so back it up.',
    keys: DATABASE,
  },
  ca: {
    type: 'sections',
    min: 1,
    max: 16,
    doc: 'A certificate authority. Repeat this section to run several.',
    breaks: 'All nodes in a cluster need the same CAs.',
    keys: CA,
  },
  server: {
    type: 'section',
    doc: 'ACME server and challenge validation settings.',
    breaks: 'Use the same values on every node, or clients will get inconsistent results.',
    keys: SERVER,
  },
  admin: {
    type: 'section',
    doc: 'The admin listener, which serves the admin API, the web console, metrics and gossip.',
    breaks: 'Do not expose it to the internet.',
    keys: ADMIN,
  },
  tls: {
    type: 'section',
    doc: 'TLS for the ACME listener (listen_addr).',
    keys: TLS,
  },
  outbound: {
    type: 'section',
    doc:
      'TLS for connections to mail servers, webhooks, syslog, cosigners and peers. They are ' +
      "verified against the system trust store and this node's own CAs.",
    keys: OUTBOUND,
  },
  gossip: {
    type: 'section',
    optional: true,
    doc: 'Replication between the nodes of a cluster. Omit this section for single-node mode.',
    keys: GOSSIP,
  },
  mtc: {
    type: 'section',
    doc: 'The issuance log, a tamper-evident record of every certificate.',
    breaks: 'Once you publish a log, keep it running.',
    keys: MTC,
  },
  profiles: {
    type: 'section',
    doc: 'Certificate profiles that clients can request by name.',
    breaks: 'If you remove a profile, clients that request it are rejected.',
    keys: PROFILES,
  },
  policy: {
    type: 'section',
    doc: 'Name policy and rate limits. By default nothing is restricted.',
    breaks: 'Use the same values on every node, or clients will get inconsistent results.',
    keys: POLICY,
  },
  attestation: {
    type: 'section',
    doc:
      "Device attestation (device-attest-01). It is off until you list a vendor's root " +
      'certificates.',
    breaks: 'Anyone with the private key of a listed root can impersonate any device.',
    keys: ATTESTATION,
  },
  email_challenge: {
    type: 'section',
    doc:
      'S/MIME certificates (email-reply-00). Anyone who can read a mailbox can get a ' +
      'certificate for its address.',
    breaks: 'In a cluster, add this section on every node.',
    keys: EMAIL_CHALLENGE,
  },
  notices: {
    type: 'section',
    doc:
      'Email and webhook notifications for expiring certificates and CAs, unreachable nodes ' +
      'and low disk space.',
    breaks: 'Without them, these problems appear only in the log and in metrics.',
    keys: NOTICES,
  },
  log: {
    type: 'section',
    doc: 'Logging. Logs go to standard error.',
    keys: LOG,
  },
  debug: {
    type: 'section',
    doc: 'Debugging aids.',
    breaks: 'Leave this section empty in normal operation.',
    keys: DEBUG,
  },
};
