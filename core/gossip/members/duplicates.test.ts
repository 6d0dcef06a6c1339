import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Cluster, descriptorOf, urlOf } from '../../testing/cluster.ts';
import { DUPLICATE_REASON, Duplicates, supersedes } from './duplicates.ts';
import { Sightings } from './sightings.ts';

const ORIGINAL = descriptorOf('a');
const COPY = { ...ORIGINAL, url: urlOf('copy'), madeMs: 1000 };

/** Processes of node a, which all suspect a copy, and peers that see them. */
class Bench {
  monoMs = 0;
  readonly peers = new Map<string, Sightings>();
  readonly processes = new Map<string, Duplicates>();
  /** The process that each peer calls. */
  readonly calls = new Map<string, string>();
  /** The peers that are down. */
  readonly down = new Set<string>();

  constructor(...peers: string[]) {
    for (const peer of peers) this.restart(peer);
  }

  restart(peer: string): void {
    this.peers.set(peer, new Sightings(() => this.monoMs));
  }

  start(process: string): Duplicates {
    this.processes.set(process, new Duplicates());
    return this.processes.get(process)!;
  }

  /** Returns the processes that have not yielded. */
  run(secs: number): readonly string[] {
    for (let passed = 0; passed < secs; passed++) {
      this.monoMs += 1000;
      for (const [peer, process] of this.calls) {
        const sightings = this.peers.get(peer)!;
        if (this.processes.get(process)?.hasYielded !== false) sightings.noteFailure(process);
        else sightings.noteResponse('a', process, process);
      }
      for (const [process, duplicates] of this.processes) this.#tick(process, duplicates);
    }
    return [...this.processes].flatMap(([process, { hasYielded }]) => (hasYielded ? [] : process));
  }

  #tick(process: string, duplicates: Duplicates): void {
    const { monoMs } = this;
    const peers = new Map([...this.peers.keys()].map((peer) => [peer, peer]));
    duplicates.suspect(COPY.url);
    for (const { url } of duplicates.tick({
      monoMs,
      peers,
      listed: [],
      rotationMs: 1000,
      isCalled: false,
    })) {
      duplicates.noteEnded(url);
      const sightings = this.down.has(url) ? undefined : this.peers.get(url);
      sightings?.noteRequest('a', process, duplicates.hasYielded);
      if (sightings) duplicates.noteReport(url, sightings.of('a'), monoMs);
    }
  }
}

/** `old` has run for a while, and `new` has just started. */
function twoCopies(calls: { readonly [peer: string]: string }): Bench {
  const bench = new Bench(...Object.keys(calls));
  bench.start('old');
  bench.run(10);
  bench.start('new');
  for (const [peer, process] of Object.entries(calls)) bench.calls.set(peer, process);
  return bench;
}

test('exactly one of two copies supersedes the other, and a node never itself', () => {
  for (const copy of [COPY, { ...COPY, madeMs: ORIGINAL.madeMs }])
    assert.is.not(supersedes(copy, ORIGINAL), supersedes(ORIGINAL, copy));
  assert.not(supersedes({ ...COPY, url: ORIGINAL.url }, ORIGINAL));
  assert.not(supersedes({ ...COPY, node: 'b' }, ORIGINAL));
});

test('the copy that most peers call stays, and if they call neither, the first', () => {
  assert.equal(twoCopies({ b: 'old' }).run(30), ['old']);
  assert.equal(twoCopies({ b: 'new', c: 'neither', d: 'neither' }).run(30), ['new']);
  assert.equal(twoCopies({ b: 'old', c: 'new', d: 'old' }).run(30), ['old']);
  assert.equal(twoCopies({ b: 'neither' }).run(30), ['old']);
  assert.is(twoCopies({ b: 'old', c: 'new' }).run(30).length, 1);
});

test('one lost call does not turn a peer to the other copy', () => {
  const sightings = new Sightings(() => 0);
  sightings.noteResponse('a', 'old', 'url');
  const isCalled = [1, 2, 3].map(() => {
    sightings.noteFailure('url');
    return sightings.of('a')[0]!.isCalled;
  });
  assert.equal(isCalled, [true, true, false]);
});

test('only the copy that stays may renew its key', () => {
  const bench = twoCopies({ b: 'old' });
  bench.run(4);
  assert.equal(
    [...bench.processes.values()].map(({ mayRenew }) => mayRenew),
    [true, false],
  );
});

test('a node does not yield to a process that has ended', () => {
  const bench = twoCopies({ b: 'old' });
  bench.run(2);
  bench.processes.delete('old');
  bench.calls.clear();
  for (let secs = 0; secs < 30; secs++) assert.equal(bench.run(1), ['new']);
});

test('a copy resumes only once every peer has watched the other stay silent', () => {
  const bench = twoCopies({ b: 'old', c: 'old' });
  bench.run(30);
  assert.ok(bench.peers.get('b')!.hasCopy('a'));
  bench.down.add('c');
  bench.processes.delete('old');
  assert.equal(bench.run(60), []);
  bench.down.clear();
  bench.restart('c');
  assert.equal(bench.run(8), []);
  assert.equal(bench.run(8), ['new']);
  bench.run(20);
  assert.not(bench.peers.get('b')!.hasCopy('a'));
});

test('if both copies have yielded, one resumes, even while a peer is down', () => {
  const bench = new Bench('b', 'c');
  bench.down.add('b').add('c');
  for (const process of ['x', 'y']) bench.start(process);
  for (let secs = 0; secs < 12; secs++) {
    for (const each of bench.processes.values()) each.noteCopy(COPY.url, true, bench.monoMs);
    bench.run(1);
  }
  assert.equal(bench.run(1), []);
  bench.down.delete('b');
  assert.equal(bench.run(60), ['x']);
});

test('a copy that no peer sees yields when it is overtaken again after two renewals', () => {
  for (const [gapSecs, expected] of [
    [5, []],
    [400, ['a']],
  ] as const) {
    const bench = new Bench();
    const duplicates = bench.start('a');
    for (let round = 0; round < 3; round++) {
      assert.not(duplicates.hasYielded);
      duplicates.noteOutdated(COPY, ORIGINAL);
      bench.run(4);
      if (round === 2) break;
      duplicates.noteNewKey(bench.monoMs);
      bench.run(gapSecs);
    }
    assert.equal(bench.run(1), expected);
  }
});

test('a node that its peers call does not yield to a later copy', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.run(3);
  const rig = cluster.rig('a');
  rig.submit({ kind: 'handshake', url: null, descriptor: COPY });
  cluster.run(1);
  assert.ok(rig.effects.some((each) => each.kind === 'send-handshake' && each.url === COPY.url));
  rig.submit({ kind: 'handshake', url: COPY.url, descriptor: COPY });
  cluster.run(20);
  assert.ok(rig.node.ready);
});

test('a node without peers yields to a later copy that answers, until that falls silent', () => {
  const cluster = new Cluster(['a']);
  const rig = cluster.rig('a');
  rig.submit({ kind: 'handshake', url: COPY.url, descriptor: COPY });
  cluster.run(4);
  assert.is(rig.node.unready, DUPLICATE_REASON);
  cluster.run(15);
  assert.ok(rig.node.ready);
});

test.run();
