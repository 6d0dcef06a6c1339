// Opening a PostgreSQL database through a real PgBouncer.

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import pg from 'pg';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { skip } from '../../../core/testing/skip.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import type { DatabaseServer } from '../database-url.ts';
import { batchOf, sampleRecord } from '../testing/samples.contract.ts';
import { POSTGRES, suiteOn, type TestDatabase } from '../testing/test-database.ts';
import { openPostgres } from './postgres.ts';
import { ServerUnavailable } from './session.ts';

/** Runs with a new database, and with the address of a PgBouncer in front of it. */
async function withPgBouncer(
  settings: readonly string[],
  run: (pooled: DatabaseServer, database: TestDatabase) => Promise<void>,
): Promise<void> {
  const database = await POSTGRES.create();
  // PgBouncer rejects the startup options that select the test's schema.
  const { options: _, ...server } = database.server;
  const schema = (await database.sql('SELECT current_schema()'))[0]![0];
  const { host, port, user = userInfo().username, password } = server;
  const login = password ? `user=${user} password='${password}'` : `user=${user}`;
  const directory = tempDir();
  const pooled: DatabaseServer = {
    ...server,
    user,
    host: '127.0.0.1',
    port: await freeStablePort(),
    tlsMode: 'disable',
  };
  const lines = [
    '[databases]',
    `${server.database} = host=${host} port=${port} ${login} connect_query='SET search_path = ${schema}'`,
    '[pgbouncer]',
    'unix_socket_dir =',
    `listen_addr = ${pooled.host}`,
    `listen_port = ${pooled.port}`,
    'server_tls_sslmode = prefer',
    'auth_type = any',
    ...settings,
  ];
  if (process.getuid?.() === 0) lines.push('user = nobody');
  writeFileSync(join(directory, 'pgbouncer.ini'), lines.join('\n'));
  const child = spawn('pgbouncer', ['pgbouncer.ini'], { cwd: directory });
  const closed = once(child, 'close');
  try {
    let log = '';
    await new Promise<void>((resolve, reject) => {
      child.once('close', () => reject(new Error(log)));
      child.stderr.on('data', (text) => {
        log += text;
        if (log.includes('process up')) resolve();
      });
    });
    await run(pooled, database);
  } finally {
    child.kill('SIGKILL');
    await closed;
    await database.dispose();
  }
}

/** Leaves two idle server sessions in the pool. */
async function warmUp(pooled: DatabaseServer): Promise<void> {
  const clients = [new pg.Client(pooled), new pg.Client(pooled)];
  for (const client of clients) {
    await client.connect();
    await client.query('BEGIN');
  }
  for (const client of clients) {
    await client.query('COMMIT');
    await client.end();
  }
}

if (spawnSync('pgbouncer', ['--version']).error) {
  skip(test, 'PostgreSQL behind PgBouncer', 'pgbouncer is not installed');
  test.run();
} else {
  suiteOn(POSTGRES, 'behind PgBouncer', (test) => {
    for (const order of ['server_round_robin = 0', 'server_round_robin = 1']) {
      test(`transaction mode with ${order} fails the start, and leaves no lock`, () =>
        withPgBouncer(['pool_mode = transaction', order], async (pooled, database) => {
          await warmUp(pooled);
          const error = await openPostgres(SCHEMA, pooled).then(
            (store) => store.close(),
            (reason) => reason,
          );
          assert.match(String(error), /connection pooler.*pool_mode to session/);
          assert.not.instance(error, ServerUnavailable, 'the start would be retried');
          assert.is(await database.connections(), 0);
        }));
    }

    for (const size of [1, 5]) {
      test(`session mode works with a pool of ${size}`, () =>
        withPgBouncer(
          ['pool_mode = session', `default_pool_size = ${size}`],
          async (pooled, database) => {
            const store = await openPostgres(SCHEMA, pooled);
            await store.commit(batchOf([sampleRecord('order', 'a', 1)]));
            await store.close();
            assert.equal(await database.sql('SELECT id FROM records'), [['a']]);
          },
        ));
    }
  }).run();
}
