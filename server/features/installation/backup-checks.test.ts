// The advice to back up the CA keys.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { codesOf } from '../../testing/checks.ts';
import { configOf } from '../../testing/member.ts';
import { withMembers } from '../../testing/members.ts';
import { BACKUP_CHECK } from './checks.ts';
import { saveBackupTime } from './last-backup.ts';

test('a backup counts on every node, until a key or the cluster secret changes', () =>
  withMembers(async (start, _, directory) => {
    const member = await start('a');
    await member.ready();
    const { authorities, engine, secret } = member;
    const config = configOf(directory);
    const context = {
      config,
      authorities,
      node: engine.operator(),
      secret: secret.current,
      reader: {},
    };
    const found = (change = {}) => codesOf([BACKUP_CHECK], { ...context, ...change });
    assert.equal(await found(), ['no-backup']);
    saveBackupTime(config, Date.now() - 3_600_000);
    assert.equal(await found(), ['no-backup'], 'it is older than the key file');
    saveBackupTime(config, Date.now());
    assert.equal(await found(), []);
    const added = { atMs: Date.now() + 1, issuer: { key: { publicKey: { spkiHash: 'new' } } } };
    const renewed = { ...member.authority, successors: [added], history: { successors: [added] } };
    assert.equal(await found({ authorities: new Map([['default', renewed]]) }), ['no-backup']);
    rmSync(join(directory, 'ca/last-backup'));
    assert.equal(await found(), [], 'another node has only the record');
    assert.equal(await found({ secret: { generation: 1 } }), ['no-backup']);
  }));

test.run();
