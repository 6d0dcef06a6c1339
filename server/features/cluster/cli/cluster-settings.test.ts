import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { connectSqlite } from '../../../../io/store/sql/sqlite-driver.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import type { Context } from '../../../cli/command.ts';
import { requireConfig } from '../../../cli/server-command.ts';
import { enter } from '../../../cli/testing/node-directory.ts';
import { settingLine } from '../../../config/edit.ts';
import { SCHEMA } from '../../../testing/config.ts';
import { clusterSettings, withChanges } from './cluster-settings.ts';

const MARK = 'existing_cluster = true';
const LISTEN = 'listen_only_when_ready = true';

const before = process.cwd();
test.after.each(() => process.chdir(before));

/** `sql` creates the database. Returns the two settings of a service, if they are added. */
async function added(text: string, sql?: string, isService = true): Promise<readonly string[]> {
  enter(tempDir(), { 'akamu.toml': `# Ours.\n${text}`, 'data/.keep': '' });
  if (sql !== undefined) {
    const database = connectSqlite('data/akamu.db', 0);
    database.exec(sql);
    database.close();
  }
  const loaded = requireConfig(SCHEMA, 'akamu.toml', 'none');
  const values = new Map([['address', '10.0.0.1']]);
  const changes = await clusterSettings(loaded, values, { isService } as Context);
  assert.match(withChanges(loaded, changes).text, '# Ours.');
  assert.is(readFileSync('akamu.toml', 'utf8'), loaded.text);
  return changes.map(settingLine).filter((line) => line === MARK || line === LISTEN);
}

const EMPTY = 'CREATE TABLE meta (key TEXT, value TEXT);';
const ESTABLISHED = `${EMPTY} INSERT INTO meta VALUES ('replica/established', '1')`;

test('a service that has run gets both settings, and any other node neither', async () => {
  assert.equal(await added('', ESTABLISHED), [MARK, LISTEN]);
  assert.equal(await added('', ESTABLISHED, false), []);
});

test('a node whose database is missing, new or unreadable is not marked', async () => {
  allowWarnings('no such table');
  assert.equal(await added(''), [LISTEN]);
  assert.equal(await added('', EMPTY), [LISTEN]);
  assert.equal(await added('', 'CREATE TABLE other (a)'), [LISTEN]);
  assert.equal(await added('[database]\nurl = { env = "AKAMU_UNSET_URL" }\n'), [LISTEN]);
});

test("the file's own listen_only_when_ready stays, however it is written", async () => {
  for (const text of [
    '[server]\nlisten_only_when_ready = false\n',
    '[server]\nlisten_only_when_ready = true\n',
    'server.listen_only_when_ready = false\n',
    'server = { listen_only_when_ready = false }\n',
  ]) {
    assert.equal(await added(text), [], text);
  }
  assert.equal(await added('[server]\n#listen_only_when_ready = false\n'), [LISTEN]);
});

test('a node that is in a cluster already gets nothing', async () => {
  assert.equal(await added('[gossip]\ndiscovery = true\n', ESTABLISHED), []);
});

test.run();
