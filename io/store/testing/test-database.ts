// Fresh test databases on real servers, dropped after use. Environment variables locate the
// servers. Without them, the tests are reported as skipped.
// Invariant: no lock outlasts a test, so a test that fails ends with its assertion.

import { randomBytes } from 'node:crypto';
import { type Connection, createConnection } from 'mariadb';
import pg from 'pg';
import { type Callback, suite, type Test } from 'uvu';
import { SCHEMA } from '../../../core/modules.ts';
import { skip } from '../../../core/testing/skip.ts';
import { type DatabaseServer, readDatabaseUrl } from '../database-url.ts';
import { openMariadb } from '../sql/mariadb.ts';
import { openPostgres } from '../sql/postgres.ts';
import type { ServerOptions } from '../sql/session.ts';
import type { Store } from '../store.ts';

/** An initially empty database. */
export interface TestDatabase {
  readonly url: string;
  readonly server: DatabaseServer;
  open(options?: ServerOptions): Promise<Store>;
  /** Runs SQL as an operator would, in this database; rows as arrays. */
  sql(text: string): Promise<unknown[][]>;
  /**
   * Locks all metadata rows while `work` runs, like an operator's open transaction. If `work` keeps
   * waiting for that lock, it gets it in the end.
   */
  hold<T>(work: () => Promise<T>): Promise<T>;
  /**
   * Terminates the connection that holds the database lock, and takes the lock first. Holds it
   * while `work` runs its SQL.
   */
  seize(work: (sql: (text: string) => Promise<unknown>) => Promise<void>): Promise<void>;
  /** Terminates the connections that hold the lock, on the server side, and returns their count. */
  kill(): Promise<number>;
  /** How many connections Akamu has to it. */
  connections(): Promise<number>;
  /** Drops it. First ends any connection that a failed test has left with a lock. */
  dispose(): Promise<void>;
}

export interface TestServer {
  readonly kind: DatabaseServer['kind'];
  /** The environment variable with the server's URL. */
  readonly variable: string;
  readonly url: string | undefined;
  create(): Promise<TestDatabase>;
}

export const POSTGRES: TestServer = {
  kind: 'postgres',
  variable: 'AKAMU_TEST_POSTGRES_URL',
  url: process.env['AKAMU_TEST_POSTGRES_URL'],
  create: () => createPostgres(urlOf(POSTGRES)),
};

export const MARIADB: TestServer = {
  kind: 'mariadb',
  variable: 'AKAMU_TEST_MARIADB_URL',
  url: process.env['AKAMU_TEST_MARIADB_URL'],
  create: () => createMariadb(urlOf(MARIADB)),
};

/**
 * A suite that needs a server: `define` adds its tests. Without the server one test stands for
 * all of them and is counted as skipped. The caller runs it.
 */
export function suiteOn(
  server: TestServer,
  what: string,
  define: (test: (title: string, run: Callback) => void) => void,
): Test {
  const tests: Test = suite(`${server.kind}: ${what}`);
  if (server.url === undefined) {
    skip(tests, `${server.kind}: ${what}`, `${server.variable} is not set`);
  } else define((title, run) => void tests(`${server.kind}: ${title}`, run));
  return tests;
}

function urlOf({ url, variable }: TestServer): string {
  if (url === undefined) throw new Error(`${variable} is not set`);
  return url;
}

const LOCK_METADATA = 'DELETE FROM meta';
const HOLD_LIMIT_MS = 20_000;

async function holdDuring<T>(work: () => Promise<T>, unlock: () => Promise<void>): Promise<T> {
  let unlocked: Promise<void> | undefined;
  const timer = setTimeout(() => (unlocked = unlock()), HOLD_LIMIT_MS);
  try {
    return await work();
  } finally {
    clearTimeout(timer);
    await (unlocked ?? unlock());
  }
}

/** Must match the adapter. */
const LOCK_CLASS = 0x414b414d;
const QUEUE_LIMIT_MS = 30_000;

/** Ends the holder's connection once our request for the lock is among the `waiting` rows. */
async function seizeWith(
  lock: Promise<unknown>,
  waiting: () => Promise<unknown[]>,
  kill: () => Promise<unknown>,
): Promise<void> {
  const endMs = performance.now() + QUEUE_LIMIT_MS;
  while ((await waiting()).length === 0) {
    if (performance.now() > endMs) throw new Error('the request for the lock was never queued');
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  await kill();
  await lock;
}

/** A separate schema stands in for a database, at a tenth of the cost. */
async function createPostgres(base: string): Promise<TestDatabase> {
  const schema = newName();
  const url = new URL(base);
  url.search = `${url.search}${url.search === '' ? '?' : '&'}options=-csearch_path%3D${schema}`;
  const server = read(url.href);
  const connect = async (): Promise<pg.Client> => {
    const client = new pg.Client({ ...server, ssl: false });
    await client.connect();
    return client;
  };
  const sql = async (text: string): Promise<unknown[][]> => {
    const client = await connect();
    try {
      const result = await client.query({ text, rowMode: 'array' });
      return (Array.isArray(result) ? result.at(-1) : result).rows;
    } finally {
      await client.end();
    }
  };
  await sql(`CREATE SCHEMA ${schema}`);
  const locks = `FROM pg_locks JOIN pg_stat_activity USING (pid) WHERE locktype = 'advisory'
    AND objid::bigint = hashtext('${schema}')::bigint & 4294967295`;
  const mine = `${locks} AND granted`;
  const kill = async (): Promise<number> =>
    (await sql(`SELECT pg_terminate_backend(pid) ${mine}`)).length;
  return {
    url: url.href,
    server,
    sql,
    open: (options) => openPostgres(SCHEMA, server, options),
    hold: async (work) => {
      const client = await connect();
      await client.query(`BEGIN; ${LOCK_METADATA}`);
      return holdDuring(work, () => client.end());
    },
    seize: async (work) => {
      const client = await connect();
      const lock = `SELECT pg_advisory_lock(${LOCK_CLASS}, hashtext('${schema}'))`;
      try {
        await seizeWith(client.query(lock), () => sql(`SELECT pid ${locks} AND NOT granted`), kill);
        await work((text) => client.query(text));
      } finally {
        await client.end();
      }
    },
    kill,
    connections: async () => Number((await sql(`SELECT count(*) ${mine}`))[0]![0]),
    dispose: async () => {
      await sql(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = current_user
        AND pid IN (SELECT pid ${locks} UNION SELECT pid FROM pg_locks JOIN pg_class ON oid = relation
          WHERE relnamespace = '${schema}'::regnamespace);
        DROP SCHEMA ${schema} CASCADE`);
    },
  };
}

async function createMariadb(base: string): Promise<TestDatabase> {
  const name = newName();
  const root = read(base);
  const url = new URL(base);
  url.pathname = `/${name}`;
  const server = read(url.href);
  const connect = async (database: string): Promise<Connection> => {
    const { host, port, user, password } = server;
    return createConnection({
      ...(host.startsWith('/') ? { socketPath: host } : { host, port }),
      ...(user !== undefined && { user }),
      ...(password !== undefined && { password }),
      database,
      rowsAsArray: true,
      // Tests run in parallel, which can make the machine slow.
      connectTimeout: 20_000,
    });
  };
  const run = async (database: string, text: string): Promise<unknown[][]> => {
    const connection = await connect(database);
    try {
      return await connection.query(text);
    } finally {
      await connection.end();
    }
  };
  await run(root.database, `CREATE DATABASE ${name}`);
  const others = async (): Promise<unknown[][]> =>
    run(
      root.database,
      `SELECT id FROM information_schema.processlist WHERE db = '${name}'
        AND id <> connection_id() AND command <> 'Killed'`,
    );
  const lockName = `CONCAT('akamu-', LEFT(SHA2('${name}', 256), 40))`;
  const kill = async (): Promise<number> => {
    const [row] = await run(root.database, `SELECT IS_USED_LOCK(${lockName})`);
    if (row?.[0] === null) return 0;
    await run(root.database, `KILL ${row?.[0]}`).catch(() => {});
    return 1;
  };
  return {
    url: url.href,
    server,
    sql: (text) => run(name, text),
    open: (options) => openMariadb(SCHEMA, server, options),
    hold: async (work) => {
      const connection = await connect(name);
      await connection.query('BEGIN');
      await connection.query(LOCK_METADATA);
      return holdDuring(work, () => connection.end());
    },
    seize: async (work) => {
      const connection = await connect(name);
      try {
        const waiting = `SELECT id FROM information_schema.processlist
          WHERE id = ${connection.threadId} AND state = 'User lock'`;
        const lock = connection.query(`SELECT GET_LOCK(${lockName}, 60)`);
        await seizeWith(lock, () => run(root.database, waiting), kill);
        await work((text) => connection.query(text));
      } finally {
        await connection.end();
      }
    },
    kill,
    connections: async () => (await others()).length,
    dispose: async () => {
      // A connection may end by itself meanwhile.
      for (const [id] of await others()) await run(root.database, `KILL ${id}`).catch(() => {});
      await run(root.database, `DROP DATABASE ${name}`);
    },
  };
}

function newName(): string {
  return `akamu_test_${randomBytes(6).toString('hex')}`;
}

function read(url: string): DatabaseServer {
  const server = readDatabaseUrl(url);
  if ('fault' in server) throw new Error(`the URL of the test server ${server.fault}`);
  return server;
}
