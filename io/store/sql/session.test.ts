// What the adapters for database servers share: statement sizes, dropped connections and snapshots.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withStub } from '../../testing/builtin-stub.ts';
import { batchOf } from '../testing/samples.contract.ts';
import { MARIADB, POSTGRES, suiteOn } from '../testing/test-database.ts';
import { mariadbConnector } from './mariadb.ts';
import { postgresConnector } from './postgres.ts';
import { chunk, rememberCut, SILENCE_SECS, STATEMENT_BYTES, wasCutHere } from './session.ts';

test('a chunk may fill a statement exactly, and a larger item gets its own', () => {
  const sizes = [STATEMENT_BYTES + 1, STATEMENT_BYTES - 1, 1, 1, 1, 1, 1];
  const lengths = chunk(sizes, 3, (size) => size).map(({ length }) => length);
  assert.equal(lengths, [1, 2, 3, 1]);
});

test('a dropped connection is remembered for as long as the server may keep it', async () => {
  const remembered: boolean[] = [];
  for (const nowMs of [0, SILENCE_SECS * 1000, SILENCE_SECS * 1000 + 1]) {
    await withStub(
      performance,
      'now',
      () => nowMs,
      () => rememberCut(`cut at ${nowMs}`),
    );
    remembered.push(wasCutHere('cut at 0'));
  }
  assert.equal(remembered, [true, true, false]);
});

test.run();

for (const [host, connector] of [
  [POSTGRES, postgresConnector],
  [MARIADB, mariadbConnector],
] as const) {
  suiteOn(host, 'snapshots', (test) => {
    test('a frozen session sees no later commit, and cannot write', async () => {
      const database = await host.create();
      const store = await database.open();
      const session = await connector(database.server).openReader(() => {});
      try {
        await session.freeze();
        await session.check();
        await store.commit(batchOf([], [], [['later', '1']]));
        assert.equal(await session.meta(), []);
        assert.match(
          String(await session.query('DELETE FROM meta', []).catch(String)),
          /read.only/i,
        );
      } finally {
        await Promise.all([session.end(), store.close()]);
        await database.dispose();
      }
    });
  }).run();
}
