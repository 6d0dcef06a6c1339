import { generateKeyPairSync, type KeyObject } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withProxy } from '../../../io/http/testing/proxy.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { Config } from '../../config/config.ts';
import { checkKeyFiles } from '../installation/breakage.ts';
import { CheckReport } from '../installation/check-report.ts';
import { IssuerKeys, MAX_AGE_MS, MIN_PAUSE_MS } from './issuer-keys.ts';
import type { EstResponse } from './response.ts';
import type { TokenConfig } from './settings.ts';
import { MAX_KEYS_TRIED } from './signature.ts';
import { Issuer, IssuerKey } from './testing/issuer.ts';
import { verifyToken } from './token.ts';

const DISCOVERY = '/.well-known/openid-configuration';

async function setUp(more: Partial<TokenConfig> = {}) {
  const issuer = await new Issuer().start();
  const clock = { ms: 0 };
  const keys = new IssuerKeys(
    () => ({}) as never,
    () => clock.ms,
  );
  const section = { issuer: issuer.url, ...more } as TokenConfig;
  /** The status, and the reason that operators get. */
  const verify = async (token = issuer.token(), own = section): Promise<string> => {
    const result = await verifyToken(token, own, keys);
    return 'status' in result ? `${result.status} ${result.explanation ?? result.body}` : 'valid';
  };
  return { issuer, clock, keys, section, verify };
}

test('unknown keys and forged tokens cause one fetch for each pause, however many arrive', async () => {
  const { issuer, clock, verify } = await setUp();
  const flood = async () => {
    const forged = (_: unknown, at: number) =>
      new IssuerKey(at % 2 ? `unknown-${at}` : 'first').sign(issuer.claims());
    const results = await Promise.all(
      Array.from({ length: 20 }, forged).map((each) => verify(each)),
    );
    for (const result of results) assert.match(result, /^401 the token's (?:"kid"|signature)/);
  };
  for (const [ms, fetches] of [
    [0, 2],
    [MIN_PAUSE_MS - 1, 2],
    [MIN_PAUSE_MS, 3],
  ] as const) {
    clock.ms = ms;
    await flood();
    assert.is(issuer.requests.length, 2 * fetches);
  }
  assert.is(await verify(), 'valid');
});

test("another issuer's token causes no fetch", async () => {
  const { issuer, verify } = await setUp();
  assert.match(
    await verify(issuer.token({ iss: 'https://b.test' })),
    /^401 .*got "https:..b.test"/,
  );
  assert.equal(issuer.requests, []);
});

test('a new key works after the pause, even under the same ID, and the old one then stops', async () => {
  const { issuer, clock, verify } = await setUp();
  for (const kid of ['second', 'second']) {
    const old = issuer.token();
    assert.is(await verify(old), 'valid');
    issuer.keys = [new IssuerKey(kid)];
    clock.ms += MIN_PAUSE_MS;
    assert.is(await verify(), 'valid');
    assert.match(await verify(old), /^401/);
  }
});

test('a withdrawn key stops working, even if no token has the new one', async () => {
  const { issuer, clock, verify } = await setUp();
  const old = issuer.token();
  assert.is(await verify(old), 'valid');
  issuer.keys = [new IssuerKey('second')];
  clock.ms = MAX_AGE_MS;
  assert.match(await verify(old), /^401/);
});

test('in an outage, known keys work for a while, and the issuer is not flooded', async () => {
  const { issuer, clock, verify } = await setUp();
  assert.is(await verify(), 'valid');
  issuer.responses.set(DISCOVERY, 500);
  clock.ms = MAX_AGE_MS - 1;
  assert.match(await verify(new IssuerKey('second').sign(issuer.claims())), /^503 .*HTTP 500/);
  assert.match(await verify(new IssuerKey('first').sign(issuer.claims())), /^401 /);
  assert.is(await verify(), 'valid');
  clock.ms = MAX_AGE_MS;
  for (const _ of [1, 2, 3]) assert.match(await verify(), /^503/);
  assert.is(issuer.requests.length, 4);
  issuer.responses.clear();
  clock.ms += MIN_PAUSE_MS;
  assert.is(await verify(), 'valid');
});

test('any response but a key set is an outage, and no redirect is followed', async () => {
  const { issuer, clock, verify } = await setUp();
  for (const [path, response, reason] of [
    [
      DISCOVERY,
      { issuer: 'https://b.test', jwks_uri: `${issuer.url}/jwks` },
      'is for "https://b.test"',
    ],
    [DISCOVERY, { issuer: issuer.url }, 'has no jwks_uri'],
    [DISCOVERY, { issuer: issuer.url, jwks_uri: 'http://keys.invalid/' }, 'does not use HTTPS'],
    [DISCOVERY, 302, 'HTTP 302'],
    ['/jwks', '<html>', 'did not return a JSON object'],
    ['/jwks', { keys: [] }, 'has no public key'],
    ['/jwks', { keys: [{ kty: 'oct' }, { kty: 'EC', d: 'a' }, {}] }, 'has no public key'],
    ['/jwks', { keys: [null] }, 'has no public key'],
    ['/jwks', ' '.repeat(2 ** 20 + 1), 'larger than 1 MiB'],
  ] as const) {
    issuer.responses.clear();
    issuer.responses.set(path, response);
    clock.ms += MIN_PAUSE_MS;
    assert.match(await verify(), new RegExp(`^503 .*${reason}`));
  }
  assert.not.ok(issuer.requests.includes('/elsewhere'));
});

test('a routine fetch does not delay a new key', async () => {
  const { issuer, keys, section, verify } = await setUp();
  await keys.refresh(section, 'routine');
  issuer.keys = [new IssuerKey('second')];
  assert.is(await verify(), 'valid');
});

test('a slow fetch does not bring back a key that a later one has withdrawn', async () => {
  const { issuer, clock, keys, section, verify } = await setUp();
  const direct = { ...section, jwksUrl: `${issuer.url}/jwks` };
  const old = issuer.token();
  assert.is(await verify(old, direct), 'valid');
  issuer.beforeResponse = async () => {
    issuer.beforeResponse = undefined;
    issuer.keys = [new IssuerKey('second')];
    clock.ms++;
    await verify(issuer.token(), direct);
  };
  clock.ms = MIN_PAUSE_MS;
  await keys.refresh(direct, 'routine');
  assert.match(await verify(old, direct), /^401/);
});

test('a changed section keeps the keys, unless their source has changed', async () => {
  const { issuer, section, verify } = await setUp();
  for (const change of [{}, { audience: 'other' }, { jwksUrl: `${issuer.url}/jwks` }]) {
    assert.is(await verify(undefined, { ...section, ...change }), 'valid');
  }
  assert.equal(issuer.requests, [DISCOVERY, '/jwks', '/jwks']);
});

test('a change to the file applies at once, however it was saved', async () => {
  const jwksFile = join(tempDir(), 'jwks.json');
  const { issuer, verify } = await setUp({ jwksFile });
  assert.match(await verify(), /^503 .*no such file/);
  for (const encoding of ['utf8', 'utf16le'] as const) {
    const old = issuer.token();
    issuer.keys = [new IssuerKey(encoding)];
    writeFileSync(jwksFile, `\ufeff${JSON.stringify(issuer.jwks)}\r\n`, encoding);
    assert.equal([await verify(), (await verify(old)).slice(0, 3)], ['valid', '401']);
  }
  assert.equal(issuer.requests, []);
});

test('only operators are told that the file may be stale, and only if a key is at fault', async () => {
  const jwksFile = join(tempDir(), 'jwks.json');
  const { issuer, keys, section, verify } = await setUp({ jwksFile });
  writeFileSync(jwksFile, JSON.stringify(issuer.jwks));
  for (const kid of ['first', 'second', undefined]) {
    const token = new IssuerKey('new').sign(issuer.claims(), { kid });
    const { explanation, ...sent } = (await verifyToken(token, section, keys)) as EstResponse;
    assert.match(explanation!, `update jwks_file: ${jwksFile}`);
    assert.is(sent.status, 401);
    assert.not.match(JSON.stringify(sent), 'jwks');
    assert.not.match(await verify(token, { ...section, jwksFile: undefined }), 'jwks_file');
  }
  for (const header of [{ alg: 'HS256' }, { crit: ['x'], x: 1 }]) {
    assert.not.match(await verify(issuer.keys[0]!.sign(issuer.claims(), header)), 'jwks_file');
  }
});

test('every key that fits a token is tried, with or without a "kid"', async () => {
  const { issuer, clock, verify } = await setUp();
  const [own, other, stranger] = ['first', 'first', 'first'].map((kid) => new IssuerKey(kid));
  const broken = { ...own!.jwk, x: 'AA' };
  for (const keys of [
    [own!.jwk, own!.jwk],
    [other!.jwk, own!.jwk],
    [own!.jwk, other!.jwk],
    [broken, own!.jwk, broken],
  ]) {
    issuer.responses.set('/jwks', { keys });
    clock.ms += MAX_AGE_MS;
    for (const header of [{}, { kid: undefined }]) {
      assert.is(await verify(own!.sign(issuer.claims(), header)), 'valid');
      assert.match(await verify(stranger!.sign(issuer.claims(), header)), /^401 .*signature is/);
    }
  }
});

test('a new key is fetched although several old ones fit the token', async () => {
  const { issuer, verify } = await setUp();
  issuer.keys = [new IssuerKey('first'), new IssuerKey('first')];
  assert.is(await verify(), 'valid');
  issuer.keys = [new IssuerKey('first'), ...issuer.keys];
  assert.is(await verify(), 'valid');
});

test('only a limited number of keys are tried for one token', async () => {
  const { issuer, verify } = await setUp();
  issuer.keys = Array.from({ length: MAX_KEYS_TRIED + 1 }, (_, at) => new IssuerKey(`key-${at}`));
  const signedBy = (at: number, header = {}) => issuer.keys.at(at)!.sign(issuer.claims(), header);
  assert.is(await verify(signedBy(-2, { kid: undefined })), 'valid');
  assert.match(await verify(signedBy(-1, { kid: undefined })), /^401 .*too many keys/);
  assert.is(await verify(signedBy(-1)), 'valid');
});

test('a key set is reported exactly if none of its keys can verify a token', async () => {
  const jwksFile = join(tempDir(), 'jwks.json');
  const { issuer, clock, keys, section } = await setUp();
  const fromFile = { ...section, jwksFile };
  const reportsOf = async (...set: readonly object[]): Promise<number> => {
    writeFileSync(jwksFile, JSON.stringify({ keys: set }));
    issuer.responses.set('/jwks', { keys: set });
    clock.ms += MIN_PAUSE_MS;
    const report = new CheckReport({});
    await checkKeyFiles({ tokens: new Map([['ci', fromFile]]) } as unknown as Config, report);
    assert.equal(report.errors, []);
    const loaded = [
      await keys.refresh(section, 'routine'),
      await keys.refresh(fromFile, 'routine'),
    ];
    const errors = loaded.filter((each) => each instanceof Error);
    return [...report.warnings, ...errors].filter(({ message }) => /can verify/.test(message))
      .length;
  };
  const jwk = ({ publicKey }: { publicKey: KeyObject }) => publicKey.export({ format: 'jwk' });
  const ec = issuer.keys[0]!.jwk;
  const rsa = jwk(generateKeyPairSync('rsa', { modulusLength: 2048 }));
  const unusable = [
    { ...ec, use: 'jwt-svid' },
    { ...rsa, use: 'enc' },
    { ...ec, key_ops: ['sign'] },
    { ...rsa, alg: 'RSA-OAEP' },
    { ...ec, alg: 'ES384' },
    { ...ec, x: 'AA' },
    { kty: 'RSA' },
    jwk(generateKeyPairSync('rsa', { modulusLength: 1024 })),
    jwk(generateKeyPairSync('ec', { namedCurve: 'secp256k1' })),
    jwk(generateKeyPairSync('ed448')),
  ];
  for (const key of unusable) assert.is(await reportsOf(key), 3, JSON.stringify(key));
  assert.is(await reportsOf(...unusable, ...unusable), 3);
  for (const key of [
    { ...ec, use: 'sig', key_ops: ['verify'] },
    rsa,
    { ...rsa, alg: 'PS512' },
    jwk(generateKeyPairSync('ec', { namedCurve: 'P-384' })),
    jwk(generateKeyPairSync('ec', { namedCurve: 'P-521' })),
    jwk(generateKeyPairSync('ed25519')),
  ]) {
    assert.is(await reportsOf(key), 0, JSON.stringify(key));
    assert.is(await reportsOf(...unusable, key), 0, JSON.stringify(key));
  }
  assert.is(await reportsOf(...Array(MAX_KEYS_TRIED + 1).fill(ec)), 0);
});

test("HTTPS goes through the section's proxy, with the node's trust", () =>
  withProxy(async ({ urlWith, tls, seen }) => {
    const fetchBy = async (proxy: string, trust = tls) => {
      const section = { issuer: 'a', jwksUrl: 'https://localhost/keys', proxy } as TokenConfig;
      return String(await new IssuerKeys(trust).refresh(section, 'routine'));
    };
    assert.match(await fetchBy(urlWith('wrong')), '(HTTP 407); check proxy in [tokens]');
    assert.match(await fetchBy(urlWith('right'), () => ({}) as never), /certificate/);
    assert.match(await fetchBy(urlWith('right')), 'did not return a JSON object');
    assert.equal(seen.slice(-2), ['CONNECT localhost:443', 'GET localhost/keys']);
  }));

test.run();
