// The advisory lock that reserves a PostgreSQL schema for one process.
// Invariant: the writer connection holds it, so a process that has lost the lock cannot write. The
// holder is terminated only if it is a connection that this same process dropped earlier.

import { setTimeout as sleep } from 'node:timers/promises';
import type pg from 'pg';
import { type DatabaseServer, labelOf } from '../database-url.ts';
import { lockedBy } from '../store.ts';
import { rememberCut, wasCutHere } from './session.ts';

/** "AKAM". The lock's second key is the schema, so each schema of a database has its own lock. */
const LOCK_CLASS = 0x414b414d;
const LOCK_POLL_MS = 50;

/** Takes a session lock, which the server releases when the connection closes. */
export async function lockPostgres(
  client: pg.Client,
  server: DatabaseServer,
  busyMs: number,
): Promise<void> {
  const endMs = performance.now() + busyMs;
  for (;;) {
    const { rows } = await client.query(
      'SELECT pg_try_advisory_lock($1, hashtext(current_schema())) AS locked',
      [LOCK_CLASS],
    );
    if (rows[0].locked) break;
    const holder = await holderOf(client);
    if (performance.now() >= endMs)
      throw lockedBy(labelOf(server), holder?.name ?? labelOf(server));
    if (holder !== undefined && wasCutHere(holder.owner)) {
      await client.query('SELECT pg_terminate_backend($1)', [holder.pid]);
    }
    await sleep(LOCK_POLL_MS);
  }
  const { owner } = (await holderOf(client))!;
  client.on('end', () => rememberCut(owner));
}

interface Holder {
  readonly pid: number;
  /** Identifies this connection uniquely among all that the server has ever had. */
  readonly owner: string;
  readonly name: string;
}

/** The connection that holds the lock on this schema. */
async function holderOf(client: pg.Client): Promise<Holder | undefined> {
  const { rows } = await client.query(
    `SELECT pid, pid || ' since ' || backend_start AS owner,
        format('backend %s from %s', pid, coalesce(host(client_addr), 'a socket')) AS name
      FROM pg_locks JOIN pg_stat_activity USING (pid)
      WHERE locktype = 'advisory' AND granted AND classid::bigint = $1
        AND objid::bigint = hashtext(current_schema())::bigint & 4294967295
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`,
    [LOCK_CLASS],
  );
  return rows[0];
}
