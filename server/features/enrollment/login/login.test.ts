// People at a running node, and what its operators see of them.

import { createHook } from 'node:async_hooks';
import { createPrivateKey } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import type { JsonObject } from '../../../../core/lib/json.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { type Faults, FaultyProvider } from '../../../../tools/rig/faulty-provider.ts';
import { fixSuite, singleNode, skipTime } from '../../../testing/fixes.ts';
import type { FileNode } from '../../cluster/testing/file-node.ts';
import { akamu, Device, json, send, withEst } from '../testing/device.ts';
import { IssuerKey } from '../testing/issuer.ts';
import {
  begin,
  end,
  JANE,
  logIn,
  type Page,
  peopleSettings,
  unpack,
  visit,
} from '../testing/person.ts';
import { mergedClaims } from './flow.ts';
import { CACHE_MS } from './provider.ts';
import { TURN_LIMITS } from './turns.ts';

allowWarnings('request failed');

const test = fixSuite();
const provider = new FaultyProvider();
const LIMITS = { ...TURN_LIMITS };
const WIFI = '/login/wifi';

test.before(() => provider.start());
test.after(() => provider.close());
test.before.each(() => {
  provider.faults = { claims: JANE };
  Object.assign(TURN_LIMITS, LIMITS, { failurePauseMs: 0 });
});

async function start(more = '', change = (text: string) => text): Promise<FileNode> {
  const settings = peopleSettings(provider.issuer) + peopleSettings(provider.issuer, 'wifi', '');
  const node = await withEst(await singleNode(), `[tls]\nenabled = false\n${settings}${more}`);
  node.edit(change);
  return node.start();
}

function refused({ status, text, headers }: Page, wanted: number, title: string): void {
  assert.is(status, wanted, text);
  assert.match(text, `>${title}`);
  assert.not.match(text, /hidden-|127\.0\.0\.1|pkcs12/, 'a refusal must have no configured value');
  assert.equal(headers.getSetCookie(), [], 'a refusal must leave the attempt as it is');
}

async function audited(node: FileNode, ...parts: readonly string[]): Promise<void> {
  await node.until(`audit ${parts}`, async () => {
    const log = await akamu(node, 'audit', 'list', '--type', 'denied', '--json');
    return log.split('"event"').some((entry) => parts.every((part) => entry.includes(part)));
  });
}

async function warnings(node: FileNode): Promise<readonly string[]> {
  await node.server.health.refresh();
  const codes = node.server.health.findings.map(({ code }) => code);
  return codes.filter((code) => /^(requests|token)-/.test(code));
}

/** Counts the provider's requests for a path, and answers them with an error. */
function failAt(path: string, status: number): { count: number } {
  const seen = { count: 0 };
  const respond: NonNullable<Faults['outage']>['respond'] = (response) => {
    seen.count++;
    response.writeHead(status, { 'Content-Type': 'application/json' });
    response.end(status === 400 ? '{"error":"invalid_grant"}' : '');
  };
  provider.faults = { claims: JANE, outage: { path, respond } };
  return seen;
}

test('a login yields a key with its whole chain, and the node keeps neither key nor password', async () => {
  const node = await start();
  const home = await visit(node, '/', { headers: { accept: 'text/html' } });
  assert.match(
    home.text,
    '<a href="https://acme.test/login/wifi">Log in: <bdi>For &lt;wifi&gt;</bdi>',
  );
  const first = await visit(node, WIFI);
  assert.match(first.text, 'redirect_uri=https%3A%2F%2Facme.test%2Flogin%2Fwifi%2Fcallback');
  assert.match(
    first.headers.getSetCookie()[0]!,
    /^__Host-[^;]+; Max-Age=900; Path=\/; HttpOnly; SameSite=Lax; Secure$/,
  );

  const page = await logIn(node, WIFI);
  assert.is(page.headers.get('cache-control'), 'no-store');
  assert.match(page.headers.get('content-security-policy')!, "frame-ancestors 'none'");
  assert.match(page.headers.getSetCookie()[0]!, '=; Max-Age=0;');
  const { leaf, chain, pem, password, file } = unpack(page);
  const key = createPrivateKey(pem);
  assert.ok(leaf.checkPrivateKey(key));
  assert.is(key.asymmetricKeyDetails?.modulusLength, 2048);
  assert.ok(chain.every((each, at) => each.verify((chain[at + 1] ?? each).publicKey)));
  assert.is(unpack(await logIn(node)).leaf.publicKey.asymmetricKeyType, 'ec');

  await node.stop();
  const der = key.export({ type: 'pkcs8', format: 'der' });
  const secrets = [password, file.slice(-64), der.subarray(-60), der.toString('base64').slice(-64)];
  const files = readdirSync(node.data, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => readFileSync(join(entry.parentPath, entry.name)));
  for (const bytes of [...files, Buffer.from(node.lines.join(''))]) {
    assert.not(secrets.some((secret) => bytes.includes(secret)));
  }
});

test('real addresses stay text in the page and the certificate', async () => {
  const node = await start();
  for (const [email, name, shown = name] of [
    ["o'brien@example.com", "o'brien@example.com", 'o&#39;brien@example.com'],
    ['jane+vpn@example.com', 'jane+vpn@example.com'],
    ['Jane@Example.com', 'Jane@example.com'],
  ] as const) {
    provider.faults = { claims: { ...JANE, email } };
    const page = await logIn(node);
    assert.match(page.text, `<dd>${shown}</dd>`);
    assert.match(page.text, /download="staff-until-[\d-]+\.p12"/);
    const { leaf } = unpack(page);
    assert.is(leaf.toLegacyObject().subject.CN, name);
    assert.ok(leaf.checkEmail(name, { subject: 'never' }));
  }
});

test('a callback that does not fit its login is refused, and leaves that login usable', async () => {
  const node = await start();
  const [own, other, wifi] = [await begin(node), await begin(node), await begin(node, WIFI)];
  const renamed = wifi.cookie.replace('wifi', 'staff');
  for (const change of [
    { cookie: '' },
    { cookie: other.cookie },
    { query: { code: own.query['code']! } },
    { query: other.query },
    { path: wifi.path },
    { cookie: renamed, query: wifi.query },
  ]) {
    refused(await end(node, { ...own, ...change }), 400, 'This login has ended');
  }
  const state = own.query['state']!;
  for (const query of [{ state }, { ...other.query, state }]) {
    refused(await end(node, { ...own, query }), 403, 'The login did not succeed');
  }
  await audited(node, 'wrong nonce');
  assert.is((await end(node, own, 'HEAD')).status, 404);
  assert.equal((await visit(node, WIFI, { method: 'HEAD' })).headers.getSetCookie(), []);
  unpack(await end(node, own));
  skipTime(15 * 60_000);
  refused(await end(node, other), 400, 'This login has ended');
  assert.is((await json(node, 'cert', 'list', '--source', 'acme')).items.length, 1);
});

test('a token that is forged or foreign is refused, and only the audit log says why', async () => {
  const node = await start();
  for (const [reason, faults] of [
    ['signature', { hasWrongSignature: true }],
    ['HS256', { algorithm: 'HS256' }],
    ['HS256', { algorithm: 'none' }],
    ['wrong audience', { claims: { ...JANE, aud: 'other' } }],
    ['wrong issuer', { claims: { ...JANE, iss: 'https://other.test' } }],
    ['expired', { claims: { ...JANE, exp: 1 } }],
    ['someone else; subject: jane', { userInfo: { sub: 'other' } }],
  ] as const) {
    provider.faults = { claims: JANE, ...faults };
    refused(await logIn(node), 403, 'The login did not succeed');
    await audited(node, reason);
  }
});

test('the ID token wins over UserInfo, and a flag vouches only for the address beside it', async () => {
  const node = await start();
  const { email, groups } = JANE;
  const boss = { email: 'boss@example.com', email_verified: true };
  const many = Array.from({ length: 200 }, (_, at) => `group-${at}`);
  for (const [claim, claims, userInfo] of [
    ['groups', { ...JANE, groups: many }, JANE],
    ['email', { groups, email }, { email_verified: true }],
    ['email', { groups, email_verified: true }, { email }],
    ['email', { ...JANE, email_verified: false }, boss],
    ['email', { ...JANE, email: 'jane@example.org' }, boss],
  ] as const) {
    provider.faults = { claims, userInfo };
    refused(await logIn(node), 403, 'You cannot get this certificate');
    await audited(node, `claim \\"${claim}\\"`, 'subject: jane');
  }
  for (const [claims, userInfo] of [
    [{ groups: undefined }, JANE],
    [JANE, boss],
    [{ groups: ['hidden-other'], email: boss.email }, JANE],
  ] as const) {
    provider.faults = { claims, userInfo };
    assert.is(unpack(await logIn(node)).leaf.subjectAltName, `email:${email}`);
  }
  failAt('/userinfo', 500);
  unpack(await logIn(node));
});

test('an address without its flag, and a link in place of a claim, reach the rule as they are', () => {
  const merged = (...claims: readonly JsonObject[]) => mergedClaims({ claims });
  const { email } = JANE;
  assert.equal(merged({ email }, { email_verified: true }), { email });
  assert.equal(merged({ email_verified: true }, { email }), { email });
  assert.equal(merged({}, { email, email_verified: false }), { email, email_verified: false });
  const overage = { _claim_names: { groups: 'src1' } };
  assert.equal(merged(overage, {}), overage);
});

test('no outage of an endpoint is shown or audited as a refusal', async () => {
  const node = await start();
  const type = { 'Content-Type': 'application/json' };
  for (const path of ['/keys', '/token', '/userinfo']) {
    for (const [status, body] of [
      [500, ''],
      [429, '{"error":"slow_down"}'],
      [400, '{"error":"temporarily_unavailable"}'],
      [404, ''],
      [200, '<html>'],
      [200, '{"keys":[]}'],
    ] as const) {
      const respond = (reply: ServerResponse) => void reply.writeHead(status, type).end(body);
      provider.faults = {
        claims: { groups: undefined },
        userInfo: JANE,
        outage: { path, respond },
      };
      skipTime(CACHE_MS);
      refused(await logIn(node), 502, 'The login service is not available');
    }
  }
  assert.not.match(node.lines.join(''), 'request denied');
});

test('a failure of UserInfo excuses only a claim that it could have had', async () => {
  const node = await start();
  for (const [status, claims, expected] of [
    [503, { ...JANE, groups: undefined }, 502],
    [503, { ...JANE, email_verified: undefined }, 502],
    [503, { ...JANE, groups: ['guests'] }, 403],
    [401, { groups: JANE.groups }, 502],
    [401, { ...JANE, groups: undefined }, 403],
  ] as const) {
    failAt('/userinfo', status);
    provider.faults = { ...provider.faults, claims };
    assert.is((await logIn(node)).status, expected, JSON.stringify([status, claims]));
  }
  await audited(node, 'UserInfo failed', 'HTTP 401');
});

test("each failure in a callback has its own page, and no visitor's callback raises a warning", async () => {
  const node = await start('[server]\ntrusted_proxies = ["127.0.0.1"]\n');
  const { path, cookie, query } = await begin(node);
  for (const [sent, status, title] of [
    ['error=access_denied&error_description=not+assigned', 403, 'The login service refused'],
    ['error=access_denied&error_subcode=cancel', 403, 'The login was canceled'],
    ['error=temporarily_unavailable', 502, 'The login service is not available'],
    ['code=used', 403, 'This login has ended'],
    ...['error=invalid_client', 'code=a&code=b', 'code=a&iss=b', 'token=a', 'response=a'].map(
      (each) => [each, 403, 'The login did not succeed'] as const,
    ),
  ] as const) {
    for (const host of [1, 2, 3]) {
      const headers = { cookie, 'x-forwarded-for': `192.0.2.${host}` };
      const page = await visit(node, `${path}?state=${query['state']}&${sent}`, { headers });
      refused(page, status, title);
    }
    assert.equal(await warnings(node), [], sent);
  }
});

test('a refusal names the account, and leads to a login with another', async () => {
  const node = await start();
  provider.faults = { claims: { email: '<b>@example.org' } };
  const { text } = await logIn(node);
  assert.match(text, 'logged in as &lt;b&gt;@example.org');
  const { pathname, search } = new URL(/<a href="([^"]+)"/.exec(text)![1]!);
  assert.match((await visit(node, pathname + search)).text, 'prompt=login');
});

test('only the refusal of three people in a row is a warning, and any login ends it', async () => {
  const node = await start();
  const refuse = async (sub: string) => {
    provider.faults = { claims: { sub }, userInfo: { sub } };
    refused(await logIn(node), 403, 'You cannot get this certificate');
    return warnings(node);
  };
  for (const sub of ['sam', 'sam', 'sam', 'kim']) assert.equal(await refuse(sub), []);
  assert.equal(await refuse('lee'), ['requests-denied']);
  assert.match(
    node.server.health.findings.find(({ code }) => code === 'requests-denied')!.fix,
    'people.md',
  );
  provider.faults = { claims: JANE };
  unpack(await logIn(node));
  assert.equal(await warnings(node), []);
});

test('logins in two tabs each yield one certificate', async () => {
  const node = await start();
  const first = await begin(node);
  const second = await begin(node, undefined, first.cookie);
  const page = await end(node, { ...first, cookie: second.cookie });
  assert.match(page.text, 'remove the old certificate');
  const cookie = page.headers.getSetCookie()[0]!.split(';')[0]!;
  refused(await end(node, { ...first, cookie }), 400, 'This login has ended');
  unpack(await end(node, { ...second, cookie }));
});

test('a login whose browser has left issues nothing', async () => {
  const node = await start();
  const { path, cookie, query } = await begin(node);
  const browser = new AbortController();
  const held = Promise.withResolvers<ServerResponse>();
  provider.faults = { claims: JANE, outage: { path: '/userinfo', respond: held.resolve } };
  const init = { headers: { cookie }, signal: browser.signal };
  const left = visit(node, `${path}?${new URLSearchParams(query)}`, init).catch(() => {});
  const reply = await held.promise;
  browser.abort();
  await left;
  provider.faults = { claims: JANE };
  unpack(await logIn(node));
  reply.writeHead(200, { 'Content-Type': 'application/json' }).end('{"sub":"jane"}');
  await node.until('finish the login', async () => {
    const metrics = await (await fetch(`${node.url}/metrics`)).text();
    return /route="login-callback".*"4(00|xx)"/.test(metrics);
  });
  // The EST listener's own certificate is stored at some point after the start.
  assert.is((await json(node, 'cert', 'list', '--name', 'jane')).items.length, 1);
});

test('a client that is registered for HTTP Basic works with client_auth_method', async () => {
  const method = 'client_auth_method = "client_secret_basic"';
  const node = await start('', (text) => text.replace('[tokens.staff]', `$&\n${method}`));
  const metadata = {
    token_endpoint_auth_methods_supported: ['client_secret_post', 'client_secret_basic'],
  };
  provider.faults = { claims: JANE, authMethod: 'client_secret_basic', metadata };
  unpack(await logIn(node));
});

test('EST accepts neither a bearer token for such a profile, nor its certificates', async () => {
  const node = await start();
  const token = new IssuerKey('any').sign({ iss: provider.issuer });
  const { csr } = new Device('a.test');
  const headers = { authorization: `Bearer ${token}` };
  assert.match(
    (await send(node, 'staff/simpleenroll', { headers }, csr)).body,
    'accepts no tokens',
  );
  const { pem } = unpack(await logIn(node));
  const renewal = await send(node, 'simplereenroll', { key: pem, cert: pem }, csr);
  assert.equal([renewal.status, /log in again/.test(renewal.body)], [403, true]);
});

test('only a section with client_secret has a page, also under a base path', async () => {
  const node = await start('', (text) => text.replace('acme.test', 'acme.test/ca'));
  unpack(await logIn(node, '/ca/login/staff'));
  unpack(await logIn(node, '/login/staff'));
  node.edit((text) => text.replace('client_secret = "hidden-secret"', 'client_secret = false'));
  await akamu(node, 'reload');
  for (const path of ['staff', 'staff/callback', 'other', 'wifi/other']) {
    assert.is((await visit(node, `/login/${path}`)).status, 404, path);
  }
  const home = await visit(node, '/', { headers: { accept: 'text/html' } });
  assert.not.match(home.text, 'login/staff');
});

test('page views share one request to the provider, whose outage is a 502', async () => {
  const node = await start();
  await node.server.health.refresh();
  const seen = failAt('/.well-known/openid-configuration', 503);
  const pages = await Promise.all(Array.from({ length: 30 }, () => visit(node, '/login/staff')));
  for (const page of pages) refused(page, 502, 'The login service is not available');
  assert.is(seen.count, 1);
  assert.match(node.lines.join(''), /login: request failed.*HTTP 503/);
  provider.faults = { claims: JANE };
  skipTime(CACHE_MS);
  unpack(await logIn(node));
});

test('invented codes do not flood the provider, and do not lock out their address', async () => {
  const node = await start();
  const callbacks = await Promise.all(Array.from({ length: 30 }, () => begin(node)));
  const seen = failAt('/token', 400);
  const held: (() => void)[] = [];
  const { respond } = provider.faults.outage!;
  const outage = {
    path: '/token',
    respond: (reply: never) => void held.push(() => respond(reply)),
  };
  provider.faults = { outage } as Faults;
  Object.assign(TURN_LIMITS, { waitMs: 0 });
  const pages: Page[] = [];
  const flood = callbacks.map(async (callback) => pages.push(await end(node, callback)));
  await node.until('answer or forward each', () => pages.length + held.length === flood.length);
  for (const page of pages) refused(page, 429, 'There are too many requests');
  assert.is(pages[0]!.headers.get('retry-after'), '5');
  for (const release of held) release();
  await Promise.all(flood);
  assert.is(seen.count, LIMITS.slots);
  assert.match(node.lines.join(''), /WARN login: .*too many logins/);
  Object.assign(TURN_LIMITS, LIMITS);
  provider.faults = { claims: JANE };
  unpack(await end(node, callbacks[0]!));
});

test('a client secret that the provider rejects is logged, and is a finding while it lasts', async () => {
  const node = await start();
  provider.faults = { tokenError: { error: 'invalid_client' } };
  refused(await logIn(node), 502, 'The login service is not available');
  assert.match(node.lines.join(''), /login: request failed.*invalid_client/);
  await akamu(node, 'reload');
  assert.ok((await warnings(node)).includes('token-keys-unavailable'));
  provider.faults = {};
  assert.equal(await warnings(node), []);
});

test('claims that are refused cost no key', async () => {
  const node = await start();
  let keys = 0;
  const hook = createHook({
    init: (_, type) => void (type === 'KEYPAIRGENREQUEST' && keys++),
  }).enable();
  for (const change of [{ groups: [] }, { email: 'jane@example.org' }, {}]) {
    provider.faults = { claims: { ...JANE, ...change } };
    await logIn(node, WIFI);
  }
  hook.disable();
  assert.is(keys, 1);
});

test('a login counts against the rate limits', async () => {
  const node = await start('[policy]\norders_per_name = 1\n');
  unpack(await logIn(node));
  const page = await logIn(node);
  refused(page, 429, 'There are too many requests');
  assert.ok(Number(page.headers.get('retry-after')) > 60);
  assert.match(page.text, /Start again in about \d+ (minutes|hours|days), after 2/);
});

test('operators see a person, who can return after a lost laptop but not after leaving', async () => {
  allowWarnings('these certificates', 'issuance failed');
  const node = await start();
  const serial = unpack(await logIn(node)).leaf.serialNumber.toLowerCase();
  const { account, enrollment, person, workload } = await json(node, 'cert', 'show', serial);
  const identity = { profile: 'staff', issuer: provider.issuer, subject: 'jane' };
  assert.equal([enrollment, person, workload], ['login', identity, undefined]);
  assert.match((await node.run('cert', 'renew', serial)).err, 'ask them to log in again');
  const outputs = [
    await akamu(node, 'cert', 'show', serial).then((text) => text.split('-----BEGIN')[0]!),
    await akamu(node, 'account', 'show', account),
    await akamu(node, 'account', 'list', '--contact', JANE.email),
    await akamu(node, 'cert', 'revoke', '--account', account, '--reason', 'keyCompromise', '--yes'),
  ];
  unpack(await logIn(node));
  outputs.push(await akamu(node, 'account', 'deactivate', account));
  assert.match(outputs.at(-1)!, '[tokens.wifi] trusts the same provider');
  refused(await logIn(node), 403, 'You cannot get this certificate');
  for (const output of outputs) {
    assert.match(output, 'person');
    assert.not.match(output, /\bEST\b|workload/);
  }
  assert.match(outputs[3]!, /unless the provider stops them/);
  assert.not.match(outputs[3]!, 'deactivate');
  assert.match(await akamu(node, 'audit', 'list'), 'logged in as jane');
  await audited(node, 'is deactivated', JANE.email);
});

test.run();
