// What `restore`, `backup` and `node accept-loss` say and refuse when data is lost.

import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { useCheapPassphrases } from '../../../io/testing/cheap-passphrases.ts';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { withHost } from '../ca/testing/host.ts';
import { issue, problems } from './testing/host.ts';
import { filesOf, restore, revokeAfterBackup } from './testing/restore.ts';
import { lose } from './testing/rows.ts';

allowWarnings('a restore would be refused');

useCheapPassphrases(test);

test('a restore says what it loses, and a better backup is kept until the loss is accepted', () =>
  withHost(async (host) => {
    allowWarnings(
      'may be incomplete',
      'the backup is missing changes made',
      'the backup is missing',
      DATA_LOST,
    );
    await revokeAfterBackup(host);
    await issue(host.node);
    writeFileSync(host.path('passphrase'), 'twelve chars');
    const replace = `backup ${host.path('noon')} --force --ca-files ${host.path('passphrase')}`;
    assert.match(await host.run(replace), /^0 /);
    assert.match(
      await restore(host, '--dry-run'),
      /^0 .*node is running.*would reapply revocation/,
    );
    await host.stop();
    const noon = readFileSync(host.path('noon'));
    assert.match(
      await host.run(`restore ${host.path('night')} --force`, { prompt: async () => 'no' }),
      /^1 .*missing 1 unexpired certificate.*nothing was restored/,
    );
    assert.match(await restore(host), /^0 .*will reapply 1 revocation.*is missing changes made/);
    assert.match(await host.run(replace), /^1 .*that the database has lost/);
    await host.start();
    assert.match(await host.run(replace), /^1 .*that the database has lost/);
    assert.ok(noon.equals(readFileSync(host.path('noon'))));
    assert.match(await host.run('cert list'), /warning: .*has lost data/);
    assert.match(await host.run('node accept-loss'), /^1 .*pass --yes.*lost: changes made/);
    assert.match(await host.run('node accept-loss --yes --dry-run'), /^0 .*nothing was changed/);
    assert.is((await problems(host.node)).length, 1);
    assert.match(await host.run('node accept-loss --yes'), /^0 /);
    assert.equal(await problems(host.node), []);
    assert.match(await host.run(replace), /^0 saved/);
  }));

test('the last backup from before rows were lost is kept, and a later one is incomplete', () =>
  withHost(async (host) => {
    allowWarnings(
      'the backup is missing some rows',
      'this backup is incomplete',
      'database records are missing or corrupted',
      DATA_LOST,
    );
    await revokeAfterBackup(host);
    await host.stop();
    filesOf(host).sql(lose('certificate'));
    await host.start();
    assert.match(await host.run(`backup ${host.path('night')} --force`), /^1 .*has lost/);
    assert.match(await host.run(`backup ${host.path('noon')}`), /^0 .*backup is incomplete/);
    assert.match(await host.run(`restore ${host.path('noon')} --dry-run`), 'missing some rows');
  }));

test('a restore warns of a journal that is damaged, older than the backup or missing', () =>
  withHost(async (host) => {
    allowWarnings(
      'the backup is missing changes made',
      'the backup is newer than the journal',
      'the journal is damaged',
      'this host has no journal of this',
    );
    await host.startOnce();
    const { journal } = filesOf(host);
    const older = readFileSync(journal);
    await revokeAfterBackup(host);
    await host.stop();
    assert.not.match(await restore(host, '--dry-run'), /warning: [^;]*journal/);
    appendFileSync(journal, 'a note\n');
    assert.match(await restore(host, '--dry-run'), 'the journal is damaged');
    writeFileSync(journal, older);
    assert.match(await restore(host, '--dry-run'), 'the backup is newer than the journal');
    rmSync(journal);
    assert.match(await restore(host, '--dry-run'), 'no journal of this database');
  }));

test.run();
