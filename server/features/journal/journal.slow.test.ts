// The journal of a server in this process: damaged and unwritable files, databases that go back while
// it runs, and peers that fill the gap. ../backup/recovery.slow.test.ts has the commands.

import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { MARIADB, POSTGRES, suiteOn } from '../../../io/store/testing/test-database.ts';
import { until } from '../../../tools/rig/until.ts';
import type { Member } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import {
  crlOf,
  findings,
  issue,
  needsToken,
  onHost,
  post,
  problems,
  revoke,
  withLaterRevocation,
} from './testing/host.ts';

const TABLES = ['records', 'meta', 'search_terms'];

const forTables = (sql: (table: string) => string, separator = '; ') =>
  TABLES.map(sql).join(separator);
const REFILL = forTables(
  (table) => `DELETE FROM ${table}; INSERT INTO ${table} SELECT * FROM kept_${table}`,
);
/** Each puts the copies in place at once, so that the node's own writes cannot get in between. */
const PUT_BACK = {
  sqlite: `BEGIN IMMEDIATE; ${REFILL}; COMMIT`,
  postgres: `BEGIN; LOCK TABLE ${TABLES.join()}; ${REFILL}; COMMIT`,
  mariadb: `RENAME TABLE ${forTables((table) => `${table} TO lost_${table}, kept_${table} TO ${table}`, ', ')}`,
};

interface Database {
  readonly kind: keyof typeof PUT_BACK;
  readonly sql: (text: string) => Promise<unknown>;
}

test(
  'a restart replays nothing, and a restore that loses nothing is no finding',
  onHost(async (start, host) => {
    const first = await start('a');
    await revoke(first, await issue(first));
    await host.backUp();
    await first.close();
    const before = readFileSync(host.journal, 'utf8');
    const second = await start('a');
    await second.close();
    assert.ok(readFileSync(host.journal, 'utf8').startsWith(before), 'a start must only append');
    host.restore();
    const third = await start('a');
    assert.equal([await problems(third), await needsToken(third)], [[], false]);
  }),
);

test(
  'the loss of a certificate alone is reported with its period, until a newer backup is restored',
  onHost(async (start, host) => {
    const first = await start('a');
    await host.backUp();
    await issue(first);
    await first.close();
    renameSync(host.database, `${host.database}.newer`);
    host.restore();
    for (let starts = 0; starts < 2; starts++) {
      const member = await start('a');
      assert.match(
        (await problems(member))[0]!,
        /lost changes made between 20.* UTC and 20.*journal: nothing/s,
      );
      await member.close();
    }
    renameSync(`${host.database}.newer`, host.database);
    assert.equal(await problems(await start('a')), []);
  }),
);

test(
  'an acknowledged revocation is already in the journal',
  onHost(async (start, host) => {
    const member = await start('a');
    const serial = await issue(member);
    await revoke(member, serial);
    assert.match(readFileSync(host.journal, 'utf8'), serial);
  }),
);

const DAMAGE = {
  'a torn line': (text: string) => `${text}12345678 ["certificate","0`,
  'a flipped bit in an entry': (text: string) =>
    `${text}${text.split('\n').at(-3)!.replace('"', '#')}\n`,
  'a lost header': (text: string) => text.slice(20),
};

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(
    `${name} is a finding, and the other lines are replayed`,
    onHost(async (start, host) => {
      const serial = await withLaterRevocation(start, host);
      const damaged = damage(readFileSync(host.journal, 'utf8'));
      writeFileSync(host.journal, damaged);
      host.restore();
      const member = await start('a');
      assert.equal([await crlOf(member), await needsToken(member)], [[serial], true]);
      assert.match((await problems(member)).join('|'), /^[^|]*has lost[^|]*damaged lines[^|]*$/);
      const copy = join(
        host.folder,
        readdirSync(host.folder).find((each) => each.endsWith('.damaged'))!,
      );
      await post(member, '/admin/data-loss/accept');
      assert.equal(await problems(member), []);
      assert.is(readFileSync(`${copy}.accepted`, 'utf8'), damaged);
    }),
  );
}

test(
  'a journal that is emptied, deleted or edited is filled from the database again',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    const { journal } = host;
    const isFilled = () =>
      until(
        () => readFileSync(journal, 'utf8').includes(serial),
        () => 'not filled',
      );
    writeFileSync(journal, '');
    const member = await start('a');
    await isFilled();
    rmSync(journal);
    assert.is((await problems(member)).length, 1);
    await isFilled();
    await post(member, '/admin/data-loss/accept');
    appendFileSync(journal, 'a note\n');
    assert.match((await problems(member)).join(), 'was damaged');
  }),
);

const UNREADABLE = {
  'a directory': (path: string) => mkdirSync(path),
  'a pipe': (path: string) => execFileSync('mkfifo', [path]),
  'an endless device': (path: string) => symlinkSync('/dev/zero', path),
};

for (const [name, create] of Object.entries(UNREADABLE)) {
  test(
    `${name} for a journal is a finding and closes the admin API, until the journal is back`,
    onHost(async (start, host) => {
      const serial = await withLaterRevocation(start, host);
      const { journal } = host;
      renameSync(journal, `${journal}.kept`);
      create(journal);
      host.restore();
      const blind = await start('a');
      assert.match((await problems(blind))[0]!, /cannot read its journal.*not a regular file/s);
      assert.ok(await needsToken(blind));
      await issue(blind);
      await blind.close();
      rmSync(journal, { recursive: true });
      renameSync(`${journal}.kept`, journal);
      const member = await start('a');
      assert.equal(await crlOf(member), [serial]);
      assert.match((await problems(member))[0]!, 'has lost');
    }),
  );
}

test(
  'a revocation that cannot be journaled succeeds with a warning, and is written later',
  onHost(async (start, host) => {
    const member = await start('a');
    const serial = await issue(member);
    const { journal } = host;
    rmSync(journal);
    mkdirSync(`${journal}.new`);
    const response = await revoke(member, serial);
    assert.match(response.headers.get('Akamu-Warning')!, 'cannot use its journal');
    assert.equal(await crlOf(member), [serial]);
    assert.match((await problems(member))[0]!, 'cannot write its journal');
    rmSync(`${journal}.new`, { recursive: true });
    await member.logged(/the journal is written again/);
    assert.match(readFileSync(journal, 'utf8'), serial);
    assert.equal(await problems(member), []);
  }),
);

test(
  "a new CA sets its predecessor's journal aside, which applies again if that CA returns",
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    rmSync(host.database);
    const other = await start('a', { caDirectory: join(host.folder, 'other') });
    assert.equal([await crlOf(other), await needsToken(other)], [[], false]);
    assert.match((await problems(other)).join(), /^[^,]*belonged to a different CA/);
    await post(other, '/admin/data-loss/accept');
    assert.equal(await problems(other), []);
    await other.close();
    host.restore();
    rmSync(join(host.folder, 'cluster-secret.pem'));
    assert.equal(await crlOf(await start('a')), [serial]);
  }),
);

test(
  'a test restore next to production applies its journal, and adds nothing to it',
  onHost(async (start, host) => {
    const first = await start('a');
    const [revoked, valid] = [await issue(first), await issue(first)];
    await host.backUp();
    await revoke(first, revoked!);
    await first.close();
    const { journal } = host;
    const before = readFileSync(journal);
    const copy = await start('a', {
      host: '127.0.0.2',
      databaseUrl: `sqlite://${host.database}.backup`,
    });
    assert.equal(await crlOf(copy), [revoked]);
    await revoke(copy, valid!);
    await copy.close();
    assert.ok(before.equals(readFileSync(journal)));
    const production = await start('a');
    assert.equal([await crlOf(production), await problems(production)], [[revoked], []]);
  }),
);

test(
  'the journal follows a node to another address, and to another database',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    rmSync(host.database);
    const moved = await start('a', { host: '127.0.0.2' });
    assert.equal(await crlOf(moved), [serial]);
    await moved.close();
    assert.is(readdirSync(host.folder).filter((name) => name.startsWith('journal-')).length, 1);
    const databaseUrl = `sqlite://${host.database}.other`;
    assert.equal(await crlOf(await start('a', { host: '127.0.0.3', databaseUrl })), [serial]);
  }),
);

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(
    `${name} is also a finding after a change of address`,
    onHost(async (start, host) => {
      const serial = await withLaterRevocation(start, host);
      writeFileSync(host.journal, damage(readFileSync(host.journal, 'utf8')));
      host.restore();
      const member = await start('a', { host: '127.0.0.2' });
      assert.equal(await crlOf(member), [serial]);
      assert.match((await problems(member))[0]!, 'damaged lines');
    }),
  );
}

test(
  'a database that starts without its journal is a finding',
  onHost(async (start, host) => {
    await withLaterRevocation(start, host);
    rmSync(host.journal);
    host.restore();
    assert.match(
      (await problems(await start('a'))).join(),
      'was missing or older than the database, so a restore may have undone',
    );
  }),
);

test(
  'a stop writes what could not be written before',
  onHost(async (start, host) => {
    const member = await start('a');
    const serial = await issue(member);
    const { journal } = host;
    rmSync(journal);
    await revoke(member, serial);
    await member.close();
    assert.match(readFileSync(journal, 'utf8'), serial);
  }),
);

test(
  'a loss stays accepted while the journal cannot be written',
  onHost(async (start, host) => {
    await withLaterRevocation(start, host);
    mkdirSync(`${host.journal}.new`);
    host.restore();
    const first = await start('a');
    await post(first, '/admin/data-loss/accept');
    await first.close();
    assert.equal(await findings(await start('a'), 'data-loss'), []);
  }),
);

test(
  'a loss ends when a peer supplies the data',
  onHost(async (start, host) => {
    const b = await start('b', { gossip: {} });
    const gossip = { peers: [b.url] };
    const first = await start('a', { gossip });
    await host.backUp();
    const serial = await issue(first);
    await revoke(first, serial);
    await first.engine.leave();
    await first.close();
    await b.close();
    host.restore();
    const a = await start('a', { gossip, port: first.port });
    assert.match((await findings(a, 'data-loss'))[0]!, 'reapplied from the journal: 1 revocation');
    await start('b', { gossip: {}, port: b.port });
    await until(
      async () => (await findings(a, 'data-loss')).length === 0,
      () => a.lines.join('\n'),
    );
    assert.equal(await crlOf(a), [serial]);
  }),
);

/** Loads an older copy of the tables over the open connections, as a dump does. */
async function goesBackWhileRunning(
  member: Member,
  { kind, sql }: Database,
  writesFirst: boolean,
): Promise<void> {
  const [lost, later] = [await issue(member), await issue(member)];
  const jane = await post(member, '/admin/operators', { name: 'jane', role: 'administrator' });
  assert.is(jane.headers.get('Akamu-Warning'), null);
  for (const table of TABLES) {
    const shape = kind === 'mariadb' ? `LIKE ${table}` : `AS SELECT * FROM ${table} LIMIT 0`;
    await sql(`CREATE TABLE kept_${table} ${shape}`);
    await sql(`INSERT INTO kept_${table} SELECT * FROM ${table}`);
  }
  await revoke(member, lost!);
  const view = member.engine.operator();
  assert.ok(view !== 'stopped');
  await sql(PUT_BACK[kind]);
  if (writesFirst) await view.command({ kind: 'revoke', serial: later! });
  const served = await crlOf(member);
  assert.ok(served === undefined || served.includes(lost!), 'no CRL may lack the revocation');
  await member.logged(/recovered/);
  assert.ok((await crlOf(member))!.includes(lost!));
  assert.match(
    (await findings(member, 'data-loss'))[0]!,
    /has lost changes made between.*1 revocation/s,
  );
  await post(member, '/admin/data-loss/accept');
  assert.equal(await problems(member), []);
}

test(
  'a write does not hide a dump that has no stamps, as one of an earlier release',
  onHost(async (start, host) => {
    const member = await start('a');
    const serial = await issue(member);
    const view = member.engine.operator();
    assert.ok(view !== 'stopped');
    const connection = connectSqlite(host.database, 5000);
    connection.exec("DELETE FROM records WHERE kind = 'journal.stamp'");
    connection.close();
    await view.command({ kind: 'revoke', serial });
    await member.logged(/recovered/);
    assert.is((await findings(member, 'data-loss')).length, 1);
    await post(member, '/admin/data-loss/accept');
    await member.close();
    assert.equal(await problems(await start('a')), []);
  }),
);

for (const writesFirst of [false, true]) {
  const title = `a database that goes back is repaired, if a ${writesFirst ? 'write' : 'read'} comes first`;
  test(
    `sqlite: ${title}`,
    onHost(async (start, host) => {
      const member = await start('a');
      const connection = connectSqlite(host.database, 5000);
      try {
        await goesBackWhileRunning(
          member,
          { kind: 'sqlite', sql: async (text) => connection.exec(text) },
          writesFirst,
        );
      } finally {
        connection.close();
      }
    }),
  );
  for (const server of [POSTGRES, MARIADB]) {
    suiteOn(server, title, (test) => {
      test(title, async () => {
        const database = await server.create();
        try {
          await withMembers(async (start) => {
            await goesBackWhileRunning(
              await start('a', { databaseUrl: database.url }),
              { kind: server.kind, sql: database.sql },
              writesFirst,
            );
          });
        } finally {
          await database.dispose();
        }
      });
    }).run();
  }
}

test.run();
