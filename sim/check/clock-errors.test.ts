import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { HOUR, SECOND } from '../lib/clock.ts';
import { History } from '../testing/history.ts';
import { on } from './checker.ts';
import { ClockErrors } from './clock-errors.ts';

/** An hour into a run with correct clocks, a load takes this long. */
function mayDoubtAfter(loadSecs: number): boolean {
  const clocks = new ClockErrors();
  const history = new History({
    name: 'clocks',
    ...on({ step: (step, world) => clocks.observe(step, world) }),
  });
  const load = { kind: 'load', load: 1, keys: [], selections: [], ranges: [] } as const;
  const loaded = { records: [], selections: [], ranges: [] };
  history.pass(HOUR);
  history.step(0, { kind: 'tick' }, [load], 0);
  history.pass(loadSecs * SECOND);
  history.step(0, { kind: 'loaded', load: 1, loaded }, [], loadSecs * 1000);
  return !clocks.areAllCorrect;
}

test('a long wait is a reason to doubt a clock, and a long run is not', () => {
  assert.equal([1, 600].map(mayDoubtAfter), [false, true]);
});

test.run();
