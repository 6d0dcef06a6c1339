// How commands handle a server that responds unexpectedly, or is not Akamu.

import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createPlainServer, type Server } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { NODE_A } from '../features/cluster/testing/status.ts';
import { type CommandRun, runCommand } from './testing/command.ts';

const EVIL = 'a\u001b[31mb\nready yes\u009b\u202e';
const UNPRINTABLE = /[\p{Cc}\p{Cf}]/u;

const directory = tempDir();

/** Runs a command against this server, which has no other clients. */
async function akamuAt(server: Server, args: string[], isService = false): Promise<CommandRun> {
  const socket = join(directory, 'admin.sock');
  await new Promise<void>((resolve) => server.listen(socket, resolve));
  try {
    const file = join(directory, 'akamu.toml');
    writeFileSync(file, `[admin]\nlisten_addr = "unix:${socket}"\n`);
    return await runCommand([...args, '--config', file], { isService });
  } finally {
    await new Promise((resolve) => server.close(resolve));
  }
}

function answering(status: number, body: object): Server {
  return createServer((_, reply) => reply.writeHead(status).end(JSON.stringify(body)));
}

test('server responses are escaped in both text and JSON output', async () => {
  allowWarnings('cannot list the holder');
  const answers: [args: string[], body: object][] = [
    [['eab', 'revoke', 'x'], { kid: EVIL, usedBy: EVIL, changed: true }],
    [
      ['account', 'deactivate', 'x'],
      { id: EVIL, contact: [EVIL], account: EVIL, status: EVIL, changed: true },
    ],
    [['revoke', 'ab'], { serial: EVIL, names: [EVIL], reason: 0, revokedMs: 0, changed: false }],
    [['reload'], { ok: true, file: EVIL, changed: { [`log.${EVIL}`]: EVIL }, needRestart: [EVIL] }],
    [['cluster', 'status'], { ...NODE_A, node: EVIL, url: EVIL, ready: false, reason: EVIL }],
  ];
  for (const [args, body] of answers) {
    const { out, err } = await akamuAt(answering(200, body), args);
    const output = `${out}${err}`;
    assert.match(output, 'a\uFFFD[31mb\uFFFDready yes');
    assert.not.match(output.replaceAll('\n', ''), UNPRINTABLE);
    assert.not.match(output, /^ready yes/m);
    const data = await akamuAt(answering(200, body), [...args, '--json']);
    assert.equal(JSON.parse(data.out), body);
    assert.not.match(data.out.trimEnd(), UNPRINTABLE);
  }
});

test('a response without the expected member fails the command', async () => {
  for (const args of [['stats'], ['order', 'list']]) {
    const { code, err } = await akamuAt(answering(200, { other: true }), args);
    assert.is(code, 1);
    assert.match(err, 'unexpected response from the server');
  }
});

test('arguments and options reach the path, the query or the body of the route', async () => {
  const requests = {
    'eab revoke a/b?': 'POST /admin/eab/a%2Fb%3F/revoke?RELEASE {}',
    'eab create --shared --grant a,b --grant c':
      'POST /admin/eab?RELEASE {"shared":true,"grants":["a","b","c"]}',
    'cert list --not-renewed --name a&b':
      'GET /admin/certs?RELEASE&name=a%26b&notRenewed=true&limit=50 ',
  };
  for (const [line, expected] of Object.entries(requests)) {
    let received = '';
    const server = createServer(async (request, response) => {
      received = `${request.method} ${request.url} ${await text(request)}`;
      response.end('{}');
    });
    await akamuAt(server, line.split(' '));
    assert.is(received.replace(/commandVersion=[\d.]+/, 'RELEASE'), expected);
  }
});

test("a node's refusal of this release fails the command, even where a 400 is expected", async () => {
  const refusals = {
    '0.10 or older': { error: 'unknown query parameter "commandVersion"' },
    '9.0': { error: 'the node runs akamu 9.0, but this command is', field: 'commandVersion' },
  };
  for (const [release, refusal] of Object.entries(refusals)) {
    for (const line of ['status', 'cert list --ca lab', 'cluster rekey --yes']) {
      const { code, err } = await akamuAt(answering(400, refusal), line.split(' '));
      assert.is(code, 1, line);
      assert.match(err, `the node runs akamu ${release}, but this command is`);
    }
  }
});

test('server errors are escaped too', async () => {
  const { code, err } = await akamuAt(answering(409, { error: EVIL, fix: EVIL }), ['reload']);
  assert.is(code, 1);
  assert.not.match(err.trimEnd(), UNPRINTABLE);
});

test('a server that does not know the command, or is not Akamu, is reported as such', async () => {
  const unknown = await akamuAt(answering(404, {}), ['reload']);
  assert.match(
    unknown.err,
    /^akamu reload: error: .*check that this is the admin listener's address.*\n$/,
  );
  const newer = { code: 'unknown_route', error: 'unknown path', fix: 'see /admin/openapi.json' };
  assert.not.match((await akamuAt(answering(404, newer), ['reload'])).err, 'openapi.json');
  const silent = createPlainServer((socket) => socket.resume().end('220 mail.example ESMTP\r\n'));
  const other = await akamuAt(silent, ['cluster', 'status']);
  assert.match(other.err, /listen_addr = "unix:.*": the response is not plain HTTP\n$/);
});

test('sudo is the advice only for the installed service, and not for root', async () => {
  const { getuid } = process;
  const advice = async (uid: number, isService: boolean): Promise<string> => {
    Object.assign(process, { getuid: () => uid });
    return (await akamuAt(answering(401, { code: 'unauthenticated' }), ['status'], isService)).err;
  };
  try {
    assert.match(await advice(1000, true), 'run it with sudo, or pass an operator token');
    assert.match(await advice(1000, false), "run it in the server's directory");
    assert.match(await advice(0, true), "run it in the server's directory");
  } finally {
    Object.assign(process, { getuid });
  }
});

test('reload names a CA by its ID, and keeps its index in JSON', async () => {
  const changed = { 'ca.0.caa_identities': [] };
  const body = { ok: true, file: null, changed, needRestart: ['ca.0.key_file', 'ca.1'] };
  const { out } = await akamuAt(answering(200, body), ['reload']);
  assert.match(out, /ca\.default\.caa_identities = \[]\n.*ca\.default\.key_file\n.*ca\.1\n/);
  assert.equal(JSON.parse((await akamuAt(answering(200, body), ['reload', '--json'])).out), body);
});

test.run();
