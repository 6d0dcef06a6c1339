// Tests of deploy/: generated files are up to date and use only existing metrics, and the node
// configurations are valid.

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../core/testing/skip.ts';
import { MIGRATION_MS } from '../../io/store/sql/session.ts';
import { ownUrl } from '../../server/config/peer-address.ts';
import { ALL_METRICS } from '../../server/metrics.ts';
import { readConfig } from '../../server/testing/config.ts';
import { ALERTS } from './alerts.ts';
import { generatedFiles } from './files.ts';

const read = (name: string): string => {
  return readFileSync(new URL(`../../../deploy/${name}`, import.meta.url), 'utf8');
};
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

test('generated files are up to date; npm run generate rewrites them', () => {
  for (const [file, content] of generatedFiles()) {
    assert.fixture(readFileSync(file, 'utf8'), content, file.pathname);
  }
});

test('alerts and panels query metrics and labels that exist, and every metric has a panel', () => {
  assert.equal(unknownIn('akamu_gossip_leases{peer="x"} + akamu_none'), [
    'akamu_gossip_leases peer',
    'akamu_none',
  ]);
  for (const { alert, expr } of ALERTS) assert.equal(unknownIn(expr), [], alert);
  const { panels } = JSON.parse(read('dashboard.json')) as {
    readonly panels: readonly { readonly targets?: readonly { readonly expr: string }[] }[];
  };
  const queries = panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr));
  for (const expr of queries) assert.equal(unknownIn(expr), [], expr);
  for (const name of Object.keys(ALL_METRICS))
    assert.ok(
      queries.some((expr) => expr.includes(name)),
      name,
    );
});

const RULES = 'the alert rules fire and clear as deploy/alerts.test.yaml expects';
if (spawnSync('promtool', ['--version']).status !== 0) {
  skip(test, RULES, 'promtool is not installed; Debian has it in the package prometheus');
} else {
  test(RULES, () => {
    const file = fileURLToPath(new URL('../../../deploy/alerts.test.yaml', import.meta.url));
    const run = spawnSync('promtool', ['test', 'rules', file], { encoding: 'utf8' });
    assert.is(run.status, 0, run.stdout + run.stderr);
  });
}

test('the container configurations are valid', () => {
  const [, embedded = ''] = /akamu\.toml: \|\n((?: {4}.*\n)+)/.exec(read('kubernetes.yaml')) ?? [];
  for (const text of [read('akamu.toml'), embedded.replace(/^ {4}/gm, '')]) {
    const result = readConfig(text, 'akamu.toml');
    assert.ok(result.ok, JSON.stringify(result));
    const { config } = result;
    const hosts = text.includes('akamu-0')
      ? ['akamu-0', 'akamu-1', 'akamu-2']
      : ['node1', 'node2', 'node3'];
    const advertised = hosts.map((host) => ownUrl(config, host));
    assert.equal(advertised, config.gossip?.peers, 'each advertises the name that the others use');
  }
});

test('a pod waits before it stops, and then has as long as the systemd service', () => {
  const seconds = (name: string, pattern: RegExp) => Number(pattern.exec(read(name))?.[1]);
  const wait = seconds('kubernetes.yaml', /preStop:\s+exec:\s+command: \[sleep, "(\d+)"/);
  assert.ok(
    seconds('kubernetes.yaml', /GracePeriodSeconds: (\d+)/) >=
      wait + seconds('akamu.service', /TimeoutStopSec=(\d+)/),
  );
});

test('a starting pod has time for the longest migration', () => {
  const [, probe = ''] = /startupProbe:\n((?: {12}.*\n)+)/.exec(read('kubernetes.yaml')) ?? [];
  const periodSecs = Number(/periodSeconds: (\d+)/.exec(probe)?.[1]);
  const attempts = Number(/failureThreshold: (\d+)/.exec(probe)?.[1]);
  assert.ok(periodSecs * attempts * 1000 > MIGRATION_MS);
});

test.run();
