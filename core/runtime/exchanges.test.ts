import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Exchanges } from './exchanges.ts';

function rig(maxOpen: number) {
  const timers = new Set<() => void>();
  const [begun, outcomes]: [number[], unknown[]] = [[], []];
  const exchanges = new Exchanges<string[]>((_, action) => {
    timers.add(action);
    return () => timers.delete(action);
  }, maxOpen);
  const open = (): void =>
    exchanges.open(
      5,
      (n) => begun.push(n),
      (end) => outcomes.push(end),
    );
  return { exchanges, open, timers, begun, outcomes };
}

test('an exchange ends once: late, duplicate and unknown responses are ignored', () => {
  const { exchanges, open, timers, outcomes } = rig(8);
  open();
  for (const fire of timers) fire();
  open();
  for (const exchange of [1, 99, 2, 2]) exchanges.end(exchange, [`to ${exchange}`]);
  assert.equal(outcomes, ['timeout', ['to 2']]);
  assert.is(timers.size, 0);
});

test('an exchange beyond the bound never begins', () => {
  const { exchanges, open, begun, outcomes } = rig(2);
  for (let n = 0; n < 3; n++) open();
  exchanges.end(1, ['a']);
  open();
  assert.equal(begun, [1, 2, 3]);
  assert.equal(outcomes, ['busy', ['a']]);
});

test('stop ends the open exchanges and rejects new ones', () => {
  const { exchanges, open, timers, outcomes } = rig(8);
  open();
  exchanges.stop();
  open();
  assert.equal([outcomes, timers.size], [['stopped', 'stopped'], 0]);
});

test.run();
