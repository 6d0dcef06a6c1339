// The filters of every list, as operators type them: in the console, the API and the commands.

import { domainToASCII } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { certificateGroups } from '../../core/features/acme/records/certificate-group.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { adminConfig, runCommand } from '../cli/testing/command.ts';
import { PAGES, ROUTES } from '../routes.ts';
import { AcmeClient } from '../testing/acme-client.ts';
import { Member } from '../testing/member.ts';
import { UI } from './paths.ts';
import { CookieBrowser } from './testing/cookie-browser.ts';

const NAME = 'drucker-büro.example.com';
const STORED_NAME = domainToASCII(NAME);
const DOMAIN = domainToASCII('müller.example');
/** The lists that have a command. */
const COMMANDS: { readonly [path: string]: string } = {
  '/certificates': 'cert list',
  '/orders': 'order list',
  '/accounts': 'account list',
  '/audit': 'audit list',
};
const OPTIONS: { readonly [field: string]: string } = {
  endsAfter: 'expires-after',
  endsBefore: 'expires-before',
};

const directory = tempDir();
let node: Member;
let browser: CookieBrowser;
let token = '';
let wanted: Holder;
let other: Holder;

type Holder = Record<
  'kid' | 'account' | 'thumbprint' | 'serial' | 'key' | 'order' | 'pem' | 'name',
  string
>;

// biome-ignore lint/suspicious/noExplicitAny: a test says what it expects of every member.
async function call(path: string, body?: object): Promise<any> {
  const reply = await node.admin(path, body);
  assert.is(reply.status, 200, `${path}: ${await reply.clone().text()}`);
  return reply.json();
}

async function enroll(kid: string, name: string, mail: string, from: string, agent: string) {
  const client = new AcmeClient();
  client.sender = { from, agent };
  const eabKey = await call('/admin/eab', { kid, shared: true });
  await client.register(node, { contact: [`mailto:${mail}`] }, eabKey);
  await client.certificate([node], name);
  const account = client.kid.split('/').at(-1)!;
  const [{ serial, key, order, pem }] = (await call(`/admin/certs?pem=true&account=${account}`))
    .items;
  const { thumbprint } = await call(`/admin/accounts/${account}`);
  return { kid, account, thumbprint, serial, key, order, pem, name };
}

test.before(async () => {
  const settings = '[server]\nexternal_account_required = true';
  node = await Member.start({ directory, name: 'node', logFounder: 'node', settings, gossip: {} });
  wanted = await enroll('Fleet-1', STORED_NAME, `ops@${DOMAIN}`, '2001:db8::a', 'CertBot/5');
  other = await enroll('office-2', domainToASCII('bäro.test'), 'bob@b.test', '10.0.0.8', 'lego');
  await call('/admin/recalls/leak', { serials: [wanted.serial], reason: 4 });
  ({ token } = await call('/admin/operators', { name: 'jane', role: 'administrator' }));
  browser = new CookieBrowser(node.url);
  await browser.send('/admin/session', { method: 'POST', body: { token } });
});
test.after(() => node.close());

/** What an operator may type into each field to find `wanted`. Each is also tried with spaces around it. */
function typedInputs(): { readonly [path: string]: { readonly [field: string]: string[] } } {
  const { serial, account, key, thumbprint, pem } = wanted;
  const exactName = [NAME, NAME.toUpperCase(), NAME.normalize('NFD'), STORED_NAME.toUpperCase()];
  const name = [...exactName, 'büro', 'ÜRO.example', '*-büro.*', 'Drucker', `DNS:${NAME}`];
  const serials = [serial, serial.toUpperCase(), serial.toUpperCase().match(/../g)!.join(':')];
  const client = { address: ['2001:db8::a', '2001:DB8:0:0:0:0:0:A'], userAgent: ['certbot/'] };
  const [past, future] = [['2001-01-01', '2001-01-01T12:00Z'], ['2999-01-01']];
  const { group } = certificateGroups('main', pem.replace(/-.*-|\s/g, ''));
  return {
    '/certificates': {
      ...{ name, exactName, serial: serials, account: [account], key: [key], ...client },
      ...{ ca: ['main'], group: [group], recall: ['leak'] },
      ...{ endsAfter: past, endsBefore: future, issuedAfter: past, issuedBefore: future },
      find: [...name, ...serials, account, key],
    },
    '/orders': { name, exactName, account: [account], ...client },
    '/accounts': {
      contact: ['OPS@', 'ops@MÜLLER.example', 'müll', '*@müller.example', DOMAIN],
      ...{ key: [thumbprint], eabKey: ['Fleet-1'], ...client },
    },
    '/keys': { kid: ['Fleet-1', 'fleet', 'FLEET-*'] },
    '/audit': {
      text: [...exactName, 'büro', ...serials],
      actor: [account, '2001:DB8::A'],
      ...{ node: [node.node], since: past, until: future },
    },
    '/log': { find: [...name, ...serials] },
  };
}

/** Both holders have these values. */
const SHARED = /^(?:ca|group|node|since|until|(?:ends|issued)(?:After|Before))$/;

/** Text that appears only in a holder's result. */
function markOf(path: string, { serial, order, account, kid }: Holder): string {
  return { '/orders': order, '/accounts': account, '/keys': kid }[path] ?? serial;
}

function routeOf(path: string) {
  const [first] = PAGES.find((page) => page.path === path)!.routes;
  return ROUTES.find((route) => route.method === 'GET' && route.path === first)!;
}

async function open(path: string, query: string | Record<string, string> = '') {
  let reply = await browser.send(`${UI}${path}?${new URLSearchParams(query)}`);
  if (reply.status === 303) reply = await browser.send(reply.location);
  const form = /<form class="filters">.*?<\/form>/s.exec(reply.text)?.[0] ?? '';
  const rows = /<tbody>.*<\/tbody>/s.exec(reply.text.split(form)[1] ?? '')?.[0] ?? '';
  return { ...reply, form, rows };
}

/** The parameters that Search sends. A date field drops a value that is no date. */
function submitted(form: string): readonly string[] {
  const inputs = [...form.matchAll(/<input type="(\w+)" name="(\w+)" value="(.*?)"( checked)?/g)]
    .filter(([, type, , , isChecked]) => type !== 'checkbox' || isChecked)
    .filter(([, type, , value]) => type !== 'date' || /^[\d-]{10}$/.test(value!))
    .map(([, , name, value]) => `${name}=${value}`);
  const menus = [...form.matchAll(/<select name="(\w+)">(.*?)<\/select>/g)].map(
    ([, name, options]) => `${name}=${/value="(\w*)" selected/.exec(options!)?.[1] ?? ''}`,
  );
  return [...inputs, ...menus].filter((each) => !each.endsWith('='));
}

/** An example for each parameter of a list's route, except those that only shape the response. */
function everyFilter(path: string): Record<string, string> {
  const filters = Object.entries(routeOf(path).query).filter(
    ([name]) => !['after', 'limit', 'format', 'pem', 'total', 'suggest'].includes(name),
  );
  return Object.fromEntries(filters.map(([name, { example }]) => [name, String(example)]));
}

test('every text field of every form has a row of typed inputs', async () => {
  const fields: string[] = [];
  for (const { path, search, hasFilters } of PAGES.filter(({ path }) => !path.includes('*'))) {
    const { form } = await open(path, everyFilter(path));
    assert.is((await open(path)).form !== '', hasFilters === true, `${path} must set hasFilters`);
    for (const [, name] of form.matchAll(/<input type="(?:search|date)" name="(\w+)"/g))
      if (routeOf(path).query[name!]?.type !== 'flag') fields.push(`${path} ${name}`);
    if (search !== undefined) fields.push(`${path} find`);
  }
  const rows = Object.entries(typedInputs()).flatMap(([path, row]) =>
    Object.keys(row).map((name) => `${path} ${name}`),
  );
  assert.equal(fields.sort(), rows.sort());
});

test('the console, the API and the command find the same for each typed input', async () => {
  const config = adminConfig(directory, node.port);
  for (const [path, row] of Object.entries(typedInputs())) {
    for (const [field, inputs] of Object.entries(row)) {
      for (const text of inputs.flatMap((each) => [each, ` ${each}\u00a0\t`])) {
        const check = (channel: string, output: string): void => {
          const message = `${channel} ${path} ${field}=${JSON.stringify(text)} must find`;
          assert.ok(output.includes(markOf(path, wanted)), `${message} its match: ${output}`);
          assert.is(
            output.includes(markOf(path, other)),
            SHARED.test(field),
            `${message} no other`,
          );
        };
        const tab = path === '/audit' && { chain: 'all' };
        check('page', (await open(path, { [field]: text, ...tab })).rows);
        if (!(field in routeOf(path).query)) continue;
        const query = new URLSearchParams({ [field]: text });
        check('API', JSON.stringify(await call(`${routeOf(path).path}?${query}`)));
        if (COMMANDS[path] === undefined) continue;
        const option = OPTIONS[field] ?? field.replace(/[A-Z]/g, '-$&').toLowerCase();
        const args = [...COMMANDS[path].split(' '), `--${option}=${text}`, '--json'];
        const { out, err } = await runCommand([...args, '--config', config]);
        check('command', out || err);
      }
    }
  }
});

test('a blank filter is an empty field in the console, and an error in the API', async () => {
  for (const [path, row] of Object.entries(typedInputs())) {
    for (const field of Object.keys(row).filter((name) => name in routeOf(path).query)) {
      const page = await open(path, { [field]: ' ' });
      assert.equal([page.status, page.form], [200, (await open(path)).form], `${path} ${field}`);
      const reply = await node.admin(`${routeOf(path).path}?${field}=+%E2%80%8B`);
      assert.match(await reply.text(), `"field":"${field}"`);
      assert.is(reply.status, 400);
    }
  }
});

test('a token may be pasted with spaces around it', async () => {
  const body = { token: ` ${token}\u00a0\n` };
  const reply = await new CookieBrowser(node.url).send('/admin/session', { method: 'POST', body });
  assert.is(reply.status, 200, reply.text);
});

test('an invalid filter is marked in its form, and nothing is listed', async () => {
  for (const [path, query, field] of [
    ['/certificates', 'name=a&address=10.0.0', 'address'],
    ['/certificates', 'serial=xyz', 'serial'],
    ['/certificates', 'endsAfter=2027-02-30', 'endsAfter'],
    ['/certificates', 'state=good', 'state'],
    ['/certificates', 'notRenewed=yes', 'notRenewed'],
    ['/certificates', 'nearMisses=true', 'nearMisses'],
    ['/orders', 'address=10.0.0', 'address'],
    ['/orders', 'state=good', 'state'],
    ['/accounts', 'address=10.0.0', 'address'],
    ['/accounts', 'constructor=a', 'constructor'],
    ['/keys', 'kid=a&kid=b', 'kid'],
    ['/audit', 'until=tomorrow', 'until'],
    ['/audit', 'chain=mine', 'chain'],
    ['/log', `find=${'a'.repeat(5000)}`, 'find'],
  ] as const) {
    const { status, text, form, rows } = await open(path, query);
    const marked = /type="search" name="(\w+)"[^>]* aria-invalid/.exec(form)?.[1];
    assert.equal([status, marked, rows], [400, field, ''], `${path}?${query}`);
    assert.match(text, new RegExp(`<nav .*id="invalid">[^<]*&quot;${field}&quot;`, 's'));
    assert.not.match(text, /Export CSV|class="total"| found\./);
    for (const each of query.split('&')) assert.ok(submitted(form).includes(each), each);
  }
});

test('a page without filters does not link to the query that it rejected', async () => {
  const { status, text } = await open('/recalls', 'name=a');
  assert.is(status, 400);
  assert.match(text, `<a href="${UI}/recalls">Try again</a>`);
});

test('every filter in the URL is shown, and survives Search', async () => {
  const more: { readonly [path: string]: readonly string[] } = {
    '/certificates': ['endsAfter=2027-01-01T12:00Z', 'exactName=a&nearMisses=true'],
    '/audit': ['text=a&text=b', 'since=2027-01-01T12:00Z'],
  };
  for (const path of Object.keys(typedInputs())) {
    const each = Object.entries(everyFilter(path)).map(([name, value]) => {
      return `${name === 'progress' ? 'recall=leak&' : ''}${name}=${value}`;
    });
    for (const query of [...each, ...(more[path] ?? [])]) {
      const { form } = await open(path, query);
      for (const pair of query.split('&')) assert.ok(submitted(form).includes(pair), pair);
      // Tabs and a column's header show these.
      for (const [, name] of form.matchAll(/type="hidden" name="(\w+)"/g))
        assert.match(`${path} ${name}`, /^\/(?:certificates soonest|orders state|audit chain)$/);
    }
  }
});

test('a shared EAB key links to its accounts', async () => {
  const { rows } = await open('/keys', 'kid=fleet');
  assert.match(rows, `href="${UI}/accounts?eabKey=Fleet-1">1 account</a>`);
});

test('a row starts with the name that matched', async () => {
  const client = new AcmeClient();
  await client.register(node, {}, await call('/admin/eab', {}));
  const names = [...'abcde'].map((each) => `${each}.zürich.test`).concat('zürich.test');
  const identifiers = names.map((name) => ({ type: 'dns', value: domainToASCII(name) }));
  await client.post(node, 'https://acme.test/acme/new-order', { identifiers });
  await call('/admin/certs/create', { names: identifiers.map(({ value }) => value) });
  for (const [path, field] of [
    ['/certificates', 'name'],
    ['/certificates', 'exactName'],
    ['/orders', 'name'],
    ['/orders', 'exactName'],
    ['/log', 'find'],
  ] as const) {
    for (const name of ['e.zürich.test', 'zürich.test']) {
      const { rows } = await open(path, { [field]: name });
      assert.match(rows, `>${domainToASCII(name)}, `, `${path} ${field} ${name}`);
    }
  }
});

test.run();
