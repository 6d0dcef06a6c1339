// What a command advises when its node is down.

import { realpathSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { loadConfig } from '../testing/config.ts';
import type { Context } from './command.ts';
import { startAdvice } from './start-advice.ts';
import { runCommand } from './testing/command.ts';
import { enter, put } from './testing/node-directory.ts';

const DOWN = '[admin]\nlisten_addr = "unix:/nonexistent/akamu.sock"\n';
const home = process.cwd();
let root = '';

test.before.each(() => {
  root = realpathSync(tempDir());
  enter(`${root}/home`, { '../my ca/ca.toml': DOWN });
});
test.after.each(() => process.chdir(home));

const putNode = (directory: string) =>
  put({ [`${directory}/data/ca/cert.pem`]: '', [`${directory}/data/akamu.db`]: '' });

async function advice(line = 'status', context: Partial<Context> = {}): Promise<string> {
  const { code, err } = await runCommand([...line.split(' '), '-c', '../my ca/ca.toml'], context);
  assert.is(code, 1);
  return err;
}

const serveIn = (directory: string) =>
  `: cd ${directory} && akamu serve --config '${root}/my ca/ca.toml'\n`;

test('the service is started with systemctl, also if a command finds no CA', async () => {
  for (const line of ['status', 'ready', 'revoke ab', 'ca renew']) {
    const text = await advice(line, { isService: true });
    assert.match(text, 'systemctl start akamu');
    assert.not.match(text, 'akamu serve');
  }
});

test("another node is started in the directory with its data, preferably the file's", async () => {
  putNode('.');
  assert.match(await advice(), `start the node${serveIn(`${root}/home`)}`);
  putNode('../my ca');
  assert.match(await advice(), `start the node${serveIn(`'${root}/my ca'`)}`);
});

test('if its data is in neither, the command has no directory, and the advice names ca create', async () => {
  assert.match(await advice(), `akamu ca create)${serveIn('DIR')}`);
});

test('the CA alone shows the directory, unless its path is absolute', async () => {
  put({ 'data/ca/cert.pem': '' });
  assert.match(await advice(), serveIn(`${root}/home`));
  put({ '../my ca/ca.toml': `${DOWN}[[ca]]\ncert_file = "${root}/home/data/ca/cert.pem"` });
  assert.match(await advice(), serveIn('DIR'));
  put({ 'data/akamu.db': '' });
  assert.match(await advice(), serveIn(`${root}/home`));
});

test('without a config file, akamu serve is advised only for an existing trial', () => {
  const defaults = loadConfig(undefined);
  assert.ok(defaults.ok);
  const step = () => startAdvice(defaults);
  assert.not.match(JSON.stringify(step()), 'serve');
  assert.match(step().fix, '--config FILE');
  putNode('.');
  assert.is(step().command, 'akamu serve');
});

test.run();
