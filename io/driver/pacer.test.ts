import { setImmediate as turn } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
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

test('the backlog is bounded', () => {
  const { send, take } = paced();
  send(`a b c${' x'.repeat(MAX_BACKLOG)}`);
  assert.is(take(), 'a b c');
});

test.run();
