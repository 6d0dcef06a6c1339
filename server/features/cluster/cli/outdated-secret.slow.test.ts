// What the commands of real nodes say about a secret from before a rekey, and that their advice works.

import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { createNode } from '../../../../tools/load/akamu.ts';
import type { AkamuProcess } from '../../../../tools/rig/akamu-process.ts';
import { openTestbed } from '../../../../tools/rig/testbed.ts';
import { until } from '../../../../tools/rig/until.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { enter, filesIn } from '../../../cli/testing/node-directory.ts';

const WRONG_ADVICE = /node remove |stop-waiting|gossip port|different CA/;
const OWN = /his node has an outdated cluster secret.*copy cluster-secret.pem/;

const testbed = await openTestbed();
const home = process.cwd();
const nodes: AkamuProcess[] = [];

test.after(async () => {
  process.chdir(home);
  await Promise.all(nodes.map((node) => node.kill()));
  testbed.close();
});

async function create(name: string, sameCa?: AkamuProcess): Promise<AkamuProcess> {
  const options = { gossip: { interval_secs: 1 }, caFrom: sameCa?.caDirectory };
  nodes.push(await createNode(testbed, name, options));
  return nodes.at(-1)!;
}

/** Repeats a command until its output matches. */
async function says(node: AkamuProcess, command: string, expected: RegExp): Promise<void> {
  let text = '';
  const matches = async () => {
    const { out, err } = await runCommand([...command.split(' '), '-c', node.configFile]);
    text = (out + err).replace(/\s+/g, ' ');
    return expected.test(text);
  };
  await until(matches, () => `${command}: ${text}`);
  assert.not.match(text, WRONG_ADVICE, `${command}: ${text}`);
}

test('an old invitation and an old snapshot are told of their secret, and how to return', async () => {
  allowWarnings('a node that was stolen before', 'this node has an outdated cluster');
  const a = await create('a');
  await a.start();
  const b = await create('b', a);
  await b.setPeers([a]).start();
  await a.stop();
  await a.setPeers([b]).start();
  await b.stop();
  const snapshot = join(testbed.directory, 'snapshot');
  cpSync(b.directory, snapshot, { recursive: true });
  await b.start();
  process.chdir(a.directory);
  const invited = await runCommand(['cluster', 'invite']);
  assert.is(invited.code, 0, invited.err);
  await says(a, 'cluster rekey --yes', /rotated the cluster secret.*--new-key.*new backup/);
  for (const node of nodes) assert.not.match(node.logTail(), /outdated cluster|WARN.*session key/);

  enter(join(testbed.directory, 'new'), {});
  const prompt = async () => invited.out.trim();
  const joined = await runCommand(['cluster', 'join', '../a/akamu.invite'], { prompt });
  assert.match(joined.err, 'the invitation has an outdated cluster secret');
  assert.equal(filesIn('.'), {});

  await b.kill();
  rmSync(b.directory, { recursive: true });
  cpSync(snapshot, b.directory, { recursive: true });
  await b.start();
  for (const command of ['cluster status', 'cluster rekey --yes']) {
    await says(b, command, OWN);
    await says(a, command, /has an outdated cluster secret/);
  }
  for (const command of ['status', 'ready']) await says(b, command, OWN);
  assert.match(b.logTail(), OWN);
  assert.ok(await b.isReady(), 'an unauthenticated refusal must not stop a node');
  await says(b, `node remove ${new URL(a.adminUrl).host}`, OWN);

  await b.stop();
  cpSync(join(a.caDirectory, 'cluster-secret.pem'), join(b.caDirectory, 'cluster-secret.pem'));
  await b.start();
  for (const node of nodes) await says(node, 'cluster status', /2 of 2 nodes reachable/);

  const empty = await create('empty', a);
  cpSync(join(snapshot, 'ca'), empty.caDirectory, { recursive: true });
  empty.setPeers([a]).launch();
  for (const command of ['ready', 'status']) await says(empty, command, OWN);

  await says(a, `node remove --force ${new URL(b.adminUrl).host}`, /removed permanently/);
  for (const command of ['ready', 'cluster status']) await says(b, command, /akamu node rejoin/);
});

test.run();
