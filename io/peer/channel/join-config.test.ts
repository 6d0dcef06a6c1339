import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  answerJoinRequest,
  concludeJoinRequest,
  makeJoinRequest,
  requireJoinRequest,
} from './join-config.ts';

const KEY = new Uint8Array(32).fill(1);
const OTHER = new Uint8Array(32).fill(2);
const SETTINGS = { settings: { eab: 'a secret of clients' } };

test('the join config arrives intact and is encrypted in transit', () => {
  const joinRequest = makeJoinRequest(KEY);
  requireJoinRequest([KEY, OTHER], joinRequest);
  const answer = answerJoinRequest(KEY, joinRequest, SETTINGS);
  assert.not(Buffer.from(answer).includes('secret'));
  assert.equal(concludeJoinRequest(KEY, joinRequest, answer), SETTINGS);
});

test('a request without the CA key is rejected, whatever its length', () => {
  const invalid = [0, 31, 32, 64, 65, 9_999].map((length) => new Uint8Array(randomBytes(length)));
  const longer = new Uint8Array([...makeJoinRequest(KEY), 0]);
  for (const joinRequest of [...invalid, makeJoinRequest(OTHER), longer]) {
    assert.throws(
      () => requireJoinRequest([KEY], joinRequest),
      /newer or unrelated cluster secret/,
    );
  }
});

test('a request under an earlier secret is refused as outdated', () => {
  assert.throws(() => requireJoinRequest([KEY, OTHER], makeJoinRequest(OTHER)), /outdated/);
});

test('a response to another request, from another CA or with a flipped bit is rejected', () => {
  const joinRequest = makeJoinRequest(KEY);
  const another = makeJoinRequest(KEY);
  const answer = answerJoinRequest(KEY, joinRequest, SETTINGS);
  const changed = answer.map((byte, at) => (at === 20 ? byte ^ 1 : byte));
  assert.throws(() => concludeJoinRequest(KEY, another, answer), /another request/);
  assert.throws(() => concludeJoinRequest(OTHER, joinRequest, answer), /another request/);
  assert.throws(() => concludeJoinRequest(KEY, joinRequest, changed), /another request/);
});

test.run();
