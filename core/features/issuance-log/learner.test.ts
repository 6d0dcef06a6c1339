// Learning a missed batch of the issuance log from peers.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { IssuanceLog } from './issuance-log.ts';
import { Learner } from './learner.ts';
import { LOG_LIMITS } from './limits.ts';
import { LOG } from './testing/logged.ts';
import { firstVotes } from './votes.ts';

const BATCH = { entries: ['x'], voters: ['a'] };

test('nothing is learned from two peers whose logs differ', () => {
  for (const difference of [{ entries: ['y'] }, { voters: ['b'] }]) {
    const learner = new Learner(0, ['a', 'b', 'c']);
    learner.receive('a', BATCH);
    learner.receive('b', { ...BATCH, ...difference });
    learner.receive('c', undefined);
    assert.equal([learner.chosen, learner.isDisputed], [undefined, true]);
  }
});

test('one forked peer does not keep a node from catching up with the others', () => {
  const learner = new Learner(0, ['a', 'b', 'c']);
  learner.receive('a', { ...BATCH, entries: ['y'] });
  for (const peer of ['b', 'c']) learner.receive(peer, BATCH);
  assert.is(learner.chosen, BATCH);
});

test('a response that was not requested is ignored', () => {
  const learner = new Learner(0, ['a']);
  learner.receive('a', undefined);
  for (const peer of ['a', 'b']) learner.receive(peer, BATCH);
  assert.is(learner.chosen, undefined);
});

test('one peer with the batch is enough, once the others have responded or failed', () => {
  const learner = new Learner(0, ['a', 'b']);
  learner.receive('a', BATCH);
  assert.is(learner.chosen, undefined);
  learner.receive('b', undefined);
  assert.is(learner.chosen, BATCH);
});

test('a node backs off after a fruitless inquiry only if a peer had reported a longer log', () => {
  const nextInquiryMs = (peerSize: number): number => {
    const log = new IssuanceLog(LOG);
    log.begin('a', { votes: firstVotes(['a']), head: '', epoch: 0, voter: 'a', count: 0 }, 0);
    log.notePeerSize(peerSize, 0);
    log.concludeInquiry(false, 0);
    log.notePeerSize(1, 1);
    return log.catchUpMonoMs;
  };
  assert.equal([0, 1].map(nextInquiryMs), [1, LOG_LIMITS.logRetryMs]);
});

test.run();
