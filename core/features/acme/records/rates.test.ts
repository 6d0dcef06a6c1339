import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../crdt/record.ts';
import { Rates } from './rates.ts';

const HOUR_MS = 3_600_000;
const WALL_MS = 1_800_000_000_000;

function order(account: string, atMs: number, client?: string): StoredRecord {
  const identifiers = [{ type: 'dns', value: 'a.example' }];
  const value = { account, identifiers, createdMs: WALL_MS + atMs, ...(client && { client }) };
  return {
    kind: 'order',
    id: `${account}-${atMs}`,
    fields: { made: { at: '', value } },
    dot: { origin: 'a.1', seq: 1 },
  } as unknown as StoredRecord;
}

const at = (ms: number) => ({ wallMs: WALL_MS + ms, monoMs: ms });

test('a client that waits as told stays within the hourly limit, and loses five minutes at most', async () => {
  const gaps = fc.array(fc.integer({ min: 0, max: 1_200_000 }), { minLength: 1, maxLength: 60 });
  await fc.assert(
    fc.property(gaps, fc.integer({ min: 1, max: 7 }), (pauses, max) => {
      const rates = new Rates(10);
      const taken: number[] = [];
      let ms = 0;
      for (const pause of pauses) {
        ms += pause;
        const waitMs = rates.waitMs('account a', max, ms);
        const recent = taken.filter((then) => then > ms - HOUR_MS);
        assert.ok(waitMs > 0 || recent.length < max, `${recent.length} of ${max}`);
        if (waitMs > 0) {
          const dueMs = taken.at(-max)! + HOUR_MS;
          assert.ok(ms + waitMs >= dueMs && ms + waitMs <= dueMs + 300_000);
          ms += waitMs;
          assert.is(rates.waitMs('account a', max, ms), 0);
        }
        rates.note(order('a', ms), at(ms));
        taken.push(ms);
      }
    }),
  );
});

test('an order counts against its account, names and client, unless it is old', () => {
  const rates = new Rates(10);
  rates.note(order('a', 0, '10.0.0.1'), at(0));
  rates.note(order('b', -2 * HOUR_MS), at(0));
  const keys = ['account a', 'name a dns:a.example', 'client 10.0.0.1', 'account b'] as const;
  assert.equal(
    keys.map((key) => rates.waitMs(key, 1, 0) > 0),
    [true, true, true, false],
  );
});

test('the oldest counters are evicted first', () => {
  const rates = new Rates(6);
  for (const name of ['a', 'b', 'a', 'c', 'd']) rates.note(order(name, 0), at(0));
  assert.is(rates.waitMs('account b', 1, 0), 0);
  assert.ok(rates.waitMs('account a', 1, 0) > 0);
});

test.run();
