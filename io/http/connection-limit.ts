// When a server runs out of connections or file descriptors, closes idle connections and logs an
// error. Otherwise clients would be rejected with no trace in the log. Invariant: a connection that
// is waiting for a response is never closed.

import { close, open } from 'node:fs';
import type { Server } from 'node:http';
import type { Fallible } from '../failure.ts';
import type { Log } from '../log.ts';
import { closeIdle } from './listen.ts';

const CHECK_MS = 2_000;
/** Limits the sweeps: each takes milliseconds, and rejected clients keep retrying. */
const PAUSE_MS = 500;
/** How often a lasting shortage is logged again. */
const REMIND_MS = 60_000;
const SHORTAGES = {
  connections: {
    action: 'accept more connections',
    message: 'connection limit reached; rejecting new connections',
    fix: 'add nodes behind a load balancer, or lower [server] keep_alive_secs',
  },
  descriptors: {
    action: 'open more files or connections',
    message: 'out of file descriptors; rejecting new connections',
    fix: 'raise LimitNOFILE in the unit, or ulimit -n in the shell',
  },
} as const;

/** Watches these servers. A shortage counts as a failure until a minute has passed without it. */
export function watchConnectionLimits(
  servers: readonly Server[],
  log: Log,
): Fallible & { readonly stop: () => void } {
  const lastLoggedMs = new Map<string, number>();
  const lastEvictionMs = new Map<keyof typeof SHORTAGES, number>();
  const freeConnections = (what: keyof typeof SHORTAGES): void => {
    const nowMs = performance.now();
    if (nowMs - (lastEvictionMs.get(what) ?? -PAUSE_MS) < PAUSE_MS) return;
    lastEvictionMs.set(what, nowMs);
    for (const server of servers) closeIdle(server);
    if (nowMs - (lastLoggedMs.get(what) ?? -REMIND_MS) < REMIND_MS) return;
    lastLoggedMs.set(what, nowMs);
    const { message, fix } = SHORTAGES[what];
    log.error('node', message, { fix });
  };
  for (const server of servers) server.on('drop', () => freeConnections('connections'));
  // libuv silently drops connections when out of descriptors, so probe by opening a file.
  const timer = setInterval(() => {
    open('/dev/null', 'r', (error, descriptor) => {
      if (error === null) close(descriptor);
      else if (error.code === 'EMFILE' || error.code === 'ENFILE') freeConnections('descriptors');
    });
  }, CHECK_MS).unref();
  return {
    get failures() {
      return [...lastEvictionMs].flatMap(([what, atMs]) => {
        const { action, message: reason, fix } = SHORTAGES[what];
        return performance.now() - atMs < REMIND_MS ? { action, reason, fix } : [];
      });
    },
    stop: () => clearInterval(timer),
  };
}
