// How the gossip endpoints handle malicious or misdirected callers.

import { request } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NODE_ID_HEADER, SEALED_TYPE } from '../../../../io/peer/channel/channel.ts';
import { GOSSIP_PATHS } from '../../../../io/peer/paths.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { until } from '../../../../tools/rig/until.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { Member } from '../../../testing/member.ts';
import { startTap, type Tap } from '../../../testing/tap.ts';

interface Reply {
  readonly status: number;
  readonly text: string;
}

const directory = tempDir();
let victim: Member;
let caller: Member;
let tap: Tap;

test.before(async () => {
  victim = await Member.start({ directory, name: 'victim', gossip: {} });
  tap = await startTap(victim.url);
  caller = await Member.start({ directory, name: 'caller', gossip: { peers: [tap.url] } });
  await until(
    () => tap.passed.some(({ path }) => path === GOSSIP_PATHS.sync.path),
    () => 'the members never spoke',
  );
});

test.after(async () => {
  await Promise.all([caller.close(), victim.close(), tap.close()]);
});

test.after.each(async () => {
  assert.is((await send('GET', '/readyz')).status, 200, 'the node lives');
});

function send(
  method: string,
  path: string,
  headers: Readonly<Record<string, string>> = {},
  body: Uint8Array | string = '',
): Promise<Reply> {
  return new Promise((resolve, reject) => {
    const options = { method, headers: { 'Content-Length': String(body.length), ...headers } };
    const outgoing = request(`${victim.url}${path}`, options, (message) => {
      let text = '';
      message.on('data', (chunk: Buffer) => {
        text += chunk.toString();
      });
      message.on('end', () => resolve({ status: message.statusCode ?? 0, text }));
      message.on('error', reject);
    });
    outgoing.on('error', reject);
    outgoing.end(body);
  });
}

const sealed = (header: string): Readonly<Record<string, string>> => ({
  'Content-Type': SEALED_TYPE,
  [NODE_ID_HEADER]: header,
});

function lastSync(): Tap['passed'][number] {
  return tap.passed.filter(({ path }) => path === GOSSIP_PATHS.sync.path).at(-1)!;
}

test('a body declared too large is rejected before it arrives', async () => {
  allowWarnings('message is too large');
  const length = String(GOSSIP_PATHS.sync.maxBytes + 1);
  const headers = { ...sealed(caller.node), 'Content-Length': length };
  const reply = await new Promise<Reply>((resolve, reject) => {
    const path = GOSSIP_PATHS.sync.path;
    const outgoing = request(`${victim.url}${path}`, { method: 'POST', headers }, (message) => {
      message.resume();
      resolve({ status: message.statusCode ?? 0, text: '' });
    });
    outgoing.on('error', reject);
    outgoing.flushHeaders();
  });
  assert.is(reply.status, 413);
});

test('a body that turns out to be too large is rejected mid-stream', async () => {
  allowWarnings('message is too large');
  const headers = { 'Content-Type': GOSSIP_PATHS.identity.type, 'Transfer-Encoding': 'chunked' };
  const status = await new Promise<number>((resolve, reject) => {
    const path = GOSSIP_PATHS.identity.path;
    const outgoing = request(`${victim.url}${path}`, { method: 'POST', headers }, (message) => {
      message.resume();
      resolve(message.statusCode ?? 0);
    });
    outgoing.on('error', reject);
    outgoing.write(Buffer.alloc(GOSSIP_PATHS.identity.maxBytes));
    outgoing.write('x');
  });
  assert.is(status, 413);
});

test('another media type is refused', async () => {
  allowWarnings('message has the wrong Content-Type');
  const headers = { 'Content-Type': 'application/json', [NODE_ID_HEADER]: caller.node };
  const { status, text } = await send('POST', GOSSIP_PATHS.sync.path, headers, '{}');
  assert.is(status, 415);
  assert.match(text, 'application/pkcs7-mime');
});

test('another method is refused', async () => {
  assert.is((await send('PUT', GOSSIP_PATHS.sync.path)).status, 405);
  assert.is((await send('GET', '/admin/gossip/remove')).status, 405);
});

test('a message without a node id is refused', async () => {
  allowWarnings('header is missing or malformed');
  const headers = { 'Content-Type': SEALED_TYPE };
  assert.is((await send('POST', GOSSIP_PATHS.sync.path, headers, 'x')).status, 400);
});

test('a message from an unknown node is rejected', async () => {
  const headers = sealed('A'.repeat(27));
  const { status, text } = await send('POST', GOSSIP_PATHS.sync.path, headers, 'x');
  assert.is(status, 403);
  assert.match(text, 'gossip: X-Akamu-Node-Id is not a known node');
});

test('garbage that claims to be from a member is rejected', async () => {
  allowWarnings('message signature does not match its sender');
  for (const length of [0, 1, 100, 100_000]) {
    const body = new Uint8Array(length).fill(0x30);
    const { status } = await send('POST', GOSSIP_PATHS.sync.path, sealed(caller.node), body);
    assert.is(status, 401, `${length} bytes`);
  }
});

test('a message modified at any position is rejected', async () => {
  allowWarnings('message signature does not match its sender');
  const { body } = lastSync();
  for (let at = 0; at < body.length; at += Math.ceil(body.length / 40)) {
    const changed = Buffer.from(body);
    changed[at]! ^= 0xff;
    const { status } = await send('POST', GOSSIP_PATHS.sync.path, sealed(caller.node), changed);
    assert.ok(status >= 400 && status < 500, `byte ${at}: ${status}`);
  }
});

test('a replayed message is rejected', async () => {
  allowWarnings('duplicate message');
  const { body } = lastSync();
  const { status } = await send('POST', GOSSIP_PATHS.sync.path, sealed(caller.node), body);
  assert.is(status, 425);
});

test('garbage in place of an introduction is refused', async () => {
  allowWarnings('peer handshake failed authentication');
  const headers = { 'Content-Type': GOSSIP_PATHS.identity.type };
  for (const body of ['', '{}', '[]', 'null', '{"node":1}', '\u0000', '"'.repeat(100)]) {
    assert.is((await send('POST', GOSSIP_PATHS.identity.path, headers, body)).status, 404, body);
  }
});

test('garbage in place of a request is refused', async () => {
  allowWarnings('message cannot be decrypted');
  const headers = { 'Content-Type': GOSSIP_PATHS.fast.type, [NODE_ID_HEADER]: caller.node };
  for (const body of ['', 'x', 'x'.repeat(10_000)]) {
    const { status } = await send('POST', GOSSIP_PATHS.fast.path, headers, body);
    assert.ok(status >= 400 && status < 500, `${status}`);
  }
});

test('a replayed client request is rejected', async () => {
  allowWarnings('duplicate message');
  const { path } = GOSSIP_PATHS.fast;
  const client = new AcmeClient();
  await client.register(caller);
  for (let n = 0; n < 10 && !tap.passed.some((each) => each.path === path); n++) {
    await client.certificate([victim, caller], `n${n}.test`);
  }
  const { body } = tap.passed.find((each) => each.path === path)!;
  const headers = { 'Content-Type': GOSSIP_PATHS.fast.type, [NODE_ID_HEADER]: caller.node };
  for (let n = 0; n < 2; n++) assert.is((await send('POST', path, headers, body)).status, 425);
});

test('a node that asks for frames in place of requests, as some versions do, is told to POST', async () => {
  const { path } = GOSSIP_PATHS.fast;
  const headers = { [NODE_ID_HEADER]: caller.node, Connection: 'Upgrade', Upgrade: 'akamu-fast' };
  const { status, text } = await send('GET', path, headers);
  assert.equal(
    [status, JSON.parse(text).fix],
    [405, 'use POST'],
    '503 would have it ask again in a second',
  );
});

test('a flood of rejections is counted without flooding the log', async () => {
  const before = victim.lines.length;
  const headers = sealed('B'.repeat(27));
  for (let n = 0; n < 200; n++) await send('POST', GOSSIP_PATHS.sync.path, headers, 'x');
  assert.ok(victim.lines.length - before <= 10, `${victim.lines.length - before} lines`);
  const [, count] = /refusals_total\{reason="sender"\} (\d+)/.exec(victim.metrics()) ?? [];
  assert.ok(Number(count) >= 200, count);
});

test('a web page on this host cannot send commands to the node', async () => {
  const json = { 'Content-Type': 'application/json' };
  const body = JSON.stringify({ node: caller.node });
  const page = { ...json, Origin: 'https://evil.test' };
  assert.is((await send('POST', '/admin/gossip/remove', page, body)).status, 403);
  const form = { 'Content-Type': 'text/plain' };
  assert.is((await send('POST', '/admin/gossip/remove', form, body)).status, 415);
});

test('invalid commands are rejected with a message', async () => {
  const json = { 'Content-Type': 'application/json' };
  for (const path of ['/admin/gossip/remove', '/admin/gossip/register']) {
    for (const body of ['', '{', '{}', '{"node":"x"}', '[]']) {
      const { status, text } = await send(
        'POST',
        path,
        { ...json, ...victim.asHost('POST', path, body) },
        body,
      );
      assert.is(status, 400, `${path} ${body}`);
      assert.ok(JSON.parse(text).error.length > 10);
    }
  }
});

test.run();
