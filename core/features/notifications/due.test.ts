import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Rig } from '../../testing/rig.ts';
import { type DueCommand, deliveryOf, type Reading } from './due.ts';

/** The IDs that are due, and those that are resolved. */
function decide(rig: Rig, reading: Reading, more: Partial<DueCommand> = {}): string[][] {
  const command = { way: 'mail', readings: { x: reading }, unsaved: {}, ...more };
  const { body } = rig.administer({ kind: 'due-notices', ...command })!;
  const { due, over } = JSON.parse(body as string);
  return [due.map(({ id }: { id: string }) => id), over];
}

const DUE = [['x'], []];
const OVER = [[], ['x']];
const NOTHING = [[], []];

test('an outage alert is due after five minutes, once per channel, and again if it recurs', () => {
  const rig = new Rig();
  const down: Reading = { lastedMs: 300_000 };
  assert.equal(decide(rig, { lastedMs: 299_999 }), NOTHING);
  assert.equal(decide(rig, down), DUE);
  rig.administer({ kind: 'note-notices', ids: ['mail/x'], what: 'told', atMs: 1 });
  assert.equal(decide(rig, down), NOTHING);
  assert.equal(decide(rig, down, { way: 'webhook' }), DUE);
  assert.equal(decide(rig, null), OVER);
  rig.administer({ kind: 'note-notices', ids: ['mail/x'], what: 'over', atMs: 2 });
  assert.equal(decide(rig, down), DUE);
});

test('a notification is due again if its cause has grown since it was sent', () => {
  const rig = new Rig();
  const sent = { unsaved: { 'mail/x': 5 } };
  assert.equal(decide(rig, { staleBeforeMs: 5 }, sent), NOTHING);
  assert.equal(decide(rig, { staleBeforeMs: 6 }, sent), DUE);
});

test('a notification from the future covers nothing, and is repeated only once', () => {
  const rig = new Rig();
  rig.administer({ kind: 'note-notices', ids: ['mail/x'], what: 'told', atMs: 1e9 });
  assert.equal(decide(rig, { atMs: 10, staleBeforeMs: 5 }), DUE);
  const delivery = deliveryOf(10, { sentMs: 1e9, overMs: 0 });
  assert.equal(decide(rig, { atMs: 20, staleBeforeMs: 5, delivery }), NOTHING);
  assert.equal(decide(rig, { atMs: 20, staleBeforeMs: 15, delivery }), DUE);
});

test('the cause of a notification from the future can end and recur', () => {
  const rig = new Rig();
  rig.administer({ kind: 'note-notices', ids: ['mail/x'], what: 'told', atMs: 1e9 });
  rig.administer({ kind: 'note-notices', ids: ['mail/x'], what: 'over', atMs: 10 });
  assert.equal(decide(rig, null), NOTHING);
  assert.equal(decide(rig, { atMs: 20 }), DUE);
});

test.run();
