import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Successors } from './successors.ts';

const NOW_MS = 6;

test('a certificate is renewed if and only if a newer one expires later or is still valid', async () => {
  const issued = fc.record({
    serial: fc.constant(''),
    notBeforeMs: fc.nat(9),
    notAfterMs: fc.nat(9),
  });
  const property = fc.property(fc.array(issued), issued, (all, old) => {
    const successors = new Successors(NOW_MS);
    for (const each of all) successors.add(each, ['key']);
    const expected = all.some(({ notBeforeMs, notAfterMs }) => {
      return notBeforeMs > old.notBeforeMs && (notAfterMs > old.notAfterMs || notAfterMs > NOW_MS);
    });
    assert.is(successors.hasRenewed(old, ['key']), expected);
    assert.not(successors.hasRenewed(old, ['other']));
  });
  await fc.assert(property, { numRuns: 500 });
});

test('a renewal on a node with a slow clock renews its predecessor, and not the reverse', () => {
  const old = { serial: '01', notBeforeMs: 2, notAfterMs: 9 };
  const next = { serial: '02', notBeforeMs: 1, notAfterMs: 8, predecessors: ['01'] };
  const successors = new Successors(NOW_MS);
  for (const each of [old, next]) successors.add(each, ['key']);
  assert.ok(successors.hasRenewed(old, ['key']));
  assert.not(successors.hasRenewed(next, ['key']));
});

test.run();
