// The addresses on which a node serves its clients. A node that joins a cluster takes them over.

import type { Config } from '../config.ts';

const FIELDS = {
  listen_addr: 'listenAddr',
  ca_listen_addr: 'caListenAddr',
  est_listen_addr: 'estListenAddr',
} as const;

export const CLIENT_LISTENERS = Object.keys(FIELDS) as readonly (keyof typeof FIELDS)[];

/** Those that are configured, by their keys in the file. */
export function clientAddresses(config: Config): ReadonlyMap<string, string> {
  return new Map(
    CLIENT_LISTENERS.flatMap((key) => {
      const address = config[FIELDS[key]];
      return address === undefined ? [] : [[key, address] as const];
    }),
  );
}

/** Whether any of them needs a certificate. EST has TLS even if `[tls]` is disabled. */
export function servesTls({ tls, estListenAddr }: Config): boolean {
  return tls.enabled || estListenAddr !== undefined;
}
