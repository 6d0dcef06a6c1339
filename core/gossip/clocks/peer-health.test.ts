import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Direction, type OwnClock, PeerHealth } from './peer-health.ts';

/** `secs` holds how far each clock is off. */
class Cluster {
  readonly secs: number[];
  readonly nodes: PeerHealth[];
  readonly unready = new Set<number>();
  readonly ownClocks = new Map<number, OwnClock>();
  toleranceSecs = 30;
  #monoMs = 0;

  constructor(...secs: number[]) {
    this.secs = secs;
    this.nodes = secs.map((_, node) => this.#start(node));
  }

  /** The nodes that are not ready. */
  get out(): number[] {
    return [...this.nodes.keys()].filter((node) => this.fault(node) !== undefined);
  }

  fault(node: number): string | undefined {
    const verdict = this.nodes[node]!.verdict(this.now(node));
    return verdict?.action === 'stop' ? verdict.error : undefined;
  }

  get actions() {
    return this.nodes.map((clocks, node) => clocks.verdict(this.now(node))?.action);
  }

  now(node: number) {
    return { monoMs: this.#monoMs, wallMs: this.#monoMs + this.secs[node]! * 1000 };
  }

  pass(ms: number): this {
    this.#monoMs += ms;
    return this;
  }

  #start(node: number): PeerHealth {
    return new PeerHealth({
      ownClock: () => this.ownClocks.get(node) ?? 'steady',
      isReady: () => !this.unready.has(node),
    });
  }

  /** Every node in `callers` syncs with every other node. */
  round(callers: readonly number[] = [...this.secs.keys()]): this {
    this.#monoMs += 15_000;
    for (const from of callers) {
      for (const to of this.secs.keys()) if (to !== from) this.sync(from, to);
    }
    return this;
  }

  sync(from: number, to: number): void {
    const [caller, called] = [this.nodes[from]!, this.nodes[to]!];
    this.#receive(to, from, 'incoming');
    called.requested(`${from}`, caller.canServe(this.now(from)));
    this.#receive(from, to, 'outgoing');
    caller.responded(`${to}`, called.canServe(this.now(to)), called.hasJumped(`${from}`));
  }

  set(node: number, secs: number): this {
    this.secs[node] = secs;
    return this;
  }

  restart(node: number): this {
    this.nodes[node] = this.#start(node);
    return this;
  }

  #receive(at: number, from: number, direction: Direction): void {
    const monoMs = this.#monoMs;
    const [wallMs, theirMs] = [monoMs + this.secs[at]! * 1000, monoMs + this.secs[from]! * 1000];
    this.nodes[at]!.observe(`${from}`, theirMs, { wallMs, monoMs });
    const isAccepted = Math.abs(wallMs - theirMs) <= this.toleranceSecs * 1000;
    this.nodes[at]!.checked(`${from}`, direction, isAccepted);
  }
}

test('a node that two agreeing peers reject learns how far off it is', () => {
  const ahead = new Cluster(0, 1, 360).round();
  assert.equal(ahead.out, [2]);
  assert.match(ahead.fault(2)!, '6 minutes ahead of 2 other nodes');
  assert.match(new Cluster(-45, 0, 0).round().fault(0)!, '45 seconds behind 2 other nodes');
});

test('skew within the tolerance takes no node out of service', () => {
  assert.equal(new Cluster(0, 0, 0).round().set(2, 29).round().out, []);
});

test('a minority is out even if its nodes sync with each other', () => {
  assert.equal(new Cluster(0, 0, 0, 360, 360).round().out, [3, 4]);
});

test('no node is out if no two clocks agree', () => {
  assert.equal(new Cluster(0, 360, 720).round().out, []);
});

test('the clock of a peer that is down still votes', () => {
  const cluster = new Cluster(0, 0, 0).round().restart(0).round().set(1, 360);
  for (const node of cluster.nodes) node.unreachable('2', 0);
  cluster.sync(1, 0);
  assert.equal(cluster.out, [1]);
});

test('a passive node judges by the requests that it rejects', () => {
  const cluster = new Cluster(0, 0, 360).round([0, 1]);
  assert.equal(cluster.out, [2]);
  assert.equal(cluster.set(2, 10).round([0]).out, []);
});

test('a corrected node stays out until its next contact', () => {
  const cluster = new Cluster(0, 0, 360).round().set(2, 0);
  assert.equal(cluster.out, [2]);
  cluster.sync(2, 0);
  assert.equal(cluster.out, []);
});

test('of two nodes, the one whose clock jumped is out, even across its restart', () => {
  for (const secs of [360, -360]) {
    assert.equal(new Cluster(0, 0).round().set(1, secs).round().round().out, [1]);
    assert.equal(new Cluster(0, 0).round().set(1, secs).restart(1).round().round().out, [1]);
  }
});

test('of two nodes, the one with the correct clock stays ready across its own restart', () => {
  assert.equal(new Cluster(0, 0).round().set(1, 360).round().restart(0).round().out, [1]);
});

test('two nodes both stay ready if nothing shows which clock is wrong', () => {
  assert.equal(new Cluster(0, 360).round().round().out, [], 'from the start');
  assert.equal(new Cluster(0, 0).round().set(0, -200).set(1, 200).round().out, [], 'both jump');
  assert.equal(new Cluster(0, 3600).round().set(1, 360).round().out, [], 'a step back');
  const drifting = new Cluster(0, 0);
  for (let secs = 0; secs < 100; secs++) assert.equal(drifting.set(1, secs).round().out, []);
  assert.equal(drifting.restart(0).round().out, [], 'drift');
});

test("a node that saw its peer's clock jump ignores that peer's rejections", () => {
  const cluster = new Cluster(0, 0).round().set(1, 360).round();
  cluster.nodes[0]!.responded('1', true, true);
  assert.equal(cluster.out, [1]);
});

test('a node is not cut off from a peer that is down or removed', () => {
  const cutOff = (): Cluster => new Cluster(0, 0).round().set(1, 360).round();
  const [down, removed] = [cutOff(), cutOff()];
  down.nodes[1]!.unreachable('0', 0);
  removed.nodes[1]!.keep(new Set());
  assert.equal([down.out, removed.out], [[], []]);
});

function tolerant(...secs: number[]): Cluster {
  return Object.assign(new Cluster(...secs), { toleranceSecs: 1e6 }).round();
}

test('while syncs work, only a clock that is over ten minutes off is out', () => {
  assert.equal(tolerant(0, 0, 590).out, []);
  assert.equal(tolerant(0, 0, 0, 610, 610).out, [3, 4]);
  assert.equal(tolerant(0, 0).set(1, 590).round().out, []);
  assert.equal(tolerant(0, 0).set(1, 3600).round().out, [1]);
  assert.equal(tolerant(0, 0, 0).set(1, 3600).set(2, -3600).round().out, [1, 2]);
});

test('a node holds back its clients from the jump on, and stops once a peer has answered', () => {
  const cluster = tolerant(0, 0).set(1, 3600);
  assert.equal(cluster.actions, [undefined, 'hold']);
  assert.ok(cluster.nodes[1]!.takeProbe(cluster.now(1)));
  assert.not(cluster.nodes[1]!.takeProbe(cluster.now(1)), 'one at a time');
  cluster.sync(1, 0);
  assert.equal(cluster.actions, [undefined, 'stop']);
});

test('two nodes whose clocks both jump never both stop', () => {
  const together = tolerant(0, 0).set(0, 3600).set(1, 3600);
  assert.equal(together.actions, ['hold', 'hold']);
  assert.equal(together.round().actions, [undefined, undefined]);
  const apart = tolerant(0, 0);
  apart.ownClocks.set(1, 'doubted');
  apart.set(1, 3600).round().set(0, -3600).ownClocks.set(0, 'doubted');
  assert.equal(apart.actions, ['serve', 'stop']);
  apart.sync(0, 1);
  assert.equal(apart.actions, ['serve', 'serve']);
});

test('a node with a wrong clock serves while no peer is ready and reachable', () => {
  const cluster = tolerant(0, 0, 3600);
  cluster.unready.add(0);
  assert.equal(cluster.round().out, [2]);
  cluster.unready.add(1);
  assert.equal(cluster.round().actions, [undefined, undefined, 'serve']);
  cluster.unready.clear();
  cluster.round();
  for (const peer of '01') cluster.nodes[2]!.unreachable(peer, cluster.now(2).monoMs);
  assert.equal(cluster.pass(4000).out, [2], 'one failed call proves nothing');
  assert.equal(cluster.pass(1000).out, []);
});

test('a node that cannot call its peer stays out while that peer keeps calling', () => {
  const cluster = tolerant(0, 0).set(1, 3600);
  const fail = () => cluster.nodes[1]!.unreachable('0', cluster.now(1).monoMs);
  fail();
  cluster.round([0]);
  fail();
  assert.equal(cluster.pass(59_000).out, [1]);
  assert.equal(cluster.pass(1000).out, []);
});

test('a peer that dies right after its own call is given up after five seconds', () => {
  const cluster = tolerant(0, 0).round([0]).set(1, 3600);
  cluster.nodes[1]!.takeProbe(cluster.now(1));
  assert.equal(cluster.pass(5000).actions, [undefined, 'serve']);
  assert.equal(cluster.pass(3_600_000).actions, [undefined, undefined]);
});

test('a stored jump outlasts a restart of both nodes, until an operator confirms the time', () => {
  const cluster = tolerant(0, 3600);
  assert.equal(cluster.out, []);
  cluster.ownClocks.set(1, 'doubted');
  assert.equal(cluster.round().out, [1]);
  cluster.ownClocks.set(1, 'confirmed');
  assert.equal(cluster.out, []);
});

test('after any jumps and restarts, some node is ready, and so is a majority that agrees', async () => {
  const change = fc.tuple(fc.nat(4), fc.constantFrom(0, 0, 20, 45, -100, 360, 9e5), fc.boolean());
  const property = fc.property(
    fc.integer({ min: 2, max: 5 }),
    fc.array(change),
    (size, changes) => {
      const cluster = new Cluster(...new Array<number>(size).fill(0)).round();
      for (const [node, secs, isRestart] of changes) {
        cluster.set(node % size, secs);
        if (isRestart) cluster.restart(node % size);
        const { out } = cluster.round();
        assert.ok(out.length < size);
        for (const each of out) {
          assert.ok(
            2 * cluster.secs.filter((other) => other === cluster.secs[each]).length <= size,
          );
        }
      }
    },
  );
  await fc.assert(property, { seed: 1, numRuns: 500 });
});

test('a peer is skewed for an hour after its clock was found over ten minutes off', () => {
  const clocks = new PeerHealth();
  const at = (ms: number) => ({ wallMs: ms, monoMs: ms });
  clocks.observe('near', 600_000, at(0));
  clocks.observe('far', -600_001, at(0));
  assert.equal(clocks.skewedPeers(at(3_599_999)), ['far']);
  assert.equal(clocks.skewedPeers(at(3_600_000)), []);
});

test('a node without its signer relies on a peer only while that keeps saying it is ready', () => {
  const cluster = new Cluster(0, 0).round();
  const clocks = cluster.nodes[0]!;
  const canPeerIssue = () => clocks.canPeerIssue(cluster.now(0).monoMs);
  clocks.noteSigner(false, cluster.now(0).monoMs);
  assert.not.ok(canPeerIssue());
  cluster.round();
  assert.ok(canPeerIssue());
  assert.equal(clocks.takeProbe(cluster.now(0)), {
    kind: 'probe-peers',
    hasStopped: false,
  });
  cluster.pass(5000);
  assert.not.ok(canPeerIssue());
  clocks.noteSigner(true, cluster.now(0).monoMs);
  assert.is(clocks.takeProbe(cluster.now(0)), undefined);
});

test('nodes that lose their signers never all rely on each other', async () => {
  const node = fc.nat(2);
  const step = fc.tuple(fc.constantFrom('lose', 'regain', 'sync'), node, node);
  const holds = fc.property(fc.array(step, { size: 'medium' }), (steps) => {
    const cluster = new Cluster(0, 0, 0).round();
    for (const [action, at, to] of steps) {
      const { monoMs } = cluster.pass(10).now(at);
      if (action === 'lose') cluster.unready.add(at);
      else if (action === 'regain') cluster.unready.delete(at);
      else if (at !== to) cluster.sync(at, to);
      cluster.nodes[at]!.noteSigner(!cluster.unready.has(at), monoMs);
      assert.not.ok(cluster.nodes.every((clocks) => clocks.canPeerIssue(monoMs)));
    }
  });
  await fc.assert(holds, { seed: 1 });
});

test.run();
