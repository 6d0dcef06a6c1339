import { randomBytes } from 'node:crypto';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { ChannelRefusal, type RefusalName } from '../../../core/channel/refusal.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { toUtf8 } from '../../../core/lib/bytes.ts';
import { makeNodeKeys, type NodeKeys, rotateKemKey } from '../identity/node-keys.ts';
import type { Channel } from './channel.ts';
import { MAX_HANDSHAKE_BYTES } from './handshake.ts';
import { openChannel } from './open-channel.ts';

const NOW = Date.UTC(2026, 0, 1);
const SECRET = new Uint8Array(randomBytes(32));
const [ALICE, BOB] = ['alice', 'bob'].map((name) => {
  return makeNodeKeys(`http://${name}.test`, NOW);
}) as [NodeKeys, NodeKeys];

const opened: Channel[] = [];
const test = suite('introductions');
/** For tests that change no members: each channel starts a thread. */
let alice: Channel;
let bob: Channel;
test.before(() => {
  [alice, bob] = [channelOf(ALICE), channelOf(BOB)];
});
test.after(async () => {
  await Promise.all(opened.splice(0).map((channel) => channel.close()));
});

test('a node without the CA key gets no introduction, and its own is rejected', () => {
  const outsider = channelOf(ALICE, new Uint8Array(32));
  refused('identity', () => bob.answerHandshake(outsider.introduce('').body));
  const impostor = channelOf(BOB, new Uint8Array(32));
  const { body } = impostor.answerHandshake(outsider.introduce('').body);
  const question = alice.introduce('');
  refused('identity', () => alice.concludeHandshake(question, body));
});

test('an inquiry is answered with sightings, which are bound to their message', () => {
  const inquiry = alice.introduce('', 'yielded');
  const { body, presence, isIgnored } = bob.answerHandshake(inquiry.body, inquiry.presence);
  assert.ok(isIgnored);
  refused('identity', () => alice.concludeHandshake(inquiry, body, inquiry.presence));
  const [own] = alice.concludeHandshake(inquiry, body, presence).sightings!;
  assert.equal([own!.process, own!.hasYielded], [alice.boot, true]);
  assert.not(
    bob.answerHandshake(inquiry.body).isIgnored,
    'without the header, it is an ordinary handshake',
  );
});

test('a handshake has the same members in every protocol', () => {
  const { body, presence } = alice.introduce('', 'active');
  for (const each of [body, bob.answerHandshake(body, presence).body]) {
    const members = Object.keys(JSON.parse(Buffer.from(each).toString())).sort();
    assert.equal(members, ['challenge', 'descriptor', 'known', 'mac', 'version']);
  }
});

test('a modified or truncated introduction is rejected', () => {
  const { body } = alice.introduce('');
  for (let i = 0; i < body.length; i += 7) {
    const changed = body.slice();
    changed[i]! ^= 1;
    refused('identity', () => bob.answerHandshake(changed));
    refused('identity', () => bob.answerHandshake(body.subarray(0, i)));
  }
});

test('oversized, deeply nested and wrongly shaped bodies are rejected', () => {
  refused('size', () => bob.answerHandshake(new Uint8Array(MAX_HANDSHAKE_BYTES + 1)));
  for (const text of ['', 'null', '[]', '{}', '"x"', '['.repeat(8_000), '\ufffd']) {
    refused('identity', () => bob.answerHandshake(toUtf8(text)));
  }
  const nested = `${'['.repeat(3_900)}${']'.repeat(3_900)}`;
  const challenge = 'A'.repeat(43);
  const body = `{"version":1,"challenge":"${challenge}","mac":"AA","descriptor":${nested}}`;
  refused('identity', () => bob.answerHandshake(toUtf8(body)));
});

test('a holder of the CA key cannot impersonate another node', () => {
  const lying = { ...BOB, descriptor: { ...ALICE.descriptor, url: 'http://eve.test' } };
  const eve = channelOf(lying);
  refused('identity', () => bob.answerHandshake(eve.introduce('').body));
  const kem = { ...BOB, descriptor: { ...ALICE.descriptor, kem: BOB.descriptor.kem } };
  refused('identity', () => bob.answerHandshake(channelOf(kem).introduce('').body));
});

test('an answer to another introduction, or to none, is refused', () => {
  const first = alice.introduce('');
  const second = alice.introduce('');
  const { body } = bob.answerHandshake(first.body);
  refused('unbound', () => alice.concludeHandshake(second, body));
  // A request is not accepted as a response, even though it is authentic.
  refused('identity', () => alice.concludeHandshake(first, first.body));
  assert.equal(alice.concludeHandshake(first, body), BOB.descriptor);
  refused('unbound', () => alice.concludeHandshake(first, body));
});

test('a replayed request cannot pin older keys', () => {
  const bob = channelOf(BOB);
  const old = alice.introduce('').body;
  const renewed = rotateKemKey(ALICE, NOW);
  // A replayed request pins the old descriptor, which is harmless and is replaced later.
  assert.equal(bob.answerHandshake(old).descriptor, ALICE.descriptor);
  bob.members({ members: [renewed.descriptor], removed: [], leaving: [] });
  assert.ok(bob.answerHandshake(old).isIgnored);
  assert.equal(
    bob.answerHandshake(channelOf(renewed).introduce('').body).descriptor,
    renewed.descriptor,
  );
});

test('two holders of the CA key know each other after one round trip', () => {
  const question = alice.introduce('');
  const { descriptor, body } = bob.answerHandshake(question.body);
  assert.equal(descriptor, ALICE.descriptor);
  const answered: NodeDescriptor = alice.concludeHandshake(question, body);
  assert.equal(answered, BOB.descriptor);
});

test('only a node with outdated keys is shown its later ones, whichever side calls', () => {
  const renewed = rotateKemKey(ALICE, NOW);
  const bob = channelOf(BOB);
  bob.members({ members: [renewed.descriptor], removed: [], leaving: [] });
  const shown: NodeDescriptor[] = [];
  const restored = channelOf(ALICE, SECRET, (later) => shown.push(later));
  const question = restored.introduce('');
  const { body } = bob.answerHandshake(question.body);
  restored.concludeHandshake(question, body);
  assert.equal(shown, [renewed.descriptor]);
  restored.answerHandshake(bob.introduce(renewed.descriptor.url).body);
  assert.is(shown.length, 2);
  // A node may be called at a URL that it does not advertise. Its response identifies it.
  const call = bob.introduce('http://alias.test');
  const answer = restored.answerHandshake(call.body).body;
  assert.is(shown.length, 2);
  refused('identity', () => bob.concludeHandshake(call, answer));
  restored.answerHandshake(bob.introduce('http://alias.test').body);
  assert.is(shown.length, 3);
  // A clone has no later descriptor to show.
  restored.answerHandshake(channelOf(renewed).introduce('').body);
  assert.is(shown.length, 3);
  // Nothing is shown to a different node at that URL, or for the same descriptor.
  const silent = (): void => assert.unreachable();
  channelOf(BOB, SECRET, silent).answerHandshake(bob.introduce(renewed.descriptor.url).body);
  const alice = channelOf(renewed, SECRET, silent);
  const again = alice.introduce('');
  alice.concludeHandshake(again, bob.answerHandshake(again.body).body);
  alice.answerHandshake(bob.introduce(renewed.descriptor.url).body);
});

test('after a rekey, the old secret gets an answer only for a removed node', () => {
  const alice = channelOf(ALICE);
  const bob = channelOf(BOB);
  const keys = [new Uint8Array(32).fill(9), SECRET];
  bob.rekey(keys.map((key, age) => ({ key, fingerprint: String(age), isEnforced: false })));
  const handshake = alice.introduce('');
  refused('secret', () => bob.answerHandshake(handshake.body));
  bob.members({ members: [], removed: [alice.node], leaving: [] });
  assert.equal(
    alice.concludeHandshake(handshake, bob.answerHandshake(handshake.body).body),
    bob.descriptor,
  );
  const stranger = channelOf(ALICE, new Uint8Array(32).fill(8));
  refused('identity', () => bob.answerHandshake(stranger.introduce('').body));
});

function channelOf(
  keys: NodeKeys,
  clusterSecret: Uint8Array = SECRET,
  outdated: (later: NodeDescriptor) => void = () => {},
): Channel {
  const limits = { skewToleranceMs: 1, maxAgeMs: 1, sealedBytes: 9_999, inflatedBytes: 9_999 };
  const secrets = [{ fingerprint: 'first', isEnforced: false, key: clusterSecret }];
  const channel = openChannel({ keys, secrets, nowMs: () => NOW, limits, outdated });
  opened.push(channel);
  return channel;
}

function refused(name: RefusalName, work: () => unknown): void {
  try {
    work();
  } catch (error) {
    if (!(error instanceof ChannelRefusal)) throw error;
    assert.is(error.refusal, name, error.message);
    return;
  }
  assert.unreachable(`this was not refused with ${name}`);
}

test.run();
