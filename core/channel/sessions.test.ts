import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { NodeDescriptor } from '../gossip/members/descriptor.ts';
import { ChannelRefusal, type RefusalName } from './refusal.ts';
import { shareId } from './secrets.ts';
import { KEY_LIFETIME_MS } from './session-keys.ts';
import {
  type Expected,
  type FastHeader,
  type SealedHeader,
  type SealedMessage,
  Sessions,
} from './sessions.ts';

const SKEW_MS = 1_000;
const MEMBERS = ['a', 'b'].map(descriptorOf);

type Verdict = RefusalName | 'accepted';

/** One of two members, without cryptography. */
class TestNode {
  readonly id: string;
  readonly peer: string;
  /** Enforced secrets, newest first. */
  secrets: readonly string[] = [];
  now = { wallMs: 0, monoMs: 0 };
  boot = '';
  sessions!: Sessions;
  #serial = 0;
  #peerState: 'member' | 'leaving' | 'removed' = 'member';
  #pending: readonly string[] = [];

  constructor(id: string, peer: string) {
    this.id = id;
    this.peer = peer;
    this.restart();
  }

  restart(): void {
    this.boot = `boot ${this.id}${++this.#serial}`;
    const ports = {
      process: this.boot,
      descriptor: () => descriptorOf(this.id),
      now: () => this.now,
      newKey: () => `test key ${this.id}${++this.#serial}`,
      secrets: () => this.secrets.map((fingerprint) => ({ fingerprint, isEnforced: true })),
      outdated() {},
    };
    this.sessions = new Sessions(ports, { skewToleranceMs: SKEW_MS });
    this.#setMembers();
  }

  /** A removed peer is `leaving` during each attempt to notify it. */
  remove(state: 'leaving' | 'removed'): void {
    this.#peerState = state;
    this.#setMembers();
  }

  /** Adopts a secret that the peer has yet to confirm. */
  rekey(fingerprint: string): void {
    this.secrets = [fingerprint, ...this.secrets];
    this.#pending = [shareId(this.peer, fingerprint), ...this.#pending];
    this.#setMembers();
  }

  noteConfirmation(): void {
    this.#pending = [];
    this.#setMembers();
  }

  sealed(changes: Partial<SealedHeader> = {}): SealedMessage {
    return this.withProofs({ ...this.sessions.sealedRequest(this.peer), ...changes });
  }

  withProofs(header: SealedHeader): SealedMessage {
    const { secrets } = this;
    return { header, proves: (fingerprint) => secrets.includes(fingerprint) };
  }

  fast(): FastHeader {
    return this.sessions.fastRequest(this.peer);
  }

  receive(message: SealedMessage | FastHeader, inAnswerTo = ''): Verdict {
    const { sessions, peer: from } = this;
    const expected: Expected = { kind: inAnswerTo === '' ? 'ask' : 'answer', from, inAnswerTo };
    return verdictOf(() => {
      if ('header' in message) return sessions.acceptSealed(expected, message);
      sessions.admission.requireSender(from, 'request');
      const { key, boot, toBoot } = message.session;
      const session = sessions.findSession(from, (each) => {
        return each.key === key && each.boot === boot && each.toBoot === toBoot;
      });
      sessions.acceptFast(session, message);
    });
  }

  #setMembers(): void {
    const peerIf = (state: string) => (this.#peerState === state ? [this.peer] : []);
    this.sessions.setMembers({
      members: MEMBERS,
      removed: peerIf('removed'),
      leaving: peerIf('leaving'),
      pendingShares: this.#pending,
    });
  }
}

function descriptorOf(node: string): NodeDescriptor {
  return { node, url: `http://${node}.test`, kem: '', certificate: '', madeMs: 0 };
}

function verdictOf(work: () => unknown): Verdict {
  try {
    work();
    return 'accepted';
  } catch (error) {
    if (error instanceof ChannelRefusal) return error.refusal;
    throw error;
  }
}

/** A sealed request and its response. Returns the first refusal. */
function sync(caller: TestNode, callee: TestNode): Verdict {
  caller.sessions.noteBoot(callee.id, callee.boot);
  const request = caller.sealed();
  const verdict = callee.receive(request);
  if (verdict !== 'accepted') return verdict;
  const response = callee.sessions.sealedResponse(request.header, 'hash');
  return caller.receive(callee.withProofs(response), 'hash');
}

function pair(): readonly [TestNode, TestNode] {
  const [a, b] = [new TestNode('a', 'b'), new TestNode('b', 'a')];
  assert.is(sync(a, b), 'accepted');
  return [a, b];
}

function completeRekey(fingerprint: string, ...nodes: TestNode[]): void {
  for (const node of nodes) {
    node.rekey(fingerprint);
    node.noteConfirmation();
  }
}

test('a message is accepted once, whichever node restarts', () => {
  const [a, b] = pair();
  const messages = [a.sealed(), a.fast()];
  const deliver = () => messages.map((message) => b.receive(message));
  assert.equal(deliver(), ['accepted', 'accepted']);
  assert.equal(deliver(), ['replay', 'replay']);
  a.restart();
  assert.is(sync(a, b), 'accepted');
  assert.equal(deliver(), ['replay', 'no-fast-key']);
  b.restart();
  assert.is(sync(a, b), 'accepted');
  assert.equal(deliver(), ['boot', 'no-fast-key']);
});

test('a message that is refused for its parties or its secret spends no number', () => {
  const [a, b] = pair();
  completeRekey('s1', a, b);
  const message = a.sealed();
  const unproven = (changes: Partial<SealedHeader>) =>
    b.receive({ header: { ...message.header, ...changes }, proves: () => false });
  assert.is(unproven({ from: 'c', to: 'c', toBoot: '' }), 'signature');
  assert.is(unproven({ to: 'c', toBoot: '' }), 'recipient');
  assert.is(unproven({ toBoot: '' }), 'boot');
  assert.is(unproven({}), 'secret');
  assert.is(unproven({ number: 1_000_000 }), 'secret');
  assert.is(b.receive(message), 'accepted');
});

test('a message that is refused for its timestamp or its binding spends its number', () => {
  const [a, b] = pair();
  for (const [message, refusal] of [
    [a.sealed({ issueMs: SKEW_MS + 1 }), 'freshness'],
    [{ ...a.fast(), issueMs: -SKEW_MS - 1 }, 'freshness'],
    [a.sealed({ kind: 'answer' }), 'unbound'],
    [a.sealed({ inAnswerTo: 'hash' }), 'unbound'],
  ] as const) {
    assert.equal([b.receive(message), b.receive(message)], [refusal, 'replay']);
  }
});

test('a removed node accepts every removal notice, and may respond without the new secret', () => {
  const [a, b] = pair();
  for (const fingerprint of ['s1', 's2']) {
    a.remove('removed');
    completeRekey(fingerprint, a);
    a.remove('leaving');
    assert.is(sync(a, b), 'accepted');
    assert.is(a.receive(b.sealed()), 'removed');
    assert.is(
      verdictOf(() => a.fast()),
      'no-fast-key',
    );
  }
});

test('a pending member is served, and a confirmed one must prove the secret', () => {
  const [a, b] = pair();
  const bothWays = () => [sync(b, a), sync(a, b)];
  a.rekey('s1');
  assert.equal(bothWays(), ['accepted', 'accepted']);
  a.noteConfirmation();
  assert.equal(bothWays(), ['secret', 'secret']);
  a.restart();
  assert.equal(bothWays(), ['secret', 'secret']);
  b.rekey('s1');
  assert.equal(bothWays(), ['accepted', 'accepted']);
});

test('nodes that rekey concurrently can sync at every step', () => {
  const [a, b] = pair();
  for (const step of [
    () => a.rekey('low'),
    () => b.rekey('high'),
    () => a.rekey('high'),
    () => a.noteConfirmation(),
    () => b.noteConfirmation(),
  ]) {
    step();
    assert.equal([sync(a, b), sync(b, a)], ['accepted', 'accepted']);
  }
});

test('a fast session ends in both directions when the required secret changes', () => {
  const [a, b] = pair();
  a.rekey('s1');
  b.rekey('s1');
  assert.is(a.receive(b.fast()), 'accepted');
  const held = b.fast();
  a.noteConfirmation();
  b.noteConfirmation();
  assert.is(a.receive(held), 'no-fast-key');
  assert.is(
    verdictOf(() => b.fast()),
    'no-fast-key',
  );
  assert.is(sync(b, a), 'accepted');
  assert.is(a.receive(held), 'no-fast-key', 'the old key must stay revoked');
  assert.equal([a.receive(b.fast()), b.receive(a.fast())], ['accepted', 'accepted']);
});

test('an outdated response ends a fast session, but a request does not', () => {
  const [a, b] = pair();
  completeRekey('s1', a, b);
  assert.is(sync(b, a), 'accepted');
  for (const [kind, inAnswerTo, verdict] of [
    ['ask', '', 'accepted'],
    ['answer', 'hash', 'no-fast-key'],
  ] as const) {
    const outdated = { ...b.sealed({ kind, inAnswerTo }), proves: () => false };
    assert.is(a.receive(outdated, inAnswerTo), 'secret');
    assert.is(a.receive(b.fast()), verdict);
  }
});

test('a session key expires by either clock', () => {
  for (const clock of ['wallMs', 'monoMs']) {
    const [a, b] = pair();
    a.now = { ...a.now, [clock]: KEY_LIFETIME_MS };
    assert.is(a.receive(b.fast()), 'no-fast-key');
  }
});

test('no request is accepted twice across restarts, removals and rekeys', async () => {
  const action = fc.oneof(
    { weight: 30, arbitrary: fc.constantFrom('sealed', 'fast', 'sync', 'deliver') },
    { weight: 10, arbitrary: fc.constantFrom('restart', 'rekey', 'confirm') },
    { weight: 1, arbitrary: fc.constantFrom('removed', 'leaving') },
  );
  const plans = fc.array(fc.tuple(action, fc.boolean(), fc.nat(3)), { maxLength: 60, size: 'max' });
  const verdicts = new Set<Verdict>();
  const property = fc.property(plans, (plan) => {
    const [a, b] = pair();
    const inFlight: (readonly [TestNode, SealedMessage | FastHeader])[] = [];
    const accepted: typeof inFlight = [];
    for (const [name, isA, delay] of plan) {
      const [node, peer] = isA ? [a, b] : [b, a];
      if (name === 'sealed' || name === 'fast')
        verdictOf(() => inFlight.unshift([peer, node[name]()]));
      else if (name === 'sync') verdictOf(() => sync(node, peer));
      else if (name === 'restart') node.restart();
      else if (name === 'rekey') node.rekey(`s${node.secrets.length + 1}`);
      else if (name === 'confirm') node.noteConfirmation();
      else if (name === 'removed' || name === 'leaving') node.remove(name);
      else
        accepted.push(
          ...inFlight
            .slice(delay, delay + 2)
            .filter(([to, message]) => to.receive(message) === 'accepted'),
        );
      assert.is(new Set(accepted).size, accepted.length, 'a duplicate must be refused');
      for (const [to, message] of accepted) {
        const verdict = to.receive(message);
        assert.is.not(verdict, 'accepted', 'a replay must be refused');
        verdicts.add(verdict);
      }
    }
  });
  await fc.assert(property, { seed: 1, numRuns: 200 });
  assert.equal([...verdicts].sort(), ['boot', 'no-fast-key', 'removed', 'replay', 'secret']);
});

test.run();
