// Which node a command calls, and with what. Commands that work on a node's files must never act on
// a node other than the one specified.

import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { subsets } from '../../core/testing/combinations.ts';
import { toPem } from '../../io/pki/pem.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { root } from '../features/acme/validate/testing/device.ts';
import { readRemoteOptions } from './remote.ts';
import { runCommand } from './testing/command.ts';

const OTHER = 'https://node1.test:8081';

test('backup and restore reject a remote node, and do not fall back to another node', async () => {
  for (const args of [
    ['backup', 'none/file'],
    ['restore', 'none/file'],
    ['log', 'create'],
  ]) {
    const byName = await runCommand(args, { env: { AKAMU_SERVER: OTHER } });
    assert.is(byName.code, 1);
    assert.match(
      byName.err,
      /needs the node's database and keys; run it on node1\.test, or unset AKAMU_SERVER/,
    );
    const byOption = await runCommand([...args, '--server', OTHER]);
    assert.match(byOption.err, /run it on node1\.test, or omit --server/);
  }
});

test('a local node needs no token for backup and restore', async () => {
  const env = { AKAMU_SERVER: 'https://localhost:8081' };
  const { err } = await runCommand(['backup', 'none/file'], { env });
  assert.match(err, /the directory for none\/file does not exist/);
});

test('--server takes precedence over AKAMU_SERVER for backup and restore too', async () => {
  const env = { AKAMU_SERVER: 'https://localhost:8081' };
  const { err } = await runCommand(['backup', 'none/file', '--server', OTHER], { env });
  assert.match(err, 'run it on node1.test, or omit --server');
});

const SOURCES = ['option', 'variable'] as const;

function fileWith(content: string): string {
  const file = join(tempDir(), 'file');
  writeFileSync(file, content);
  return file;
}

test('the node and the token come from an option, or else a variable, or else this host', async () => {
  allowWarnings('--config has no effect');
  const calls: string[] = [];
  const nodes = [...SOURCES, 'host'].map((name) =>
    createServer((request, response) => {
      calls.push(`${name}: ${request.headers.authorization}`);
      response.writeHead(503).end();
    }).listen(0, '127.0.0.1'),
  );
  try {
    await Promise.all(nodes.map((node) => once(node, 'listening')));
    const [option, variable, own] = nodes.map(
      (node) => `127.0.0.1:${(node.address() as AddressInfo).port}`,
    );
    const config = fileWith(`admin.listen_addr = "${own}"`);
    const tokenFile = fileWith('option\n');
    for (const servers of subsets(SOURCES)) {
      for (const tokens of subsets(SOURCES)) {
        const args = ['operator', 'list', '--config', config];
        if (servers.includes('option')) args.push('--server', `http://${option}`);
        if (tokens.includes('option')) args.push('--token-file', tokenFile);
        const env = {
          ...(servers.includes('variable') && { AKAMU_SERVER: `http://${variable}` }),
          ...(tokens.includes('variable') && { AKAMU_TOKEN: 'variable' }),
        };
        await runCommand(args, { env, hostProof: async () => 'Bearer host' });
        // The host's own proof must never go to a node that was named by its URL.
        const isRefused = servers.length > 0 && tokens.length === 0;
        const expected = `${servers[0] ?? 'host'}: Bearer ${tokens[0] ?? 'host'}`;
        assert.equal(calls.splice(0), isRefused ? [] : [expected], `${servers} and ${tokens}`);
      }
    }
  } finally {
    for (const node of nodes) node.close();
  }
});

test('--root-file takes precedence over AKAMU_ROOT_FILE', () => {
  const [option, variable] = SOURCES.map((name) => toPem('CERTIFICATE', root({ name }).der));
  const pems = { option: option!, variable: variable! };
  for (const sources of subsets(SOURCES)) {
    const values = new Map(
      sources.includes('option') ? [['root-file', fileWith(pems.option)]] : [],
    );
    const env = sources.includes('variable') ? { AKAMU_ROOT_FILE: fileWith(pems.variable) } : {};
    assert.is(readRemoteOptions(values, env).root, sources[0] && pems[sources[0]], `${sources}`);
  }
});

test.run();
