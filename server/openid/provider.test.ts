// What the flow makes of optional parts of a provider's metadata, without a node.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hostTls } from '../../io/pki/client-tls.ts';
import { FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { newAttempt } from './attempt.ts';
import { authorizationUrl, discover, redeemCode } from './provider.ts';

const CALLBACK = new URL('https://console.test/callback');
const ALGORITHMS = 'id_token_signing_alg_values_supported';

test('UserInfo is optional, and only a provider that offers nothing but HMAC is rejected', async () => {
  const provider = new FaultyProvider();
  await provider.start();
  const registration = {
    ...{ issuer: provider.issuer, clientId: 'akamu', clientSecret: 'hunter2' },
    ...({ clientAuthMethod: 'client_secret_post', proxy: undefined } as const),
  };
  const discoverWith = (metadata: object) => {
    provider.faults = { metadata };
    return discover(registration, hostTls);
  };
  try {
    for (const algorithms of [undefined, [], ['HS256', 'ES256']])
      await discoverWith({ [ALGORITHMS]: algorithms });
    assert.match(await discoverWith({ [ALGORITHMS]: ['HS256'] }).then(String, String), 'HS256');
    const found = await discoverWith({ userinfo_endpoint: undefined });
    const attempt = newAttempt(new Uint8Array(32), '', 0);
    const granted = await fetch(await authorizationUrl(found, attempt, CALLBACK, []));
    const query = new URLSearchParams((await granted.json()) as Record<string, string>);
    const identity = await redeemCode(found, attempt, new URL(`?${query}`, CALLBACK), registration);
    assert.equal([identity.claims.length, identity.userInfoError], [1, undefined]);
  } finally {
    await provider.close();
  }
});

test.run();
