import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { schedule } from './schedule.ts';

test('a long file gets a process to itself', () => {
  const times = new Map(Object.entries({ a: 2, long: 9, b: 3, c: 4 }));
  assert.equal(schedule([...times.keys()], times, 2), [['a', 'b', 'c'], ['long']]);
});

test('neighboring files share a process', () => {
  assert.equal(schedule(['io/a', 'io/b', 'core/a', 'core/b'], new Map(), 2), [
    ['core/a', 'core/b'],
    ['io/a', 'io/b'],
  ]);
});

test('every file runs once, and no batch exceeds its share by more than the longest file', async () => {
  const seconds = fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1 });
  await fc.assert(
    fc.property(seconds, fc.integer({ min: 1, max: 8 }), (secs, processes) => {
      const times = new Map(secs.map((each, index) => [`file-${index}`, each]));
      const batches = schedule([...times.keys()], times, processes);
      assert.equal(batches.flat().sort(), [...times.keys()].sort());
      const totals = batches.map((batch) => batch.reduce((sum, f) => sum + times.get(f)!, 0));
      assert.ok(Math.min(...totals) > 0);
      assert.ok(batches.length <= processes);
      const share = secs.reduce((sum, each) => sum + each) / processes;
      assert.ok(Math.max(...totals) - share <= Math.max(...secs));
    }),
  );
});

test.run();
