// `akamu status` against a stand-in for a node whose counts are not available.

import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type CommandRun, runCommand } from '../../cli/testing/command.ts';
import { newToken } from '../operators/token.ts';

const FINDING = {
  code: 'disk-low',
  severity: 'warning',
  message: 'The disk is nearly full',
  fix: 'Free up space',
  details: [],
  command: null,
  asOfMs: null,
};

const RESPONSES: { readonly [path: string]: readonly [status: number, body: object] } = {
  '/readyz': [200, {}],
  '/admin/ca': [200, { items: [] }],
  '/admin/gossip/status': [409, {}],
  '/admin/findings': [200, { findings: [FINDING] }],
};

async function runStatus(
  replyWithCounts: (reply: ServerResponse) => void,
  ...options: string[]
): Promise<CommandRun> {
  const server = createServer(({ url }, reply) => {
    const [path] = url!.split('?');
    if (path === '/admin/stats') return replyWithCounts(reply);
    const [status, body] = RESPONSES[path!]!;
    reply.writeHead(status).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo;
  const env = { AKAMU_SERVER: `http://127.0.0.1:${port}`, AKAMU_TOKEN: newToken().text };
  return runCommand(['status', ...options], { env }).finally(() => server.close());
}

test('a count that never ends does not hold back the findings', async () => {
  const { code, out, err } = await runStatus(() => {});
  assert.is(code, 0, err);
  assert.match(out, /^certificates +not counted yet; run akamu stats$/m);
  assert.match(out, FINDING.message);
  assert.not.match(out, 'that you can see');
});

test('a count that is unavailable leaves the findings, and differs from one that is withheld', async () => {
  for (const status of [503, 403]) {
    const { out } = await runStatus((reply) => reply.writeHead(status).end('{}'), '--json');
    const { certificates, unfinishedCounts, findings } = JSON.parse(out);
    assert.equal([certificates, findings], [null, [FINDING]]);
    assert.is(unfinishedCounts, status === 503 ? true : undefined);
  }
});

test('any other failure of the count is an error', async () => {
  assert.is((await runStatus((reply) => reply.writeHead(500).end('{}'))).code, 1);
});

test.run();
