// How the monitor turns the results of checks into findings, log lines and a metric.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createMetrics } from '../../io/metrics.ts';
import { assertRunsAgain } from '../../io/testing/budget.ts';
import { textLog } from '../../io/testing/logs.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { checkContext } from '../testing/checks.ts';
import { type Check, check, type FindingType } from './check.ts';
import { HealthMonitor } from './monitor.ts';

allowWarnings('X is broken');

const FOUND = [{ code: 'x', message: 'X is broken', fix: 'run', command: 'repair x' }];

function fixture(type: Partial<FindingType> = {}, more: Partial<Check> = {}) {
  const lines: string[] = [];
  const state = { monoMs: 0, run: (() => FOUND) as Check['run'] };
  const finds = { x: { severity: 'error', scope: 'node', doc: '', ...type } } as const;
  const monitor = new HealthMonitor({
    checks: [{ finds, run: (...args) => state.run(...args), ...more }],
    context: () => checkContext({ nowMs: state.monoMs }),
    log: textLog((line) => lines.push(line)),
    monoMs: () => state.monoMs,
  });
  const codesAfter = async (run: Check['run']) => {
    state.run = run;
    await monitor.refresh();
    return monitor.findings.map(({ code }) => code);
  };
  return { lines, state, monitor, codesAfter };
}

test('a finding is logged when it begins and ends, and counted while it lasts', async () => {
  const { lines, monitor, codesAfter } = fixture();
  const metrics = createMetrics();
  for (const findings of [FOUND, FOUND, [], []]) {
    await codesAfter(() => findings);
    monitor.measure(metrics);
    assert.match(metrics.render(), `akamu_findings{code="x",severity="error"} ${findings.length}`);
  }
  assert.is(lines.length, 2);
  assert.match(lines[0]!, /ERROR health: X is broken code="x" fix="run: repair x"/);
  assert.match(lines[1]!, /INFO health: resolved code="x"/);
});

test('what a restart can cause is shown at once, but logged only if it lasts', async () => {
  const { lines, state, codesAfter } = fixture({ canBeTransient: true });
  assert.equal(await codesAfter(() => FOUND), ['x']);
  assert.equal(lines, []);
  state.monoMs = 30_000;
  await codesAfter(() => 'unknown');
  assert.equal(lines, [], 'time alone does not confirm it');
  await codesAfter(() => FOUND);
  assert.is(lines.length, 1);
});

test('a check that fails or cannot tell resolves nothing', async () => {
  const { monitor, codesAfter } = fixture();
  await codesAfter(() => FOUND);
  assert.equal(await codesAfter(() => 'unknown'), ['x']);
  assert.is(monitor.checkedMs('x'), undefined);
  assert.equal(await codesAfter(() => Promise.reject(new Error('no luck'))), ['x', 'check-failed']);
  assert.equal(await codesAfter(() => []), []);
});

test('a costly check pauses after a slow run', async () => {
  const { state, codesAfter } = fixture({}, { isCostly: true });
  await codesAfter(() => {
    state.monoMs += 2_000;
    return FOUND;
  });
  assert.equal(await codesAfter(() => []), ['x']);
  state.monoMs += 200_000;
  assert.equal(await codesAfter(() => []), []);
});

test('a check that has waited for another server soon runs again', async () => {
  const { state, codesAfter } = fixture({}, { isCostly: true, isRemote: true });
  await codesAfter(() => {
    state.monoMs += 4_000;
    return FOUND;
  });
  assert.equal(await codesAfter(() => []), ['x']);
  state.monoMs += 20_000;
  assert.equal(await codesAfter(() => []), []);
});

test('the result of a paused check keeps its date', async () => {
  const { state, monitor, codesAfter } = fixture({}, { isCostly: true });
  state.monoMs = 1_000;
  await codesAfter(() => {
    state.monoMs += 2_000;
    return FOUND;
  });
  await codesAfter(() => FOUND);
  assert.equal([monitor.findings[0]!.asOfMs, monitor.coverage.asOfMs], [1_000, 1_000]);
  state.monoMs = 200_000;
  assert.is(monitor.coverage.asOfMs, 1_000, 'the end of the pause must not make it current');
  await codesAfter(() => FOUND);
  assert.is(monitor.findings[0]!.asOfMs, 200_000);
  assert.equal(monitor.coverage, { asOfMs: undefined, unfinished: 0 });
});

test('a check that is still running does not count as passed', async () => {
  const { state, monitor } = fixture();
  for (const coverage of [
    { asOfMs: undefined, unfinished: 1 },
    { asOfMs: 0, unfinished: 0 },
  ]) {
    state.run = async () => [];
    const refreshed = monitor.refresh();
    assert.equal(monitor.coverage, coverage);
    await refreshed;
    state.monoMs += 30_000;
  }
});

test('a check has an outcome only while the node is in the state that it needs', () => {
  const contexts = [
    checkContext({ node: 'stopped' }),
    checkContext({ node: {}, engine: { unreadyReason: 'syncing' } }),
    checkContext({ node: {} }),
  ];
  const outcomes = ({ run }: Check) => contexts.map((context) => run(context, []));
  const passing = { finds: {}, run: () => [] };
  assert.equal(outcomes(check(passing)), [[], [], []]);
  assert.equal(outcomes(check({ ...passing, needs: 'running' })), ['unknown', [], []]);
  assert.equal(outcomes(check({ ...passing, needs: 'ready' })), ['unknown', 'unknown', []]);
});

test('after any failures, a check runs again, and only once at a time', () =>
  assertRunsAgain((hold) => {
    const { monitor, state } = fixture();
    state.run = () => hold().then(() => FOUND);
    return () => monitor.refresh();
  }));

test.run();
