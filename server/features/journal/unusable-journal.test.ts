// A journal that is damaged, missing, unreadable, unwritable or another CA's.

import { execFileSync } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import {
  crlOf,
  DAMAGE,
  hadOperator,
  issue,
  onHost,
  post,
  problems,
  revoke,
  withLaterRevocation,
} from './testing/host.ts';

allowWarnings(
  'another program has changed',
  'cannot read a journal',
  'cannot read its journal',
  'cannot write its journal',
  DATA_LOST,
  'journal-replaced',
  'belonged to a different CA',
);

for (const [name, damage] of Object.entries(DAMAGE)) {
  test(
    `${name} is a finding, and the other lines are replayed`,
    onHost(async (start, host) => {
      const serial = await withLaterRevocation(start, host);
      const damaged = damage(readFileSync(host.journal, 'utf8'));
      writeFileSync(host.journal, damaged);
      host.restore();
      const member = await start('a');
      assert.equal([await crlOf(member), await hadOperator(member)], [[serial], true]);
      assert.match((await problems(member)).join('|'), /^[^|]*has lost[^|]*damaged lines[^|]*$/);
      const copy = join(
        host.folder,
        readdirSync(host.folder).find((each) => each.endsWith('.damaged'))!,
      );
      await post(member, '/admin/data-loss/accept');
      assert.equal(await problems(member), []);
      assert.is(readFileSync(`${copy}.accepted`, 'utf8'), damaged);
    }),
  );
}

test(
  'a journal that is emptied, deleted or edited is filled from the database again',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    const { journal } = host;
    const isFilled = () =>
      until(
        () => readFileSync(journal, 'utf8').includes(serial),
        () => 'not filled',
      );
    writeFileSync(journal, '');
    const member = await start('a');
    await isFilled();
    rmSync(journal);
    assert.is((await problems(member)).length, 1);
    await isFilled();
    await post(member, '/admin/data-loss/accept');
    appendFileSync(journal, 'a note\n');
    assert.match((await problems(member)).join(), 'was damaged');
  }),
);

test(
  'a database that starts without its journal is a finding',
  onHost(async (start, host) => {
    await withLaterRevocation(start, host);
    rmSync(host.journal);
    host.restore();
    assert.match(
      (await problems(await start('a'))).join(),
      'was missing or older than the database, so a restore may have undone',
    );
  }),
);

const UNREADABLE = {
  'a directory': (path: string) => mkdirSync(path),
  'a pipe': (path: string) => execFileSync('mkfifo', [path]),
  'an endless device': (path: string) => symlinkSync('/dev/zero', path),
};

test(
  'a journal that is no regular file is a finding and closes the admin API, until it is back',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    const { journal } = host;
    renameSync(journal, `${journal}.kept`);
    host.restore();
    for (const [name, create] of Object.entries(UNREADABLE)) {
      create(journal);
      const blind = await start('a');
      assert.match(
        (await problems(blind))[0]!,
        /cannot read its journal.*not a regular file/s,
        name,
      );
      assert.ok(await hadOperator(blind), name);
      await issue(blind);
      await blind.close();
      rmSync(journal, { recursive: true });
    }
    renameSync(`${journal}.kept`, journal);
    const member = await start('a');
    assert.equal(await crlOf(member), [serial]);
    assert.match((await problems(member))[0]!, 'has lost');
  }),
);

test(
  'a revocation that cannot be journaled succeeds with a warning, and is written later',
  onHost(async (start, host) => {
    const member = await start('a');
    const serial = await issue(member);
    const { journal } = host;
    rmSync(journal);
    mkdirSync(`${journal}.new`);
    const response = await revoke(member, serial);
    assert.match(response.headers.get('Akamu-Warning')!, 'cannot use its journal');
    assert.equal(await crlOf(member), [serial]);
    assert.match((await problems(member))[0]!, 'cannot write its journal');
    rmSync(`${journal}.new`, { recursive: true });
    await member.logged(/the journal is written again/);
    assert.match(readFileSync(journal, 'utf8'), serial);
    assert.equal(await problems(member), []);
  }),
);

test(
  "a new CA sets its predecessor's journal aside, which applies again if that CA returns",
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    rmSync(host.database);
    const other = await start('a', { caDirectory: join(host.folder, 'other') });
    assert.equal([await crlOf(other), await hadOperator(other)], [[], false]);
    assert.match((await problems(other)).join(), /^[^,]*belonged to a different CA/);
    await post(other, '/admin/data-loss/accept');
    assert.equal(await problems(other), []);
    await other.close();
    host.restore();
    rmSync(join(host.folder, 'cluster-secret.pem'));
    assert.equal(await crlOf(await start('a')), [serial]);
  }),
);

test(
  'no new journal is started while an unreadable one may be the missing one',
  onHost(async (start, host) => {
    await withLaterRevocation(start, host);
    host.restore();
    const { journal } = host;
    const unreadable = join(host.folder, 'journal-0123456789ab.log');
    symlinkSync(unreadable, unreadable);
    renameSync(journal, `${journal}.away`);
    const member = await start('a');
    assert.match((await problems(member)).join(), unreadable);
    await member.close();
    assert.not(existsSync(journal));
    renameSync(`${journal}.away`, journal);
    assert.is((await crlOf(await start('a')))?.length, 1, 'the revocation must be back');
  }),
);

test.run();
