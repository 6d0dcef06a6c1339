// A commit is acknowledged only once it is on disk: the settings that say so, in each kind of database,
// and the commits that SQLite must fail. The servers are stand-ins that only report their settings.

import { realpathSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { errorMessage } from '../../../core/lib/errors.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { withStub } from '../../testing/builtin-stub.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { type DatabaseServer, readDatabaseUrl } from '../database-url.ts';
import { batchOf, sampleRecord } from '../testing/samples.contract.ts';
import { connectMariadb } from './mariadb-open.ts';
import { connectPostgres } from './postgres-open.ts';
import { openSqlite } from './sqlite.ts';
import { SQLITE_DRIVERS } from './sqlite-driver.ts';
import type { SqliteOptions } from './sqlite-open.ts';
import { openDatabase } from './sqlite-open.ts';

type Settings = Readonly<Record<string, unknown>>;

const NOT_SYNCED = 'the server does not sync commits to disk';

for (const driver of SQLITE_DRIVERS) {
  test(`${driver}: every commit is synced: WAL mode is on, and synchronous is FULL`, () => {
    const { database, release } = openDatabase(join(tempDir(), 'akamu.db'), { driver });
    const names = ['journal_mode', 'synchronous', 'fullfsync'];
    const values = names.map((name) => database.prepare(`PRAGMA ${name}`).get()?.[0]);
    release();
    const FULL = 2;
    assert.equal(values, ['wal', FULL, 1]);
  });
}

for (const suffix of ['', '-wal']) {
  test(`a database whose file akamu.db${suffix} was deleted acknowledges nothing more`, async () => {
    const [error] = await commitErrors({}, (file) => rmSync(file + suffix));
    assert.match(error!, 'was deleted or replaced');
  });
}

test('a commit that does not fit on the disk fails, and so does the next one', async () => {
  const [large, small] = await commitErrors({ maxPages: 100 });
  assert.match(large!, 'is full');
  assert.ok(small, 'no commit must succeed after a failed one');
});

test('PostgreSQL must have fsync on, and the session waits for the disk whatever its default', async () => {
  assert.match(await postgresOutcome({ fsync: 'off' }), NOT_SYNCED);
  const modes = {
    off: 'on',
    local: 'on',
    remote_write: 'on',
    on: 'on',
    remote_apply: 'remote_apply',
  };
  for (const [given, used] of Object.entries(modes))
    assert.is(await postgresOutcome({ synchronous_commit: given }), used, given);
});

test('MariaDB must sync its redo log at each commit, and its binary log if it has one', async () => {
  const cases = [
    // innodb_flush_log_at_trx_commit, log_bin, sync_binlog, and whether that is accepted
    [1, 0, 0, true],
    [1, 1, 1, true],
    [0, 0, 1, false],
    [2, 1, 1, false],
    [1, 1, 0, false],
    [1, 'ON', 100, false],
  ] as const;
  for (const [flush, binlog, sync, isAccepted] of cases) {
    const settings = { innodb_flush_log_at_trx_commit: flush, log_bin: binlog, sync_binlog: sync };
    const outcome = await mariadbOutcome(settings);
    assert.match(outcome, isAccepted ? 'accepted' : NOT_SYNCED, JSON.stringify(settings));
  }
});

test('a server that is too old, read-only or too limited is refused', async () => {
  for (const [settings, outcome] of [
    [{ server_version_num: 119_999 }, /too old/],
    [{ server_version_num: 120_000 }, /^on$/],
    [{ server_encoding: 'LATIN1' }, /encoded as LATIN1/],
    [{ standby: true }, /is a standby/],
    [{ schema: null }, /has no schema/],
  ] as const)
    assert.match(await postgresOutcome(settings), outcome);
  for (const [settings, outcome] of [
    [{ version: '9.9.0-MariaDB' }, /10.5 or newer/],
    [{ version: '10.4.9-MariaDB' }, /10.5 or newer/],
    [{ version: '10.5.0-MariaDB' }, /accepted/],
    [{ version: '11.0.0' }, /10.5 or newer/],
    [{ max_allowed_packet: 2 ** 24 - 1 }, /too small/],
    [{ read_only: 1 }, /read-only/],
  ] as const)
    assert.match(await mariadbOutcome({ innodb_flush_log_at_trx_commit: 1, ...settings }), outcome);
});

test('PostgreSQL gets each timeout from the first version that has it', async () => {
  const firstVersions = { idle_session_timeout: 140_000, transaction_timeout: 170_000 };
  for (const [name, version] of Object.entries(firstVersions)) {
    assert.is(await postgresOutcome({ server_version_num: version - 1 }, name), 'undefined');
    assert.match(await postgresOutcome({ server_version_num: version }, name), /^\d+$/);
  }
});

/** The errors of a large commit and of a small one after it. A success has none. */
async function commitErrors(options: SqliteOptions, before = (_file: string): void => {}) {
  const file = join(realpathSync(tempDir()), 'akamu.db');
  const store = await openSqlite(SCHEMA, file, options);
  const commit = (seq: number, bytes: number) =>
    store
      .commit(batchOf([sampleRecord('order', `${seq}`, seq, { blob: 'x'.repeat(bytes) })]))
      .then(() => '', errorMessage);
  try {
    before(file);
    return [await commit(1, 500_000), await commit(2, 1)];
  } finally {
    await store.close();
  }
}

/** The session's setting once it is open, or why the server was refused. */
async function postgresOutcome(changes: Settings, setting = 'synchronous_commit'): Promise<string> {
  const settings: Record<string, unknown> = {
    server_version_num: 170_000,
    server_encoding: 'UTF8',
    fsync: 'on',
    synchronous_commit: 'on',
    ...changes,
  };
  const query = async (sql: string) => {
    for (const [, name, value] of sql.matchAll(/SET (\w+) = (\w+)/g)) settings[name!] = value;
    const columns = [...sql.matchAll(/current_setting\('(\w+)'\)\S* AS (\w+)/g)];
    const row = Object.fromEntries(columns.map(([, name, as]) => [as, settings[name!]]));
    return { rows: [{ ...settings, ...row }] };
  };
  return withStandIn(pg.Client.prototype, pg.Client.prototype, query, async () => {
    await connectPostgres(serverAt('postgres'), {}, () => {});
    return String(settings[setting]);
  });
}

async function mariadbOutcome(changes: Settings): Promise<string> {
  const settings: Settings = { max_allowed_packet: 2 ** 24, read_only: 0, log_bin: 0, ...changes };
  const query = async (sql: string) => [
    [
      settings['version'] ?? '11.4.0-MariaDB',
      ...[...sql.matchAll(/@@(\w+)/g)].map(([, name]) => settings[name!]),
    ],
  ];
  // The connector exports neither class.
  const prototypeIn = async (file: string) =>
    (await import(new URL(`lib/${file}`, import.meta.resolve('mariadb')).href)).default.prototype;
  const [inner, outer] = [
    await prototypeIn('connection.js'),
    await prototypeIn('connection-promise.js'),
  ];
  return withStandIn(inner, outer, query, async () => {
    await connectMariadb(serverAt('mariadb'), {}, () => {});
    return 'accepted';
  });
}

/** Keeps a client from opening any socket. Returns the result of `open`, or its error. */
async function withStandIn(
  connector: { connect: unknown },
  client: { query: unknown },
  query: (sql: string) => Promise<unknown>,
  open: () => Promise<string>,
): Promise<string> {
  let outcome = '';
  await withStub(
    connector,
    'connect',
    async () => {},
    () =>
      withStub(client, 'query', query, async () => {
        outcome = await open().catch(errorMessage);
      }),
  );
  return outcome;
}

function serverAt(scheme: string): DatabaseServer {
  return readDatabaseUrl(`${scheme}://akamu@127.0.0.1:1/akamu`) as DatabaseServer;
}

test.run();
