// The limit on EST requests in progress. They wait for the keys of their token's issuer.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertBudgetIsRestored } from '../../../io/testing/budget.ts';
import { disconnectFrom, fakeRequest, respondTo } from '../../../io/testing/fake-http.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { readConfig } from '../../testing/config.ts';
import { type EstOptions, estHandler } from './est.ts';
import { PROFILE, section } from './testing/issuer.ts';

const ISSUER = 'https://issuer.test';
const TOKEN = `e30.${Buffer.from(JSON.stringify({ iss: ISSUER })).toString('base64url')}.`;

test('after any requests, errors and disconnects, all 1,000 slots are free again', async () => {
  allowWarnings('internal error', 'request failed');
  const text = `est_listen_addr = "127.0.0.1:9443"\n${PROFILE}${section(ISSUER)}`;
  const loaded = readConfig(text, 'akamu.toml');
  assert.ok(loaded.ok);
  const { config } = loaded;
  const [label] = config.tokens.keys();
  const plain = {
    method: 'POST',
    url: `/.well-known/est/${label}/simpleenroll`,
    headers: { authorization: `Bearer ${TOKEN}` },
  };
  const requests = {
    plain,
    anonymous: { ...plain, headers: {} },
    'too large': { ...plain, headers: { 'content-length': '100000' } },
    'wrong method': { ...plain, method: 'GET' },
    'not found': { url: '/other' },
    attributes: { url: '/.well-known/est/csrattrs' },
  };
  await assertBudgetIsRestored(
    [
      ...(['anonymous', 'too large', 'wrong method', 'not found', 'attributes'] as const),
      ...(['during the body', 'after the body'] as const),
    ],
    (hold) => {
      const outage = new Error('unreachable');
      const listener = estHandler({
        config: () => config,
        policy: () => ({ profiles: new Set([label]) }),
        issuerKeys: { cached: () => hold().then(() => outage) },
        observe() {},
        log: SILENT_LOG,
      } as unknown as EstOptions);
      return {
        limit: 1_000,
        refusal: /^503 .*too busy/,
        start: (shape) =>
          shape === 'during the body' || shape === 'after the body'
            ? disconnectFrom(listener, fakeRequest(plain), shape)
            : respondTo(listener, fakeRequest(requests[shape])),
      };
    },
    2,
  );
});

test.run();
