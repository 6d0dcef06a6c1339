// `akamu config check` and the console suggest a retention.

import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { TERMS } from '../../../core/features/acme/records/search-terms.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { configText } from '../../testing/installation.ts';
import { withMembers } from '../../testing/members.ts';

const SUGGESTION = 'piling up';

test('a retention is suggested for a long history, unless one is set', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('base_url points', 'does not exist here', 'expired certificates are piling up');
    const [config, file] = [join(directory, 'akamu.toml'), join(directory, 'a.db')];
    const check = async (more = ''): Promise<string> => {
      writeFileSync(config, configText(directory, `[database]\nurl = "sqlite://${file}"\n${more}`));
      const { code, err } = await runCommand(['config', 'check', '--config', config]);
      assert.is(code, 0, err);
      return err;
    };
    assert.not.match(await check(), SUGGESTION);
    assert.not.ok(existsSync(file));
    let member = await start('a');
    const overview = async (): Promise<string> => (await member.admin('/admin/ui/')).text();
    assert.not.match((await check()) + (await overview()), SUGGESTION);

    const database = connectSqlite(file, 30_000);
    database.exec(`WITH RECURSIVE n(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM n WHERE i < 10000)
      INSERT INTO search_terms SELECT '${TERMS.ends}', i, i FROM n`);
    database.close();
    assert.match(await check(), SUGGESTION);
    // The server caches its answer.
    await member.close();
    member = await start('a');
    assert.match(await overview(), SUGGESTION);
    assert.not.match(await check('[server]\ncertificate_retention_days = 3650'), SUGGESTION);
  }));

test.run();
