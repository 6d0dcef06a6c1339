import { setImmediate as turn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runs } from '../../core/testing/property-runs.ts';
import { MAX_BACKLOG, Pacer, SLICE_MS } from './pacer.ts';

/** Each request takes half a slice. */
function paced() {
  let monoMs = 0;
  const pacer = new Pacer(() => monoMs);
  const started: string[] = [];
  const send = (names: string): void => {
    for (const name of names.split(' ')) {
      pacer.run(() => {
        started.push(name);
        monoMs += SLICE_MS / 2;
      });
    }
  };
  return { send, take: () => started.splice(0).join(' ') };
}

test('a burst is spread over turns in order, and later requests start in their own turn again', async () => {
  const { send, take } = paced();
  send('a b c d e');
  assert.is(take(), '');
  await turn();
  assert.is(take(), 'a b');
  await turn();
  assert.is(take(), 'c d');
  send('g');
  await turn();
  assert.is(take(), 'e g');
  await turn();
  send('h');
  await turn();
  assert.is(take(), 'h');
});

test('the backlog is bounded', () => {
  const { send, take } = paced();
  send(`a b c${' x'.repeat(MAX_BACKLOG)}`);
  assert.is(take(), 'a b c');
});

test('after any bursts, every request has started once and in order, and the slice is whole again', async () => {
  const bursts = fc.array(fc.array(fc.nat(2 * SLICE_MS)));
  const property = fc.property(bursts, async (bursts) => {
    let [monoMs, sent, started] = [0, 0, 0];
    const pacer = new Pacer(() => monoMs);
    const send = (costMs: number): void => {
      const index = sent++;
      pacer.run(() => {
        started += index === started ? 1 : Number.NaN;
        monoMs += costMs;
      });
    };
    for (const burst of bursts) {
      burst.forEach(send);
      await turn();
    }
    for (let turns = 0; turns <= sent; turns++) await turn();
    assert.is(started, sent);
    [SLICE_MS - 1, 1, 1].forEach(send);
    await turn();
    assert.is(started, sent - 1);
  });
  await fc.assert(property, runs(30));
});

test.run();
