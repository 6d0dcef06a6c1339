// The findings about the node itself.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type DiskReading, diskReading } from '../../../core/features/acme/orders/disk-reserve.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import { StoreError } from '../../../io/store/store.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { codesOf, runChecks } from '../../testing/checks.ts';
import { withMembers } from '../../testing/members.ts';
import { NODE_CHECKS } from './checks.ts';

const config = { database: { url: 'postgres://db.test/akamu' } };

test('a failed database is an error until it recovers, and the root is still served', () =>
  withMembers(async (start) => {
    allowWarnings('request processing failed');
    const member = await start('a');
    const { engine } = member;
    const get = (target: string) =>
      new Promise<WebResponse | undefined>((resolve) => {
        engine.answer({ method: 'GET', target, contentType: '', body: '' }, resolve);
      });
    for (let failures = 1; failures <= 3; failures++) {
      await member.ready();
      assert.equal(await codesOf(NODE_CHECKS, { config, engine }), []);
      engine.running!.driver.fail(new StoreError('failed', 'disk I/O error'));
      const [found] = await runChecks(NODE_CHECKS, { config, engine });
      assert.is(found?.code, 'database-unavailable');
      assert.match(found!.details!.join(), 'disk I/O error');
      assert.is((await get('/ca/root'))?.body, member.authority.rootPem);
      assert.equal([await get('/ca/crl'), await get('/ca/other/root.cer')], [undefined, undefined]);
    }
    await member.ready();
    assert.equal(await codesOf(NODE_CHECKS, { config, engine }), ['node-unstable']);
    const { now } = performance;
    const laterMs = performance.now() + 600_000;
    performance.now = () => laterMs;
    const later = codesOf(NODE_CHECKS, { config, engine });
    performance.now = now;
    assert.equal(await later, []);
  }));

test('a node is in error while it is not ready', async () => {
  const engine = { unreadyReason: 'starting' };
  assert.equal(await codesOf(NODE_CHECKS, { config, engine }), ['not-ready']);
  assert.equal(await codesOf(NODE_CHECKS, { config }), []);
});

test('a disk is reported while it is low, and if it cannot be measured', async () => {
  const config = { database: { url: 'sqlite:///nowhere/akamu.db' } };
  const run = (disk: Promise<DiskReading>) => runChecks(NODE_CHECKS, { config, disk });
  assert.equal(await run(Promise.resolve(diskReading(10 * 2 ** 30, 100 * 2 ** 30))), []);
  const [low] = await run(Promise.resolve(diskReading(9 * 2 ** 30, 100 * 2 ** 30)));
  assert.equal([low?.code, low?.alertId], ['disk-low', 'disk/ca.test']);
  assert.is(low?.details?.[0], 'Free space: 9216 MiB (9%)');
  const failed = Promise.reject(new Error('EIO'));
  failed.catch(() => {});
  assert.is(await run(failed).catch(String), 'Error: EIO');
});

test('a clock jump is reported until it is corrected', () =>
  withMembers(async (start) => {
    allowWarnings('the clock jumped');
    const member = await start('a');
    const { engine } = member;
    const codes = async () => {
      // The core reads the clock at its next step.
      await engine.running!.driver.command({ kind: 'retention-status' });
      return codesOf(NODE_CHECKS, { config, engine });
    };
    const { now } = Date;
    Date.now = () => now() + 3_600_000;
    try {
      assert.equal(await codes(), ['clock-untrusted']);
    } finally {
      Date.now = now;
    }
    assert.equal(await codes(), []);
  }));

test.run();
