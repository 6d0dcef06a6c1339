import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../core/modules.ts';
import { SECOND } from '../lib/clock.ts';
import { planOf } from '../options/resolve.ts';
import { OPTION_NAMES } from '../options/table.ts';
import { planFaults } from '../plan/faults.ts';
import type { Decision } from '../plan/plan.ts';
import { Disk } from '../world/disk.ts';
import { roughDuration } from './time-axis.ts';
import { Timeline } from './timeline.ts';

const DISK = new Disk(SCHEMA);
const IN_SYNC = { atUs: [0], count: [0] };

function started(nodes: number): Timeline {
  const timeline = new Timeline(nodes);
  for (let node = 0; node < nodes; node++) start(timeline, node, 0);
  return timeline;
}

function start(timeline: Timeline, node: number, atUs: number): void {
  timeline.observe({ kind: 'start', atUs, node, boot: 1, id: `n${node}`, disk: DISK });
}

function inject(timeline: Timeline, decision: Decision): void {
  timeline.observe({ kind: 'fault', atUs: decision.atUs, decision, isOver: false });
}

test('each fault is drawn on its lane at its time, and counted unless it had no effect', () => {
  const timeline = started(2);
  const crash = { kind: 'crash', node: 0, boundary: 0, downUs: SECOND } as const;
  inject(timeline, { ...crash, atUs: 10 * SECOND });
  timeline.observe({ kind: 'crash', atUs: 10 * SECOND, node: 0, point: { at: 'idle' }, lost: [] });
  inject(timeline, { ...crash, atUs: 11 * SECOND });
  start(timeline, 0, 13 * SECOND);
  const cut = { from: [0], to: [1], bothWays: true, forUs: 99 * SECOND };
  inject(timeline, { kind: 'partition', atUs: 60 * SECOND, ...cut });
  const divergence = { atUs: [0, 60 * SECOND, 63 * SECOND], count: [0, 1, 8] };
  assert.equal(timeline.lines(68 * SECOND, divergence, { nodes: [1], atUs: 65 * SECOND }), [
    'Faults    |0s                               |34s                          1m8s|',
    '  n0      ..........X__...............................................========|',
    '  n1      .................................................................!..|',
    '  network ............................................................P=======|',
    'Diverged  ............................................................▁▁▁█████|8',
    '          records that differ between nodes (peak: 8)',
    'Legend    X 1 crash  P 1 partition',
    '          = cut off  _ down  ! failure',
  ]);
});

test('seconds of outage and recovery stay visible after a day of faults', () => {
  const timeline = started(2);
  const dayUs = 86_400 * SECOND;
  const cut = { from: [0], to: [1], bothWays: true, forUs: dayUs };
  timeline.observe({ kind: 'phase', atUs: dayUs, phase: 'outage' });
  inject(timeline, { kind: 'partition', atUs: dayUs, ...cut });
  timeline.observe({ kind: 'phase', atUs: dayUs + 10 * SECOND, phase: 'liveness' });
  const atUs = [0, ...[5, 12, 14].map((secs) => dayUs + secs * SECOND)];
  const lines = timeline.lines(dayUs + 22 * SECOND, { atUs, count: [0, 900, 1, 0] });
  assert.equal(
    [lines[0], lines[3], lines[4]],
    [
      'Faults    |0s                   |12h                1d|outage 10s|recovery 12s|',
      '  network ............................................|P=========|............|',
      'Diverged  ............................................|.....█████|██▁▁........|0',
    ],
  );
});

test('a node that has not joined yet is not drawn as down', () => {
  const timeline = new Timeline(2, (node) => node === 1);
  start(timeline, 0, 0);
  inject(timeline, { kind: 'join', atUs: 5 * SECOND, node: 1 });
  start(timeline, 1, 5 * SECOND);
  const lines = timeline.lines(68 * SECOND, IN_SYNC);
  assert.match(lines[2]!, /^ {2}n1 +-{5}J\.{62}\|$/);
  assert.equal(lines.slice(-2), ['Legend    J 1 join', '          - not joined']);
});

test('the legend has only the symbols that are drawn', () => {
  assert.not.match(started(1).lines(SECOND, IN_SYNC).join('\n'), 'Legend');
  const failure = { nodes: [0], atUs: 0 };
  assert.is(started(1).lines(SECOND, IN_SYNC, failure).at(-1), 'Legend    ! failure');
});

test('thousands of faults on 32 nodes over nine days fit, and a rare one stays visible', () => {
  const safetySecs = 9 * 86_400;
  const rates = OPTION_NAMES.filter((name) => name.endsWith('PerHour')).map((name) => [name, 0]);
  const common = { crashesPerHour: 1, partitionsPerHour: 5, linkFaultsPerHour: 5 };
  const options = { ...Object.fromEntries(rates), ...common, nodes: 32, safetySecs };
  const { decisions } = planOf(1, options, [planFaults]);
  assert.ok(decisions.length > 2000);
  const timeline = started(32);
  inject(timeline, { kind: 'empty', atUs: 0, node: 31, downUs: SECOND });
  for (const decision of decisions) inject(timeline, decision);
  const lines = timeline.lines(safetySecs * SECOND, IN_SYNC);
  assert.ok(lines.length <= 22 && lines.every((line) => line.length <= 80), lines.join('\n'));
  assert.match(lines[0]!, /\|4d12h +9d\|$/);
  assert.match(lines.join('\n'), /^ {2}n\d\d-n31 EX/m);
});

test('durations are shortened to a readable precision', () => {
  const us = [0, 300, 1500, 500_000, 7_550_000, 12_900_000, 150_000_000, 90_061_000_000];
  assert.equal(us.map(roughDuration), [
    '0s',
    '300us',
    '1ms',
    '500ms',
    '7.5s',
    '12s',
    '2m30s',
    '1d1h',
  ]);
});

test.run();
