// What the flow makes of optional parts of a provider's metadata, without a node.

import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hostTls } from '../../io/pki/client-tls.ts';
import { type Faults, FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { newAttempt } from './attempt.ts';
import { authorizationUrl, discover, OTHER_ACCOUNT, redeemCode } from './provider.ts';

const CALLBACK = new URL('https://console.test/callback');
const ATTEMPT = newAttempt(new Uint8Array(32), '', 0);
const ALGORITHMS = 'id_token_signing_alg_values_supported';

const provider = new FaultyProvider();
const registration = () =>
  ({
    issuer: provider.issuer,
    clientId: 'akamu',
    clientSecret: 'hunter2',
    clientAuthMethod: 'client_secret_post',
    proxy: undefined,
  }) as const;

test.before(() => provider.start());
test.after(() => provider.close());

function discoverWith(faults: Faults) {
  provider.faults = faults;
  return discover(registration(), hostTls);
}

async function logIn(faults: Faults) {
  const found = await discoverWith(faults);
  const granted = await fetch(await authorizationUrl(found, ATTEMPT, CALLBACK, []));
  const query = new URLSearchParams((await granted.json()) as Record<string, string>);
  return redeemCode(found, ATTEMPT, new URL(`?${query}`, CALLBACK), registration());
}

function keysAs(body: string | Buffer, headers = {}): Faults {
  const all = { 'Content-Type': 'application/json', ...headers };
  return {
    outage: { path: '/keys', respond: (reply) => void reply.writeHead(200, all).end(body) },
  };
}

test('UserInfo is optional, and only a provider that offers nothing but HMAC is rejected', async () => {
  for (const algorithms of [undefined, [], ['HS256', 'ES256']])
    await discoverWith({ metadata: { [ALGORITHMS]: algorithms } });
  const onlyHmac = discoverWith({ metadata: { [ALGORITHMS]: ['HS256'] } });
  assert.match(await onlyHmac.then(String, String), 'HS256');
  const identity = await logIn({ metadata: { userinfo_endpoint: undefined } });
  assert.equal([identity.claims.length, identity.userInfoError], [1, undefined]);
});

test("the provider's clock may be up to a minute ahead", async () => {
  const aheadBy = (secs: number) => logIn({ claims: { nbf: Date.now() / 1000 + secs } });
  assert.is((await aheadBy(59)).subject, 'jane');
  assert.ok(
    await aheadBy(600).then(
      () => false,
      () => true,
    ),
  );
});

test('a key set may list a key twice, and may be compressed within the size limit', async () => {
  provider.faults = {};
  const {
    keys: [key],
  } = (await (await fetch(`${provider.issuer}/keys`)).json()) as { keys: object[] };
  for (const first of [key, { ...key, use: 'enc' }, { ...key, alg: 'ECDH-ES' }])
    assert.is((await logIn(keysAs(JSON.stringify({ keys: [first, key] })))).subject, 'jane');
  const zipped = (padding: number) =>
    keysAs(gzipSync(JSON.stringify({ keys: [key] }) + ' '.repeat(padding)), {
      'Content-Encoding': 'gzip',
    });
  assert.is((await logIn(zipped(0))).subject, 'jane');
  assert.ok(
    await logIn(zipped(2 ** 20)).then(
      () => false,
      () => true,
    ),
  );
});

test('a choice of account is asked for only on request, in a way that the provider supports', async () => {
  for (const [query, supported, prompt] of [
    ['', ['select_account'], null],
    [OTHER_ACCOUNT, ['select_account'], 'select_account'],
    [OTHER_ACCOUNT, undefined, 'login'],
  ] as const) {
    const found = await discoverWith({ metadata: { prompt_values_supported: supported } });
    const url = new URL(await authorizationUrl(found, ATTEMPT, CALLBACK, [], query));
    assert.is(url.searchParams.get('prompt'), prompt);
  }
});

test.run();
