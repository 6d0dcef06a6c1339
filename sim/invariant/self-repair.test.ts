import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History } from '../testing/history.ts';
import type { DiskExchange } from '../world/observation.ts';
import { REPAIRS, selfRepair } from './self-repair.ts';

function isReported(name: string, after?: DiskExchange): boolean {
  const history = new History(selfRepair());
  if (after !== undefined) history.exchange(1, [], after);
  history.see({ kind: 'mark', atUs: 1, node: 0, name });
  history.see({ kind: 'phase', atUs: 2, phase: 'end' });
  return history.findings.length > 0;
}

test('any repair without an injected fault is a violation', () => {
  for (const name of REPAIRS.keys()) assert.ok(isReported(name), name);
  assert.not(isReported('a scrub finished'));
});

test('only damage explains a divergence, and any disk swap explains lost writes', () => {
  assert.not(isReported('a divergence was noticed', 'damaged'));
  assert.ok(isReported('a divergence was noticed', 'restored'));
  assert.not(isReported('a new incarnation was taken', 'restored'));
});

test.run();
