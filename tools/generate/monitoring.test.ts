// Tests of the alert rules and the dashboard. .ci/stages/monitoring runs both against real nodes.

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { findingTypes } from '../../server/health/monitor.ts';
import { ALL_METRICS } from '../../server/metrics.ts';
import { createChecks } from '../../server/serve/health.ts';
import { ALERTS } from './alerts.ts';
import { dashboardJson } from './dashboard.ts';

interface Panel {
  readonly type: string;
  readonly title: string;
  readonly collapsed?: boolean;
  readonly panels?: readonly Panel[];
  readonly targets?: readonly { readonly expr: string; readonly instant?: boolean }[];
}
type Samples = Readonly<Record<string, number>>;

const RULE_TESTS = fileURLToPath(new URL('../../deploy/alerts.test.yaml', import.meta.url));
const PANELS: readonly Panel[] = JSON.parse(dashboardJson()).panels;
const HAS_PROMTOOL = spawnSync('promtool', ['--version']).status === 0;
/** What Prometheus adds to each series. */
const OF_ALL = ['job', 'instance', 'le'];

/** Metrics and labels in an expression that are not in the table. */
function unknownIn(expr: string): readonly string[] {
  return [...expr.matchAll(/\b(akamu_\w+|process_\w+)(?:\{([^}]*)\})?/g)].flatMap((match) => {
    const name = match[1]!.replace(/_(?:bucket|sum|count)$/, '');
    if (ALL_METRICS[name] === undefined) return [name];
    const known = [...OF_ALL, ...Object.keys(ALL_METRICS[name].labels)];
    const labels = [...(match[2] ?? '').matchAll(/(\w+)(?:=~|!~|!=|=)"/g)].map(
      ([, label]) => label!,
    );
    return labels.filter((label) => !known.includes(label)).map((label) => `${name} ${label}`);
  });
}

function testWithPromtool(title: string, file: () => string): void {
  if (!HAS_PROMTOOL) {
    skip(test, title, 'promtool is not installed; Debian has it in the package prometheus');
    return;
  }
  test(title, () => {
    const run = spawnSync('promtool', ['test', 'rules', file()], { encoding: 'utf8' });
    assert.is(run.status, 0, run.stdout + run.stderr);
  });
}

/** A test for promtool: given these series, the panels with these titles have these results. */
function panelTest(input: Samples, results: Readonly<Record<string, Samples>>): object {
  return {
    interval: '1m',
    input_series: Object.entries(input).map(([series, value]) => ({
      series: series.replace('{', '{job="akamu",'),
      values: String(value),
    })),
    promql_expr_test: Object.entries(results).map(([title, samples]) => {
      const { expr } = PANELS.find((panel) => panel.title === title)!.targets![0]!;
      return {
        expr: expr.replaceAll('$instance', '.*'),
        eval_time: '1m',
        exp_samples: Object.entries(samples).map(([labels, value]) => ({ labels, value })),
      };
    }),
  };
}

test('alerts and panels query metrics and labels that exist, and every metric has a panel', () => {
  assert.equal(unknownIn('akamu_gossip_leases{peer="x"} + akamu_none'), [
    'akamu_gossip_leases peer',
    'akamu_none',
  ]);
  const queries = PANELS.flatMap((panel) => panel.panels ?? panel).flatMap(
    ({ targets }) => targets!,
  );
  for (const { expr } of [...ALERTS, ...queries]) assert.equal(unknownIn(expr), [], expr);
  for (const name of Object.keys(ALL_METRICS))
    assert.ok(
      queries.some(({ expr }) => expr.includes(name)),
      name,
    );
});

test('an alert is critical exactly if the finding for the same problem is an error', async () => {
  const types = findingTypes(await createChecks());
  for (const { alert, severity, finding } of ALERTS) {
    if (finding === undefined) continue;
    assert.is(types.get(finding)?.severity, severity === 'critical' ? 'error' : 'warning', alert);
  }
});

test('every alert has a test', () => {
  const tests = readFileSync(RULE_TESTS, 'utf8');
  for (const { alert } of ALERTS) assert.ok(tests.includes(`alertname="${alert}"`), alert);
});

testWithPromtool('the alert rules fire and clear as their tests expect', () => RULE_TESTS);

test('the dashboard opens with at most twelve panels, and only graphs show past values', () => {
  const visible = PANELS.filter(({ collapsed }) => !collapsed);
  assert.ok(visible.length <= 12);
  for (const { type, title, targets } of visible)
    assert.ok(type === 'timeseries' || targets![0]!.instant, title);
});

testWithPromtool('the overview is healthy only if every node is', () => {
  const healthy = {
    'up{instance="a"}': 1,
    'akamu_ready{instance="a"}': 1,
    'akamu_findings{instance="a",code="no-backup",severity="advice"}': 1,
    'akamu_findings{instance="a",code="ca-expired",severity="error"}': 0,
  };
  const up = { 'up{instance="b"}': 1 };
  const ready = { ...up, 'akamu_ready{instance="b"}': 1 };
  const warning = '{instance="b",code="disk-low",severity="warning"}';
  const error = '{instance="b",code="ca-revoked",severity="error"}';
  const down = '{instance="b",code="Prometheus cannot scrape this node",severity="error"}';
  const warned = { ...ready, [`akamu_findings${warning}`]: 1 };
  const cases = [
    { input: ready, state: 0, health: 0, rows: [] },
    { input: warned, state: 1, health: 1, rows: [warning] },
    {
      input: { ...warned, [`akamu_findings${error}`]: 3 },
      state: 2,
      health: 2,
      rows: [error, warning],
    },
    { input: { ...up, 'akamu_ready{instance="b"}': 0 }, state: 3, health: 2, rows: [] },
    { input: { ...ready, 'up{instance="b"}': 0 }, state: 4, health: 2, rows: [down] },
    { input: up, state: 4, health: 2, rows: [down] },
  ];
  const nodes = cases.map(({ input, state, health, rows }) => {
    const results = {
      Health: { '{}': health },
      'Node readiness and health': { '{instance="a"}': 0, '{instance="b"}': state },
      'Open findings': Object.fromEntries(rows.map((labels) => [labels, 1])),
    };
    return panelTest({ ...healthy, ...input }, results);
  });
  const noTargets = panelTest({}, { Health: { '{}': 2 }, 'Nodes ready': { '{}': 0 } });
  const file = join(tempDir(), 'overview.json');
  writeFileSync(file, JSON.stringify({ tests: [...nodes, noTargets] }));
  return file;
});

test.run();
