// How an engine on SQLite deals with a database that fails or hangs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../core/lib/limits.ts';
import { GOSSIP_PATHS } from '../../io/peer/paths.ts';
import type { Store } from '../../io/store/store.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import type { Driver } from '../driver.ts';
import type { PeerSide } from '../features/cluster/endpoints.ts';
import { saveStartBudget } from '../features/cluster/start-budget.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';
import type { OperatorSide } from './engine.ts';
import { nodeEvent } from './events.ts';

function storeOf({ engine }: Member): Store {
  return (engine.operator() as OperatorSide).records as Store;
}

function fail({ engine }: Member): void {
  ((engine.gossip() as PeerSide).driver as Driver).fail(new Error('injected'));
}

test('a recovery uses up a start, and waits until the budget allows one', async () => {
  allowWarnings('request processing failed');
  await withMembers(async (start) => {
    const member = await start('a', { gossip: {} });
    // A time in the future earns nothing, however slowly this test runs.
    const budget = { creditMs: LIMITS.startIntervalMs - 50, atMs: 2 * Date.now() };
    await saveStartBudget(storeOf(member), budget);
    fail(member);
    await member.logged(/WARN node: restarted too often; waiting to start .*secs=1 /);
    await member.logged(/INFO node: recovered/);
    fail(member);
    await member.logged(/WARN node: restarted too often; waiting to start .*secs=\d{3} /);
    assert.is(member.engine.unreadyReason, 'restarted too often; waiting to start');
  });
});

test('a node whose commit hangs turns away clients and peers, and resumes without a restart', async () => {
  allowWarnings('storage is not responding');
  await withMembers(async (start) => {
    const member = await start('a', { gossip: {} });
    const { engine } = member;
    const store = storeOf(member);
    const commit = store.commit.bind(store);
    let release = (): void => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    store.commit = (batch) => released.then(() => commit(batch));
    const { storageDeadlineMs } = LIMITS;
    Object.assign(LIMITS, { storageDeadlineMs: LIMITS.storageCheckMs });
    member.audit.report(nodeEvent({ kind: 'node-stopping', signal: 'none' }));
    await member.audit.settled();
    Object.assign(LIMITS, { storageDeadlineMs });
    assert.equal([engine.unreadyReason, engine.gossip()], ['storage is not responding', 'stopped']);
    for (const path of ['/admin/eab', GOSSIP_PATHS.sync.path]) {
      const response = await member.admin(path, {});
      const text = await response.text();
      assert.match(text, 'not ready: storage is not responding');
      assert.not.match(text, engine.reason!);
    }
    const web = { method: 'GET', target: '/acme/directory', contentType: '', body: '' };
    assert.is(await new Promise((resolve) => engine.answer(web, resolve)), undefined);
    release();
    await member.logged(/INFO node: storage is responding again/);
    assert.equal([engine.unreadyReason, storeOf(member) === store], [undefined, true]);
    const errors = member.lines.filter((line) => line.startsWith('ERROR'));
    assert.is(errors.length, 1);
    assert.match(errors[0]!, 'a database commit has not finished');
  });
});

test('the cluster status of a node that is about to stop agrees with /readyz', async () => {
  await withMembers(async (start) => {
    const member = await start('a', { gossip: {} });
    member.engine.announceStop();
    const response = await member.admin('/admin/gossip/status');
    assert.match(await response.text(), /"ready": ?false,\s*"reason": ?"stopping"/);
  });
});

test.run();
