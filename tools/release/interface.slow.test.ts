import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { Fixture } from './fixture.ts';
import { checkInterface } from './interface.ts';

test('each name that this build lacks is reported, and an alias is not', async () => {
  const fixture = new Fixture(tempDir());
  fixture.writeLines('interface.txt', [
    'command revoke: --reason --reas -c',
    'command cert shred: --json',
    'command sim: --seed --sprout',
    'route GET /admin/certs',
    'route PUT /admin/certs',
    'metric akamu_moons',
  ]);
  const outcomes: unknown[] = [];
  await checkInterface(fixture, async (_, run) => {
    outcomes.push(await run().catch((error: Error) => error.message));
  });
  assert.equal(outcomes, [
    '3 missing: akamu revoke --reas; akamu cert shred; akamu sim --sprout',
    '2 missing: route PUT /admin/certs; metric akamu_moons',
  ]);
});

test.run();
