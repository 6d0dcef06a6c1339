import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_BACKLOG, Pacer, SLICE_MS } from './pacer.ts';

/** Each request takes half a slice. */
function paced() {
  let monoMs = 0;
  const pacer = new Pacer(() => monoMs);
  const started: string[] = [];
  const waits: number[] = [];
  const send = (names: string): void => {
    for (const name of names.split(' ')) {
      pacer.run((waitedMs) => {
        waits.push(waitedMs);
        started.push(name);
        monoMs += SLICE_MS / 2;
      });
    }
  };
  return { send, waits, take: () => started.splice(0).join(' ') };
}

test('a burst is spread over turns in order, and later requests start at once again', async () => {
  const { send, take } = paced();
  send('a b c d e');
  assert.is(take(), 'a b');
  await turn();
  assert.is(take(), 'c d');
  send('g');
  await turn();
  assert.is(take(), 'e g');
  await turn();
  send('h');
  assert.is(take(), 'h');
});

test('a request learns how long it has waited', async () => {
  const { send, waits } = paced();
  send('a b c d');
  await turn();
  assert.equal(waits, [0, 0, 0, SLICE_MS / 2]);
});

test('the backlog is bounded', () => {
  const { send, take } = paced();
  send(`a b c${' x'.repeat(MAX_BACKLOG)}`);
  assert.is(take(), 'a b c');
});

test.run();
