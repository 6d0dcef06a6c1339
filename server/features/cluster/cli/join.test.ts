// `akamu cluster join` on a new machine, simulated by a separate address.

import { copyFileSync, existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { answerJoinRequest } from '../../../../io/peer/channel/join-config.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { freeStablePort } from '../../../../tools/rig/ports.ts';
import { NO_LOOPBACK_RANGE } from '../../../../tools/rig/requirements.ts';
import { type CommandRun, runCommand } from '../../../cli/testing/command.ts';
import { configAt, put } from '../../../cli/testing/node-directory.ts';
import { loadConfig, readConfig } from '../../../testing/config.ts';
import { BASE_URL } from '../../../testing/installation.ts';
import { Member } from '../../../testing/member.ts';
import { sharedSettings } from '../shared-settings.ts';

const test = skipIf(
  suite<{ directory: string; before: string; member: Member }>('cluster join'),
  NO_LOOPBACK_RANGE,
);
/** The address of the other nodes; this process calls from 127.0.0.1. */
const ELSEWHERE = '127.0.0.2';

test.before(async (context) => {
  context.before = process.cwd();
  context.directory = tempDir();
  context.member = await Member.start({
    directory: context.directory,
    name: 'a',
    host: ELSEWHERE,
    // A joining node copies this setting, and accepts only whole seconds.
    gossip: { intervalSecs: 1 },
  });
});
test.before.each(({ directory }) => {
  const machine = join(directory, 'new');
  mkdirSync(machine);
  process.chdir(machine);
});
test.after.each(({ directory, before }) => {
  process.chdir(before);
  rmSync(join(directory, 'new'), { recursive: true });
});
test.after(async ({ member }) => {
  if (NO_LOOPBACK_RANGE !== undefined) return;
  await member.close();
});

function copyCa(from: string, files: readonly string[] = ['key', 'cert', 'root']): void {
  for (const [source, target] of [
    ['ca', 'data/ca'],
    ['lab', 'data/ca/lab'],
  ] as const) {
    mkdirSync(target, { recursive: true });
    for (const file of files)
      copyFileSync(join(from, source, `${file}.pem`), `${target}/${file}.pem`);
  }
}

function joinFrom(url: string, ...options: readonly string[]): Promise<CommandRun> {
  return runCommand(['cluster', 'join', url, ...options]);
}

async function withServer(
  answer: RequestListener,
  run: (url: string) => Promise<void>,
): Promise<void> {
  const server = createServer(answer);
  await new Promise<void>((resolve) => server.listen(0, ELSEWHERE, resolve));
  try {
    await run(`http://${ELSEWHERE}:${(server.address() as AddressInfo).port}`);
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

test('without the CA files, join explains how to copy them and contacts no node', async () => {
  const { code, err } = await joinFrom('http://node1.acme.internal:8081');
  assert.is(code, 1);
  assert.match(err, 'missing on this host: data/ca/key.pem, data/ca/cert.pem, data/ca/root.pem');
  const from = 'node1.acme.internal:/var/lib/akamu/data/ca';
  assert.match(err, `  scp ${from}/key.pem ${from}/cert.pem ${from}/root.pem data/ca/\n`);
  assert.not(existsSync('akamu.toml'));
});

test('a file that only the existing node knows about is reported with its path there', async ({
  member,
  directory,
}) => {
  copyCa(directory, ['key', 'cert']);
  const { code, err } = await joinFrom(member.url);
  assert.is(code, 1);
  assert.match(err, `  scp ${ELSEWHERE}:${directory}/ca/root.pem data/ca/\n`);
});

test('attestation roots are copied to the paths that the new config file has', async ({
  member,
  directory,
}) => {
  copyCa(directory);
  const config = readConfig('[attestation]\ntpm_roots = ["/etc/vendor.crt"]', 'test');
  assert.ok(config.ok);
  const settings = { ...sharedSettings(config.config), urls: [] };
  const secret = member.secret.current.key('membership');
  const answer: RequestListener = async (request, response) => {
    response.end(answerJoinRequest(secret, await buffer(request), settings));
  };
  await withServer(answer, async (url) => {
    const here = 'data/attestation/tpm-1.pem';
    assert.match((await joinFrom(url)).err, `  scp ${ELSEWHERE}:/etc/vendor.crt ${here}\n`);
    put({ [here]: readFileSync('data/ca/root.pem', 'utf8') });
    assert.is((await joinFrom(url)).code, 0);
    assert.equal(configAt().attestation.tpmRoots, [here]);
  });
});

test('join names a listener that it moves to this host', async ({ member, directory }) => {
  copyCa(directory);
  const config = readConfig('listen_addr = "10.0.0.100:443"', 'test');
  assert.ok(config.ok);
  const settings = { ...sharedSettings(config.config), urls: [] };
  const secret = member.secret.current.key('membership');
  const answer: RequestListener = async (request, response) => {
    response.end(answerJoinRequest(secret, await buffer(request), settings));
  };
  await withServer(answer, async (url) => {
    const { err } = await joinFrom(url);
    assert.match(err, 'changed listen_addr from 10.0.0.100:443 to 127.0.0.1:443\nnote: behind');
  });
});

test('a node that is reachable only from its own host is reported with what to change', async ({
  directory,
}) => {
  copyCa(directory);
  const { code, err } = await joinFrom(`http://127.0.0.1:${await freeStablePort()}`);
  assert.is(code, 1);
  assert.match(err, 'connection refused; check that the node is running');
});

test('join writes a valid configuration without registering with any node', async ({
  member,
  directory,
}) => {
  copyCa(directory);
  const lines = member.lines.length;
  const { code, err } = await joinFrom(member.url);
  assert.is(code, 0, err);
  assert.match(err, 'next: akamu serve');
  assert.not.match(err, 'changed');
  const loaded = loadConfig('akamu.toml');
  assert.ok(loaded.ok, JSON.stringify(loaded));
  assert.is(loaded.config.baseUrl, BASE_URL);
  assert.equal(loaded.config.gossip!.peers, [member.url]);
  assert.is(loaded.config.gossip!.listenAddr, `127.0.0.1:${member.port}`);
  assert.equal(member.lines.slice(lines), []);
  assert.match(member.metrics(), /akamu_gossip_members 0/);
});

test('an existing configuration is kept unless --force is given', async ({ member, directory }) => {
  copyCa(directory);
  await joinFrom(member.url);
  const { code, err } = await joinFrom(member.url);
  assert.is(code, 1);
  assert.match(err, 'akamu.toml: file already exists; use --force');
  assert.is((await joinFrom(member.url, '--force')).code, 0);
});

test('a machine with the key of another CA is told so', async ({ member, directory }) => {
  allowWarnings('peer handshake failed authentication');
  const other = join(directory, 'other');
  await (await Member.start({ directory: other, name: 'b' })).close();
  copyCa(other);
  const { code, err } = await joinFrom(member.url);
  assert.is(code, 1);
  assert.match(err, 'its CA key or cluster secret differs from the one on this machine');
  assert.not(existsSync('akamu.toml'));
});

test('any other server is reported as not being a node', async ({ directory }) => {
  copyCa(directory);
  await withServer(
    (_, reply) => void reply.writeHead(404).end(),
    async (url) => {
      assert.match((await joinFrom(url)).err, 'no Akamu node found');
    },
  );
  await withServer(
    (_, reply) => void reply.end('{}'),
    async (url) => {
      assert.match((await joinFrom(url)).err, 'the response is not from a node of this CA');
    },
  );
  assert.not(existsSync('akamu.toml'));
});

test('an invalid node URL gets no command to copy', async () => {
  for (const url of [
    'node1:8081',
    'http://node1/acme',
    'http://a;b:1',
    'http://-oproxycommand=x:1',
  ]) {
    const { code, err } = await joinFrom(url);
    assert.is(code, 1, url);
    assert.not.match(err, 'scp', url);
  }
});

test.run();
