// The contract for the store in MariaDB, against the server that AKAMU_TEST_MARIADB_URL names.

import * as assert from 'uvu/assert';
import { labelOf } from '../database-url.ts';
import { contractCases } from '../testing/store.contract.ts';
import { MARIADB, suiteOn } from '../testing/test-database.ts';
import { connectMariadb, isOn, lockName } from './mariadb-open.ts';
import { rememberCut } from './session.ts';

suiteOn(MARIADB, 'contract of the store', (test) => {
  for (const [title, run] of contractCases(MARIADB.create)) test(title, run);

  test('read_only is understood as a number and as a word', () => {
    const on = [1, 1n, 'ON', 'NO_LOCK', 'NO_LOCK_NO_ADMIN'];
    assert.equal([0, 0n, 'OFF', ...on].filter(isOn), on);
  });

  test('a lock that the server releases during a takeover causes no failure', async () => {
    const database = await MARIADB.create();
    const { server } = database;
    const name = lockName(server.database, false);
    try {
      for (let round = 0; round < 60; round += 1) {
        const { connection, cut } = await connectMariadb(server, {}, () => {});
        const [row] = await connection.query('SELECT GET_LOCK(?, 1), CONNECTION_ID()', [name]);
        rememberCut(`${labelOf(server)} ${row[1]}`);
        const opened = database.open();
        // Roughly when the opening connection queries the lock's holder.
        setTimeout(cut, 2 + (round % 12) / 2);
        await (await opened).close();
      }
    } finally {
      await database.dispose();
    }
  });
}).run();
