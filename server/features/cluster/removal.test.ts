// The guards of a removal. Which voters the log needs is tested in the core's voters.test.ts.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { done, refusal } from '../../../core/runtime/result.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { removeMember } from './removal.ts';

const REMOVED = { node: 'b', status: 'removed' };
const NO_LOG = refusal('not_enabled', 'no log', 'enable it');

function logWith(voters: string, required = '') {
  return done({ voters: [...voters].map((node) => ({ node })), requiredVoters: [...required] });
}

/** Removes b. `logs` are the log's successive states, and `responder` is the node at b's URL. */
async function remove(logs: readonly unknown[], isForced = false, responder?: string, own = {}) {
  const unread = [...logs];
  let isRemoved = false;
  const command = async ({ kind }: { kind: string }) => {
    if (kind === 'log-status') return unread.shift();
    if (kind === 'status') return done({ members: [{ node: 'b', url: 'http://b.test' }], ...own });
    isRemoved = true;
    return done(REMOVED);
  };
  const identify = async () => {
    if (responder === undefined) throw new Error('connection refused');
    return { node: responder };
  };
  const side = {
    command,
    cluster: { calls: { identify, hasCopy: () => responder === 'a copy' } },
  } as unknown as OperatorSide;
  const result = await removeMember(side, 'b', isForced);
  assert.is(isRemoved, result?.ok === true);
  return { outcome: result?.ok ? result.value : result?.error, unread };
}

test('removing a running node needs force, unless a successor has its URL', async () => {
  assert.is((await remove([NO_LOG], false, 'b')).outcome, 'that node is still running');
  assert.is((await remove([NO_LOG], false, 'a copy')).outcome, 'that node is still running');
  assert.equal((await remove([NO_LOG], true, 'b')).outcome, REMOVED);
  assert.equal((await remove([NO_LOG], false, 'c')).outcome, REMOVED);
});

test('a new node removes a peer that may have its data only with force', async () => {
  const outcome = async (source: string | null, isForced = false) =>
    (await remove([NO_LOG], isForced, undefined, { awaitsData: true, source })).outcome;
  for (const source of [null, 'b']) assert.match(String(await outcome(source)), 'is incomplete');
  assert.equal(await outcome('c'), REMOVED);
  assert.equal(await outcome(null, true), REMOVED);
});

test('a node with another protocol is removed only with force, even while it is stopped', async () => {
  const refused = { members: [{ node: 'b', url: 'http://b.test', otherProtocol: 4 }] };
  for (const responder of ['b', undefined])
    assert.match(
      String((await remove([NO_LOG], false, responder, refused)).outcome),
      'another protocol',
    );
  assert.equal((await remove([NO_LOG], true, undefined, refused)).outcome, REMOVED);
});

test('a removal that ends the log needs force, and says so', async () => {
  const logs = [logWith('abc', 'ab')];
  assert.match(String((await remove(logs)).outcome), 'would end the issuance log');
  assert.equal((await remove(logs, true)).outcome, { ...REMOVED, endsLog: true });
});

test("nothing is removed while the log's voters are unknown", async () => {
  assert.is((await remove([refusal('unavailable', 'starting', 'retry')])).outcome, 'starting');
  assert.is((await remove([undefined])).outcome, undefined);
});

test('a removal returns as soon as the log has dropped the voter', async () => {
  const logs = ['abc', 'abc', 'ac', 'ac'].map((voters) => logWith(voters));
  assert.equal(await remove(logs), { outcome: REMOVED, unread: logs.slice(3) });
});

test.run();
