import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drain, listen } from '../../../io/http/listen.ts';
import type { Config } from '../../config/config.ts';
import { createServer } from '../../http/server.ts';
import type { Engine, RequestHandler } from '../../node/engine.ts';
import { CRL_HEALTH, withCrlHealth } from './crl-health.ts';

function fail(): never {
  throw new Error('a bug');
}

/** The status from a node that is not ready. It has a CA for each status of a CRL. */
async function get(path: string, crls: number[]): Promise<number> {
  const config = { ca: crls.map((_, index) => ({ id: `ca${index}` })) } as unknown as Config;
  const answer: RequestHandler = (_, respond) => {
    respond({ status: crls.shift() || fail(), headers: [], body: '', route: 'none' });
    return () => {};
  };
  const engine = { unreadyReason: 'recovering', answer } as Engine;
  const server = createServer(withCrlHealth(config, engine, fail));
  try {
    return (await fetch(`http://${await listen(server, '127.0.0.1:0', 'port')}${path}`)).status;
  } finally {
    await drain(server, 1_000);
  }
}

test('the check passes if any CRL is available', async () => {
  assert.is(await get(CRL_HEALTH, [503, 200]), 200);
  assert.is(await get(CRL_HEALTH, [503, 503]), 503);
});

test('an exception fails its request, and does not end the process', async () => {
  assert.is(await get('/acme/directory', [200]), 500);
  assert.is(await get(CRL_HEALTH, [0]), 500);
});

test.run();
