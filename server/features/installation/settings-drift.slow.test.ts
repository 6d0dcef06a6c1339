// Two real servers whose shared settings differ, as an operator sees them.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { ENTRY_POINT } from '../../../tools/rig/akamu-process.ts';
import { freeStablePort } from '../../../tools/rig/ports.ts';
import { until } from '../../../tools/rig/until.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { createCasIn } from '../../cli/testing/node-directory.ts';
import { clusterPage } from '../cluster/console/page.ts';

const SECRETS = ['A'.repeat(43), `${'B'.repeat(42)}A`] as const;
const METRIC =
  /^akamu_gossip_peer_setting_differs\{.*setting="server.external_account_required"\} 1$/m;

const directory = tempDir();
const ports = [await freeStablePort(), await freeStablePort()];
const urls = ports.map((port) => `http://127.0.0.1:${port}`);
const children: ChildProcess[] = [];
const logs = ['', ''];

const fileOf = (node: number): string => join(directory, `${node}.toml`);
const akamu = (node: number, ...args: string[]) => runCommand([...args, '--config', fileOf(node)]);
const unwrapped = (text: string): string => text.replace(/\s+/g, ' ');
const metricsOf = async (node: number) => (await fetch(`${urls[node]}/metrics`)).text();

function write(node: number, isRequired: boolean, secret: string): void {
  const text = `listen_addr = "127.0.0.1:0"\nbase_url = "http://localhost"\n[tls]\nenabled = false
[database]\nurl = "sqlite://${directory}/${node}.db"\n[admin]\nlisten_addr = "127.0.0.1:${ports[node]}"
[[ca]]\nkey_file = "${directory}/ca/key.pem"\ncert_file = "${directory}/ca/cert.pem"
[gossip]\nnode_name = "node${node}"\ninterval_secs = 1\npeers = ["${urls[1 - node]}"]
[server]\nexternal_account_required = ${isRequired}\n[server.eab_keys]\nfleet = "${secret}"\n`;
  writeFileSync(fileOf(node), text);
}

function untilLogged(node: number, text: string): Promise<unknown> {
  return until(
    () => logs[node]!.includes(text),
    () => logs[node]!,
  );
}

test.before(async () => {
  for (const node of [0, 1]) {
    write(node, false, SECRETS[0]);
    createCasIn(directory, fileOf(node));
    const args = [ENTRY_POINT, 'serve', '-c', fileOf(node)];
    const child = spawn(process.execPath, args, {
      cwd: directory,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    children.push(child);
    child.stderr.on('data', (chunk: Buffer) => {
      logs[node] += chunk.toString();
    });
    await untilLogged(node, 'node: listening');
  }
  for (const node of [0, 1]) await untilLogged(node, 'first-contact merge complete');
});
test.after(async () => {
  await Promise.all(children.map((child) => child.kill('SIGKILL') && once(child, 'exit')));
});

test('reload, status, console and metrics name the setting and the node until both agree', async () => {
  write(0, true, SECRETS[1]);
  const reloaded = await akamu(0, 'reload');
  assert.is(reloaded.code, 0);
  assert.match(
    unwrapped(reloaded.out),
    `warning: server.external_account_required differs between this node and ${urls[1]}`,
  );
  assert.match(reloaded.out, /^ {2}fix: use the same value/m);
  await untilLogged(1, 'shared settings differ between nodes');

  const [text, json] = [
    await akamu(1, 'cluster', 'status'),
    await akamu(1, 'cluster', 'status', '--json'),
  ];
  assert.equal([text.code, json.code], [1, 1]);
  assert.match(
    unwrapped(text.out),
    'server.eab_keys."fleet" differs between node1 (this node) and node0 The value is secret',
  );
  const findings = await akamu(1, 'status');
  for (const { out } of [text, findings])
    assert.match(unwrapped(out), 'On node1 (this node): false On node0: true');
  const status = JSON.parse(json.out);
  const nodes = [{ node: status.members[0].node, url: urls[0] }];
  const groups = (...values: readonly unknown[]) => {
    return [status.node, nodes[0]!.node].map((id, at) => ({ nodes: [id], value: values[at] }));
  };
  assert.equal(status.settingsDrift, [
    { setting: 'server.eab_keys."fleet"', nodes, compared: 'secret', groups: groups(null, null) },
    {
      setting: 'server.external_account_required',
      nodes,
      compared: 'value',
      groups: groups(['false'], ['true']),
    },
  ]);
  const page = JSON.stringify(clusterPage(status));
  assert.match(page, 'On node0: true');
  const metrics = await metricsOf(1);
  assert.match(metrics, METRIC);
  const shown = [reloaded.out, text.out, json.out, findings.out, page, metrics, ...logs].join();
  for (const secret of SECRETS) assert.not.match(shown, secret);

  // An auditor may not read the settings, and so sees the problem without the values.
  const created = await akamu(1, 'operator', 'create', 'eve', '--role', 'auditor', '--json');
  const headers = { Authorization: `Bearer ${JSON.parse(created.out).token}` };
  for (const path of ['findings', 'gossip/status']) {
    const body = await (await fetch(`${urls[1]}/admin/${path}`, { headers })).text();
    assert.match(body, 'server.external_account_required');
    assert.not.match(body, /On node0|"value":\[/);
  }

  write(1, true, SECRETS[1]);
  assert.not.match((await akamu(1, 'reload')).out, 'differs');
  await untilLogged(0, 'shared settings no longer differ');
  for (const node of [0, 1]) {
    assert.not.match(await metricsOf(node), METRIC);
    assert.equal(
      JSON.parse((await akamu(node, 'cluster', 'status', '--json')).out).settingsDrift,
      [],
    );
  }
});

test('the audit log shows and selects a node by its name', async () => {
  const { out, err } = await akamu(1, 'audit', 'list', '--node', 'node1');
  assert.match(out, /^(?:\S+ node1 .*\n)+$/, err);
});

test.run();
