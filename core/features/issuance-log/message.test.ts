import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64 } from '../../lib/bytes.ts';
import type { Json, JsonObject } from '../../lib/json.ts';
import { incomingPoll } from '../../testing/calls.ts';
import { Rig } from '../../testing/rig.ts';
import {
  answerToJson,
  type LogAnswer,
  type LogQuestion,
  NO_ANSWER,
  questionToJson,
  readAnswer,
  readQuestion,
} from './message.ts';
import { LOG } from './testing/logged.ts';
import type { Batch } from './votes.ts';

const HASH = toBase64(new Uint8Array(32).fill(7));
const BALLOT = { epoch: 3, node: 'a' };
const BATCH: Batch = { entries: [' AAAAAA==', '0a0b AAAAAA=='], voters: ['a', 'b'] };
const STANDING = { log: 'log', place: 250, head: HASH };

const QUESTIONS: readonly LogQuestion[] = [
  { ...STANDING, kind: 'learn', have: null },
  { ...STANDING, kind: 'learn', have: HASH },
  { ...STANDING, kind: 'vote', question: { kind: 'recall', place: 250 } },
  { ...STANDING, kind: 'vote', question: { kind: 'promise', place: 250, ballot: BALLOT } },
  {
    ...STANDING,
    kind: 'vote',
    question: { kind: 'accept', place: 250, ballot: BALLOT, batch: BATCH },
  },
];

const VOTES = { place: 250, voters: [], promised: BALLOT, forgottenFrom: null };
const ANSWERS: readonly LogAnswer[] = [
  NO_ANSWER,
  { ...NO_ANSWER, size: 250, isFork: true },
  { ...NO_ANSWER, size: 260, batch: BATCH },
  { ...NO_ANSWER, size: 260, batch: 'same' },
  { ...NO_ANSWER, size: 250, votes: { ...VOTES, accepted: null } },
  { ...NO_ANSWER, size: 250, votes: { ...VOTES, accepted: { ballot: BALLOT, batch: BATCH } } },
];

/** In wire format. */
function sent(json: Json): Json {
  return JSON.parse(JSON.stringify(json)) as Json;
}

test('a response has the unused member without which release 0.10 rejects it', () => {
  for (const answer of ANSWERS) assert.is((answerToJson(answer) as JsonObject)['accepted'], null);
});

test('a batch that is malformed or does not fit its tile is rejected', () => {
  const accept = questionToJson(QUESTIONS.at(-1)!) as { readonly [name: string]: Json };
  const refused: readonly Json[] = [
    { ...BATCH, entries: [] },
    { ...BATCH, entries: Array.from({ length: 7 }, () => ' AAAAAA==') },
    { ...BATCH, entries: ['no entry'] },
    { ...BATCH, entries: [{}] },
    { ...BATCH, entries: [' AAB='] },
    // An unknown type and an unknown extension.
    { ...BATCH, entries: [' AAAAAg=='] },
    { ...BATCH, entries: [' AAT/AQAAAAA='] },
    { ...BATCH, voters: [] },
    { ...BATCH, voters: ['a', 'a'] },
    { ...BATCH, voters: ['a node with spaces'] },
    'same',
  ];
  for (const batch of refused) {
    assert.is(readQuestion({ ...accept, batch }, 'a'), undefined, JSON.stringify(batch));
  }
  for (const change of [{ epoch: 0 }, { place: -1 }, { head: 'AAAA' }, { kind: 'append' }]) {
    assert.is(readQuestion({ ...accept, ...change }, 'a'), undefined, JSON.stringify(change));
  }
});

test('messages round-trip, and a ballot always belongs to its sender', () => {
  for (const question of QUESTIONS) {
    assert.equal(readQuestion(sent(questionToJson(question)), 'a'), question);
  }
  for (const answer of ANSWERS) {
    assert.equal(readAnswer(sent(answerToJson(answer)), QUESTIONS[0]!), answer);
  }
  const [, , , promise] = QUESTIONS;
  const read = readQuestion(questionToJson(promise!), 'b') as Extract<
    LogQuestion,
    { kind: 'vote' }
  >;
  assert.equal(read.question, { kind: 'promise', place: 250, ballot: { epoch: 3, node: 'b' } });
});

test('any peer request gets exactly one response, and the node keeps running', async () => {
  const rig = new Rig({ node: 'a', policy: { log: LOG } });
  rig.advance(1000);
  let exchange = 0;
  const request = fc.oneof(
    fc.jsonValue({ maxDepth: 3 }),
    fc.record({
      log: fc.constantFrom(LOG.id, 'other'),
      place: fc.constantFrom(0, 1, 2, 1e9),
      head: fc.constant(HASH),
      kind: fc.constantFrom('learn', 'recall', 'promise', 'accept'),
      epoch: fc.constantFrom(1, 7, Number.MAX_SAFE_INTEGER),
      have: fc.constant(null),
      batch: fc.constantFrom<Json>(BATCH as never, null),
    }),
  );
  await fc.assert(
    fc.property(request, (question) => {
      rig.outbox.length = 0;
      rig.submit(incomingPoll(++exchange, 'b', question as Json));
      for (let waited = 0; waited < 3; waited++) rig.advance(1000);
      const emitted = rig.outbox.filter(({ kind }) => kind === 'reply');
      assert.is(emitted.length, 1);
    }),
    { numRuns: 150 },
  );
});

test.run();
