// Computes the defaults that depend on other settings, which completes the configuration. The
// schema describes each of them in its `derived` text.
// Invariant: a value that the operator set is never changed.
// Never here: fixed defaults (setting/schema.ts).

import { dirname, join } from 'node:path';
import { parseDatabaseUrl } from '../../io/address.ts';
import { keyFolder } from '../../io/pki/signer/token-uri.ts';
import {
  type CaConfig,
  type Config,
  type DatabaseConfig,
  DESTINATIONS,
  type GossipConfig,
  type OutboundConfig,
  type ServerConfig,
} from './setting/config.ts';

/** A configuration in which settings with a derived default may still be absent. */
export interface Draft extends Omit<Config, 'database' | 'ca' | 'server' | 'outbound' | 'gossip'> {
  readonly database: Partly<DatabaseConfig, 'maxConnections'>;
  readonly ca: readonly CaDraft[];
  readonly server: Partly<ServerConfig, 'shutdownDelaySecs'>;
  readonly outbound: Partly<OutboundConfig, 'clientCertFor'>;
  readonly gossip: Partly<GossipConfig, 'clockSkewToleranceSecs'> | undefined;
}

type CaDraft = Partly<CaConfig, 'isDefault' | 'rootKeyFile' | 'rootCertFile' | 'caaIdentities'>;
type Partly<T, K extends keyof T> = Omit<T, K> & { readonly [P in K]: T[P] | undefined };

const SERVER_DATABASE_CONNECTIONS = 10;
const CLUSTER_SHUTDOWN_DELAY_SECS = 5;

export function completeConfig(draft: Draft): Config {
  const { database, server, outbound, gossip } = draft;
  // RFC 5425 §4.2.1 expects a syslog sender to have a certificate.
  const clientCertFor = outbound.certFile === undefined ? (['syslog'] as const) : DESTINATIONS;
  return {
    ...draft,
    database: {
      ...database,
      maxConnections: database.maxConnections ?? defaultConnections(database.url),
    },
    ca: draft.ca.map((ca) => completeCa(ca, draft)),
    server: {
      ...server,
      shutdownDelaySecs: server.shutdownDelaySecs ?? (gossip ? CLUSTER_SHUTDOWN_DELAY_SECS : 0),
    },
    outbound: { ...outbound, clientCertFor: outbound.clientCertFor ?? clientCertFor },
    gossip: gossip && {
      ...gossip,
      clockSkewToleranceSecs: gossip.clockSkewToleranceSecs ?? gossip.tombstoneTtlSecs,
    },
  };
}

/** Whether the node starts gossip rounds, as opposed to only answering other nodes. */
export function callsPeers(gossip: GossipConfig | undefined): boolean {
  return gossip !== undefined && (gossip.discovery || gossip.peers.length > 0);
}

function completeCa(ca: CaDraft, draft: Draft): CaConfig {
  return {
    ...ca,
    isDefault: ca.isDefault ?? draft.ca.length === 1,
    rootKeyFile: ca.rootKeyFile ?? join(keyFolder(ca), 'root-key.pem'),
    rootCertFile: ca.rootCertFile ?? join(dirname(ca.certFile), 'root.pem'),
    caaIdentities: ca.caaIdentities ?? draft.server.caaIdentities,
  };
}

/** SQLite has a single writer, and nodes never share a database. */
function defaultConnections(url: string): number {
  const kind = parseDatabaseUrl(url)?.kind;
  return kind === 'postgres' || kind === 'mariadb' ? SERVER_DATABASE_CONNECTIONS : 1;
}

/** The CAs in the order of the config file, except that the default one comes first. */
export function defaultFirst(cas: Config['ca']): Config['ca'][number][] {
  return [...cas].sort((a, b) => Number(b.isDefault) - Number(a.isDefault));
}
