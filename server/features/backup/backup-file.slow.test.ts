// Backs up a running node and restores it into the live cluster, on every database.

import { statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { MARIADB, POSTGRES, suiteOn } from '../../../io/store/testing/test-database.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { receives, withMembers } from '../../testing/members.ts';

allowWarnings(DATA_LOST, 'the node needs', 'this host has no journal of this');

/** Restores a member from a backup; `databaseOf` names the database before and after. */
async function drill(databaseOf: (directory: string, use: string) => string): Promise<void> {
  await withMembers(async (start, _, directory) => {
    const configure = (use: string): string => {
      const file = join(directory, `${use}.toml`);
      const ca = `key_file = "${directory}/key.pem"\ncert_file = "${directory}/cert.pem"\n`;
      writeFileSync(file, `[database]\nurl = "${databaseOf(directory, use)}"\n[[ca]]\n${ca}`);
      return file;
    };
    const a = await start('a', { gossip: {}, databaseUrl: databaseOf(directory, 'before') });
    const b = await start('b', { gossip: { peers: [a.url] } });
    const client = new AcmeClient();
    await client.register(a);
    const early = await client.certificate([a], 'early.test');
    const file = join(directory, 'a.backup');
    const saved = await runCommand(['backup', file, '--config', configure('before')], {
      canRedraw: true,
    });
    assert.match(saved.err, 'backing up');
    assert.is(saved.code, 0, saved.err);
    assert.is(statSync(file).mode & 0o777, 0o600);
    const late = await client.certificate([a], 'late.test');
    // Check its own disk, because a client's request might be served by `a`.
    const copies = connectSqlite(join(directory, 'b.db')).prepare('SELECT 1 FROM certificates');
    await until(
      () => copies.all().length === 2,
      () => `${b.url} never had both`,
    );
    await a.close();

    const restored = await runCommand(['restore', file, '--config', configure('after')]);
    assert.is(restored.code, 0, restored.err);
    assert.match(restored.out, /^restored \d+ records to /);
    const again = await start('a', {
      port: a.port,
      gossip: { peers: [b.url] },
      databaseUrl: databaseOf(directory, 'after'),
    });
    for (const { url, pem } of [early, late]) await receives(client, again, url, pem);
    const next = await client.certificate([again], 'next.test');
    await receives(client, b, next.url, next.pem);
  });
}

// `npm run drill` covers SQLite.
const servers = [POSTGRES, MARIADB].map((host) =>
  suiteOn(host, 'backup', (define) => {
    define('a running node is backed up, restored, and rejoins its cluster', async () => {
      const databases = { before: await host.create(), after: await host.create() };
      try {
        await drill((_, use) => databases[use as keyof typeof databases].url);
      } finally {
        await Promise.all(Object.values(databases).map((each) => each.dispose()));
      }
    });
  }),
);

for (const each of servers) each.run();
