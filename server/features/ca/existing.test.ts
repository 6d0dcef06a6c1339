// A single node that starts without its data volume.

import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import * as assert from 'uvu/assert';
import { describeError } from '../../../io/operator-error.ts';
import { parseConfig } from '../../config/testing/settings.ts';
import { codesOf } from '../../testing/checks.ts';
import { fixSuite, singleNode } from '../../testing/fixes.ts';
import type { FileNode } from '../cluster/testing/file-node.ts';
import { UNMARKED_CA_CHECK } from './unmarked-check.ts';

const test = fixSuite();

const root = () => readFileSync('data/ca/root.pem', 'utf8');
const advice = (node: FileNode, cluster?: object) =>
  codesOf([UNMARKED_CA_CHECK], { config: node.server.config, node: { cluster } });

test('a node that follows the advice refuses to start without its volume, and starts with it', async () => {
  const node = await (await singleNode()).start();
  const first = root();
  assert.equal(await advice(node), ['ca-unmarked']);
  node.edit((text) => `${text}existing = true\n`);
  assert.equal(await advice(node), []);
  const reload = await node.run('reload');
  assert.equal([reload.code, /restart/.test(reload.out + reload.err)], [0, false]);

  await node.stop();
  renameSync('data', 'volume');
  assert.match(await node.launch().then(() => '', describeError), /existing = true.*mount/s);
  const check = await node.run('config', 'check');
  assert.equal([check.code, /mount\sthe\snode's\sdata/.test(check.err)], [1, true], check.err);
  assert.match((await node.run('ca', 'csr')).err, 'existing = true');
  assert.not.ok(existsSync('data'), 'a refusal must write nothing');

  renameSync('volume', 'data');
  assert.is((await node.run('config', 'check')).code, 0);
  await node.start();
  assert.is(root(), first);
});

test('a node that has lost only one of the two files is told which', async () => {
  const node = await (await singleNode()).start();
  await node.stop();
  node.edit((text) => `${text}existing = true\n`);
  rmSync('data/ca/cert.pem');
  assert.match(await node.launch().then(() => '', describeError), 'exists but cert_file');
});

test('a CA can be added beside a marked one', async () => {
  const node = await (await singleNode()).start();
  const lab = '[[ca]]\nid = "lab"\nkey_file = "lab/key.pem"\ncert_file = "lab/cert.pem"\n';
  node.edit((text) => `${text}existing = true\n${lab}`);
  await node.restart();
  assert.equal(await advice(node), ['ca-unmarked']);
});

test('with existing = false, a node creates its CA and gets no advice', async () => {
  assert.equal(await advice(await (await singleNode('existing = false')).start()), []);
});

test('there is no advice for a node with peers, or without a config file', async () => {
  const node = await (await singleNode()).start();
  const cluster = { peerUrls: () => ['http://b'], descriptor: { url: 'http://a' } };
  assert.equal(await advice(node, cluster), []);
  assert.equal(await advice(node, { ...cluster, peerUrls: () => [] }), ['ca-unmarked']);
  const config = { ...parseConfig(''), sourceFile: 'the built-in defaults' };
  assert.equal(await codesOf([UNMARKED_CA_CHECK], { config, node: {} }), []);
});

test.run();
