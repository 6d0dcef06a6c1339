// A database that is older than its journal, at the start or under a running node.

import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { goesBackWhileRunning } from './testing/going-back.ts';
import { findings, hadOperator, issue, onHost, post, problems, revoke } from './testing/host.ts';

allowWarnings(DATA_LOST, 'it was replaced by an older copy', 'request processing failed');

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
    assert.equal([await problems(third), await hadOperator(third)], [[], false]);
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
  test(
    `a database that goes back is repaired, if a ${writesFirst ? 'write' : 'read'} comes first`,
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
}

test.run();
