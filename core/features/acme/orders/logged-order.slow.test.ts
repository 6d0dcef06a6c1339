// More orders wait for the issuance log than the core keeps track of at once.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Rig } from '../../../testing/rig.ts';
import { LOG_LIMITS } from '../../issuance-log/limits.ts';
import { issuer, ordered, policy } from '../testing/logged-order.ts';

test('however many orders wait, each of them gets its certificate', () => {
  // The process dies before there is an entry.
  const before = new Rig({ node: 'a', policy, issuer: () => undefined });
  const { url } = ordered(before, 'a.test');
  const { database, metadata } = before;
  const one = before.record('order', url.split('/').at(-1)!);
  for (let number = 0; number < LOG_LIMITS.loggedOrders + 200; number++) {
    const id = `${one.id.slice(0, -5)}${10_000 + number}`;
    database.set(`order/${id}`, { ...one, id });
  }
  const log = { ...policy.log, voteFile: before.voteFile! };
  const rig = new Rig({ node: 'a', policy: { ...policy, log }, issuer, database, metadata });
  const isDone = (): boolean => {
    return rig.select({ kind: 'order', state: 'processing', limit: 1 }).length === 0;
  };
  for (let seconds = 0; seconds < 60 && !isDone(); seconds++) rig.advance(1000);
  assert.equal(rig.select({ kind: 'order', state: 'invalid', limit: 1 }), []);
  assert.ok(isDone());
});

test.run();
