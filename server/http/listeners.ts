// A node's listeners: their names in the log, and the setting that holds each address. Invariant:
// they are all in one table, so the port check cannot miss one. Never here: request handling,
// sockets (listen.ts).

import { createServer, type Server } from 'node:http';
import { listen } from '../../io/http/listen.ts';
import type { Config } from '../config/config.ts';
import { sharesAdminPort } from '../config/peer-address.ts';

type Name = 'acme' | 'admin' | 'ca' | 'est' | 'gossip';

interface Binding {
  readonly setting: string;
  /** Undefined if the listener is not configured. */
  readonly address: (config: Config) => string | undefined;
}

const BINDINGS: { readonly [name in Name]: Binding } = {
  acme: { setting: 'listen_addr', address: (config) => config.listenAddr },
  admin: { setting: '[admin] listen_addr', address: ({ admin }) => admin.listenAddr },
  ca: { setting: 'ca_listen_addr', address: (config) => config.caListenAddr },
  est: { setting: 'est_listen_addr', address: (config) => config.estListenAddr },
  gossip: { setting: '[gossip] listen_addr', address: ({ gossip }) => gossip?.listenAddr },
};
const NAMES = Object.keys(BINDINGS) as Name[];
const FOR_CLIENTS: readonly Name[] = ['ca', 'est', 'acme'];
const CLIENTS_LAST = [...NAMES.filter((name) => !FOR_CLIENTS.includes(name)), ...FOR_CLIENTS];

export type Listeners = { readonly [name in Name]: Server };
type Addresses = { readonly [name in Name]?: string };

export interface BoundListener {
  readonly name: Name;
  readonly server: Server;
  /** With the port that the system chose, if the setting has 0. */
  readonly address: string;
  readonly setting: string;
}

/** Binds the servers to their configured addresses, and returns the addresses in use. */
export async function openListeners(config: Config, servers: Listeners): Promise<Addresses> {
  const addresses: { [name in Name]?: string } = {};
  // A port that closes again at once resets any client that gets in, so it is bound last.
  for (const name of config.server.listenOnlyWhenReady ? CLIENTS_LAST : NAMES) {
    const { setting, address } = BINDINGS[name];
    const text = address(config);
    if (text === undefined) continue;
    const shared = name === 'admin' ? await shareAdminPort(config, servers.admin) : undefined;
    if (shared === undefined) addresses[name] = await listen(servers[name], text, setting);
    else Object.assign(addresses, { admin: text, gossip: shared });
  }
  return addresses;
}

/** The ACME listener, and those for CRLs and EST if they are configured. */
export function clientListeners(
  servers: Listeners,
  addresses: Addresses,
): readonly BoundListener[] {
  return FOR_CLIENTS.flatMap((name) => {
    const address = addresses[name];
    const { setting } = BINDINGS[name];
    return address === undefined ? [] : { name, server: servers[name], address, setting };
  });
}

/**
 * Opens the admin port on all addresses, if peers need that. One socket has to serve both purposes,
 * because a port cannot be bound on loopback and on the wildcard address at once.
 */
async function shareAdminPort(config: Config, server: Server): Promise<string | undefined> {
  if (!sharesAdminPort(config)) return undefined;
  const setting = `${BINDINGS.admin.setting} (its port also accepts gossip from other hosts)`;
  try {
    return await listen(server, config.admin.listenAddr, setting, true);
  } catch (error) {
    // The operator's own proxy may hold this port on the advertised address.
    if (config.gossip?.advertiseUrl !== undefined) return undefined;
    throw error;
  }
}

/** Rejects if an address cannot be bound. Runs early, before anything has been created. */
export async function requireFree(config: Config): Promise<void> {
  const trial = Object.fromEntries(NAMES.map((name) => [name, createServer()])) as Listeners;
  try {
    await openListeners(config, trial);
  } finally {
    const servers = Object.values(trial);
    const closed = servers.map((server) => new Promise((done) => server.close(done)));
    // A client that has already connected would get no response, and would block startup.
    for (const server of servers) server.closeAllConnections();
    await Promise.all(closed);
  }
}
