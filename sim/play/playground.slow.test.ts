import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { BUGS } from '../bugs.ts';
import { TRACERS } from '../features.ts';
import { SECOND } from '../lib/clock.ts';
import { Draws, stream } from '../lib/prng.ts';
import type { Options } from '../plan/options.ts';
import type { Plan } from '../plan/plan.ts';
import type { Setup } from '../run.ts';
import { judge } from '../scenario/run.ts';
import { readScenario } from '../scenario/scenario.ts';
import { formatLine } from '../trace/line.ts';
import { workloadOf } from '../workloads.ts';
import { type ControlName, isEnabled, skewUs, startedMachines, use } from './controls.ts';
import { renderInspector } from './inspector.ts';
import { type Link, readLink, writeLink } from './link.ts';
import * as panels from './panels.ts';
import { playgroundPlan } from './plan.ts';
import { type Outcome, Playground } from './playground.ts';
import {
  CENTER,
  certificatesOf,
  controlPoint,
  type Point,
  renderNodes,
  renderWires,
  statusOf,
} from './stage.ts';

const ACME: Setup = workloadOf({});
const MONKEY = stream('playground.test');

function start(overrides: Partial<Options> = {}, seed = 1, setup = ACME): Playground {
  return new Playground(playgroundPlan(seed, { nodes: 3, joins: 1, ...overrides }) as Plan, setup);
}

/** Completes a pending replay in small slices, as the page does, and lets time pass. */
function wait(play: Playground, secs: number): void {
  while (play.isReplaying) play.advance(0, 100);
  play.advance(secs * SECOND);
}

function finish(play: Playground): Outcome {
  play.finish();
  wait(play, 0);
  return play.outcome!;
}

/** Each node's certificate numbers; a revoked one is negative. */
function holdings(play: Playground): number[][] {
  return startedMachines(play).map((machine) => {
    return certificatesOf(play, machine).map((one) => (one.isRevoked ? -one.number : one.number));
  });
}

function replay({ scenario, result }: Outcome, setup = ACME): void {
  const judged = judge(readScenario(scenario, 'playground.toml'), setup);
  assert.is(judged.problem, undefined);
  assert.is(judged.result.traceHash, result.traceHash);
}

test('the count of checkers omits those that have judged nothing', () => {
  const view = { play: start(), selected: 0, isPaused: false };
  const { judged } = view.play.run.recorder;
  assert.not.ok(judged.has('crl'));
  assert.match(panels.renderChecks(view), `✓ ${judged.size} checkers`);
});

test('a cut link curves around the clients only if they are in its way', () => {
  const middleOf = (from: Point, to: Point): Point => {
    const [x, y] = controlPoint(from, to);
    return [(from[0] + 2 * x + to[0]) / 4, (from[1] + 2 * y + to[1]) / 4];
  };
  const [x, y] = CENTER;
  assert.equal(middleOf([10, y], [90, y]), [x, y + 15]);
  assert.equal(middleOf([10, y - 5], [90, y - 5]), [x, y - 15]);
  assert.equal(middleOf([10, y - 30], [90, y - 30]), [x, y - 30]);
});

test('both sides of a partition issue, and merge when it heals', () => {
  const play = start({ nodes: 4 });
  wait(play, 5);
  use(play, 'partition', 0);
  use(play, 'order', 0);
  wait(play, 40);
  use(play, 'order', 3);
  wait(play, 40);
  assert.equal(holdings(play), [[1], [1], [2], [2]]);
  assert.is(statusOf(play, play.run.world.nodes[0]!)[1], 'behind');
  use(play, 'revoke', 2, [...play.activity.certificates.keys()][1]);
  use(play, 'heal', 0);
  use(play, 'add', 0);
  assert.is(startedMachines(play).length, 4, 'controls do nothing during a replay');
  wait(play, 0);
  use(play, 'add', 0);
  wait(play, 40);
  assert.equal(holdings(play), Array(5).fill([1, -2]));
  assert.not(isEnabled(play, 'add', 0));
  const outcome = finish(play);
  assert.is(outcome.result.verdict, 'pass');
  replay(outcome);
});

test('the log shows a revocation on each side of a partition, and not its replication', () => {
  const play = start({ nodes: 4 });
  wait(play, 5);
  use(play, 'order', 0);
  wait(play, 40);
  use(play, 'partition', 0);
  const [serial] = play.activity.certificates.keys();
  for (const node of [0, 3]) {
    use(play, 'revoke', node, serial);
    wait(play, 20);
  }
  use(play, 'heal', 0);
  wait(play, 40);
  assert.equal(
    play.activity.log.map(({ text }) => text).filter((text) => text.includes('revoked')),
    ['n3 revoked certificate 1', 'n0 revoked certificate 1'],
  );
});

test('a crashed node stays down until it is restarted, and a clock can be skewed and reset', () => {
  const play = start();
  const machine = () => play.run.world.nodes[1]!;
  wait(play, 3);
  use(play, 'crash', 1);
  use(play, 'skew', 1, '-1');
  wait(play, 30);
  assert.not(machine().isUp || isEnabled(play, 'order', 1));
  assert.is(skewUs(play, machine()), -3600 * SECOND);
  use(play, 'reset-clock', 1);
  use(play, 'restart', 1);
  wait(play, 0);
  assert.ok(machine().isUp);
  assert.is(skewUs(play, machine()), 0);
});

test('whatever the user does, the scenario replays the events that were watched', () => {
  const names: ControlName[] = ['order', 'partition', 'isolate', 'heal', 'crash', 'restart'];
  names.push('restart', 'skew', 'reset-clock', 'add');
  // Latencies of a few microseconds make ties in the queue common. The limits must apply too.
  const crowded = { delayUs: 2, diskUs: 2, readUs: 1, pushDelayMs: 1, firstBackOffMs: 50 };
  const busy = { flowsPerHour: 200, crashesPerHour: 100, partitionsPerHour: 200, lossPpm: 20_000 };
  for (const [seed, overrides] of [crowded, busy].entries()) {
    // The duration in a fault's line is rewritten when the user ends the fault.
    const sinkInto = (lines: string[]): Setup => ({
      ...ACME,
      traceSink: (seen, index) => {
        // Only the first run to reach an event counts, because later ones are replays.
        lines[index] ??=
          seen.kind === 'fault' ? `fault ${seen.atUs}` : formatLine(seen, index, TRACERS);
      },
    });
    const watched: string[] = [];
    const play = start(overrides, seed, sinkInto(watched));
    const draws = new Draws(seed).sequence(MONKEY, 0);
    for (let count = 0; count < 40; count++) {
      if (draws.below(3) === 0) wait(play, 1);
      for (let steps = draws.below(4); steps > 0; steps--) play.step();
      use(play, draws.pick(names), draws.pick(startedMachines(play)).index, '1');
      wait(play, 0);
    }
    const live = [...watched];
    const replayed: string[] = [];
    replay(finish(play), sinkInto(replayed));
    assert.ok(live.length > 500, `${live.length} events`);
    assert.equal(replayed.slice(0, live.length), live);
  }
});

test('a wiped or restored node loses a certificate, and gets it back from its peers', () => {
  const play = start();
  assert.not(isEnabled(play, 'restore', 2));
  wait(play, 10);
  use(play, 'order', 0);
  wait(play, 19);
  assert.equal(holdings(play), [[1], [1], [1]]);
  use(play, 'wipe', 1);
  use(play, 'restore', 2);
  wait(play, 0);
  assert.equal(holdings(play), [[1], [], []]);
  wait(play, 30);
  assert.equal(holdings(play), [[1], [1], [1]]);
  const outcome = finish(play);
  assert.is(outcome.result.verdict, 'pass');
  replay(outcome);
});

/** What the hint of each bug tells the user to do, once there is a certificate. */
const EXPOSING: { readonly [bug: string]: readonly (readonly [ControlName, node: number])[] } = {
  'lost-revocation': [['revoke', 0]],
  'lossy-restart': [
    ['crash', 1],
    ['restart', 1],
  ],
  'skipped-merge': [
    ['partition', 0],
    ['revoke', 0],
    ['revoke', 4],
    ['heal', 0],
  ],
};

for (const bug of BUGS.keys()) {
  test(`following the hint exposes ${bug}, and the link and the scenario replay that`, () => {
    const page = playgroundPlan(1) as Plan;
    const play = new Playground({ ...page, bug });
    wait(play, 2);
    use(play, 'order', 0);
    wait(play, 20);
    for (const [name, node] of EXPOSING[bug]!) {
      assert.equal(play.run.recorder.violations, [], `before ${name}`);
      use(play, name, node, [...play.activity.certificates.keys()][0]);
      wait(play, 4);
    }
    wait(play, 60);
    const link = readLink(writeLink(play), page) as Link;
    const linked = new Playground(link.plan);
    linked.advance(link.nowUs);
    assert.ok(linked.isOver);
    assert.is(linked.run.recorder.hash.hex(), play.run.recorder.hash.hex());
    const outcome = finish(play);
    assert.is(outcome.result.verdict, 'safety');
    const { request, symptom } = outcome.failures[0]!;
    assert.match(request!.text, bug === 'lossy-restart' ? /\/finalize$/ : /^command revoke /);
    if (bug === 'lost-revocation')
      assert.match(symptom, 'a certificate as valid, although it is revoked');
    replay(outcome, workloadOf(readScenario(outcome.scenario, 'playground.toml').plan));
  });
}

test('the hint follows the state of the clocks, the nodes and the certificates', () => {
  const play = start();
  const hintAfter = (name: ControlName, node: number, secs: number, argument = ''): string => {
    use(play, name, node, argument);
    wait(play, secs);
    return panels.renderHint({ play, selected: 0, isPaused: false });
  };
  wait(play, 2);
  assert.match(hintAfter('skew', 2, 1, '1'), 'watch it spread', 'an hour must be tolerated');
  assert.match(hintAfter('order', 0, 1), 'The client registers');
  assert.match(hintAfter('wipe', 0, 1), 'n0 is down');
  assert.match(panels.renderLog({ play, selected: 0, isPaused: false }), 'n0 stopped (disk wipe)');
  assert.match(hintAfter('skew', 2, 30, '240'), 'reject gossip');
  assert.equal(holdings(play), [[1], [1], []]);
  assert.match(hintAfter('reset-clock', 2, 0), 'certificates differ');
  assert.match(hintAfter('reset-clock', 2, 90), 'Every node has the same certificates');
  assert.match(hintAfter('crash', 0, 3), 'The other nodes carry on');
  hintAfter('crash', 1, 3);
  assert.match(hintAfter('crash', 2, 3), 'Every node is down');
});

test('the hint shows no order in progress once its client has given up', () => {
  const play = start();
  wait(play, 2);
  use(play, 'order', 0);
  wait(play, 1);
  use(play, 'crash', 0);
  wait(play, 600);
  use(play, 'restart', 0);
  wait(play, 1);
  const view = { play, selected: 0, isPaused: false };
  assert.match(panels.renderLog(view), 'An order failed');
  assert.match(panels.renderHint(view), '<b>Order a certificate</b>');
});

test('a link that is damaged, names an unknown bug or has other options is rejected', () => {
  const { plan } = start();
  const read = (other: Plan) => String(readLink(writeLink({ plan: other, nowUs: 0 }), plan));
  assert.match(String(readLink('#top', plan)), 'damaged');
  assert.match(read({ ...plan, bug: 'none' }), 'bug must be one of lost-revocation');
  assert.match(read(start({ nodes: 4 }).plan), 'other options');
});

test('the user can continue after a verdict, until the time limit', () => {
  const play = start({ safetySecs: 8 });
  wait(play, 2);
  const first = finish(play);
  use(play, 'order', 2);
  wait(play, 100);
  assert.ok(play.isOver && !isEnabled(play, 'order', 0));
  const second = finish(play);
  assert.is.not(second.result.traceHash, first.result.traceHash);
  assert.match(second.scenario, 'safetySecs = 8');
  replay(second);
});

test('a violation is shown as text, and the scenario expects it', () => {
  const finding = {
    invariant: 'nothing acknowledged is lost' as const,
    nodes: [1],
    explanation: ['<b>it did</b>'],
  };
  const setup: Setup = {
    ...ACME,
    maxViolations: 1,
    checkers: [() => ({ name: 'strict', watches: ['crash'], observe: () => finding })],
  };
  const play = start({}, 1, setup);
  const view = { play, selected: 0, isPaused: false };
  assert.match(panels.renderChecks(view), 'no violations');
  use(play, 'crash', 0);
  wait(play, 5);
  assert.match(panels.renderChecks(view), 'Violated: nothing acknowledged is lost');
  assert.match(panels.renderHint(view), 'The run has failed. Clients of n1 would');
  const marked = play.run.world.nodes.filter((node) => statusOf(play, node)[0] === 'faulty');
  assert.equal(
    marked.map(({ index }) => index),
    [1],
  );
  const outcome = finish(play);
  assert.match(panels.renderOutcome(outcome, 'sim'), '&lt;b&gt;it did');
  assert.match(outcome.scenario, 'violates = "nothing acknowledged is lost"');
  replay(outcome, setup);
});

test('the views show messages, cut links, certificates, leases and the version vector', () => {
  const play = start();
  const view = { play, selected: 1, isPaused: true };
  const layout = new Map([0, 1, 2].map((index) => [index, [10 * index, 10] as const]));
  wait(play, 5);
  use(play, 'order', 1);
  assert.match(renderWires(view, layout), 'flight client');
  play.step();
  assert.match(panels.renderLatest(view), /^\w\d → \w\d: .* arrived$/);
  wait(play, 30);
  use(play, 'isolate', 1);
  assert.is(renderWires(view, layout).match(/link cut/g)?.length, 2);
  assert.match(panels.renderActions(view), 'Heal network');
  assert.match(renderNodes(view, layout), 'Node n2, up to date, 1 certificate');
  assert.match(panels.renderLog(view), 'n1 issued certificate 1 for app1.example');
  const inspector = renderInspector(view);
  assert.match(inspector, 'Revoke certificate 1');
  assert.match(inspector, '<td>order app1.example</td><td>n1</td>');
  assert.match(inspector, /<td>n2\.[^<]+<\/td><td>[1-9]\d*<\/td><td>0<\/td>/);
});

test.run();
