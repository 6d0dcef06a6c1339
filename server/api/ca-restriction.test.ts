// An operator who is restricted to one CA learns nothing about another, and changes nothing of it. Every
// request goes to a node with that CA's data and to a twin without, and the responses must be the same.

import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import * as assert from 'uvu/assert';
import { certificateGroups } from '../../core/features/acme/records/certificate-group.ts';
import { toBase64 } from '../../core/lib/bytes.ts';
import { mayAct, type Role } from '../../core/lib/role.ts';
import { fromPem } from '../../io/pki/pem.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { newKey } from '../ca/leaves/key-bundle.ts';
import { UI } from '../console/paths.ts';
import { PAGES, ROUTES } from '../routes.ts';
import { fixSuite } from '../testing/fixes.ts';
import type { Member } from '../testing/member.ts';
import { withMembers } from '../testing/members.ts';
import type { Route } from './route.ts';
import type { Loose } from './testing/api-client.ts';
import { type Layout, OTHER, OWN, SENDER, startTwins, type Twins } from './testing/two-cas.ts';

allowWarnings(
  'access denied',
  'certificates-expired',
  'certificates-overdue',
  'devices-cannot-renew',
  'imports-uncovered',
  'issuance failed',
  'login failed',
);

const test = fixSuite();

/** What the manual lets a restricted operator do. Every other route must be denied. */
const READS = [
  'GET /admin/openapi.json',
  'GET /admin/session',
  'GET /admin/findings',
  'GET /admin/ca',
  'GET /admin/ca/{ca}',
  'GET /admin/certs',
  'GET /admin/certs/{serial}',
  'GET /admin/certs/{serial}/same-holder',
];

/** The bodies that must succeed, and those that must not. */
type Writes = Record<string, Record<'allowed' | 'refused', readonly object[]>>;

async function writesFor(
  { serials, csr: sharedCsr }: Twins,
  role: Role,
  token: string,
  others: readonly string[],
): Promise<Writes> {
  const { csrPem: csr } = await newKey('ec:P-256');
  const names = ['new.blue.test'];
  const issuing = (key: object, ...more: object[]) => ({
    allowed: [
      { names },
      { names: ['acme.blue.test'], ca: OWN, days: 2 },
      { commonName: 'Jane Doe', profile: `${OWN}-people` },
      { renews: serials['renewable'] },
      ...more,
    ].map((body) => ({ ...key, ...body })),
    refused: [
      { names, ca: OTHER },
      { names, ca: OTHER, profile: `${OWN}-hosts` },
      { names, ca: OWN, profile: `${OTHER}-hosts` },
      { names, profile: `${OTHER}-hosts` },
      { renews: serials['renewable'], ca: OTHER },
      ...others.flatMap((renews) => [{ renews }, { renews, ca: OWN }]),
    ].map((body) => ({ ...key, ...body })),
  });
  const compromised = { serial: serials[`${OWN} with the shared key`], reason: 1 };
  return {
    'POST /admin/certs/preview': issuing(
      { csr: sharedCsr },
      { names, replaceNames: true },
      { names, csr: undefined, keyType: 'ec:P-256', format: 'pem' },
    ),
    'POST /admin/revoke': {
      allowed: [compromised, compromised, { serial: serials[`${OWN} device`] }],
      refused: others.flatMap((serial) => [
        { serial },
        { serial, reason: 1 },
        { serial, reason: 7 },
      ]),
    },
    'POST /admin/certs/sign': issuing({ csr }, { names, replaceNames: true }),
    'POST /admin/certs/create': issuing(
      { keyType: 'ec:P-256' },
      { names, format: 'pkcs12-legacy', password: `password of ${role}` },
    ),
    'POST /admin/session': { allowed: [{ token }], refused: [{ first: 'used' }] },
    'DELETE /admin/session': { allowed: [{}], refused: [] },
  };
}

function groupOf({ ca, pem }: Loose): string {
  return certificateGroups(ca, toBase64(fromPem(pem)[0]!.der)).group;
}

/** Values for the parameters that are neither flags nor choices, from the certificates of both CAs. */
function samplesOf(certificates: readonly Loose[]): Record<string, readonly unknown[]> {
  const all = (member: string) => [...new Set(certificates.flatMap((each) => each[member] ?? []))];
  const times = [new Date(Date.now() + 26 * 86_400_000), new Date(Date.now() - 86_400_000)];
  const dates = times.map((time) => time.toISOString());
  const sharingKeys = certificates.filter(({ names }) => /^(a|www)\./.test(names[0]));
  return {
    serial: [...all('serial'), 'ab'],
    account: all('account'),
    key: [...new Set(sharingKeys.map(({ key }) => key))],
    ca: [OWN, OTHER, 'unknown'],
    name: ['blue', 'jay', '*.test', 'Jane'],
    exactName: ['www.blue.test', 'www.jay.test', 'www', 'Jane Doe', 'jane', 'missed.jay.tes'],
    address: [SENDER.from],
    userAgent: [SENDER.agent],
    recall: ['incident'],
    group: [...new Set(certificates.map(groupOf))],
    endsAfter: dates,
    endsBefore: dates,
    issuedAfter: dates,
    issuedBefore: dates,
    after: [
      '1.a',
      ...certificates.slice(0, 3).map((each) => `${each['notAfterMs']}.${each['serial']}`),
    ],
    limit: [1, 2],
  };
}

/** Parameters that do something only together with another. */
const COMPANIONS: Record<string, string> = {
  progress: 'recall=incident',
  nearMisses: 'exactName=Jane Doe',
  suggest: 'exactName=www.jay.tes',
  exactName: 'suggest=true',
};

function queriesOf({ path, query }: Route, samples: Loose): readonly string[] {
  const filters = Object.entries(query).flatMap(([name, field]: [string, Loose]) => {
    const values = field['type'] === 'flag' ? [true] : (field['choices'] ?? samples[name]);
    assert.ok(values?.length, `the parameter "${name}" of ${path} must have samples`);
    return values.map((value: string) =>
      [`${name}=${value}`, COMPANIONS[name] ?? []].flat().join('&'),
    );
  });
  return ['', ...filters];
}

/** One target for each sample of the path's parameter. */
function pathsOf(path: string, samples: Loose): readonly string[] {
  const [placeholder, name] = /\{(\w+)\}/.exec(path) ?? [];
  if (placeholder === undefined) return [path];
  return (samples[name!] ?? ['x']).flatMap((id: string) =>
    pathsOf(path.replace(placeholder, id), samples),
  );
}

/** The members that are random or depend on timing. They are still searched for traces. */
const OF_NEW_CERTIFICATE = /"(serial|pem|chainPem|keyPem|pkcs12)":"[^"]*"/g;
const OF_CHECKS = /"(asOfMs|unfinishedChecks)":\w+/g;
/** It is in the chain of both CAs. */
const SHARED_ROOT = `The ${OTHER} CA Root`;

async function send(node: Member, headers: Loose, method: string, target: string, body = {}) {
  const options = { method, headers: { 'Content-Type': 'application/json', ...headers } };
  const sent = request(node.url + target, options).end(
    method === 'POST' ? JSON.stringify(body) : '',
  );
  const [response] = (await once(sent, 'response')) as [IncomingMessage];
  const { date: _, 'content-length': __, ...shown } = response.headers;
  const status = response.statusCode!;
  return {
    status,
    headers: shown,
    text: `${status} ${JSON.stringify(shown)}\n${await text(response)}`,
  };
}

class RestrictedOperator {
  readonly #twins: Twins;
  readonly #traces: RegExp;
  readonly #headers: Loose;

  constructor(twins: Twins, headers: Loose, secrets: readonly string[]) {
    this.#twins = twins;
    this.#headers = headers;
    this.#traces = new RegExp(secrets.map((each) => RegExp.escape(each)).join('|'), 'g');
  }

  /** Sends a request to both nodes at the same instant, and compares the responses. */
  async call(method: string, target: string, body?: object) {
    const { now } = Date;
    const nowMs = now();
    Date.now = () => nowMs;
    const at = (node: Member) => send(node, this.#headers, method, target, body);
    const [full, alone] = await Promise.all([at(this.#twins.full), at(this.#twins.alone)]).finally(
      () => {
        Date.now = now;
      },
    );
    const call = `${method} ${target} ${JSON.stringify({ ...body, csr: undefined })}`;
    const traces = (full.text.replaceAll(SHARED_ROOT, '').match(this.#traces) ?? []).filter(
      (each) => !call.includes(each),
    );
    assert.equal(traces, [], `${call} must have no trace of the other CA:\n${full.text}`);
    const random =
      method === 'POST' && target.startsWith('/admin/certs') ? OF_NEW_CERTIFICATE : OF_CHECKS;
    const [found, wanted] = [full, alone].map(({ text }) =>
      text.replace(random, '').replaceAll(',"', ',\n"'),
    );
    // Profiles are no secret, because the ACME directory lists them. Only the refusal matters.
    if ((body as Loose | undefined)?.['profile'] === `${OTHER}-hosts`) return full;
    assert.is(found, wanted, `${call} must not depend on the other CA`);
    return full;
  }
}

async function checkReads(
  operator: RestrictedOperator,
  samples: Loose,
  withFilters: boolean,
): Promise<void> {
  for (const route of ROUTES.filter(({ method, path }) => READS.includes(`${method} ${path}`))) {
    const statuses = new Set<number>();
    for (const path of pathsOf(route.path, samples)) {
      for (const query of withFilters ? queriesOf(route, samples) : ['']) {
        const isPlain = !('total' in route.query) || /\b(total|limit|format)=/.test(query);
        for (const form of isPlain ? [''] : ['', '&total=true&limit=1', '&format=csv'])
          statuses.add((await operator.call('GET', `${path}?${query}${form}`)).status);
      }
    }
    assert.ok(statuses.has(200), `${route.path} must be open`);
    assert.equal(
      [...statuses].filter((status) => ![200, 404].includes(status)),
      [],
      route.path,
    );
  }
}

async function checkPages(
  operator: RestrictedOperator,
  samples: Loose,
  role: Role,
  withFilters: boolean,
): Promise<void> {
  for (const page of PAGES) {
    const route = ROUTES.find(({ method, path }) => method === 'GET' && path === page.routes[0])!;
    const isOpen = READS.includes(`GET ${route.path}`);
    const statuses = new Set<number>();
    const pattern = UI + page.path.replace('*', /\{\w+\}/.exec(route.path)?.[0] ?? '');
    const filters =
      isOpen && withFilters
        ? queriesOf(route, samples).filter((each) => each !== 'format=csv')
        : [page.load ? 'name=test' : ''];
    const queries = page.load ? filters.map((each) => `${each}&reason=1`) : filters;
    for (const path of pathsOf(pattern, samples)) {
      for (const query of queries) {
        const { status, text } = await operator.call('GET', `${path}?${query}`);
        if (isOpen)
          assert.not.match(text, `${UI}/accounts`, 'a page must not link to a denied one');
        statuses.add(status);
      }
    }
    // No restricted operator may recall.
    const isDenied = page.path === '/recall' || (page.path === '/revoke' && role === 'auditor');
    const wanted = isOpen && !isDenied ? 200 : page.path === '/' ? 303 : 403;
    assert.ok(
      statuses.has(wanted) && (isOpen || statuses.size === 1),
      `${page.path}: ${[...statuses]}`,
    );
  }
}

async function checkWrites(
  operator: RestrictedOperator,
  role: Role,
  writes: Writes,
): Promise<void> {
  for (const route of ROUTES) {
    const name = `${route.method} ${route.path}`;
    if (READS.includes(name) || name in writes) continue;
    const { status, text } = await operator.call(
      route.method,
      pathsOf(route.path, { ca: [OWN] })[0]!,
    );
    assert.is(status, 403, `${name} must be denied, or be listed in this test`);
    assert.match(text, `is restricted to certificates from these CAs: ${OWN}`);
  }
  for (const [name, { allowed, refused }] of Object.entries(writes)) {
    const route = ROUTES.find(({ method, path }) => `${method} ${path}` === name)!;
    const members = [...allowed, ...refused].flatMap(Object.keys);
    assert.equal(
      Object.keys(route.body).filter((member) => !members.includes(member)),
      [],
      `${name} must get every member`,
    );
    const mayWrite = route.minRole === 'nobody' || mayAct(role, route.minRole);
    for (const body of mayWrite ? [...refused, ...allowed] : allowed) {
      const { status, text } = await operator.call(route.method, route.path, body);
      assert.is(
        status === 200,
        mayWrite && allowed.includes(body),
        `${name} ${JSON.stringify(body)}: ${text}`,
      );
    }
  }
}

/** What an administrator sees of the other CA. A renewal by either CA counts for both. */
async function stateOfOther({ admin }: Twins): Promise<{ ca: Loose; certificates: Loose[] }> {
  const { items } = await admin.ok('GET', `/admin/certs?ca=${OTHER}&pem=true`);
  const certificates = items.map(({ renewed: _, ...rest }: Loose) => rest);
  return { ca: await admin.ok('GET', `/admin/ca/${OTHER}`), certificates };
}

/** To save time, only one role tries the filters in each layout. */
const LAYOUTS: readonly (readonly [Layout, Role])[] = [
  ['own CA is the default', 'auditor'],
  ['other CA is the default', 'ca_ra'],
];

for (const [layout, searcher] of LAYOUTS) {
  test(`a restricted operator neither sees nor changes another CA, if the ${layout}`, () => {
    return withMembers(async (_, atEnd) => {
      const twins = await startTwins(layout, atEnd);
      const before = await stateOfOther(twins);
      // This also fills the node's caches with the certificates of both CAs.
      const samples = samplesOf((await twins.admin.ok('GET', '/admin/certs?pem=true'))['items']);
      const others = before.certificates.map(({ serial }) => serial);
      const [intermediate] = before.ca['chain'];
      const secrets = [
        OTHER,
        'jay.test',
        'jay-key',
        'jay@',
        // A backup is of all CAs.
        '"lastBackupMs":null',
        ...others,
        intermediate.serial,
        intermediate.pem.split('\n')[1],
      ];
      const operators = [...twins.tokens].map(([role, token]) => {
        return {
          role,
          token,
          operator: new RestrictedOperator(twins, { Authorization: `Bearer ${token}` }, secrets),
        };
      });
      for (const { role, token, operator } of operators) {
        await checkReads(operator, samples, role === searcher);
        const { headers } = await operator.call('POST', '/admin/session', { token });
        const cookie = headers['set-cookie']![0]!.split(';')[0];
        await checkPages(
          new RestrictedOperator(twins, { cookie }, secrets),
          samples,
          role,
          role === searcher,
        );
      }
      for (const { role, token, operator } of operators)
        await checkWrites(operator, role, await writesFor(twins, role, token, others));
      assert.equal(await stateOfOther(twins), before, 'the other CA must be unchanged');
      const denials = twins.full.lines.filter((line) => line.includes('access denied'));
      for (const act of ['GET /admin/certs/{serial}', 'POST /admin/revoke'])
        assert.match(denials.join('\n'), `act="${act}" role="ca_ra" cas="${OWN}"`);
    });
  });
}

test.run();
