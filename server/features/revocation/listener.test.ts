import type { RequestListener } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { drain, listen } from '../../../io/http/listen.ts';
import type { Log } from '../../../io/log.ts';
import type { Config } from '../../config/config.ts';
import type { Engine } from '../../node/engine.ts';
import { caServer } from './listener.ts';

test('the plain-HTTP listener passes on only reads below /ca/, and OCSP', async () => {
  const config = { baseUrl: 'https://ca.test', formerBaseUrls: [] } as unknown as Config;
  const next: RequestListener = (_, reply) => reply.writeHead(204).end();
  const server = caServer(config, {} as Engine, next, {} as Log);
  const address = await listen(server, '127.0.0.1:0', 'port');
  try {
    for (const [method, path, status] of [
      ['GET', '/ca/crl', 204],
      ['HEAD', '/ca/crl', 204],
      ['POST', '/ca/ocsp', 204],
      ['POST', '/ca/crl', 405],
      ['GET', '/acme/directory', 404],
    ] as const) {
      assert.is((await fetch(`http://${address}${path}`, { method })).status, status, path);
    }
  } finally {
    await drain(server, 1_000);
  }
});

test.run();
