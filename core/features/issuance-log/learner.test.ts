// Whose word is enough for a node to take a batch into its log.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Learner, type Word } from './learner.ts';
import { firstVotes, forgetful } from './votes.ts';
import { startSlot } from './write-slot.ts';

const batch = { entries: ['x'], voters: ['a'] };
/** What a member says: it has the batch, knows nothing, has forgotten, is away. */
const WORDS: Record<string, Word | undefined> = {
  x: { digest: 'x', batch },
  '-': { digest: null },
  '?': { digest: null, hasForgotten: true },
  _: undefined,
};

/**
 * Whether the first voter takes the batch. A character for each node, as in `WORDS`, or `r` for one that
 * was removed; `others` have no vote.
 */
function isTaken(voting: string, others = ''): boolean {
  const all = [...voting, ...others].map((word, at) => ({ node: `n${at}`, word }));
  const [, ...peers] = all;
  const named = (nodes: typeof all) => new Set(nodes.map(({ node }) => node));
  const members = named(peers.filter(({ word }) => word !== 'r'));
  const removed = named(peers.filter(({ word }) => word === 'r'));
  const inquiry = new Learner(0, [...members]);
  for (const { node, word } of peers) inquiry.hear(node, WORDS[word]);
  const votes = firstVotes([...named(all.slice(0, voting.length))]);
  const slot = startSlot('n0', voting[0] === '?' ? forgetful(votes) : votes);
  const keepers = named(peers.filter(({ word }) => word !== '_'));
  return inquiry.outcome(slot, { members, removed }, keepers) === batch;
}

test('a batch needs as many witnesses as must be left of the majority that chose it', () => {
  for (let count = 3; count <= 9; count++) {
    for (let lost = 1; lost * 2 < count; lost++) {
      const least = Math.floor(count / 2) + 1 - lost;
      for (const begin of ['-'.padEnd(lost + 1, 'r'), '?'.repeat(lost), '?'.padEnd(lost, 'r')]) {
        const taken = [least - 1, least].map((witnesses) => {
          return isTaken((begin + 'x'.repeat(witnesses)).padEnd(count, '-'));
        });
        assert.equal(taken, [false, true], `${begin} of ${count}`);
      }
    }
  }
});

test('who has no vote is believed only where most voters have forgotten', () => {
  for (const voting of ['??', '??-', '???', '???--']) assert.ok(isTaken(voting, 'x'), voting);
  for (const voting of ['?-', '-?', '?--', '??---']) assert.not(isTaken(voting, 'x'), voting);
});

test('that others have forgotten makes nobody believed while a voter is away that may remember', () => {
  assert.not(isTaken('?_', 'x'));
  assert.not(isTaken('??_', 'x'));
  assert.not(isTaken('???_x'));
  assert.not(isTaken('??x-_'));
});

test.run();
