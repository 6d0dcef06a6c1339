// Detects a connection pooler that shares server sessions between clients, as PgBouncer does in
// transaction mode. The lock, the session's settings and prepared statements do not survive that.
// Invariant: a connection that has a server session to itself is never reported.

import type pg from 'pg';
import { StoreError } from '../store.ts';
import { withTimeout } from './session.ts';

/** A full pool in session mode makes further clients wait. */
const POOL_WAIT_MS = 2_000;

/** `connect` opens another connection to the same address. */
export async function sharesSession(
  client: pg.Client,
  connect: () => Promise<pg.Client>,
): Promise<boolean> {
  const pid = await backendPid(client);
  // A pooler makes up the process ID that it announces at login.
  if (pid === (client as { processID?: number }).processID) return false;
  // A pool either rotates its idle sessions, or hands out the one that was used last.
  if (pid !== (await backendPid(client))) return true;
  const otherPid = await connect()
    .then(backendPidAndClose)
    .catch(() => undefined);
  return pid === otherPid || pid !== (await backendPid(client));
}

function backendPidAndClose(client: pg.Client): Promise<number> {
  const close = (): void => void client.end().catch(() => {});
  const late = (): StoreError => new StoreError('overloaded');
  return withTimeout(POOL_WAIT_MS, late, close, backendPid(client).finally(close));
}

async function backendPid(client: pg.Client): Promise<number> {
  const { rows } = await client.query('SELECT pg_backend_pid() AS pid');
  return rows[0].pid;
}
