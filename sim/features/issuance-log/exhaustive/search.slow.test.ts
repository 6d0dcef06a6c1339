import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { step } from '../../../../core/features/issuance-log/write-slot.ts';
import { exploreLog } from './search.ts';
import { SMALL_LOGS } from './table.ts';
import { REAL_VOTER, type VoterEngine } from './voter.ts';
import type { SmallLog } from './world.ts';

const MAX_STATES = 200_000;

function log(words: string): SmallLog {
  const found = SMALL_LOGS.find(({ name }) => name.includes(words));
  assert.ok(found, words);
  return found;
}

function brokenBy(defect: VoterEngine['step'] | Partial<VoterEngine>, small: SmallLog): void {
  const engine = typeof defect === 'function' ? { step: defect } : defect;
  const { broken } = exploreLog(small, MAX_STATES, { ...REAL_VOTER, ...engine });
  assert.match(broken?.invariant ?? 'nothing was found', /two different entries/);
}

test('a voter that loses its state and keeps voting is caught', () => {
  brokenBy({ markVotesLost: (votes) => votes }, log('one forgets its votes'));
});

test('a ballot without a node ID is caught', () => {
  const nameless = <T>(value: T): T => {
    return JSON.parse(JSON.stringify(value), (key, inner) => {
      return key === 'ballot' || key === 'promised' ? inner && { ...inner, node: '' } : inner;
    });
  };
  brokenBy(
    {
      step: (slot, input) => {
        const [after, effects] = step(slot, input);
        const agreed = after.asking?.agreed ?? new Map();
        const asking = after.asking && {
          ...nameless(after.asking),
          agreed: new Map([...agreed].map(([node, votes]) => [node, nameless(votes)])),
        };
        return [{ ...after, votes: nameless(after.votes), asking }, nameless(effects)];
      },
    },
    log('arrives twice'),
  );
});

test('a proposer that ignores an already accepted batch is caught', () => {
  brokenBy((slot, input) => {
    const isPromise = input.kind === 'told' && slot.asking?.question.kind === 'promise';
    if (!isPromise) return step(slot, input);
    return step(slot, { ...input, votes: { ...input.votes, accepted: null } });
  }, log('arrives twice'));
});

test('a voter that reports its accepted ballot as its promise is caught', () => {
  const small = log('one forgets its votes');
  brokenBy(
    (slot, input) => {
      const [after, effects] = step(slot, input);
      if (input.kind !== 'asked' || input.question.kind !== 'accept') return [after, effects];
      const { accepted } = after.votes;
      const votes = { ...after.votes, promised: accepted?.ballot ?? null };
      return [after, effects.map((it) => (it.kind === 'tell' ? { ...it, votes } : it))];
    },
    { ...small, budget: { ...small.budget, restarts: 0 } },
  );
});

test('a voter that recovers its votes for only one index is caught', () => {
  brokenBy((slot, input) => {
    const [after, effects] = step(slot, input);
    const isReply = input.kind === 'told' && slot.asking?.question.kind === 'recall';
    if (!isReply || after.asking !== null) return [after, effects];
    return [{ ...after, votes: { ...after.votes, forgottenFrom: null } }, effects];
  }, log('a third voter'));
});

test('a voter that never finishes recovering its votes is caught', () => {
  const deaf: VoterEngine['step'] = (slot, input) => {
    const isReply = input.kind === 'told' && slot.asking?.question.kind === 'recall';
    return isReply ? [slot, []] : step(slot, input);
  };
  const { broken } = exploreLog(log('one forgets its votes'), MAX_STATES, {
    ...REAL_VOTER,
    step: deaf,
  });
  assert.match(broken?.invariant ?? 'nothing was found', /stays silent/);
});

test('a small log model without a bug is explored completely', () => {
  const { states, broken, isComplete } = exploreLog(log('arrives twice'), MAX_STATES);
  assert.is(broken, undefined);
  assert.ok(isComplete && states > 10_000, `${states} states`);
});

test.run();
