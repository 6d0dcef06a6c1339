// What `akamu restore` says about the node that a cluster's backup was made on.

import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { copySqlite } from '../../../io/store/sql/sqlite-backup.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { enter } from '../../cli/testing/node-directory.ts';
import { withMembers } from '../../testing/members.ts';

const home = process.cwd();
test.after(() => process.chdir(home));

test('it names the node, points to its peers, and warns on the host of another node', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings(
      'the node needs',
      'this backup has no checksum',
      'this host has no journal of this',
      'but would start as a copy',
    );
    const a = await start('a', { gossip: { nodeName: 'first' } });
    const b = await start('b', { gossip: { peers: [a.url] } });
    await Promise.all([a.close(), b.close()]);
    await copySqlite(join(directory, 'a.db'), join(directory, 'backup'));
    const restoreAt = async (port: number) => {
      const config = `[admin]\nlisten_addr = "127.0.0.1:${port}"\n[gossip]\n`;
      enter(join(directory, `host-${port}`), { 'akamu.toml': config });
      const { code, err } = await runCommand(['restore', '../backup', '--dry-run']);
      assert.is(code, 0, err);
      return err;
    };
    const own = await restoreAt(a.port);
    assert.match(own, `it is a backup of first at ${a.url}`);
    assert.match(own, 'you need no backup');
    assert.not.match(own, 'as a copy');
    assert.match(await restoreAt(b.port), `at ${b.url}, but would start as a copy of first`);
  }));

test.run();
