import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { History } from '../../testing/history.ts';
import { changesOf, keysOn, type NodeKeys } from '../../world/node-keys.ts';
import { keyRotation } from './key-rotation.ts';

const NEXT = { present: 'next', before: keysOn(new Map()).present, madeMs: 1000 };

/** Node 0 announces `keys`. Returns the end of the checker's explanation, if it objects. */
function announce(keys: NodeKeys, isStored: boolean): string | undefined {
  const history = new History(keyRotation());
  if (isStored) history.disks[0]!.apply(changesOf(keys));
  const { present: kem, madeMs } = keys;
  const descriptor = { node: 'n0', url: 'http://n0', kem, certificate: '', madeMs };
  history.step(0, { kind: 'command', request: 1, command: { kind: 'rotated', descriptor } });
  return history.findings[0]?.explanation.at(-1);
}

test('a key must be durable before it is announced', () => {
  assert.is(announce(NEXT, true), undefined);
  assert.match(announce(NEXT, false)!, 'before it is durable');
});

test('a key must keep the previous key, and be later', () => {
  assert.match(announce({ ...NEXT, before: '' }, true)!, 'without keeping');
  assert.match(announce({ ...NEXT, madeMs: 0 }, true)!, 'not later');
});

test.run();
