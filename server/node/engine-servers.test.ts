// An engine whose database is on a server: what happens when the connection breaks, and when the
// server that comes back has lost what it acknowledged. On PostgreSQL and MariaDB, if the
// environment provides them.

import * as assert from 'uvu/assert';
import {
  MARIADB,
  POSTGRES,
  suiteOn,
  type TestDatabase,
} from '../../io/store/testing/test-database.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings, DATA_LOST } from '../../io/testing/warnings.ts';
import { until } from '../../tools/rig/until.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { Member, type MemberOptions } from '../testing/member.ts';

allowWarnings('TOLERATED node/journal/stamped-store.ts', 'request processing failed', DATA_LOST);

type Start = (name: string, options?: Partial<MemberOptions>) => Promise<Member>;

async function withMembers(
  database: TestDatabase,
  run: (start: Start) => Promise<void>,
): Promise<void> {
  const directory = tempDir();
  const members: Member[] = [];
  try {
    await run(async (name, options = {}) => {
      const member = await Member.start({ directory, name, gossip: undefined, ...options });
      members.push(member);
      return member;
    });
  } finally {
    await Promise.all(members.map((member) => member.close().catch(() => {})));
    await database.dispose();
  }
}

async function readiness(member: Member): Promise<{ status: number; text: string }> {
  const reply = await fetch(`${member.url}/readyz`);
  return { status: reply.status, text: await reply.text() };
}

/** The /readyz responses seen before that status. */
async function reaches(member: Member, status: number): Promise<string> {
  let last = await readiness(member);
  await until(
    async () => {
      last = await readiness(member);
      return last.status === status;
    },
    () => `/readyz stays at ${last.status}: ${last.text}\n${member.lines.join('\n')}`,
  );
  return last.text;
}

async function originIn(database: TestDatabase): Promise<unknown> {
  const key = database.server.kind === 'mariadb' ? '`key`' : 'key';
  const rows = await database.sql(`SELECT value FROM meta WHERE ${key} = 'replica/origin'`);
  return rows[0]?.[0];
}

/** A full copy of the data, as the failover server will have it. */
async function keep(database: TestDatabase): Promise<void> {
  for (const name of ['records', 'meta']) {
    const isPostgres = database.server.kind === 'postgres';
    const shape = isPostgres ? `(LIKE ${name} INCLUDING ALL)` : `LIKE ${name}`;
    await database.sql(`CREATE TABLE kept_${name} ${shape}`);
    await database.sql(`INSERT INTO kept_${name} SELECT * FROM ${name}`);
  }
}

/** Ends the connection, and puts the copy in place before the node can reconnect. */
async function failOver(database: TestDatabase): Promise<void> {
  await database.seize(async (sql) => {
    if (database.server.kind === 'postgres') {
      await sql(`BEGIN; TRUNCATE records, meta; INSERT INTO records SELECT * FROM kept_records;
        INSERT INTO meta SELECT * FROM kept_meta; COMMIT`);
    } else {
      await sql(`RENAME TABLE records TO lost_records, kept_records TO records,
        meta TO lost_meta, kept_meta TO meta`);
    }
  });
}

for (const host of [POSTGRES, MARIADB]) {
  suiteOn(host, 'engine', (test) => {
    test('an idle node whose connection is dropped logs it, and becomes ready again', async () => {
      const database = await host.create();
      await withMembers(database, async (start) => {
        const member = await start('a', { databaseUrl: database.url });
        const client = new AcmeClient();
        await client.register(member);
        assert.is((await readiness(member)).status, 200);
        // The outage lasts 100 ms. A request could miss it; a shorter timer in this process cannot.
        let [unreadyReason, reason] = [member.engine.unreadyReason, member.engine.reason];
        const isDown = (): boolean => {
          ({ unreadyReason, reason } = member.engine);
          return unreadyReason !== undefined;
        };
        const [killed] = await Promise.all([database.kill(), until(isDown, () => 'still ready')]);
        assert.is(killed, 1);
        assert.is(unreadyReason, 'the database failed; recovering');
        assert.match(reason!, `${host.kind}://`);
        await reaches(member, 200);
        await member.logged(/recovered/);
        assert.is((await client.post(member, client.kid)).status, 200);
      });
    });

    test('while another process holds the database, the node waits for it, and says why', async () => {
      const database = await host.create();
      await withMembers(database, async (start) => {
        const member = await start('a', { databaseUrl: database.url });
        await database.seize(async () => {
          await reaches(member, 503);
          await member.logged(/cannot open the database/);
          const { status, text } = await readiness(member);
          assert.is(status, 503);
          assert.match(text, /^not ready: cannot open the database; retrying\n/);
          assert.match(text, 'another process has the database open');
        });
        await reaches(member, 200);
      });
    });

    test('acknowledged commits lost in a failover are recovered from peers', async () => {
      const database = await host.create();
      await withMembers(database, async (start) => {
        const a = await start('a', { gossip: {} });
        const gossip = { peers: [a.url] };
        const b = await start('b', { databaseUrl: database.url, gossip });
        const client = new AcmeClient();
        await client.register(b);
        await keep(database);
        const { url, pem } = await client.certificate([b], 'forgotten.test');
        const serves = async (at: Member): Promise<boolean> =>
          (await client.post(at, url)).body === pem;
        await until(
          () => serves(a),
          () => `never at a:\n${a.lines.join('\n')}`,
        );
        const before = await originIn(database);
        await failOver(database);
        await b.logged(/recovered/);
        await b.ready();
        await until(
          () => serves(b),
          () => `never again at b:\n${b.lines.join('\n')}`,
        );
        assert.is.not(await originIn(database), before, 'its events have a new origin');
        const next = await client.certificate([b], 'after.test');
        await until(
          async () => (await client.post(a, next.url)).body === next.pem,
          () => `never at a:\n${a.lines.join('\n')}`,
        );
      });
    });
  }).run();
}
