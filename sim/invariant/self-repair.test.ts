import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SECOND } from '../lib/clock.ts';
import { History, status } from '../testing/history.ts';
import type { DiskExchange } from '../world/observation.ts';
import { REPAIRS, selfRepair } from './self-repair.ts';

/** Node 0 repairs itself after a disk that held one record was replaced by an empty one. */
function isReported(name: string, after?: DiskExchange, node = 1): boolean {
  const history = new History(selfRepair());
  history.commit(node, [status('certificate/a', 'valid')]);
  if (after !== undefined) history.exchange(node, [], after);
  history.see({ kind: 'mark', atUs: 1, node: 0, name });
  history.see({ kind: 'phase', atUs: 2, phase: 'end' });
  return history.findings.length > 0;
}

test('any repair without an injected fault is a violation', () => {
  for (const name of REPAIRS.keys()) assert.ok(isReported(name), name);
  assert.not(isReported('a scrub finished'));
});

test('only damage explains a divergence, and only a swap of its own disk explains lost writes', () => {
  assert.not(isReported('a divergence was noticed', 'damaged'));
  assert.ok(isReported('a divergence was noticed', 'restored'));
  assert.not(isReported('a new incarnation was taken', 'restored', 0));
  assert.ok(isReported('a new incarnation was taken', 'restored', 1));
});

test('damage explains no divergence long after its repair', () => {
  const history = new History(selfRepair());
  const row = status('certificate/a', 'valid');
  const divergesAt = (secs: number): boolean => {
    const atUs = secs * SECOND;
    history.see({ kind: 'mark', atUs, node: 0, name: 'a divergence was noticed' });
    history.see({ kind: 'phase', atUs, phase: 'end' });
    return history.findings.length > 0;
  };
  for (const node of [0, 1]) history.commit(node, [row]);
  history.exchange(1, [], 'damaged');
  assert.not(divergesAt(100));
  history.commit(1, [row]);
  assert.equal([200, 250, 300].map(divergesAt), [false, false, true]);
});

test.run();
