import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MARIADB, POSTGRES, suiteOn } from '../../../io/store/testing/test-database.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { withMembers } from '../../testing/members.ts';
import { goesBackWhileRunning } from './testing/going-back.ts';
import {
  crlOf,
  DAMAGE,
  findings,
  issue,
  onHost,
  post,
  problems,
  revoke,
  withLaterRevocation,
} from './testing/host.ts';

allowWarnings(
  'it was replaced by an older copy',
  'request processing failed',
  'audit log forked after a restore',
  'cannot write its journal',
  DATA_LOST,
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

for (const writesFirst of [false, true]) {
  const title = `a database that goes back is repaired, if a ${writesFirst ? 'write' : 'read'} comes first`;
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

test.run();
