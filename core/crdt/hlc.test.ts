import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../lib/limits.ts';
import {
  follow,
  HLC_ZERO,
  isTimestamp,
  MAX_TIMESTAMP_MS,
  nextTimestamp,
  observe,
  timestampMs,
  timestampNode,
} from './hlc.ts';

const LEAD_MS = LIMITS.timestampLeadMs;
const moment = fc.record({
  ms: fc.oneof(fc.nat(3), fc.integer({ min: 0, max: MAX_TIMESTAMP_MS })),
  counter: fc.oneof(fc.nat(3), fc.nat(0xffff)),
  node: fc.constantFrom('-', 'a', 'A', 'a-0', '_', 'node-1'),
});

function stampOf({ ms, counter, node }: { ms: number; counter: number; node: string }): string {
  return `${ms.toString(16).padStart(12, '0')}-${counter.toString(16).padStart(4, '0')}-${node}`;
}

test('strings that no node could have generated are not stamps', () => {
  const good = nextTimestamp(HLC_ZERO, 1, 'n')[0];
  const bad = [
    '',
    good.slice(1),
    `0${good}`,
    good.toUpperCase().replace('N', 'n').replace('1', 'A'),
  ];
  for (const text of [
    ...bad,
    '000000000001-0000-',
    '000000000001-0000-a b',
    `${good}\n`,
    7,
    null,
  ]) {
    assert.not.ok(isTimestamp(text), String(text));
  }
  assert.ok(isTimestamp(good));
});

test('a stamp cannot be created with an invalid node ID', () => {
  assert.throws(() => nextTimestamp(HLC_ZERO, 1, ''), /node id/);
  assert.throws(() => nextTimestamp(HLC_ZERO, 1, 'a/b'), /node id/);
});

test('stamps sort by code unit as (ms, counter, node)', async () => {
  await fc.assert(
    fc.property(moment, moment, (a, b) => {
      const byParts =
        a.ms - b.ms || a.counter - b.counter || (a.node < b.node ? -1 : a.node > b.node ? 1 : 0);
      const [left, right] = [stampOf(a), stampOf(b)];
      assert.is(left < right ? -1 : left > right ? 1 : 0, Math.sign(byParts));
      assert.is(timestampMs(left), a.ms);
      assert.is(timestampNode(left), a.node);
    }),
  );
});

test('every stamp of a node is greater than the one before, if its wall clock goes back a little', async () => {
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.nat(5), fc.nat(LEAD_MS))), (walls) => {
      let clock = { ms: 2, counter: 0xfffe };
      let previous = '';
      for (const wall of walls) {
        const [stamp, next] = nextTimestamp(clock, wall, 'n');
        assert.ok(isTimestamp(stamp) && stamp > previous);
        clock = next;
        previous = stamp;
      }
    }),
  );
});

test('a stamp has the time of the wall clock, whatever that has shown before', async () => {
  await fc.assert(
    fc.property(moment, fc.nat(2 ** 40), (clock, wallMs) => {
      const leadMs = timestampMs(nextTimestamp(clock, wallMs, 'n')[0]) - wallMs;
      assert.ok(leadMs >= 0 && leadMs <= LEAD_MS + 1);
    }),
  );
});

test('a clock that was far ahead follows its peers again', () => {
  const records = [{ fields: { made: { at: stampOf({ ms: 1030, counter: 7, node: 'x' }) } } }];
  assert.equal(follow({ ms: 2 ** 40, counter: 0 }, records, 1000), { ms: 1030, counter: 7 });
});

test('a full counter carries into the milliseconds', () => {
  const [stamp, clock] = nextTimestamp({ ms: 9, counter: 0xffff }, 3, 'n');
  assert.is(stamp, '00000000000a-0000-n');
  assert.equal(clock, { ms: 10, counter: 0 });
});

test('the clock advances to a stamp that is a little ahead, and the next stamp is later', () => {
  const seen = stampOf({ ms: 1030, counter: 7, node: 'x' });
  const clock = observe(HLC_ZERO, seen, 1000);
  assert.equal(clock, { ms: 1030, counter: 7 });
  assert.ok(nextTimestamp(clock, 1000, 'n')[0] > seen);
});

test('the clock ignores a stamp that is far ahead, or older', () => {
  const ahead = stampOf({ ms: 1001 + LEAD_MS, counter: 0, node: 'x' });
  assert.is(observe(HLC_ZERO, ahead, 1000), HLC_ZERO);
  const clock = { ms: 1000, counter: 5 };
  assert.is(observe(clock, stampOf({ ms: 1000, counter: 4, node: 'x' }), 1000), clock);
  assert.is(observe(clock, stampOf({ ms: 999, counter: 9, node: 'x' }), 1000), clock);
});

test('following records is equivalent to observing each of their stamps', async () => {
  const registers = fc.array(fc.tuple(moment, fc.constantFrom('at', 'claimedAt', 'other')));
  await fc.assert(
    fc.property(fc.array(registers), moment, fc.nat(9), (all, start, wallMs) => {
      const records = all.map((list) => ({
        fields: Object.fromEntries(list.map(([at, name], i) => [`f${i}`, { [name]: stampOf(at) }])),
      }));
      const clock = { ms: start.ms % LEAD_MS, counter: start.counter };
      const stamps = all.flat().filter(([, name]) => name !== 'other');
      const expected = stamps.reduce((c, [at]) => observe(c, stampOf(at), wallMs), clock);
      assert.equal(follow(clock, records, wallMs), expected);
    }),
  );
  const junk = [{ fields: { a: null, b: 'valid', c: { at: 'zzz' }, d: { at: 5 }, e: ['x'] } }];
  assert.equal(follow(HLC_ZERO, junk, 1), HLC_ZERO);
});

test.run();
