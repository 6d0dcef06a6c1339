import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Batch, firstVotes, hasAllVotes, markVotesLost, type Votes } from './votes.ts';
import { type SlotEffect, type SlotInput, startSlot, step, type WriteSlot } from './write-slot.ts';

const ABC = ['a', 'b', 'c'];

function batch(entry: string, voters: readonly string[] = ABC): Batch {
  return { entries: [entry], voters };
}

/** Nodes that respond to each other immediately, unless they are down. */
class Cluster {
  readonly slots = new Map<string, WriteSlot>();
  readonly away = new Set<string>();
  /** What each has appended, in order. */
  readonly logs = new Map<string, string[]>();

  constructor(nodes: readonly string[], voters = nodes) {
    for (const node of nodes) {
      this.slots.set(node, startSlot(node, firstVotes(voters)));
      this.logs.set(node, []);
    }
  }

  votes(node: string): Votes {
    return this.slots.get(node)!.votes;
  }

  /** Its effects, without those that the others have answered. */
  give(node: string, input: SlotInput): readonly SlotEffect[] {
    const [slot, effects] = step(this.slots.get(node)!, input);
    this.slots.set(node, slot);
    return effects.flatMap((effect) => {
      if (effect.kind === 'append') this.logs.get(node)!.push(...effect.batch.entries);
      if (effect.kind !== 'ask' || this.away.has(effect.to)) return [effect];
      const request = { kind: 'asked', from: node, question: effect.question } as const;
      const reply = this.give(effect.to, request).find(({ kind }) => kind === 'tell');
      const { votes } = reply as SlotEffect & { kind: 'tell' };
      return this.give(node, { kind: 'told', from: effect.to, votes });
    });
  }

  write(node: string, epoch: number, entry: string, voters = ABC): readonly string[] {
    return this.give(node, { kind: 'write', epoch, batch: batch(entry, voters) }).map(
      ({ kind }) => kind,
    );
  }
}

test('a holder stores its own vote before proposing, and appends what a majority has accepted', () => {
  const slot = startSlot('a', firstVotes(ABC));
  const [proposing, effects] = step(slot, { kind: 'write', epoch: 1, batch: batch('x') });
  assert.equal(
    effects.map((effect) => ('to' in effect ? `${effect.kind} ${effect.to}` : effect.kind)),
    ['keep', 'ask b', 'ask c'],
  );
  assert.equal(proposing.votes.promised, { epoch: 1, node: 'a' });
  const cluster = new Cluster(ABC);
  cluster.away.add('c');
  cluster.write('a', 1, 'x');
  assert.equal(cluster.logs.get('a'), ['x']);
  assert.is(cluster.votes('a').place, 1);
  assert.is(cluster.votes('b').accepted?.batch.entries[0], 'x');
  cluster.give('b', { kind: 'learned', place: 0, batch: batch('x') });
  cluster.write('a', 1, 'y');
  assert.equal(cluster.logs.get('a'), ['x', 'y'], 'the same epoch serves for the next batch');
});

test('nothing is appended without a majority, and a retry resends lost messages', () => {
  const cluster = new Cluster(ABC);
  cluster.away.add('b').add('c');
  assert.equal(cluster.write('a', 1, 'x'), ['keep', 'ask', 'ask']);
  assert.equal(cluster.write('a', 1, 'x'), ['ask', 'ask']);
  assert.equal(cluster.logs.get('a'), []);
  cluster.away.delete('c');
  cluster.write('a', 1, 'later');
  assert.equal(cluster.logs.get('a'), ['x'], 'the batch under way comes first');
});

test('the next holder finishes the batch that it finds', () => {
  const cluster = new Cluster(ABC);
  cluster.away.add('c');
  cluster.write('a', 1, 'x');
  cluster.away.delete('c');
  cluster.away.add('a');
  cluster.write('b', 2, 'y');
  assert.equal(cluster.logs.get('b'), ['x']);
});

test('a holder must claim a later epoch if its own has ended or predates its restart', () => {
  const cluster = new Cluster(ABC);
  cluster.away.add('c');
  cluster.give('b', { kind: 'asked', from: 'c', question: promise(2, 'c') });
  assert.ok(cluster.write('a', 1, 'x').includes('outvoted'));
  assert.equal(cluster.write('b', 2, 'x'), ['outvoted'], 'c is after b in one epoch');
  cluster.slots.set('a', startSlot('a', cluster.votes('a')));
  assert.equal(cluster.write('a', 1, 'other'), ['outvoted']);
  cluster.write('a', 3, 'x');
  assert.equal(cluster.logs.get('a'), ['x']);
});

test('only a voter can write, and only votes of voters count', () => {
  const cluster = new Cluster(['a', 'b', 'c', 'd'], ABC);
  assert.equal(cluster.write('d', 1, 'x'), []);
  cluster.away.add('b').add('c');
  cluster.write('a', 1, 'x');
  const votes = { ...cluster.votes('a') };
  assert.equal(cluster.give('a', { kind: 'told', from: 'd', votes }), []);
  assert.equal(cluster.logs.get('a'), []);
});

test('a batch names the voters of the next', () => {
  const cluster = new Cluster(['a', 'b'], ['a']);
  cluster.write('a', 1, 'x', ['a', 'b']);
  assert.equal(cluster.logs.get('a'), ['x'], 'a voter without others decides at once');
  cluster.away.add('b');
  cluster.write('a', 1, 'y');
  assert.equal(cluster.logs.get('a'), ['x']);
  cluster.away.delete('b');
  cluster.give('b', { kind: 'learned', place: 0, batch: batch('x', ['a', 'b']) });
  cluster.write('a', 1, 'y');
  assert.equal(cluster.logs.get('a'), ['x', 'y']);
});

test('a voter that lost its votes abstains until all the others have reported theirs', () => {
  const cluster = new Cluster(ABC);
  cluster.away.add('c');
  cluster.write('a', 1, 'x');
  cluster.slots.set('a', startSlot('a', markVotesLost(firstVotes(ABC))));
  assert.equal(cluster.write('a', 2, 'y'), []);
  cluster.give('a', { kind: 'asked', from: 'c', question: promise(3, 'c') });
  assert.is(cluster.votes('a').promised, null);
  cluster.give('a', { kind: 'recall' });
  assert.not.ok(hasAllVotes(cluster.votes('a')), 'c has not answered');
  cluster.away.delete('c');
  cluster.give('a', { kind: 'recall' });
  assert.ok(hasAllVotes(cluster.votes('a')));
  cluster.away.add('b');
  cluster.write('a', 2, 'y');
  assert.equal(cluster.logs.get('a'), ['x', 'x'], 'what it had signed stands');
  assert.not.ok(hasAllVotes(cluster.votes('a')), 'it may have voted on the next batch as well');
});

test('a sole voter that lost its votes never votes again', () => {
  const slot = startSlot('a', markVotesLost(firstVotes(['a'])));
  const [after, effects] = step(slot, { kind: 'recall' });
  assert.equal(effects, []);
  assert.equal(step(after, { kind: 'write', epoch: 9, batch: batch('x') })[1], []);
});

test('a batch with no entries or no next voters fails an assertion', () => {
  for (const wrong of [{ entries: [], voters: ABC }, batch('x', [])]) {
    const slot = startSlot('a', firstVotes(ABC));
    assert.throws(() => step(slot, { kind: 'learned', place: 0, batch: wrong }), /at least one/);
  }
});

function promise(epoch: number, node: string) {
  return { kind: 'promise', place: 0, ballot: { epoch, node } } as const;
}

test.run();
