import { randomBytes } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  ChannelRefusal,
  REFUSAL_NAMES,
  REFUSALS,
  type RefusalName,
} from '../../../core/channel/refusal.ts';
import { WINDOWS } from '../../../core/channel/replay-guard.ts';
import { type Expected, type SealedHeader, Sessions } from '../../../core/channel/sessions.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { concatBytes, fromBase64Url, toBase64Url } from '../../../core/lib/bytes.ts';
import { keyIdOf } from '../../pki/x509/issuer.ts';
import { ML_KEM_768 } from '../identity/kem.ts';
import { readNodeCertificate } from '../identity/node-certificate.ts';
import { makeNodeKeys, type NodeKeys, rotateKemKey, signingKeyOf } from '../identity/node-keys.ts';
import { AUTH_ENVELOPED_DATA, envelop } from './auth-enveloped-data.ts';
import { encode } from './cbor.ts';
import type { ChannelLimits } from './channel.ts';
import { bodyHash, packText, QUICK, unpack, unpackText } from './content.ts';
import { SealedMessages } from './sealed-messages.ts';
import { readSigned, signContent } from './signed-data.ts';

type Outgoing = Pick<SealedHeader, 'kind' | 'to' | 'toBoot' | 'inAnswerTo' | 'fastKey'>;

const NOW = Date.UTC(2026, 0, 1);
const LIMITS: ChannelLimits = {
  skewToleranceMs: 30_000,
  maxAgeMs: 20_000,
  sealedBytes: 100_000,
  inflatedBytes: 50_000,
};
const [ALICE, BOB, EVE] = ['alice', 'bob', 'eve'].map((name) => {
  return makeNodeKeys(`http://${name}.test`, NOW);
}) as [NodeKeys, NodeKeys, NodeKeys];
const A_BOOT = bootId();
const B_BOOT = bootId();
const FAST_KEY = toBase64Url(randomBytes(32));
const FROM_ALICE: Expected = { kind: 'ask', from: ALICE.descriptor.node, inAnswerTo: '' };
const TO_BOB: Outgoing = {
  kind: 'ask',
  to: BOB.descriptor.node,
  toBoot: B_BOOT,
  inAnswerTo: '',
  fastKey: FAST_KEY,
};

test('an unknown sender is refused before any of the message is read', () => {
  const bob = nodeOf(BOB, B_BOOT, [EVE.descriptor]);
  refused('sender', () => bob.open(FROM_ALICE, new Uint8Array(LIMITS.sealedBytes + 1), NOW));
});

test('a body that is too long is refused before it is hashed', () => {
  refused('size', () => bob().open(FROM_ALICE, new Uint8Array(LIMITS.sealedBytes + 1), NOW));
});

test('a message signed by a different node is rejected', () => {
  const body = nodeOf(EVE, A_BOOT, [BOB.descriptor]).seal(TO_BOB, '1', NOW);
  refused('signature', () => bob().open(FROM_ALICE, body, NOW));
});

test("another member's envelope is rejected when re-signed", () => {
  const enveloped = readSigned(AUTH_ENVELOPED_DATA, alice().seal(TO_BOB, '1', NOW)).content;
  const stolen = signContent(signerOf(EVE), AUTH_ENVELOPED_DATA, enveloped);
  refused('signature', () => bob().open({ ...FROM_ALICE, from: EVE.descriptor.node }, stolen, NOW));
});

test('a message made for another KEM key is refused', () => {
  const lying = { ...BOB.descriptor, kem: EVE.descriptor.kem };
  const body = nodeOf(ALICE, A_BOOT, [lying]).seal(TO_BOB, '1', NOW);
  refused('decryption', () => bob().open(FROM_ALICE, body, NOW));
});

test('a message with several errors is rejected by the first check that fails', () => {
  const wrong = { to: EVE.descriptor.node, toBoot: bootId(), kind: 'answer' } as const;
  const steps: [RefusalName, Partial<Outgoing>, number][] = [
    ['recipient', wrong, NOW - 60_000],
    ['boot', { ...wrong, to: TO_BOB.to }, NOW - 60_000],
    ['freshness', { kind: 'answer' }, NOW - 60_000],
    ['unbound', { kind: 'answer' }, NOW],
    ['size', {}, NOW],
  ];
  const huge = 'x'.repeat(LIMITS.inflatedBytes + 1);
  for (const [name, change, issueMs] of steps) {
    const outgoing = { ...TO_BOB, ...change };
    // Bob can decrypt it, whichever recipient it names.
    const sender = nodeOf(ALICE, A_BOOT, [{ ...BOB.descriptor, node: outgoing.to }]);
    const body = sender.seal(outgoing, huge, issueMs);
    refused(name, () => bob().open(FROM_ALICE, body, NOW));
  }
});

test('messages too far in the future or past are rejected, and those at the limits are accepted', () => {
  const opens = (issueMs: number): unknown =>
    bob().open(FROM_ALICE, alice().seal(TO_BOB, '1', issueMs), NOW).content;
  assert.is(opens(NOW + 30_000), '1');
  assert.is(opens(NOW - 20_000), '1');
  refused('freshness', () => opens(NOW + 30_001));
  refused('freshness', () => opens(NOW - 20_001));
});

test('without a maximum age, only the tolerance limits the age of a message', () => {
  const limits = { ...LIMITS, maxAgeMs: undefined };
  const receiver = nodeOf(BOB, B_BOOT, [ALICE.descriptor], limits);
  const sender = alice();
  assert.is(receiver.open(FROM_ALICE, sender.seal(TO_BOB, '1', NOW - 30_000), NOW).content, '1');
  const stale = sender.seal(TO_BOB, '2', NOW - 30_001);
  refused('freshness', () => receiver.open(FROM_ALICE, stale, NOW));
  refused('replay', () => receiver.open(FROM_ALICE, stale, NOW - 30_001));
});

test('a sender that restarted many times with its clock ahead is accepted once it is corrected', () => {
  const receiver = bob();
  for (let boots = 0; boots <= WINDOWS + 1; boots++) {
    const issueMs = boots <= WINDOWS ? NOW + 30_000 : NOW;
    const body = nodeOf(ALICE, bootId(), [BOB.descriptor]).seal(TO_BOB, '1', issueMs);
    assert.is(receiver.open(FROM_ALICE, body, NOW).content, '1');
  }
});

test('a message is accepted only once', () => {
  const sender = alice();
  const receiver = bob();
  const first = sender.seal(TO_BOB, '1', NOW);
  const second = sender.seal(TO_BOB, '2', NOW);
  assert.is(receiver.open(FROM_ALICE, second, NOW).content, '2');
  assert.is(receiver.open(FROM_ALICE, first, NOW).content, '1');
  refused('replay', () => receiver.open(FROM_ALICE, first, NOW));
  refused('replay', () => receiver.open(FROM_ALICE, second, NOW));
});

test('a replayed message is rejected after the receiver restarts', () => {
  const body = alice().seal(TO_BOB, '1', NOW);
  const restarted = nodeOf(BOB, bootId(), [ALICE.descriptor]);
  refused('boot', () => restarted.open(FROM_ALICE, body, NOW));
});

test('a replayed message is rejected after the sender restarts', () => {
  const receiver = bob();
  const old = alice().seal(TO_BOB, '1', NOW);
  receiver.open(FROM_ALICE, old, NOW);
  const renewed = nodeOf(ALICE, bootId(), [BOB.descriptor]).seal(TO_BOB, '2', NOW);
  assert.is(receiver.open(FROM_ALICE, renewed, NOW).content, '2');
  refused('replay', () => receiver.open(FROM_ALICE, old, NOW));
});

test('a message that is refused for its content counts as received', () => {
  const receiver = bob();
  const body = alice().seal(TO_BOB, 'x'.repeat(LIMITS.inflatedBytes + 1), NOW);
  refused('size', () => receiver.open(FROM_ALICE, body, NOW));
  refused('replay', () => receiver.open(FROM_ALICE, body, NOW));
});

test('an answer to another request is refused', () => {
  const hashes = [bodyHash(Buffer.of(1)), bodyHash(Buffer.of(2))] as const;
  const answer = { ...TO_BOB, kind: 'answer', inAnswerTo: hashes[0] } as const;
  const expected = { ...FROM_ALICE, kind: 'answer', inAnswerTo: hashes[1] } as const;
  refused('unbound', () => bob().open(expected, alice().seal(answer, '1', NOW), NOW));
  const right = { ...expected, inAnswerTo: hashes[0] };
  assert.is(bob().open(right, alice().seal(answer, '1', NOW), NOW).content, '1');
});

test('an authentic but malformed message is rejected', () => {
  const insides = [
    new Uint8Array(),
    Buffer.of(0),
    Buffer.of(255, 255, 1),
    Buffer.of(0, 1, 0xf6),
    concatBytes(Buffer.of(0, 2), encode({ a: 1 }).subarray(0, 2)),
  ];
  for (const inside of insides) {
    const enveloped = envelop(ML_KEM_768, recipientOf(BOB), inside);
    const body = signContent(signerOf(ALICE), AUTH_ENVELOPED_DATA, enveloped);
    refused('decoding', () => bob().open(FROM_ALICE, body, NOW));
  }
});

test('a message sealed to the previous KEM key still opens, but not one sealed to an older key', () => {
  const once = rotateKemKey(BOB, NOW);
  const body = (): Uint8Array => alice().seal(TO_BOB, '1', NOW);
  assert.is(nodeOf(once, B_BOOT, [ALICE.descriptor]).open(FROM_ALICE, body(), NOW).content, '1');
  const twice = nodeOf(rotateKemKey(once, NOW), B_BOOT, [ALICE.descriptor]);
  refused('decryption', () => twice.open(FROM_ALICE, body(), NOW));
});

test('a sender that has renewed its descriptor is known by its key', () => {
  const renewed = nodeOf(rotateKemKey(ALICE, NOW), A_BOOT, [BOB.descriptor]);
  assert.is(bob().open(FROM_ALICE, renewed.seal(TO_BOB, '1', NOW), NOW).content, '1');
});

test('a message cannot be sealed for a non-member', () => {
  refused('no-kem-key', () => nodeOf(ALICE, A_BOOT, []).seal(TO_BOB, '1', NOW));
});

test("a message over the recipient's size limit is not sent", () => {
  const noise = randomBytes(LIMITS.sealedBytes).toString('base64');
  refused('size', () => alice().seal(TO_BOB, noise, NOW));
});

test('compressed content that is modified, truncated or longer than declared is rejected', () => {
  const json = { records: Array.from({ length: 100 }, (_, id) => ({ id, kind: 'order' })) };
  const packed = packText(JSON.stringify(json));
  assert.equal(unpack(packed, 100_000), json);
  refused('size', () => unpack(packed, 100));
  for (const change of [-1, 1, 1000, -1000]) {
    const lying = packed.slice();
    const view = new DataView(lying.buffer);
    view.setUint32(1, view.getUint32(1) + change);
    refused('decoding', () => unpack(lying, 100_000));
  }
  for (let end = 0; end < packed.length; end++) {
    refused('decoding', () => unpack(packed.subarray(0, end), 100_000));
  }
  refused('decoding', () => unpack(Uint8Array.of(2, ...packed.subarray(1)), 100_000));
});

test('compressed content that is not JSON, not UTF-8 or too deeply nested is rejected', () => {
  const plain = (...bytes: number[]): Uint8Array =>
    Uint8Array.of(0, 0, 0, 0, bytes.length, ...bytes);
  const texts = ['', '{', 'nul', '[1,]', '"\u0001"', '['.repeat(41) + ']'.repeat(41)];
  for (const text of texts) refused('decoding', () => unpack(packText(text), 100_000));
  refused('decoding', () => unpack(plain(0x22, 0xff, 0x22), 100_000));
  refused('decoding', () => unpack(plain(0x22, 0xed, 0xa0, 0x80, 0x22), 100_000));
  const deep = `${'{"a":['.repeat(50_000)}${']}'.repeat(50_000)}`;
  refused('decoding', () => unpack(packText(deep), 1_000_000));
  const [brackets, escaped] = ['['.repeat(50), '"['.repeat(50)];
  for (const json of [brackets, escaped, [[brackets]], { [escaped]: '\\' }]) {
    const text = JSON.stringify(json);
    for (const packed of [packText(text), packText(text, { ...QUICK, fromBytes: 0 })]) {
      assert.equal(unpack(packed, 100_000), json);
    }
  }
});

test('any JSON that peers can send round-trips', async () => {
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), (value) => {
      const text = JSON.stringify(value);
      for (const packed of [packText(text), packText(text, { ...QUICK, fromBytes: 0 })]) {
        assert.equal(unpack(packed, 1_000_000), JSON.parse(text));
      }
    }),
    { numRuns: 200 },
  );
});

test('every rejection has a status and its own message', () => {
  const rows = REFUSAL_NAMES.map((name) => REFUSALS[name]);
  assert.is(new Set(rows.map(({ status }) => status)).size, rows.length);
  assert.is(new Set(rows.map(({ line }) => line)).size, rows.length);
  for (const { status } of rows) assert.ok(status >= 400 && status < 600);
  assert.is(REFUSALS['no-kem-key'].line, 'gossip: no KEM key for peer, skipping');
});

function alice() {
  return nodeOf(ALICE, A_BOOT, [BOB.descriptor]);
}

function bob() {
  return nodeOf(BOB, B_BOOT, [ALICE.descriptor, EVE.descriptor]);
}

/** A channel without its thread, whose headers a test can choose. */
function nodeOf(keys: NodeKeys, boot: string, members: readonly NodeDescriptor[], limits = LIMITS) {
  const now = { wallMs: NOW, monoMs: 0 };
  const messages = new SealedMessages(keys, limits);
  const local = { process: boot, descriptor: () => keys.descriptor, now: () => now, outdated() {} };
  const sessions = new Sessions({ ...local, secrets: () => [], newKey: () => FAST_KEY }, limits);
  messages.members(members);
  sessions.setMembers({ members, removed: [], leaving: [] });
  return {
    seal(outgoing: Outgoing, content: string, issueMs: number) {
      return messages.seal(
        { ...sessions.sealedRequest(outgoing.to), ...outgoing, issueMs },
        content,
      );
    },
    open(expected: Expected, body: Uint8Array, wallMs: number) {
      now.wallMs = wallMs;
      const { header, packed } = messages.open(expected.from, body);
      sessions.acceptSealed(expected, { header, proves: () => false });
      return { content: unpackText(packed, limits.inflatedBytes) };
    },
  };
}

function signerOf(keys: NodeKeys): Parameters<typeof signContent>[0] {
  const certificate = fromBase64Url(keys.descriptor.certificate)!;
  return { key: signingKeyOf(keys), certificate, keyId: readNodeCertificate(certificate).keyId };
}

function recipientOf({ descriptor }: NodeKeys): Parameters<typeof envelop>[1] {
  const publicKey = fromBase64Url(descriptor.kem)!;
  return { keyId: keyIdOf(publicKey), publicKey };
}

function bootId(): string {
  return toBase64Url(randomBytes(16));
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
