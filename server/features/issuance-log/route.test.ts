import { createServer, get, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gunzipSync } from 'node:zlib';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { numbered } from '../../../core/features/issuance-log/testing/memory-tiles.ts';
import { assertBudgetIsRestored } from '../../../io/testing/budget.ts';
import { disconnectFrom, fakeRequest, respondTo } from '../../../io/testing/fake-http.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { type LogView, withLog } from './endpoints.ts';
import { ServedLog } from './testing/served-log.ts';

interface Reply {
  readonly status: number;
  readonly encoding: string | undefined;
  readonly body: Buffer;
}

const test = suite<{ view: LogView | undefined; server: Server; observed: number[] }>('log route');

test.before.each(async (context) => {
  context.view = new ServedLog().append(...numbered(0, 300)).sign().view;
  context.observed = [];
  const listener = withLog(
    () => context.view,
    (_, { status }) => context.observed.push(status),
    (_, reply) => reply.writeHead(418).end(),
  );
  context.server = createServer(listener);
  await new Promise<void>((done) => context.server.listen(0, '127.0.0.1', done));
});
test.after.each(({ server }) => {
  server.closeAllConnections();
  server.close();
});

function send(server: Server, path: string, method = 'GET', encoding = 'identity'): Promise<Reply> {
  const { port } = server.address() as AddressInfo;
  const headers = { 'Accept-Encoding': encoding };
  const how = { port, host: '127.0.0.1', path: `/ca/log/${path}`, method, headers, agent: false };
  return new Promise((resolve, reject) => {
    const outgoing = (method === 'GET' ? get : request)(how, async (message) => {
      const chunks: Buffer[] = [];
      for await (const chunk of message) chunks.push(chunk as Buffer);
      const { statusCode = 0, headers: found } = message;
      const body = Buffer.concat(chunks);
      resolve({ status: statusCode, encoding: found['content-encoding'], body });
    });
    outgoing.on('error', reject);
    outgoing.end();
  });
}

test('requests outside the log, or with no log, are left to other handlers', async (context) => {
  assert.is((await send(context.server, 'crl')).status, 418);
  context.view = undefined;
  assert.is((await send(context.server, 'anchor')).status, 418);
  assert.equal(context.observed, []);
});

test('only reads are answered', async ({ server, observed }) => {
  assert.is((await send(server, '1/checkpoint', 'POST')).status, 405);
  const { status, body } = await send(server, '1/checkpoint', 'HEAD');
  assert.equal([status, body.length], [200, 0]);
  assert.equal(observed, [405, 200]);
});

test('tlog-tiles, Log entries: bundles are compressed for clients that accept it', async ({
  server,
}) => {
  const path = '1/tile/entries/000';
  const plain = await send(server, path);
  const small = await send(server, path, 'GET', 'br, gzip');
  assert.equal([plain.encoding, small.encoding], [undefined, 'gzip']);
  assert.ok(gunzipSync(small.body).equals(plain.body));
  assert.is((await send(server, path, 'GET', 'gzip;q=0')).encoding, undefined);
  assert.is((await send(server, '1/tile/0/000', 'GET', 'gzip')).encoding, undefined);
});

test('under too many concurrent requests, some are told to retry', async (context) => {
  const { reader } = context.view!;
  let release = (): void => {};
  const held = new Promise<void>((done) => {
    release = done;
  });
  const tile = async (...at: [number, number]): Promise<Uint8Array | undefined> => {
    await held;
    return reader!.tile(...at);
  };
  context.view = { ...context.view!, reader: { ...reader!, tile } };
  // The refused ones are answered while all others still wait.
  const refused: number[] = [];
  const requests = Array.from({ length: 20 }, async () => {
    const { status } = await send(context.server, '1/tile/0/000');
    if (status === 503 && refused.push(status) === 4) release();
    return status;
  });
  const all = await Promise.all(requests);
  assert.equal([all.filter((status) => status === 200).length, refused.length], [16, 4]);
});

test('after any requests, errors and disconnects, all 16 slots are free again', ({ view }) => {
  allowWarnings('it failed');
  const requests = {
    plain: { url: '/ca/log/1/checkpoint' },
    compressed: { url: '/ca/log/1/tile/entries/000', headers: { 'accept-encoding': 'gzip' } },
    'wrong method': { url: '/ca/log/1/checkpoint', method: 'POST' },
    'not found': { url: '/ca/log/1/other' },
    'other path': { url: '/ca/crl' },
  };
  const shapes = ['compressed', 'wrong method', 'not found', 'other path', 'disconnect'] as const;
  return assertBudgetIsRestored(
    shapes,
    async (hold) => {
      const signed = await view!.reader!.checkpoint();
      const entries = await view!.reader!.entries(0);
      const reader = {
        ...view!.reader!,
        checkpoint: () => hold().then(() => signed),
        entries: async () => entries,
      };
      const listener = withLog(
        () => ({ anchorPem: '', reader }),
        () => {},
        (_, reply) => reply.writeHead(418).end(),
      );
      return {
        limit: 16,
        refusal: /^503 /,
        start: (shape) =>
          shape === 'disconnect'
            ? disconnectFrom(listener, fakeRequest(requests.plain), 'after the body')
            : respondTo(listener, fakeRequest(requests[shape])),
      };
    },
    10,
  );
});

test.run();
