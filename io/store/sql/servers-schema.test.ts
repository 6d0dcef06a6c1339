// The schema on database servers: errors on opening, the operator views, and the privileges that a
// user needs. Each test runs on PostgreSQL and MariaDB, if available.

import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { batchOf, failureOf, sampleRecord } from '../testing/samples.contract.ts';
import { type Dialect, SCHEMA_CASES } from '../testing/schema.contract.ts';
import {
  MARIADB,
  POSTGRES,
  suiteOn,
  type TestDatabase,
  type TestServer,
} from '../testing/test-database.ts';
import { openMariadb } from './mariadb.ts';
import { lockName } from './mariadb-open.ts';
import { openPostgres } from './postgres.ts';
import { MIGRATIONS } from './schema.ts';

const DIALECTS: { readonly [Kind in TestServer['kind']]: Dialect } = {
  postgres: {
    isStrict: true,
    daysFromNow: (days) => `now() + interval '${days} days'`,
    timeText: (column) => `to_char(${column} AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI:SS')`,
  },
  mariadb: {
    isStrict: true,
    daysFromNow: (days) => `utc_timestamp() + INTERVAL ${days} DAY`,
    timeText: (column) => `date_format(${column}, '%Y-%m-%d %H:%i:%s')`,
  },
};

for (const host of [POSTGRES, MARIADB]) {
  const isPostgres = host.kind === 'postgres';
  suiteOn(host, 'schema', (define) => {
    const test = (title: string, run: (database: TestDatabase) => Promise<void>): void =>
      define(title, async () => {
        const database = await host.create();
        try {
          await run(database);
        } finally {
          await database.dispose();
        }
      });

    if (isPostgres) {
      test('a newer schema earlier in the search path does not shadow the tables', async (database) => {
        const { server } = database;
        const [[own]] = (await database.sql('SELECT current_schema()')) as [[string]];
        const path = { ...server, options: `-csearch_path=${own}_later,${own}` };
        const first = await openPostgres(SCHEMA, path);
        await first.commit(batchOf([sampleRecord('certificate', 'c1', 1)]));
        await first.close();
        await database.sql(`CREATE SCHEMA ${own}_later`);
        try {
          const next = await openPostgres(SCHEMA, path, { maxConnections: 2 });
          const both = [1, 2].map(() => next.load([{ kind: 'certificate', id: 'c1' }]));
          for (const [found] of await Promise.all(both)) assert.is(found?.id, 'c1');
          await next.close();
        } finally {
          await database.sql(`DROP SCHEMA ${own}_later CASCADE`);
        }
      });

      test("the lock's holder is reported, and holders of other locks are not", async (database) => {
        const other = await host.create();
        const [mine, theirs] = [await database.open(), await other.open()];
        const { message } = await failureOf(database.open({ busyMs: 50 }));
        assert.is(message.match(/backend \d+ from/g)?.length, 1, message);
        await Promise.all([mine.close(), theirs.close()]);
        await other.dispose();
      });
    } else {
      test('the lock agrees with the server on which names are the same database', async () => {
        assert.is(lockName('Akamu', true), lockName('akamu', true));
        assert.is.not(lockName('Akamu', false), lockName('akamu', false));
      });
    }

    test('tables of another program are refused and left alone', async (database) => {
      for (const name of ['migrations', 'orders']) {
        await database.sql(`CREATE TABLE ${name} (version INTEGER)`);
        const error = await failureOf(database.open());
        assert.is(error.fault, 'foreign');
        assert.match(
          error.message,
          `contains ${name} from another program; give Akamu its own database`,
        );
        assert.equal(await database.sql(`SELECT * FROM ${name}`), []);
        await database.sql(`DROP TABLE ${name}`);
      }
      await database.sql('CREATE TABLE songs (title TEXT)');
      await (await database.open()).close();
    });

    test('an interrupted migration resumes where it stopped', async (database) => {
      await (await database.open()).close();
      await database.sql('DELETE FROM migrations WHERE version >= 2');
      // Migrations are atomic on that server.
      if (isPostgres) await database.sql('DROP VIEW node_keys, certificates');
      await (await database.open()).close();
      const versions = await database.sql('SELECT version FROM migrations ORDER BY version');
      assert.equal(
        versions.flat().map(Number),
        MIGRATIONS.map(({ version }) => version),
      );
      assert.equal(await database.sql('SELECT * FROM node_keys'), []);
    });

    for (const [title, run] of Object.entries(SCHEMA_CASES)) {
      test(title, (database) => run(database, DIALECTS[host.kind]));
    }

    test('a plain user who owns the database needs no other privileges', async (database) => {
      const user = new URL(database.url).searchParams.get('options')?.split('=')[1] ?? '';
      const name = `${user || new URL(database.url).pathname.slice(1)}_u`;
      const password = 'p@ss/w rd%';
      const server = { ...database.server, user: name, password };
      const steps = isPostgres
        ? [
            `CREATE ROLE ${name} LOGIN PASSWORD '${password}'`,
            `ALTER SCHEMA ${user} OWNER TO ${name}`,
          ]
        : [
            `CREATE USER ${name}@'%' IDENTIFIED BY '${password}'`,
            `CREATE USER ${name}@localhost IDENTIFIED BY '${password}'`,
            `GRANT ALL ON ${server.database}.* TO ${name}@'%'`,
            `GRANT ALL ON ${server.database}.* TO ${name}@localhost`,
          ];
      const undo = isPostgres
        ? [
            `ALTER SCHEMA ${user} OWNER TO current_user`,
            `DROP OWNED BY ${name}`,
            `DROP ROLE ${name}`,
          ]
        : [`DROP USER ${name}@'%'`, `DROP USER ${name}@localhost`];
      try {
        for (const step of steps.slice(0, isPostgres ? 1 : 2)) await database.sql(step);
        const refused = await failureOf(
          isPostgres ? openPostgres(SCHEMA, server) : openMariadb(SCHEMA, server),
        );
        assert.match(refused.message, /the user has no schema|GRANT ALL ON/);
        for (const step of steps.slice(isPostgres ? 1 : 2)) await database.sql(step);
        const open = isPostgres ? openPostgres : openMariadb;
        const store = await open(SCHEMA, server, { maxConnections: 3 });
        await store.commit(batchOf([sampleRecord('certificate', 'a', 1)]));
        await Promise.all([store.meta(), store.check(), store.after('node.1', 0, 5)]);
        await store.close();
        const again = await open(SCHEMA, server);
        assert.is((await again.after('node.1', 0, 5)).length, 1);
        await again.close();
      } finally {
        for (const step of undo) await database.sql(step);
      }
    });
  }).run();
}
