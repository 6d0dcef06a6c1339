// Opens a PostgreSQL database: connects as the URL specifies, checks that commits are durable, pins
// the session to one schema and migrates it to the latest version.
// Never here: records, the lock (postgres-lock.ts).

import { userInfo } from 'node:os';
import type pg from 'pg';
import type { DatabaseServer } from '../database-url.ts';
import { StoreError } from '../store.ts';
import { lockPostgres } from './postgres-lock.ts';
import { sharesSession } from './postgres-pooler.ts';
import { explain, hasSchema, pendingMigrations, tlsOptions, unsuitableServer } from './remedies.ts';
import { RESTORE_REVOKED_TERMS } from './revoked-terms.ts';
import { RELATION_NAMES, SCHEMA_MARK } from './schema.ts';
import {
  CONNECT_MS,
  DEFAULT_BUSY_MS,
  KEEP_ALIVE_MS,
  LOCK_WAIT_SECS,
  MIGRATION_MS,
  type OnLost,
  type ServerOptions,
  ServerUnavailable,
  SILENCE_SECS,
  STATEMENT_MS,
  withTimeout,
} from './session.ts';

const OLDEST_VERSION = 120_000;
const HAS_IDLE_TIMEOUT = 140_000;
const HAS_TRANSACTION_TIMEOUT = 170_000;
const NO_TLS = 'The server does not support SSL connections';
/** Generous, because libpq has no limit at all and the operator chose the server. */
const MAX_SCRAM_ITERATIONS = 10_000_000;

const POOLER_REMEDY =
  "set PgBouncer's pool_mode to session, or point [database] url at PostgreSQL itself";

// SQLSTATE, PostgreSQL's appendix A.
const REMEDIES: { readonly [code: string]: string } = {
  '28P01': 'check the user and password in [database] url',
  '28000':
    'create the role, allow it to log in from this host (pg_hba.conf), or correct [database] url',
  '3D000': 'create it: CREATE DATABASE … OWNER … ENCODING UTF8 TEMPLATE template0',
  '42501': 'make the user in the URL the owner of the database and all its objects',
  '53300': 'raise max_connections on the server, or lower [database] max_connections',
  '53100': 'free up disk space on the database server',
  '57P03': 'wait until the server has started',
  '25006': 'the server is read-only: point [database] url at the primary',
  '57014': 'the server was too slow, or the statement was canceled',
  '55P03': 'another transaction holds a lock that Akamu needs: end that transaction',
  // A prepared statement is missing, or already exists.
  '26000': POOLER_REMEDY,
  '42P05': POOLER_REMEDY,
};

/** Errors after which the connection is closed or unusable. */
const IS_LOST = /^(?:08|57P0|ECONN|EPIPE|ETIMEDOUT|ENOTCONN)/;
const IS_BROKEN = /^Connection terminated|^Client (?:has encountered|was closed)/i;

/** Connects and sets up the session. `onLost` is called when it breaks later. */
export async function connectPostgres(
  server: DatabaseServer,
  options: ServerOptions,
  onLost: OnLost,
): Promise<pg.Client> {
  const client = await connected(server);
  // The server's error arrives before the connection ends, and is the more useful reason.
  client.on('error', (error) => onLost(explainPostgres(server, error, true)));
  client.on('end', () => onLost(explainPostgres(server, new Error('connection lost'), true)));
  try {
    await setUp(client, server, options);
  } catch (error) {
    client.end().catch(() => {});
    throw explainPostgres(server, error);
  }
  return client;
}

/** Takes the lock and migrates the schema. Closes the connection on failure. */
export async function preparePostgres(
  client: pg.Client,
  server: DatabaseServer,
  options: ServerOptions,
): Promise<void> {
  const late = (): StoreError =>
    unsuitableServer(server, 'the schema migration timed out', 'try again');
  const cut = (): void => void client.end().catch(() => {});
  const work = async (): Promise<void> => {
    // This comes first, because a pooled session would keep the lock after we disconnect.
    if (await sharesSession(client, () => connected(server))) {
      const reason =
        "a connection pooler in transaction or statement mode cannot hold Akamu's lock";
      throw unsuitableServer(server, reason, POOLER_REMEDY);
    }
    await lockPostgres(client, server, options.busyMs ?? DEFAULT_BUSY_MS);
    await migratePostgres(client, server, options);
    await client.query(RESTORE_REVOKED_TERMS.postgres);
  };
  try {
    await withTimeout(MIGRATION_MS, late, cut, work());
  } catch (error) {
    cut();
    throw explainPostgres(server, error);
  }
}

/** Brings the schema to the newest version: all missing steps in one transaction, or none. */
async function migratePostgres(
  client: pg.Client,
  server: DatabaseServer,
  options: ServerOptions,
): Promise<void> {
  const current = await versionOf(client, server);
  const pending = pendingMigrations(server, current, options);
  if (pending.length === 0) return;
  await client.query(`BEGIN; SET LOCAL statement_timeout = ${MIGRATION_MS}`);
  try {
    if (current === 0) {
      await client.query(
        'CREATE TABLE migrations (version INTEGER PRIMARY KEY, title TEXT NOT NULL, applied TIMESTAMPTZ NOT NULL DEFAULT now())',
      );
      await client.query(`COMMENT ON TABLE migrations IS '${SCHEMA_MARK}'`);
    }
    for (const { version, title, postgres } of pending) {
      for (const step of postgres) await client.query(step);
      await client.query('INSERT INTO migrations (version, title) VALUES ($1, $2)', [
        version,
        title,
      ]);
    }
    await client.query('COMMIT');
  } catch (error) {
    await client.query('ROLLBACK').catch(() => {});
    throw error;
  }
}

export function explainPostgres(
  server: DatabaseServer,
  error: unknown,
  isLost: boolean = false,
): StoreError {
  if (error instanceof StoreError) return error;
  const { message, severity } = error as Partial<pg.DatabaseError>;
  const code =
    (error as { code?: string }).code ?? (message === 'timeout expired' ? 'ETIMEDOUT' : '');
  const isFatal = severity === 'FATAL' || severity === 'PANIC';
  const isBroken = isFatal || IS_LOST.test(code) || IS_BROKEN.test(message ?? '');
  const failure = { code, message: message ?? String(error), isLost: isLost || isBroken };
  return explain(server, failure, REMEDIES);
}

/** Connects with or without TLS, according to the mode. `prefer` takes what the server allows. */
async function connected(server: DatabaseServer): Promise<pg.Client> {
  const tls = tlsOptions(server);
  try {
    return await connectWith(server, tls ?? false);
  } catch (error) {
    const explained = explainPostgres(server, error);
    const offersTls = (error as Error).message !== NO_TLS;
    if (
      server.tlsMode === 'prefer' &&
      tls !== undefined &&
      !(explained instanceof ServerUnavailable)
    ) {
      return connectWith(server, false).catch((e) => {
        // If pg_hba.conf admits only TLS, the first attempt has the real cause.
        throw offersTls && e.code === '28000' ? explained : explainPostgres(server, e);
      });
    }
    if (!offersTls) {
      throw unsuitableServer(
        server,
        'the server does not support TLS',
        'set ssl = on on the server; to connect unencrypted, use sslmode=disable in [database] url',
      );
    }
    throw explained;
  }
}

async function connectWith(
  server: DatabaseServer,
  ssl: false | NonNullable<ReturnType<typeof tlsOptions>>,
): Promise<pg.Client> {
  const { host, port, user, database, options } = server;
  const password = server.rereadPassword?.() ?? server.password;
  const settings: pg.ClientConfig & { readonly scramMaxIterations: number } = {
    host,
    port,
    database,
    ssl,
    connectionTimeoutMillis: CONNECT_MS,
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
    application_name: 'akamu',
    scramMaxIterations: MAX_SCRAM_ITERATIONS,
    user: user ?? process.env['PGUSER'] ?? userInfo().username,
    ...(password !== undefined && { password }),
    ...(options !== undefined && { options }),
  };
  const { Client } = await import('pg');
  const client = new Client(settings);
  client.on('error', () => {});
  try {
    await client.connect();
  } catch (error) {
    client.end().catch(() => {});
    throw error;
  }
  return client;
}

async function setUp(
  client: pg.Client,
  server: DatabaseServer,
  { lockWaitSecs = LOCK_WAIT_SECS }: ServerOptions,
): Promise<void> {
  const { rows } = await client.query(`SELECT
    current_setting('server_version_num')::int AS version,
    current_setting('server_encoding') AS encoding,
    current_setting('fsync') AS fsync,
    current_setting('synchronous_commit') AS synced,
    pg_is_in_recovery() AS standby,
    current_schema() AS schema`);
  const { version, encoding, fsync, synced, standby, schema } = rows[0];
  const unsuitable = (why: string, remedy: string) => unsuitableServer(server, why, remedy);
  if (version < OLDEST_VERSION)
    throw unsuitable('the server is too old', 'use PostgreSQL 12 or newer');
  if (encoding !== 'UTF8') {
    const remedy = 'use a new one, created with ENCODING UTF8 TEMPLATE template0';
    throw unsuitable(`the database is encoded as ${encoding}`, remedy);
  }
  if (standby) throw unsuitable('this is a standby', 'point [database] url at the primary');
  if (fsync !== 'on') {
    throw unsuitable('the server does not sync commits to disk', 'set fsync = on on the server');
  }
  if (schema === null) {
    throw unsuitable('the user has no schema', "create one, or correct the user's search_path");
  }
  await stayInSchema(client);
  // A synchronous replication setting that is stricter than `on` is left unchanged.
  const isDurable = synced === 'on' || synced === 'remote_apply';
  // The planner would scan a table for each batch of keys. A penalized scan would trigger the JIT.
  await client.query(`
    SET enable_seqscan = off;
    SET jit = off;
    SET synchronous_commit = ${isDurable ? synced : 'on'};
    SET statement_timeout = ${STATEMENT_MS};
    SET lock_timeout = ${lockWaitSecs * 1000};
    SET idle_in_transaction_session_timeout = ${SILENCE_SECS * 1000};
    ${version >= HAS_IDLE_TIMEOUT ? `SET idle_session_timeout = ${SILENCE_SECS * 1000};` : ''}
    ${version >= HAS_TRANSACTION_TIMEOUT ? 'SET transaction_timeout = 0;' : ''}
    SET tcp_keepalives_idle = ${SILENCE_SECS / 4};
    SET tcp_keepalives_interval = ${SILENCE_SECS / 12};
    SET tcp_keepalives_count = 3`);
}

/**
 * Pins the session to the first schema in the search path that has our tables. Otherwise a schema
 * created later but listed earlier, such as "$user", would hide them.
 */
async function stayInSchema(client: pg.Client): Promise<void> {
  await client.query(
    `SELECT set_config('search_path', quote_ident(nspname), false)
      FROM unnest(current_schemas(false)) WITH ORDINALITY AS path (nspname, place)
      JOIN pg_namespace USING (nspname) JOIN pg_class c ON relnamespace = pg_namespace.oid
      WHERE relname = 'migrations' AND obj_description(c.oid, 'pg_class') = $1
      ORDER BY place LIMIT 1`,
    [SCHEMA_MARK],
  );
}

/** Returns 0 if there is no Akamu schema. Throws `foreign` if our table names are taken. */
async function versionOf(client: pg.Client, server: DatabaseServer): Promise<number> {
  const text = `SELECT relname, obj_description(c.oid, 'pg_class')
    FROM pg_class c WHERE relnamespace = current_schema()::regnamespace AND relname = ANY ($1)`;
  const tables = await client.query<[string, string]>({ text, rowMode: 'array' }, [RELATION_NAMES]);
  if (!hasSchema(server, tables.rows)) return 0;
  const found = await client.query('SELECT max(version) AS version FROM migrations');
  return Number(found.rows[0].version ?? 0);
}
