// `akamu node …` against a running member of a cluster, and against one that is down.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { Member } from '../../../testing/member.ts';

let directory = '';

test.before.each(() => {
  directory = tempDir();
});

/** Runs a command on the configuration of a member. */
async function akamu(
  member: { name: string; port: number; host?: Member },
  ...args: string[]
): Promise<CommandRun> {
  const file = join(directory, `${member.name}.toml`);
  const database = `[database]\nurl = "sqlite://${join(directory, `${member.name}.db`)}"\n`;
  writeFileSync(file, `[admin]\nlisten_addr = "127.0.0.1:${member.port}"\n[gossip]\n${database}`);
  return runCommand([...args, '--config', file], {
    hostProof: async (_, { method, target, body }) =>
      member.host?.asHost(method, target, body).Authorization,
  });
}

test('a node that was never started has no identity, and the fix is named', async () => {
  const port = await freeStablePort();
  const { code, err } = await akamu({ name: 'a', port }, 'node', 'identity');
  assert.is(code, 1);
  assert.match(err, 'akamu node identity: error: the server is not running');
});

test('an invited node whose peer is lost serves once it is told to stop waiting', async () => {
  allowWarnings('may be incomplete', "stopped waiting for the cluster's data");
  const lost = `http://127.0.0.1:${await freeStablePort()}`;
  await (await Member.start({ directory, name: 'first' })).close();
  const gossip = { peers: [lost], existingCluster: true };
  const member = await Member.start({ directory, name: 'a', gossip, waitUntilReady: false });
  const at = { name: 'a', port: member.port, host: member };
  await member.logged(/no KEM key for peer/);
  for (const command of ['cluster status', 'status', 'ready']) {
    const { out, err } = await akamu(at, ...command.split(' '));
    assert.match(out + err, 'akamu node stop-waiting', command);
  }
  assert.match((await akamu(at, 'node', 'stop-waiting')).err, 'the node is still waiting');
  assert.is((await akamu(at, 'node', 'stop-waiting', '--yes')).code, 0);
  await member.ready();
  const { code, out } = await akamu(at, 'status');
  assert.is(code, 1);
  assert.match(out, 'has not been reached yet');
  assert.match((await akamu(at, 'node', 'stop-waiting')).err, 'is not waiting');
  await member.close();
});

test('the node reports its own readiness, with the reason if it is not ready', async () => {
  const member = await Member.start({ directory, name: 'a' });
  const at = { name: 'a', port: member.port };
  assert.equal(await akamu(at, 'ready'), { code: 0, out: 'ready\n', err: '' });
  await member.engine.close();
  const stopped = { code: 1, out: '', err: 'akamu ready: error: not ready: stopping\n' };
  assert.equal(await akamu(at, 'ready'), stopped);
  await member.close();
  const { code, err } = await akamu(at, 'ready');
  assert.is(code, 1);
  assert.match(err, 'akamu serve --config');
});

test('akamu ready prints each detail on a line of its own', async () => {
  const peer = `http://127.0.0.1:${await freeStablePort()}`;
  const member = await Member.start({
    directory,
    name: 'a',
    gossip: { peers: [peer] },
    waitUntilReady: false,
  });
  try {
    await member.logged(/no KEM key for peer/);
    const { err } = await akamu({ name: 'a', port: member.port }, 'ready');
    assert.match(err, new RegExp(`first sync with a peer; .*\\n  ${peer}: `));
  } finally {
    await member.close();
  }
});

test('a command for a server that is down says how to start it', async () => {
  const port = await freeStablePort();
  const { code, err } = await akamu({ name: 'a', port }, 'node', 'remove', 'x'.repeat(27));
  assert.is(code, 1);
  assert.match(err, /no server is listening on \[admin\] listen_addr = .* akamu serve --config/);
});

test('the keys of a server that is down are not replaced', async () => {
  const member = await Member.start({ directory, name: 'a', gossip: {} });
  const { port } = member;
  await member.close();
  const before = await akamu({ name: 'a', port }, 'node', 'identity', '--json');
  const { code, out, err } = await akamu({ name: 'a', port }, 'node', 'rotate');
  assert.equal([code, out], [1, '']);
  assert.match(err, /^akamu node rotate: error: no server is listening on .* akamu serve --config/);
  assert.equal(await akamu({ name: 'a', port }, 'node', 'identity', '--json'), before);
});

test('a standalone node says what is missing', async () => {
  const alone = await Member.start({ directory, name: 'a' });
  try {
    const { port } = alone;
    for (const what of ['identity', 'rotate']) {
      const { code, err } = await akamu({ name: 'a', port, host: alone }, 'node', what);
      assert.is(code, 1);
      assert.match(err, 'single-node mode; to form a cluster, add a [gossip] section');
    }
  } finally {
    await alone.close();
  }
});

test('the identity is the same from a running server and from its database', async () => {
  const member = await Member.start({ directory, name: 'a', gossip: {} });
  const { port } = member;
  const running = await akamu({ name: 'a', port, host: member }, 'node', 'identity', '--json');
  const shown = await akamu({ name: 'a', port, host: member }, 'node', 'identity');
  const { node } = member;
  await member.close();
  assert.is(running.code, 0, running.err);
  assert.is(JSON.parse(running.out).node, node);
  assert.match(shown.out, new RegExp(`^node +${node}\nurl +${member.url}\n`));
  assert.equal(await akamu({ name: 'a', port }, 'node', 'identity', '--json'), running);
});

test('a rotation shows the new identity, which persists after the server stops', async () => {
  const member = await Member.start({ directory, name: 'a', gossip: {} });
  const at = { name: 'a', port: member.port, host: member };
  const before = JSON.parse((await akamu(at, 'node', 'identity', '--json')).out);
  const rotated = await akamu(at, 'node', 'rotate', '--json');
  assert.is(rotated.code, 0, rotated.err);
  const { node, kem, madeMs } = JSON.parse(rotated.out);
  assert.is(node, before.node);
  assert.is.not(kem, before.kem);
  assert.ok(madeMs > before.madeMs);
  assert.is((await akamu(at, 'node', 'identity', '--json')).out, rotated.out);
  const { out } = await akamu(at, 'node', 'rotate');
  assert.match(out, new RegExp(`^node +${node}\nurl +${member.url}\ncreated .*\nkem +ML-KEM-768`));
  assert.is((await akamu(at, 'node', 'identity')).out, out);
  await member.close();
  assert.is((await akamu(at, 'node', 'identity')).out, out);
});

test('a file that is not a descriptor is rejected before any request is sent', async () => {
  const file = join(directory, 'peer.json');
  const member = { name: 'a', port: 1 };
  const missing = await akamu(member, 'node', 'register', file);
  assert.match(missing.err, `${file}: no such file`);
  writeFileSync(file, '{');
  assert.match(
    (await akamu(member, 'node', 'register', file)).err,
    'is not a node descriptor (not valid JSON); create it',
  );
  writeFileSync(file, '{"node":"x"}');
  const { code, err } = await akamu(member, 'node', 'register', file);
  assert.is(code, 1);
  assert.match(err, /is not a node descriptor \(.*\); create it on that node with: akamu/);
});

test.run();
