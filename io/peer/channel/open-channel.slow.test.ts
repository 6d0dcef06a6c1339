import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { rotateKemKey } from '../identity/node-keys.ts';
import type { Channel } from './channel.ts';
import {
  ALICE,
  BOB,
  CALL,
  callFast,
  channelOf,
  clock,
  EVE,
  end,
  endShared,
  exchange,
  LIMITS,
  NOW,
  pair,
  refused,
  sharedPair,
  throws,
  UNIDENTIFIED,
  unacquaintedPair,
} from './testing/pair.ts';

const PAGE = {
  records: Array.from({ length: 2_000 }, (_, i) => ({ id: `r${i}`, note: 'x'.repeat(i % 50) })),
};

const test = suite('the channel');
test.after.each(end);
test.after(endShared);

test('missing, invalid, unknown and removed senders are distinguished', async () => {
  const [alice, bob] = await pair();
  const { body } = await alice.sealSync(bob.node, 1, null);
  await refused('header', () => bob.openSync(undefined, body));
  await refused('header', () => bob.openSync(`${alice.node} `, body));
  await refused('sender', () => bob.openSync(UNIDENTIFIED.descriptor.node, body));
  bob.members({ members: [ALICE.descriptor], removed: [ALICE.descriptor.node], leaving: [] });
  await refused('removed', () => bob.openSync(alice.node, body));
  const { refused: counts } = bob.stats();
  assert.is(counts.header, 2);
  assert.is(counts.sender, 1);
  assert.is(counts.removed, 1);
});

test('the first request has no boot ID, and is resent with the one from the rejection', async () => {
  const [alice, bob] = unacquaintedPair();
  const { body } = await alice.sealSync(bob.node, 1, null);
  await refused('boot', () => bob.openSync(alice.node, body));
  assert.not(alice.noteBoot(bob.node, undefined));
  assert.not(alice.noteBoot(bob.node, 'nonsense'));
  assert.not(alice.noteBoot(UNIDENTIFIED.descriptor.node, bob.boot));
  assert.ok(alice.noteBoot(bob.node, bob.boot));
  assert.not(alice.noteBoot(bob.node, bob.boot), 'no news the second time');
  const again = await alice.sealSync(bob.node, 1, null);
  assert.is((await bob.openSync(alice.node, again.body)).ask, 1);
});

test('a sync request and its page arrive intact, large ones through the worker thread', async () => {
  const [alice, bob] = await sharedPair();
  const sent = await alice.sealSync(bob.node, { cursor: null }, PAGE);
  const request = await bob.openSync(alice.node, sent.body);
  assert.equal(request, { from: alice.node, issueMs: NOW, ask: { cursor: null }, push: PAGE });
  const body = await bob.sealAnswer(request, PAGE);
  assert.equal(await alice.openAnswer(sent, bob.node, body), PAGE);
});

test("with a maximum age of five minutes, a node ten minutes ahead rejects all of its peer's messages", async () => {
  const usual = { ...LIMITS, skewToleranceMs: 604_800_000, maxAgeMs: 300_000 };
  const ahead = channelOf(ALICE, [BOB.descriptor], usual);
  const behind = channelOf(BOB, [ALICE.descriptor], usual);
  ahead.noteBoot(behind.node, behind.boot);
  behind.noteBoot(ahead.node, ahead.boot);
  const at = <T>(channel: Channel, work: () => Promise<T>): Promise<T> => {
    clock.ms = channel === ahead ? NOW + 600_000 : NOW;
    return work();
  };
  const question = await at(behind, () => behind.sealSync(ahead.node, 1, null));
  await at(ahead, () => refused('freshness', () => ahead.openSync(behind.node, question.body)));
  const sent = await at(ahead, () => ahead.sealSync(behind.node, 1, null));
  const request = await at(behind, () => behind.openSync(ahead.node, sent.body));
  const answer = await at(behind, () => behind.sealAnswer(request, 2));
  await at(ahead, () => refused('freshness', () => ahead.openAnswer(sent, behind.node, answer)));
});

test('a response is created once, accepted once, and only from the node that was called', async () => {
  const [alice, bob] = await sharedPair();
  const sent = await alice.sealSync(bob.node, 1, null);
  const request = await bob.openSync(alice.node, sent.body);
  const body = await bob.sealAnswer(request, 2);
  await throws(/only one response/, () => bob.sealAnswer(request, 3));
  const other = await alice.sealSync(bob.node, 1, null);
  await refused('unbound', () => alice.openAnswer(sent, EVE.descriptor.node, body));
  await refused('unbound', () => alice.openAnswer({ ...sent }, bob.node, body));
  assert.is(await alice.openAnswer(sent, bob.node, body), 2);
  await refused('unbound', () => alice.openAnswer(sent, bob.node, body));
  await refused('replay', () => alice.openAnswer(other, bob.node, body));
});

test('a response to one request is not accepted for another', async () => {
  const [alice, bob] = await sharedPair();
  const [first, second] = [
    await alice.sealSync(bob.node, 1, null),
    await alice.sealSync(bob.node, 1, null),
  ];
  const body = await bob.sealAnswer(await bob.openSync(alice.node, first.body), 'one');
  await refused('unbound', () => alice.openAnswer(second, bob.node, body));
});

test('a response that arrives after the caller restarted matches no request', async () => {
  const [alice, bob] = await sharedPair();
  const sent = await alice.sealSync(bob.node, 1, null);
  const body = await bob.sealAnswer(await bob.openSync(alice.node, sent.body), 2);
  const renewed = channelOf(ALICE, [BOB.descriptor]);
  const own = await renewed.sealSync(bob.node, 1, null);
  await refused('boot', () => renewed.openAnswer(own, bob.node, body));
});

test('a removed member may respond to its removal notice, but send nothing else', async () => {
  const [alice, bob] = await pair();
  await exchange(bob, alice);
  const [request, call] = [
    await bob.sealSync(alice.node, 1, null),
    await bob.sealFast(alice.node, CALL),
  ];
  alice.members({ members: [BOB.descriptor], removed: [], leaving: [bob.node] });
  await refused('removed', () => alice.openSync(bob.node, request.body));
  await refused('removed', () => alice.openFast(bob.node, call.body));
  await refused('no-fast-key', () => alice.sealFast(bob.node, CALL));
  await exchange(alice, bob);
});

test('members that fail verification are skipped and reported', async () => {
  const alice = channelOf(ALICE, []);
  const forgedUrl = { ...BOB.descriptor, url: 'http://eve.test' };
  const forged = alice.members({
    members: [forgedUrl, EVE.descriptor, ALICE.descriptor],
    removed: [],
    leaving: [],
  });
  assert.is(forged.length, 1);
  assert.is(forged[0]!.node, BOB.descriptor.node);
  assert.match(forged[0]!.error, /does not match the descriptor/);
  await refused('no-kem-key', () => alice.sealSync(BOB.descriptor.node, 1, null));
  await refused('no-kem-key', () => alice.sealSync(alice.node, 1, null));
});

test('a peer that has replaced its KEM key can be reached with either key', async () => {
  const renewed = rotateKemKey(BOB, NOW);
  const alice = channelOf(ALICE, [BOB.descriptor]);
  const bob = channelOf(renewed, [ALICE.descriptor]);
  alice.noteBoot(bob.node, bob.boot);
  await exchange(alice, bob);
  alice.members({ members: [renewed.descriptor], removed: [], leaving: [] });
  await exchange(alice, bob);
});

test("another node's keys are not accepted as new keys", async () => {
  const [alice] = await sharedPair();
  await throws(/must belong to this node/, () => alice.renew(BOB));
  assert.equal(alice.descriptor, ALICE.descriptor);
});

test('replacing a key on an open channel does not affect calls in flight', async () => {
  const [alice, bob] = await pair();
  const [request, other] = [
    await alice.sealSync(bob.node, 'sealed to the old key', null),
    await bob.sealSync(alice.node, 'sealed to the old key', null),
  ];
  const renewed = rotateKemKey(BOB, NOW);
  await bob.renew(renewed);
  assert.equal(bob.descriptor, renewed.descriptor);
  const outgoing = await bob.openSync(alice.node, request.body);
  const body = await bob.sealAnswer(outgoing, 'page');
  assert.is(
    await alice.openAnswer(request, bob.node, body),
    'page',
    'vouched for by the same node',
  );
  const answer = await alice.sealAnswer(await alice.openSync(bob.node, other.body), 'page');
  assert.is(await bob.openAnswer(other, alice.node, answer), 'page');
  await callFast(alice, bob);
  await callFast(bob, alice);
  await refused('replay', () => bob.openSync(alice.node, request.body));
});

test('a peer that uses a key from two rotations ago is rejected until it gets the new one', async () => {
  const [alice, bob] = await pair();
  const first = rotateKemKey(BOB, NOW);
  const second = rotateKemKey(first, NOW);
  await bob.renew(first);
  await bob.renew(second);
  const { body } = await alice.sealSync(bob.node, 1, null);
  await refused('decryption', () => bob.openSync(alice.node, body));
  alice.members({ members: [first.descriptor], removed: [], leaving: [] });
  await exchange(alice, bob);
  alice.members({ members: [second.descriptor], removed: [], leaving: [] });
  await exchange(alice, bob);
});

test('an introduction carries the new key, and one with the old key is outdated', async () => {
  const [alice, bob] = await pair();
  const before = bob.introduce('');
  await bob.renew(rotateKemKey(BOB, NOW));
  const wish = alice.introduce('');
  const { body } = bob.answerHandshake(wish.body);
  const hello = alice.concludeHandshake(wish, body);
  assert.equal(hello, bob.descriptor);
  alice.members({ members: [hello], removed: [], leaving: [] });
  assert.ok(alice.answerHandshake(before.body).isIgnored);
});

test('closing the channel fails calls in flight and later ones', async () => {
  const [alice, bob] = await pair();
  const inFlight = alice.sealSync(bob.node, 1, null);
  const closed = alice.close();
  await throws(/cannot be used: it was closed/, () => inFlight);
  await closed;
  await throws(/cannot be used: it was closed/, () => alice.sealSync(bob.node, 1, null));
  await alice.close();
});

test('bytes and messages are counted', async () => {
  const [alice, bob] = await sharedPair();
  const before = [alice.stats(), bob.stats()] as const;
  const sent = await alice.sealSync(bob.node, 1, null);
  await bob.openSync(alice.node, sent.body);
  assert.is(alice.stats().bytesOut, before[0].bytesOut + sent.body.length);
  assert.is(bob.stats().bytesIn, before[1].bytesIn + sent.body.length);
});

test('a node that rotates its key while calling its own URL rejects nothing', async () => {
  const [, bob] = await pair();
  const introduction = bob.introduce(BOB.descriptor.url);
  const { body } = bob.answerHandshake(introduction.body);
  await bob.renew(rotateKemKey(BOB, NOW + 1));
  assert.is(bob.concludeHandshake(introduction, body).node, bob.node);
  assert.is(bob.stats().refused.identity, 0);
});

test.run();
