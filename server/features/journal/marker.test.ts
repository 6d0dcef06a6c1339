// The marker that release 0.5 has left. marker.slow.test.ts has that release's own files.

import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { crlOf, hadOperator, issue, onHost, problems } from './testing/host.ts';

allowWarnings(DATA_LOST, 'journal-held');

test(
  'what it lists is repaired or reported, and is held if the journal is missing',
  onHost(async (start, host) => {
    const first = await start('a');
    const serial = await issue(first);
    await first.close();
    await host.backUp();
    const marker = {
      caKeyIds: [...first.authority.keyIds],
      hadOperator: true,
      caRevocations: [],
      retirements: [],
      entries: [
        { type: 'revocation', id: serial, label: `${serial} (keyCompromise)` },
        { type: 'revocation', id: '0b', label: '0b' },
      ],
    };
    writeFileSync(join(host.folder, 'marker-00000000.json'), JSON.stringify(marker));
    const upgraded = await start('a');
    assert.equal([await crlOf(upgraded), await hadOperator(upgraded)], [[serial], true]);
    assert.match((await problems(upgraded)).join(), /has lost.*missing revocation: 0b/s);
    await upgraded.close();
    rmSync(host.journal);
    host.restore();
    const restored = await start('a');
    assert.equal(await crlOf(restored), []);
    assert.match((await problems(restored)).join(), 'holds 1 revocation');
  }),
);

test.run();
