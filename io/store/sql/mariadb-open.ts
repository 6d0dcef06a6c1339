// Opens a MariaDB database: connects as the URL specifies, checks that commits are durable, locks
// out other processes and migrates to the latest schema.
// Invariant: the writer connection holds the lock, so a process that has lost the lock cannot
// write.

import { createHash } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { userInfo } from 'node:os';
import { createSecureContext } from 'node:tls';
import type { Connection, SqlError } from 'mariadb';
import { type DatabaseServer, isSocket, labelOf } from '../database-url.ts';
import { lockedBy, StoreError } from '../store.ts';
import {
  explain,
  hasSchema,
  pendingMigrations,
  type TlsSettings,
  tlsOptions,
  unsuitableServer,
} from './remedies.ts';
import { RESTORE_REVOKED_TERMS } from './revoked-terms.ts';
import { RELATION_NAMES, SCHEMA_MARK } from './schema.ts';
import {
  CONNECT_MS,
  DEFAULT_BUSY_MS,
  KEEP_ALIVE_MS,
  LOCK_WAIT_SECS,
  MIGRATION_MS,
  type OnLost,
  rememberCut,
  type ServerOptions,
  SILENCE_SECS,
  STATEMENT_MS,
  wasCutHere,
  withTimeout,
} from './session.ts';

/** A statement can be several MiB, and so can a single record. */
export const MIN_PACKET_BYTES = 16_777_216;
const OLDEST_VERSION = [10, 5] as const;
const NO_TLS = /ssl not enabled|does not support SSL/i;

// Error codes of the server and of the connector (see its error-code list).
const REMEDIES: { readonly [code: string]: string } = {
  ER_ACCESS_DENIED_ERROR: 'check the user and password in [database] url',
  ER_ACCESS_DENIED_NO_PASSWORD_ERROR: 'check the user and password in [database] url',
  ER_HOST_NOT_PRIVILEGED: 'create the user for this host: CREATE USER …@…',
  ER_DBACCESS_DENIED_ERROR:
    'check that the database exists, then run: GRANT ALL ON database.* TO user',
  ER_TABLEACCESS_DENIED_ERROR: 'grant access: GRANT ALL ON database.* TO user',
  ER_VIEW_INVALID: 'grant access: GRANT ALL ON database.* TO user',
  ER_BAD_DB_ERROR: 'create it: CREATE DATABASE … CHARACTER SET utf8mb4',
  ER_CON_COUNT_ERROR: 'raise max_connections on the server, or lower [database] max_connections',
  ER_OPTION_PREVENTS_STATEMENT: 'the server is read-only: point [database] url at the primary',
  ER_LOCK_WAIT_TIMEOUT: 'another transaction holds a lock that Akamu needs: end that transaction',
  ER_STATEMENT_TIMEOUT: 'the server was too slow',
  ER_RECORD_FILE_FULL: 'free up disk space on the database server',
  ER_SOCKET_TIMEOUT: 'check for a firewall between this host and the server',
  ER_CONNECTION_TIMEOUT: 'check for a firewall between this host and the server',
  // From 11.4 on, a server without a certificate generates a new one at each start.
  DEPTH_ZERO_SELF_SIGNED_CERT:
    'set ssl_cert and ssl_key on the server, and add ssl-ca=FILE to [database] url, with that ' +
    'certificate or its CA; to encrypt without verifying, use ssl-mode=REQUIRED without ssl-ca',
};

/** A connection and its underlying socket. */
export interface Link {
  readonly connection: Connection;
  /** Destroys the socket. The connector's `destroy` can crash the process with a rejection. */
  cut(): void;
}

/** Connects and sets up the session. `onLost` is called when it breaks later. */
export async function connectMariadb(
  server: DatabaseServer,
  options: ServerOptions,
  onLost: OnLost,
): Promise<Link> {
  const link = await linked(server);
  const { connection } = link;
  connection.on('error', (error) => onLost(explainMariadb(server, error, true)));
  connection.on('end', () => onLost(explainMariadb(server, new Error('connection lost'), true)));
  try {
    await setUp(connection, server, options);
  } catch (error) {
    link.cut();
    throw explainMariadb(server, error);
  }
  return link;
}

/** Takes the lock and migrates the schema. Closes the connection on failure. */
export async function prepareMariadb(
  { connection, cut }: Link,
  server: DatabaseServer,
  options: ServerOptions,
): Promise<void> {
  const late = (): StoreError =>
    unsuitableServer(server, 'the schema migration timed out', 'try again');
  const work = async (): Promise<void> => {
    await lock(connection, server, options.busyMs ?? DEFAULT_BUSY_MS);
    await migrateMariadb(connection, server, options);
    await connection.query(RESTORE_REVOKED_TERMS.mariadb);
  };
  try {
    await withTimeout(MIGRATION_MS, late, cut, work());
  } catch (error) {
    cut();
    throw explainMariadb(server, error);
  }
}

/**
 * Migrates the schema to the latest version. In MariaDB each step is its own transaction, so a
 * migration starts over after a crash and its steps must be idempotent.
 */
async function migrateMariadb(
  connection: Connection,
  server: DatabaseServer,
  options: ServerOptions,
): Promise<void> {
  const current = await versionOf(connection, server);
  const pending = pendingMigrations(server, current, options);
  if (pending.length === 0) return;
  await connection.query(`SET max_statement_time = ${MIGRATION_MS / 1000}`);
  await connection.query(`CREATE TABLE IF NOT EXISTS migrations (
    version INTEGER PRIMARY KEY, title TEXT NOT NULL, applied TIMESTAMP NOT NULL DEFAULT NOW()
  ) ENGINE = InnoDB CHARACTER SET utf8mb4 COMMENT = '${SCHEMA_MARK}'`);
  for (const { version, title, mariadb } of pending) {
    for (const step of mariadb) await connection.query(step);
    await connection.query('INSERT INTO migrations (version, title) VALUES (?, ?)', [
      version,
      title,
    ]);
  }
  await connection.query(`SET max_statement_time = ${STATEMENT_MS / 1000}`);
}

export function explainMariadb(
  server: DatabaseServer,
  error: unknown,
  isLost: boolean = false,
): StoreError {
  if (error instanceof StoreError) return error;
  const { code, sqlMessage, message, fatal, errno } = error as Partial<SqlError>;
  const failure = {
    code: code ?? String(errno ?? ''),
    message: sqlMessage ?? message ?? String(error),
    isLost: isLost || fatal === true,
  };
  return explain(server, failure, REMEDIES);
}

async function linked(server: DatabaseServer): Promise<Link> {
  const tls = tlsOptions(server);
  try {
    return await linkWith(server, tls);
  } catch (error) {
    const isRefused = NO_TLS.test((error as Error).message);
    if (isRefused && server.tlsMode === 'prefer') {
      return linkWith(server, undefined).catch((e) => {
        throw explainMariadb(server, e);
      });
    }
    if (isRefused) {
      throw unsuitableServer(
        server,
        'the server does not support TLS',
        'set ssl_cert and ssl_key on the server; to connect unencrypted, use ssl-mode=DISABLED in [database] url',
      );
    }
    throw explainMariadb(server, error);
  }
}

async function linkWith(server: DatabaseServer, tls: TlsSettings | undefined): Promise<Link> {
  const { host, port, user, database } = server;
  const password = server.rereadPassword?.() ?? server.password;
  // Unless `ca` is set, the connector skips verification if the server announces 11.4.1 or later.
  // Node.js ignores `ca` when it is given a context, which has the URL's CAs or the default roots.
  const ssl = tls && { ...tls, secureContext: createSecureContext(tls), ca: [] };
  let socket: Socket | undefined;
  const cut = (): void => void socket?.destroy();
  const { createConnection } = await import('mariadb');
  try {
    const connection = await createConnection({
      stream: (take) => {
        socket = isSocket(host) ? connect(host) : connect(port, host);
        socket.setNoDelay(true);
        // The types say only "stream", but the connector needs a socket that is still connecting.
        take(undefined, socket);
      },
      // Used only to verify the certificate's name; the connection uses the socket above.
      host,
      port,
      user: user ?? userInfo().username,
      ...(password !== undefined && { password }),
      database,
      ...(ssl !== undefined && { ssl }),
      // A redirect would replace the connection that holds the lock.
      permitRedirect: false,
      charset: 'utf8mb4',
      collation: 'UTF8MB4_BIN',
      connectTimeout: CONNECT_MS,
      keepAliveDelay: KEEP_ALIVE_MS,
      rowsAsArray: true,
      bigIntAsNumber: true,
      checkNumberRange: true,
      permitLocalInfile: false,
      multipleStatements: false,
      // Several MiB of parameters in an error message would bury the cause.
      logParam: false,
    });
    return { connection, cut };
  } catch (error) {
    cut();
    throw error;
  }
}

/** Reads a server's switch. MariaDB 12 reports read_only as a word, such as OFF or NO_LOCK. */
export function isOn(value: unknown): boolean {
  return !['0', 'OFF'].includes(String(value));
}

async function setUp(
  connection: Connection,
  server: DatabaseServer,
  { lockWaitSecs = LOCK_WAIT_SECS }: ServerOptions,
): Promise<void> {
  const [row] = await connection.query(`SELECT version(), @@innodb_flush_log_at_trx_commit,
    @@log_bin, @@sync_binlog, @@max_allowed_packet, @@read_only`);
  const [version, flush, binlog, sync, packet, readOnly] = row;
  const [major = 0, minor = 0] = String(version).split('.').map(Number);
  const isOld = major < OLDEST_VERSION[0] || (major === 10 && minor < OLDEST_VERSION[1]);
  const unsuitable = (why: string, remedy: string) => unsuitableServer(server, why, remedy);
  if (isOld || !/mariadb/i.test(version)) {
    throw unsuitable(`the server is ${version}`, 'use MariaDB 10.5 or newer');
  }
  if (Number(flush) !== 1 || (isOn(binlog) && Number(sync) !== 1)) {
    const remedy =
      'set innodb_flush_log_at_trx_commit = 1 on the server, and sync_binlog = 1 if log_bin is on';
    throw unsuitable('the server does not sync commits to disk', remedy);
  }
  if (Number(packet) < MIN_PACKET_BYTES) {
    throw unsuitable('max_allowed_packet is too small', 'set it to 16M or more on the server');
  }
  if (isOn(readOnly)) {
    throw unsuitable('the server is read-only', 'point [database] url at the primary');
  }
  await connection.query(`SET SESSION
    sql_mode = 'STRICT_ALL_TABLES,NO_ENGINE_SUBSTITUTION',
    autocommit = 1,
    max_statement_time = ${STATEMENT_MS / 1000},
    lock_wait_timeout = ${lockWaitSecs},
    innodb_lock_wait_timeout = ${lockWaitSecs},
    idle_transaction_timeout = 0,
    idle_readonly_transaction_timeout = 0,
    idle_write_transaction_timeout = 0,
    wait_timeout = ${SILENCE_SECS}`);
}

/**
 * Takes a session lock, which the server releases when the connection closes. If the holder is a
 * connection that this process dropped earlier, it is killed immediately.
 */
async function lock(connection: Connection, server: DatabaseServer, busyMs: number): Promise<void> {
  const [[isFolded]] = await connection.query('SELECT @@lower_case_table_names');
  const name = lockName(server.database, Number(isFolded) !== 0);
  const [[former]] = await connection.query('SELECT IS_USED_LOCK(?)', [name]);
  if (wasCutHere(`${labelOf(server)} ${former}`)) {
    await connection.query('KILL ?', [former]).catch((error: SqlError) => {
      // The server has just closed that connection itself.
      if (error.code !== 'ER_NO_SUCH_THREAD') throw error;
    });
  }
  const [[isLocked, holder]] = await connection.query('SELECT GET_LOCK(?, ?), IS_USED_LOCK(?)', [
    name,
    busyMs / 1000,
    name,
  ]);
  if (Number(isLocked) !== 1) throw lockedBy(labelOf(server), `connection ${holder}`);
  connection.on('end', () => rememberCut(`${labelOf(server)} ${holder}`));
}

/**
 * Lock names are server-wide and limited to 64 characters. If the server treats database names as
 * case-insensitive, so does the lock.
 */
export function lockName(database: string, isFolded: boolean): string {
  const hash = createHash('sha256').update(isFolded ? database.toLowerCase() : database);
  return `akamu-${hash.digest('hex').slice(0, 40)}`;
}

/** Returns 0 if there is no Akamu schema. Throws `foreign` if our table names are taken. */
async function versionOf(connection: Connection, server: DatabaseServer): Promise<number> {
  const rows: [string, string][] = await connection.query(
    `SELECT table_name, table_comment FROM information_schema.tables
      WHERE table_schema = database() AND table_name IN (?)`,
    [RELATION_NAMES],
  );
  if (!hasSchema(server, rows)) return 0;
  const [row] = await connection.query('SELECT max(version) FROM migrations');
  return Number(row[0] ?? 0);
}
