// Tests of deploy/: generated files are up to date, and the configurations are valid.

import { readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MIGRATION_MS } from '../../io/store/sql/session.ts';
import { ownUrl } from '../../server/config/peer-address.ts';
import { haproxy, layoutOf } from '../../server/features/cluster/setup/balancer.ts';
import { readConfig } from '../../server/testing/config.ts';
import { generatedFiles } from './files.ts';

const read = (name: string): string => {
  return readFileSync(new URL(`../../deploy/${name}`, import.meta.url), 'utf8');
};

test('generated files are up to date; npm run generate rewrites them', () => {
  for (const [file, content] of generatedFiles()) {
    assert.fixture(readFileSync(file, 'utf8'), content, file.pathname);
  }
});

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

test('Compose builds one image, and each node must find its config file in a mounted directory', () => {
  const compose = read('compose.yaml');
  assert.equal(compose.match(/^ +build:/gm), ['    build:']);
  assert.is(compose.match(/- \.:\/etc\/akamu:ro$/gm)?.length, 3);
  assert.match(compose, 'command: ["serve", "--config", "/etc/akamu/akamu.toml"]');
});

test('HAProxy fails over for the containers as it does with `akamu cluster balancer`', () => {
  const result = readConfig(read('akamu.toml'), 'akamu.toml');
  assert.ok(result.ok);
  const generated = haproxy(layoutOf(result.config, ['node1', 'node2', 'node3']));
  const failover =
    /^ *(?:retries|option redispatch|option httpchk|use_backend|backend|server) .*/gm;
  assert.equal(read('haproxy.cfg').match(failover), generated.match(failover));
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
