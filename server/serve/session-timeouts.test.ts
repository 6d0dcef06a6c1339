// Every timeout of a session or a pending login, through the listeners: it ends at its time, a
// person's activity extends only the idle timeout, and no other traffic extends anything.

import * as assert from 'uvu/assert';
import { CLOCK_GRACE_MS, DAY_MS } from '../../core/lib/time.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { UI } from '../console/paths.ts';
import { CookieBrowser, headersOfScript, type Sent } from '../console/testing/cookie-browser.ts';
import { JANE, peopleSettings } from '../features/enrollment/testing/person.ts';
import { PAGES, ROUTES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { HOUR_MS, MINUTE_MS, START_MS, setClock } from '../testing/clock.ts';
import { fixSuite } from '../testing/fixes.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';

allowWarnings('access denied', 'clock-untrusted', 'login failed');

/** `status` shows that the request took the intended path. */
type Request = Sent & { readonly path: string; readonly status?: number };

/** The shared node's `session_lock_secs`. */
const IDLE_MS = 12 * MINUTE_MS;
/** As the manual promises. */
const PENDING_MS = 15 * MINUTE_MS;
const SESSION = '/admin/session';

const test = fixSuite();
const provider = new FaultyProvider();
test.before(() => provider.start());
test.after(() => provider.close());

function settings(admin = ''): string {
  return `[admin]\n${admin}\n${peopleSettings(provider.issuer)}
[oidc]
issuer = "${provider.issuer}"
client_id = "akamu"
client_secret = "hunter2"
console_url = "https://console.test"
roles = { administrator = ["hidden-group"] }`;
}

function withNode(run: (node: Member) => Promise<void>): () => Promise<void> {
  return () =>
    withMembers(async (start) => {
      setClock(START_MS);
      provider.faults = { claims: JANE };
      await run(await start('a', { settings: settings() }));
    });
}

async function asHost(node: Member, method: string, path: string, body?: object) {
  const headers = node.asHost(method, path, body && JSON.stringify(body));
  const sent = { method, headers, ...(body && { body }) };
  return JSON.parse((await new CookieBrowser(node.url).send(path, sent)).text);
}

async function createToken(node: Member, name: string, role = 'administrator'): Promise<string> {
  return (await asHost(node, 'POST', '/admin/operators', { name, role })).token;
}

async function logIn(node: Member, body: object, browser = new CookieBrowser(node.url)) {
  const { status, text } = await browser.send(SESSION, { method: 'POST', body });
  assert.is(status, 200, text);
  return browser;
}

/** The two logins at a provider: the origin, the first page, and the callback. */
const PENDING = {
  console: ({ url }: Member) => [url, `${UI}/oidc/login`, `${UI}/oidc/callback`] as const,
  person: ({ acmeUrl }: Member) => [acmeUrl, '/login/staff', '/login/staff/callback'] as const,
};

/** Returns the browser at the provider, and the target that the provider sends it back to. */
async function beginLogin([origin, first, callback]: readonly [string, string, string]) {
  const browser = new CookieBrowser(origin);
  const { location, text } = await browser.send(first);
  const link = location || /<a href="([^"]+)"/.exec(text)![1]!.replaceAll('&amp;', '&');
  const granted = (await (await fetch(link)).json()) as Record<string, string>;
  return { browser, target: `${callback}?${new URLSearchParams(granted)}` };
}

const LOGINS: Readonly<Record<string, (node: Member) => Promise<CookieBrowser>>> = {
  'the first link': (node) => logIn(node, { first: node.first.open(Date.now()) }),
  'a token': async (node) => logIn(node, { token: await createToken(node, 'jane') }),
  'single sign-on': async (node) => {
    const { browser, target } = await beginLogin(PENDING.console(node));
    assert.is((await browser.send(target)).status, 200);
    return browser;
  },
};

/** `open`, or the error code. The API and the console must agree. It leaves the cookies alone. */
async function stateOf(browser: CookieBrowser): Promise<string> {
  const api = await browser.copy().send(SESSION);
  assert.is((await browser.copy().send(`${UI}/keys`)).status, api.status);
  if (api.status !== 200) return JSON.parse(api.text).code;
  return browser.hasExpiredCookie ? 'dropped by the browser' : 'open';
}

async function assertEndsAt(endMs: number, browser: CookieBrowser): Promise<void> {
  setClock(endMs - 1);
  assert.is(await stateOf(browser), 'open', 'the session must last until its timeout');
  setClock(endMs);
  assert.is(await stateOf(browser), 'session_expired', 'the session must end at its timeout');
}

/** Every page and route as a person uses it, and everything else that a browser may send. */
async function trafficOf(node: Member, browser: CookieBrowser) {
  const client = new AcmeClient();
  await client.register(node);
  const { url, order } = await client.certificate([node], 'a.example.com');
  const idIn = (resource: string) => new URL(resource).pathname.split('/').at(-1);
  const ids = {
    cas: 'main',
    certificates: idIn(url),
    orders: idIn(order),
    accounts: idIn(client.kid),
  };
  const pages = PAGES.map(({ path, load }) => {
    const id = new Map(Object.entries(ids)).get(path.split('/')[1]!);
    return { path: UI + path.replace('*', id!) + (load ? '?name=a&reason=4' : ''), status: 200 };
  });
  const { poll, action } = headersOfScript((await browser.send(`${UI}/main.js`)).text);
  // The unknown field keeps an action from taking effect.
  const routes = ROUTES.map(({ method, path, minRole }) => ({
    method,
    path: path.replace(/\{\w+\}/g, 'nothing'),
    isPublic: minRole === 'nobody',
    ...(method !== 'GET' && { headers: action, body: { unknown: true }, status: 400 }),
  }));
  const create = { method: 'POST', path: '/admin/eab', headers: action, body: {}, status: 200 };
  const active: Request[] = [...pages, ...routes.filter(({ isPublic }) => !isPublic), create];
  const { text } = await browser.copy().send(`${UI}/`);
  const assets = [...text.matchAll(/<(?:link|script)[^>]* (?:href|src)="([^"]+)"/g)];
  assert.ok(assets.length >= 3, 'the style sheet, script and icon must be found');
  const bearer = { Authorization: `Bearer ${await createToken(node, 'script')}` };
  const passive: Request[] = [
    ...active.map((each) => ({ ...each, headers: poll })),
    ...[...pages, create].flatMap((each) => [
      { ...each, headers: { 'Sec-Fetch-Site': 'cross-site' }, status: 403 },
      { ...each, headers: { 'Sec-Fetch-Site': 'same-site' }, status: 403 },
      { ...each, headers: { Authorization: 'Bearer wrong' }, status: 401 },
      { ...each, headers: bearer },
    ]),
    ...routes.filter(({ isPublic }) => isPublic),
    ...assets.map(([, path]) => ({ path: path!, status: 200 })),
    ...['/metrics', '/readyz', '/login', `${UI}/login`].map((path) => ({ path, status: 200 })),
    ...['/favicon.ico', '/admin/nothing', `${UI}/nothing`].map((path) => ({ path, status: 404 })),
    { path: `${UI}/oidc/login`, status: 303 },
    { path: `${UI}/oidc/callback`, status: 401 },
    { path: SESSION, method: 'POST', body: { token: 'wrong' }, status: 401 },
    { path: SESSION, method: 'PATCH', status: 405 },
    { ...create, headers: { 'Content-Type': 'text/plain' }, status: 415 },
  ];
  return { active, passive };
}

/** Sends each request from its own copy of the browser. */
async function sendEach(browser: CookieBrowser, requests: readonly Request[]) {
  const copies = new Map<string, CookieBrowser>();
  for (const { path, status, ...sent } of requests) {
    const [copy, name] = [browser.copy(), `${path} ${JSON.stringify(sent)}`];
    const received = await copy.send(path, sent);
    if (status !== undefined) assert.is(received.status, status, `${name}: ${received.text}`);
    copies.set(name, copy);
  }
  return copies;
}

/** Browsers with the same cookies share one verdict. */
async function assertAll(wanted: string, browsers: ReadonlyMap<string, CookieBrowser>) {
  const states = new Map<string, string>();
  for (const [name, browser] of browsers) {
    const cookies = JSON.stringify([...browser.cookies]);
    states.set(cookies, states.get(cookies) ?? (await stateOf(browser)));
    assert.is(states.get(cookies), wanted, `the session must be ${wanted} after ${name}`);
  }
}

for (const [name, begin] of Object.entries(LOGINS)) {
  test(
    `after a login with ${name}, only a person's own activity extends the session`,
    withNode(async (node) => {
      const browser = await begin(node);
      const { active, passive } = await trafficOf(node, browser);
      const usedMs = START_MS + IDLE_MS - 1;
      setClock(usedMs);
      const idle = await sendEach(browser, passive);
      const used = await sendEach(browser, active);
      setClock(START_MS + IDLE_MS);
      await assertAll('session_expired', idle);
      const late = active.map((each) => ({ ...each, status: 401 }));
      await assertAll('session_expired', await sendEach(browser, late));
      setClock(usedMs + IDLE_MS - 1);
      await assertAll('open', used);
      setClock(usedMs + IDLE_MS);
      await assertAll('session_expired', used);
    }),
  );

  test(
    `after a login with ${name}, a session that stays active ends after a day`,
    withNode(async (node) => {
      const browser = await begin(node);
      for (let step = 1; step * (IDLE_MS - 1) < DAY_MS; step++) {
        setClock(START_MS + step * (IDLE_MS - 1));
        assert.is((await browser.send(step % 2 ? SESSION : `${UI}/keys`)).status, 200);
      }
      await assertEndsAt(START_MS + DAY_MS, browser);
    }),
  );
}

test(
  "neither a denied request nor the operator's other session extends a session",
  withNode(async (node) => {
    const token = await createToken(node, 'jane', 'auditor');
    const [browser, other] = [await logIn(node, { token }), await logIn(node, { token })];
    setClock(START_MS + IDLE_MS / 2);
    const denied = [
      { path: `${UI}/operators`, status: 403 },
      { path: '/admin/operators', status: 403 },
      { path: '/admin/eab', method: 'POST', status: 403 },
    ];
    const copies = await sendEach(browser, denied);
    await other.send(SESSION);
    await logIn(node, { token });
    await assertEndsAt(START_MS + IDLE_MS, browser);
    await assertAll('session_expired', copies);
    await assertEndsAt(START_MS + 1.5 * IDLE_MS, other);
    await assertEndsAt(START_MS + 2.5 * IDLE_MS, await logIn(node, { token }, browser));
  }),
);

test(
  'open sessions follow reloaded timeouts, and any use after a tenth of the idle time counts',
  withNode(async (node) => {
    const browser = await LOGINS['a token']!(node);
    node.reload({ settings: settings('session_lock_secs = 200\nsession_ttl_secs = 700') });
    setClock(START_MS + 20_000);
    await browser.send(SESSION);
    await assertEndsAt(START_MS + 220_000, browser);
    setClock(START_MS + 720_000 - 1);
    assert.match((await browser.send(SESSION)).text, 'locked after inactivity');
    setClock(START_MS + 720_000);
    assert.match((await browser.send(SESSION)).text, 'has expired');
  }),
);

test(
  'a login under a clock that was ahead does not lengthen that session or a later one',
  withNode(async (node) => {
    const token = await createToken(node, 'jane');
    setClock(START_MS + CLOCK_GRACE_MS + 1);
    const browser = await logIn(node, { token });
    setClock(START_MS + 1);
    assert.is(await stateOf(browser), 'open');
    setClock(START_MS);
    assert.is(await stateOf(browser), 'session_expired');
    setClock(START_MS + 1);
    assert.is((await browser.send(SESSION, { method: 'DELETE' })).status, 200);
    node.reload({ settings: settings('session_lock_secs = 80000\nsession_ttl_secs = 86400') });
    await logIn(node, { token }, browser);
    setClock(START_MS + DAY_MS / 2);
    await browser.send(SESSION);
    await assertEndsAt(START_MS + 1 + DAY_MS, browser);
  }),
);

for (const [name, pathsOf] of Object.entries(PENDING)) {
  test(
    `a pending login (${name}) ends after 15 minutes, whatever is sent meanwhile`,
    withNode(async (node) => {
      const paths = pathsOf(node);
      const [early, late] = [await beginLogin(paths), await beginLogin(paths)];
      setClock(START_MS + PENDING_MS / 2);
      await beginLogin(paths);
      for (const { browser, target } of [early, late]) {
        const failed = [target.replace('code=', 'error='), target.replace('state=', 'state=x')];
        for (const path of [...failed, paths[2]])
          assert.ok((await browser.send(path)).status >= 400);
        await browser.send('/');
      }
      const restarted = late.browser.copy();
      await restarted.send(paths[1]);
      setClock(START_MS + PENDING_MS - 1);
      assert.not.ok(early.browser.hasExpiredCookie, 'the cookie must last as long as the login');
      assert.is((await early.browser.send(early.target)).status, 200);
      setClock(START_MS + PENDING_MS);
      const redated = late.browser.copy();
      for (const [cookie, { value, endMs }] of redated.cookies)
        redated.cookies.set(cookie, { value: value.replace(/^\d+/, `${Date.now()}`), endMs });
      for (const browser of [late.browser, restarted, redated])
        assert.match(`${(await browser.send(late.target)).status}`, /^40[01]$/);
    }),
  );
}

test(
  'the first login link lasts an hour, whatever is sent meanwhile',
  withNode(async (node) => {
    const browser = new CookieBrowser(node.url);
    const stale = node.first.open(START_MS);
    setClock(START_MS + HOUR_MS - 1);
    await browser.send('/login');
    const use = (first: string) => browser.send(SESSION, { method: 'POST', body: { first } });
    assert.is((await use('wrong')).status, 401);
    setClock(START_MS + HOUR_MS);
    assert.is((await use(stale)).status, 401);
    const fresh = node.first.open(Date.now());
    setClock(START_MS + 2 * HOUR_MS - 1);
    assert.is((await use(fresh)).status, 200);
  }),
);

test(
  "the proof of a command on the node's host works for a minute, however often it is used",
  withNode(async (node) => {
    const headers = node.asHost('GET', SESSION);
    const browser = new CookieBrowser(node.url);
    const statuses: number[] = [];
    for (const ageMs of [-MINUTE_MS - 1, -MINUTE_MS, 0, MINUTE_MS, MINUTE_MS + 1]) {
      setClock(START_MS + ageMs);
      statuses.push((await browser.send(SESSION, { headers })).status);
    }
    assert.equal(statuses, [401, 200, 200, 200, 401]);
  }),
);

test(
  'a lockout ends in time, and neither wrong tokens nor the right one change that',
  withNode(async (node) => {
    node.reload({ settings: settings('max_failed_auth = 2\nlockout_duration_secs = 36000') });
    const token = await createToken(node, 'jane');
    const wrong = token.replace(/.(?=.{9}$)/, (old) => (old === 'a' ? 'b' : 'a'));
    const codes: string[] = [];
    // Lockouts follow the monotonic clock, which keeps running.
    for (const [hours, sent] of [
      [0, wrong],
      [0, wrong],
      [5, wrong],
      [5, token],
      [9.9, wrong],
      [10, wrong],
    ] as const) {
      setClock(START_MS + hours * HOUR_MS);
      const headers = { Authorization: `Bearer ${sent}` };
      const { text } = await new CookieBrowser(node.url).send(SESSION, { headers });
      codes.push(JSON.parse(text).code ?? 'ok');
    }
    const invalid = 'invalid_credentials';
    assert.equal(codes, [invalid, invalid, 'locked_out', 'ok', 'locked_out', invalid]);
  }),
);

test.run();
