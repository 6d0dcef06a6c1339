// A journal that is older than its database, as after a restore on an old image of the host.

import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { crlOf, issue, onHost, post, problems, revoke } from './testing/host.ts';

allowWarnings(DATA_LOST, 'journal-replaced');

test(
  'it is reported although the image has run for longer, until the loss is accepted',
  onHost(async (start, host) => {
    const first = await start('a');
    const [early, late] = [await issue(first), await issue(first)];
    const image = await host.snapshot();
    await revoke(first, early!);
    await revoke(first, await issue(first));
    await host.backUp();
    await revoke(first, late!);
    await first.close();
    image.putBack();
    for (let starts = 0; starts < 3; starts++) await (await start('a')).close();
    host.restore();
    const restored = await start('a');
    assert.not((await crlOf(restored))!.includes(late!), 'no copy of the revocation must be left');
    assert.match((await problems(restored)).join('|'), /^[^|]*older than the database[^|]*$/);
    await post(restored, '/admin/data-loss/accept');
    await restored.close();
    assert.equal(await problems(await start('a')), []);
  }),
);

test(
  'one that missed the last commit before a crash is no finding',
  onHost(async (start, host) => {
    const first = await start('a');
    const serial = await issue(first);
    await revoke(first, await issue(first));
    const journal = readFileSync(host.journal);
    await revoke(first, serial);
    await host.backUp();
    await first.close();
    host.restore();
    writeFileSync(host.journal, journal);
    assert.equal(await problems(await start('a')), []);
  }),
);

test(
  'one that missed a run of a release without a journal catches up',
  onHost(async (start, host) => {
    const first = await start('a');
    const serial = await issue(first);
    await first.close();
    await host.backUp();
    const journal = readFileSync(host.journal);
    const second = await start('a');
    await revoke(second, serial);
    await second.close();
    // Such a release changes neither the journal nor the database's stamps.
    writeFileSync(host.journal, journal);
    host.sql(`ATTACH '${host.database}.backup' AS earlier;
      DELETE FROM records WHERE kind = 'journal.stamp';
      INSERT INTO records SELECT * FROM earlier.records WHERE kind = 'journal.stamp'`);
    const upgraded = await start('a');
    await until(
      () => readFileSync(host.journal, 'utf8').includes(serial),
      () => 'the journal must get the revocation',
    );
    assert.equal(await problems(upgraded), []);
    await upgraded.close();
    host.restore();
    assert.equal(await crlOf(await start('a')), [serial]);
  }),
);

test.run();
