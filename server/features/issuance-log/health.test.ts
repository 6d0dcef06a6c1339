// What `akamu ready --wait` is told about the issuance log.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { decodeExplanation, EXPLANATION_HEADER } from '../../http/explanation.ts';
import type { Engine } from '../../node/engine.ts';
import { nodeResponding } from '../../testing/checks.ts';
import { logHealthPage } from './health.ts';

const pageOf = (node: object) => logHealthPage({ operator: () => node } as Engine);
const withLog = (status: object) => {
  return { ...nodeResponding({ ...status, names: { B: 'beta' } }), log: {} };
};

test('a change of voters fails the check, and a long catch-up counts as a download', async () => {
  const tolerance = { state: 'settling', awaited: 'its entries', isDownloading: true };
  const page = await pageOf(withLog({ tolerance }));
  assert.equal([page?.status, page?.headers], [503, [['Akamu-Downloading', 'true']]]);
  assert.match(page!.body, 'the issuance log is waiting for its entries');
});

test('a stalled or paused log fails the check, and tells the command not to wait', async () => {
  const voters = [
    { node: 'A', votes: true },
    { node: 'B', votes: false },
  ];
  const stalled = await pageOf(withLog({ tolerance: { state: 'degraded' }, stopped: 'x', voters }));
  const paused = await pageOf({ logError: 'EROFS' });
  for (const page of [stalled, paused])
    assert.equal([page?.status, page?.headers?.[0]], [503, ['Akamu-Degraded', 'true']]);
  const explanation = decodeExplanation(new Map(stalled!.headers).get(EXPLANATION_HEADER));
  assert.is(explanation?.problem, 'the issuance log is stalled');
  assert.match(stalled!.body, /^ready\n.* is stalled; .* akamu node remove beta\n$/);
  assert.match(paused!.body, /^ready\n.* is paused on this node: EROFS\n$/);
});

test('the rebuilt one of two voters fails the check until it is removed', async () => {
  const page = await pageOf(withLog({ tolerance: { state: 'blocked', voter: 'B' } }));
  assert.equal([page?.status, page?.headers], [503, [['Akamu-Downloading', 'false']]]);
  assert.match(page!.body, 'akamu node remove beta');
});

test('a healthy or disabled log adds nothing to /readyz', async () => {
  assert.is(await pageOf(withLog({ tolerance: { state: 'full' } })), undefined);
  assert.is(await pageOf({}), undefined);
});

test.run();
