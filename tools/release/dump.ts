// Saves and loads a node's database on PostgreSQL or MariaDB, with the server's own client programs.
// Invariant: a dump loads into any test database, whichever user and database it was taken from.

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { TestDatabase } from '../../io/store/testing/test-database.ts';

export async function saveDump(database: TestDatabase, file: string): Promise<void> {
  const isPostgres = database.server.kind === 'postgres';
  const sql = isPostgres ? await dumpPostgres(database) : runMariadb('mariadb-dump', database);
  writeFileSync(file, gzipSync(sql));
}

export async function loadDump(database: TestDatabase, file: string): Promise<void> {
  const sql = gunzipSync(readFileSync(file)).toString();
  if (database.server.kind === 'postgres') await loadPostgres(database, sql);
  else runMariadb('mariadb', database, sql.replace(/^\/\*!50013 DEFINER=\S+/gm, '/*!50013'));
}

/** A test database on PostgreSQL is a schema, which a dump calls `public`. */
async function schemaOf(database: TestDatabase): Promise<string> {
  return String(await database.sql('SELECT current_schema()'));
}

async function dumpPostgres(database: TestDatabase): Promise<string> {
  const schema = await schemaOf(database);
  const sql = run('pg_dump', ['--no-owner', `--schema=${schema}`, database.url]);
  return sql.replace(`CREATE SCHEMA ${schema};`, '').replaceAll(`${schema}.`, 'public.');
}

async function loadPostgres(database: TestDatabase, sql: string): Promise<void> {
  // Older versions of psql do not know \restrict.
  const portable = sql
    .replace(/^ALTER .* OWNER TO postgres;$|^\\(?:un)?restrict \w+$/gm, '')
    .replace(/([ (])public\./g, `$1${await schemaOf(database)}.`);
  run('psql', ['--no-psqlrc', '--set=ON_ERROR_STOP=1', database.url], portable);
}

function runMariadb(program: string, { server }: TestDatabase, input?: string): string {
  const { host, port, user, password, database } = server;
  const address = host.startsWith('/') ? { socket: host } : { host, port };
  const options = Object.entries({ ...address, user, password })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `--${name}=${value}`);
  return run(program, ['--no-defaults', ...options, database], input);
}

/** Its error leaves out the arguments, which may hold a password. */
function run(program: string, args: readonly string[], input = ''): string {
  const options = { input, encoding: 'utf8', maxBuffer: 2 ** 28 } as const;
  const { status, stdout, stderr, error } = spawnSync(program, args, options);
  if (status === 0) return stdout;
  throw new Error(`${program} failed: ${stderr || `${error?.message}; is it on the PATH?`}`);
}
