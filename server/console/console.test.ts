// The console without a browser: access control, and escaping of untrusted text.

import { once } from 'node:events';
import { get as httpGet, type IncomingMessage, request } from 'node:http';
import { text as textOf } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { certificateQuery } from '../features/certificates/console/certificates.ts';
import { clusterPage, clusterSummary } from '../features/cluster/console/page.ts';
import type { MemberStatus } from '../features/cluster/schemas.ts';
import { NODE_A, PEER_B } from '../features/cluster/testing/status.ts';
import { findingsCard } from '../features/overview/page.ts';
import { PAGES, ROUTES } from '../routes.ts';
import { Member } from '../testing/member.ts';
import { openConsole } from './console.ts';
import type { Viewer } from './frame.ts';
import { frame } from './layout.ts';
import { pageAt } from './page.ts';
import { UI } from './paths.ts';
import { ticksFor } from './plots.ts';

const directory = tempDir();
let node: Member;

test.before(async () => {
  node = await Member.start({ directory, name: 'node' });
});
test.after(() => node.close());

function get(path: string, headers: Readonly<Record<string, string>> = {}): Promise<Response> {
  const browser = { 'Sec-Fetch-Site': 'none', ...headers };
  return fetch(`${node.url}${path}`, { headers: browser, redirect: 'manual' });
}

test('every page sends an anonymous visitor to the login, with a return link', async () => {
  for (const { path } of PAGES) {
    const reply = await get(`${UI}${path.replace('*', 'ab')}`);
    const text = await reply.text();
    assert.equal([reply.status, /type="password"/.test(text)], [401, true], path);
    assert.match(text, `data-go="${UI}${path.replace('*', 'ab')}"`);
    assert.match(reply.headers.get('content-security-policy') ?? '', "script-src 'self'");
    assert.is(reply.headers.get('cache-control'), 'no-store');
  }
});

test('the root URL redirects to the console, and a search picks the filter that fits its text', async () => {
  const leads = async (path: string): Promise<string> => {
    return (await get(path)).headers.get('location') ?? '';
  };
  assert.is(await leads('/'), `${UI}/`);
  const found = (text: string): Promise<string> => {
    return leads(`${UI}/certificates?find=${encodeURIComponent(text)}`);
  };
  assert.is(await found(' *.example.com '), `${UI}/certificates?name=*.example.com`);
  assert.is(await found('0A:1B:2C:3D:4E:5F'), `${UI}/certificates?serial=0a1b2c3d4e5f`);
  assert.match(await found('k'.repeat(43)), /\?key=k/);
  assert.match(await found('a'.repeat(27)), /\?serial=a/);
  assert.match(await found('z'.repeat(27)), /\?account=z/);
});

test('an unknown page is not found, and a crafted link cannot redirect off-site', async () => {
  assert.is((await get(`${UI}/nothing`)).status, 404);
  assert.is((await get(`${UI}/certificates/a/b`)).status, 404);
  for (const back of ['//evil.test', 'https://evil.test', '/\\evil.test', 'javascript:alert(1)']) {
    const text = await (await get(`${UI}/login?back=${encodeURIComponent(back)}`)).text();
    assert.match(text, `data-go="${UI}/"`);
  }
  const forged = await get(`${UI}/certificates`, { 'Sec-Fetch-Site': 'cross-site' });
  assert.is(forged.status, 403);
  assert.match(await forged.text(), 'Try again');
});

test('a link from another site leads to the login, and shows no data', async () => {
  const headers = { 'Sec-Fetch-Site': 'cross-site', 'Sec-Fetch-Mode': 'navigate' };
  // `fetch` would replace the mode.
  const [response] = await once(httpGet(`${node.url}${UI}/audit`, { headers }), 'response');
  const page = await textOf(response);
  assert.is(response.statusCode, 200);
  assert.match(page, `<a href="${UI}/audit">Continue to the console</a>`);
  assert.match(page, 'type="password"');
});

test('the console never asks for a token over an unencrypted network connection', async () => {
  const pages = openConsole(() => ({
    caName: 'CA',
    baseUrl: 'https://ca.test',
    routes: ROUTES,
    pages: PAGES,
  }));
  const socket = { remoteAddress: '192.0.2.7', localAddress: '192.0.2.1', localPort: 8081 };
  const send = async (more: object): Promise<string> => {
    const url = `${UI}/login`;
    const message = { method: 'GET', url, headers: {}, socket: { ...socket, ...more } };
    const rejectAll = () => Promise.reject(new Error('nobody is asked'));
    const reply = await pages(url, message as unknown as IncomingMessage, rejectAll);
    return String(reply?.body);
  };
  assert.match(await send({ encrypted: true }), 'name="token"');
  const refused = await send({});
  assert.not.match(refused, 'name="token"');
  assert.match(refused, 'use https://');
});

test('a request target that is not a URL matches no page, but gets a response', async () => {
  for (const path of ['//', '//a:b/?find=x', 'http://a:b/']) {
    const status = await new Promise((resolve, reject) => {
      request(node.url, { path }, (reply) => resolve(reply.resume().statusCode))
        .on('error', reject)
        .end();
    });
    assert.is(status, 404, path);
  }
});

test('the script and the style sheet are served as files with an ETag', async () => {
  for (const name of ['console.css', 'main.js', 'console.svg']) {
    const first = await get(`${UI}/${name}`);
    assert.is(first.status, 200);
    const again = await get(`${UI}/${name}`, { 'If-None-Match': first.headers.get('etag')! });
    assert.is(again.status, 304);
  }
});

/** A response of each kind that a page shows, with `t` in place of all untrusted text. */
function answers(t: string): readonly unknown[] {
  const failure = { type: t, words: t, detail: t };
  const list = (item: object): object => ({ items: [item], next: t });
  const times = {
    createdMs: 1,
    issuedMs: 1,
    expiresMs: 2,
    notBeforeMs: 1,
    notAfterMs: 9e12,
    revokedMs: 1,
  };
  const requester = { contact: [t], binding: t };
  const common = {
    ...times,
    id: t,
    names: [t],
    state: t,
    account: t,
    failure,
    profile: t,
    requester,
  };
  const x509 = {
    ...{ ...times, subject: t, issuer: t, serial: t, keyType: t, fingerprint: t, role: t, pem: t },
    ...{ sans: [{ type: t, value: t }], keyUsages: [t], extendedKeyUsages: [t] },
  };
  const endpoint = { url: t, isInCertificates: false };
  const ca = {
    ...{
      id: t,
      name: t,
      version: t,
      directoryUrl: t,
      profiles: [t],
      validityDays: 1,
      expiresMs: 2,
    },
    ...{ chain: [x509], crl: endpoint, ocsp: endpoint, rootUrl: t, rootCrlUrl: t },
    otherKeys: [{ id: t, state: t, crlUrl: t, certificate: x509 }],
    subordinates: [],
    warnings: [t],
  };
  const certificate = { ...common, serial: t, ca: t, reason: t, renewed: true, order: t, key: t };
  const account = { ...common, contact: [t], binding: t, thumbprint: t, certificates: 1 };
  const authorization = { id: t, name: t, state: t, challenges: { [t]: t }, failure };
  const order = { ...common, certificate: t, authorizations: [authorization] };
  const member = { node: t, url: t, reachable: true, lastExchangeMs: 1, lagEvents: null };
  const others = [{ ...member, digest: t, clockSkewSecs: 1 }];
  const status = {
    ...NODE_A,
    node: t,
    url: t,
    ready: false,
    reason: t,
    members: others,
    strangers: [t],
  };
  return [
    {
      ...{ countedMs: 1, valid: 1, accounts: 1, reasons: [{ type: t, words: t, count: 1 }] },
      weeks: [{ fromMs: 1, untilMs: 2, ending: 2, notRenewed: 1, due: 1 }],
      days: [{ fromMs: 1, issued: 1, failed: 1 }],
    },
    list(certificate),
    { ...certificate, pem: t, x509 },
    { ...certificate, pem: t, x509: null, state: 'valid' },
    list(ca),
    ca,
    list({ ...order, state: 'invalid', requester: { contact: [], binding: t } }),
    { ...order, state: 'invalid' },
    list(order),
    order,
    list(account),
    account,
    { ...account, state: 'valid' },
    list({ ...common, kid: t, accounts: 2, grants: [t], profile: t }),
    list({ node: t, line: 1, event: { at: t, event: t, by: t, [t]: t } }),
    list({ ...common, atMs: 1, total: 2, waiting: 1, replaced: 1, revoked: 0 }),
    {
      ...{ ...list(certificate), question: t, path: t, name: t, bodies: [{ serial: t }] },
      warnings: [
        { problem: t, fix: t, command: t, details: [t] },
        { problem: t, missed: [certificate], search: { exactName: t } },
      ],
    },
    { operators: [{ ...common, name: t, role: t, status: 'active', createdBy: t }] },
    { shared: [{ section: t, key: t, values: [t], description: t }] },
    {
      ...{ isOn: true, size: 1, waiting: 1, isCounting: true, stopped: t },
      ...{ voters: [{ node: t, url: t, votes: false, reason: t }] },
      ...{ signed: { size: 1, hash: t, atMs: 1 }, cosigners: [{ url: t, size: 1, reason: t }] },
      certificates: [{ serial: t, names: [t], notBeforeMs: 1, place: 0 }],
    },
    { ...status, names: { [t]: t }, version: t, reasons: { [t]: t }, removed: [t] },
  ];
}

test('untrusted text never becomes markup on any page', async () => {
  const pieces = fc.constantFrom(
    '<x-y>',
    '"',
    "'",
    '>',
    '&lt;',
    '&',
    '`',
    '</title>',
    'a',
    ' ',
    '=',
  );
  const text = fc.array(pieces, { minLength: 1, maxLength: 12 }).map((each) => each.join(''));
  await fc.assert(
    fc.property(text, (t) => {
      const all = answers(t);
      const status = all.at(-1);
      const query = new URLSearchParams({ name: t, state: t, serial: t, contact: t, kid: t });
      const caller = { name: t, role: 'administrator' } as const;
      const viewer: Viewer = {
        caller,
        caName: t,
        baseUrl: 'https://ca.test',
        routes: ROUTES,
        path: '/',
        query,
        nowMs: 1,
      };
      for (const { title, render } of PAGES) {
        let shown = 0;
        for (const answer of all) {
          let page: string;
          try {
            page = frame(PAGES, viewer, title, render(answer, viewer, status)).markup;
          } catch {
            continue;
          }
          shown++;
          assert.not.match(page, '<x-y>');
          assert.is(page.split('</title>').length, 1 + page.split(/<title>/).length - 1);
          // Outside of tags and quoted values no quote or bracket is left.
          const rest = page.replace(
            /<(?:!?[a-z/][^\s<>"'=]*)(?:\s+[\w:-]+(?:="[^"<]*")?)*\s*\/?>/gi,
            '',
          );
          assert.not.match(rest, /[<>"]/);
        }
        assert.ok(shown > 0, `${title} shows at least its own answer`);
      }
    }),
    { numRuns: 60 },
  );
});

test("the server's own certificate has no account or order link", () => {
  const caller = { name: 'me', role: 'administrator' } as const;
  const viewer: Viewer = {
    caller,
    caName: 'CA',
    baseUrl: 'https://ca.test',
    routes: ROUTES,
    path: '/',
    query: new URLSearchParams(),
    nowMs: 1,
  };
  const linksOf = (account: string): number => {
    const [, list, one] = answers('x') as { items: object[] }[];
    const rows = pageAt(PAGES, '/certificates')!.page.render(
      { items: [{ ...list!.items[0], account }], next: null },
      viewer,
    );
    const page = pageAt(PAGES, '/certificates/*')!.page.render({ ...one, account }, viewer);
    return (rows.markup + page.markup).split(/\/(?:accounts|orders)\//).length - 1;
  };
  assert.equal([linksOf('server'), linksOf('somebody')], [0, 3]);
});

test('a partial result says so', () => {
  const caller = { name: 'me', role: 'administrator' } as const;
  const viewer: Viewer = {
    caller,
    caName: 'CA',
    baseUrl: 'https://ca.test',
    routes: ROUTES,
    path: '/',
    query: new URLSearchParams(),
    nowMs: 1,
  };
  const render = (path: string, answer: unknown): string => {
    return PAGES.find((page) => page.path === path)!.render(answer, viewer).markup;
  };
  for (const path of ['/certificates', '/accounts', '/audit']) {
    assert.match(render(path, { items: [], next: '1.a' }), 'No match so far');
    assert.match(render(path, { items: [], next: null }), /No \w+ found/);
  }
  const total = (isCapped: boolean): string => {
    return render('/certificates', { items: [], next: '1.a', total: { count: 1000, isCapped } });
  };
  assert.match(total(true), /At least 1,000 certificates.*export holds at most 10,000/);
  assert.match(total(false), '<b>1,000 certificates');
  const certificates = [{ serial: 'a', names: [...'abcdef'], notBeforeMs: 1, place: 0 }];
  const log = { ...(answers('x').at(-2) as object), certificates };
  assert.match(render('/log', log), 'a, b, c, d and 2 more');
  assert.not.match(render('/log', log), 'More certificates match');
  assert.match(render('/log', { ...log, isTruncated: true }), 'More certificates match');
});

test('the list of failed orders shows the cause, and a title shows only the first name', () => {
  const caller = { name: 'me', role: 'administrator' } as const;
  const query = new URLSearchParams('state=invalid');
  const viewer: Viewer = {
    caller,
    caName: 'CA',
    baseUrl: 'https://ca.test',
    routes: ROUTES,
    path: '/orders',
    query,
    nowMs: 1,
  };
  const detail = 'http://a:80/.well-known/acme-challenge/t-1: connection refused';
  const order = {
    ...{ id: 'o', account: 'x', names: [...'abc'], state: 'invalid', createdMs: 1, expiresMs: 2 },
    ...{ failure: { type: 'connection', words: 'no connection', detail }, authorizations: [] },
  };
  const render = (path: string, answer: unknown): string => {
    return PAGES.find((page) => page.path === path)!.render(answer, viewer).markup;
  };
  assert.match(render('/orders', { items: [order], next: null }), '>connection refused<');
  assert.match(render('/orders/*', order), `>${detail}<`);
  assert.match(render('/orders/*', order), '<h1>Order for a and 2 more</h1>');
});

test('a single node is labelled as such, but not when its status cannot be read', async () => {
  for (const path of ['/', '/cluster']) {
    const target = `${UI}${path}`;
    const reply = await get(target, node.asHost('GET', target));
    assert.is(reply.status, 200);
    assert.match(await reply.text(), 'single-node mode');
  }
  assert.match(clusterSummary(undefined).markup, 'status unavailable');
});

test('the navigation omits features that are off, but their pages still open', async () => {
  const target = `${UI}/log`;
  const page = await (await get(target, node.asHost('GET', target))).text();
  assert.match(page, 'The issuance log is off');
  assert.match(page, '>Audit log</a>');
  assert.not.match(page, />(?:Issuance log|Cluster)<\/a>/);
});

test('the cluster page has the name and lag of each node, and says what to do if one is down', () => {
  const up = PEER_B;
  const down = {
    ...up,
    node: 'C',
    url: 'http://c',
    reachable: false,
    version: '1.2.3',
    lastExchangeMs: 240_000,
    lagEvents: { there: 7, here: 3 },
  };
  const text = (...members: MemberStatus[]): string => {
    const { markup } = clusterPage({ ...NODE_A, members, reasons: { 'http://c': 'timeout' } });
    return markup.replace(/(?:<[^>]*>|\s)+/g, ' ');
  };
  assert.match(text(down, up), 'degraded 2 of 3 nodes reachable');
  assert.match(text(down, up), 'gamma at http://c has been unreachable for 4 minutes: timeout');
  assert.match(
    text(down, up),
    /timeout Start it.* akamu node remove gamma Copy .* alpha this node a ready .* beta b syncing .* gamma c unreachable 1.2.3 4 minutes ago 7 3 /,
  );
  assert.match(text(up), 'healthy 2 of 2');
  assert.match(text({ ...up, digest: 'different' }), 'degraded 2 of 2');
  assert.match(text({ ...up, clockSkewSecs: -691_199 }), /degraded .* beta is 8 days behind/);
  const overdue = { ...up, digest: 'equal', syncOverdue: true } as const;
  assert.match(text(overdue), /unconfirmed 1 of 2 .* beta may be down.* Not compared/);
  assert.match(text(overdue, { ...down, syncOverdue: true }), /degraded 1 of 3.* c unreachable/);
});

test('the map draws a broken link only to a peer that does not sync', () => {
  const drawn = (change: Partial<MemberStatus>): string => {
    const { markup } = clusterPage({ ...NODE_A, members: [{ ...PEER_B, ...change }] });
    return [...markup.matchAll(/"link (\w+)"|"mark".*>(.)</g)].map(([, a, b]) => a ?? b).join(' ');
  };
  assert.is(drawn({ lagEvents: { there: 9, here: 0 } }), 'up');
  assert.is(drawn({ digest: 'different' }), 'up !');
  assert.is(drawn({ blocked: 'incoming' }), 'doubtful !');
  assert.is(drawn({ reachable: false }), 'down ×');
});

test("a finding's code is apart from its title, and only its own command can be copied", () => {
  const card = (fix: string, command: string | null): string => {
    const about = { code: 'some-code', severity: 'error', subject: null, page: null } as const;
    const details = ['A client says: akamu node remove a'];
    const findings = [{ ...about, message: 'Title', details, fix, command, asOfMs: null }];
    return findingsCard({ findings, asOfMs: null, unfinishedChecks: 0 }, 0).markup;
  };
  const copied = (markup: string) => [...markup.matchAll(/data-copy="(.*?)"/g)].map(([, it]) => it);
  assert.match(card('wait', null), /<h3>Title<\/h3>.*Code: <code>some-code</s);
  assert.equal(copied(card('wait', null)), []);
  assert.equal(copied(card('run', 'rm "<a>"')), ['rm &quot;&lt;a&gt;&quot;']);
  assert.equal(copied(card('fix it, and run: akamu reload', null)), []);
});

test("an operator who is limited to some CAs is not shown the default CA's name", () => {
  const page = (limit: { cas?: readonly string[] }): string => {
    const caller = { name: 'me', role: 'ca_ra', ...limit } as const;
    const viewer = {
      caller,
      caName: 'Secret CA',
      baseUrl: 'https://ca.test',
      routes: ROUTES,
      path: '/',
      query: new URLSearchParams(),
      nowMs: 1,
    };
    return frame(PAGES, viewer, 'Certificates', clusterSummary(null)).markup;
  };
  assert.match(page({}), 'Secret CA');
  assert.not.match(page({ cas: ['lab'] }), 'Secret CA');
});

test('the y axis of a chart has a few integer steps, and covers the tallest bar', async () => {
  assert.equal([0, 3, 58].map(ticksFor), [
    [0, 1],
    [0, 1, 2, 3],
    [0, 20, 40, 60],
  ]);
  await fc.assert(
    fc.property(fc.nat(1e8), (max) => {
      const ticks = ticksFor(max);
      return ticks.length <= 5 && ticks.at(-1)! >= max && ticks.every(Number.isInteger);
    }),
  );
});

test("the list leaves out Akamu's own certificates, unless the search could be for one", () => {
  const sourceFor = (query: string): string | null => {
    return certificateQuery(new URLSearchParams(query)).get('source');
  };
  const queries = ['', 'name=a&serial=', 'serial=ab', 'key=k', 'source=server'];
  assert.equal(queries.map(sourceFor), ['users', 'users', 'all', 'all', 'server']);
  assert.not.ok(certificateQuery(new URLSearchParams('format=csv')).has('format'));
});

test.run();
