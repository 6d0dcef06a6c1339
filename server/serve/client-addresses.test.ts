// One table of client addresses, against everything that limits or records clients.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SERVER } from '../../core/features/acme/records/server-account.ts';
import { ENROLLMENT_LIMITS } from '../../core/features/enrollment/limits.ts';
import { toBase64Url } from '../../core/lib/bytes.ts';
import { listen } from '../../io/http/listen.ts';
import { Intake } from '../../io/peer/intake.ts';
import { MUX_PATH, MUX_PROTOCOL } from '../../io/peer/mux-frames.ts';
import { GOSSIP_PATHS } from '../../io/peer/paths.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { FaultyProvider } from '../../tools/rig/faulty-provider.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { ApiClient, Coverage } from '../api/testing/api-client.ts';
import { configAt } from '../cli/testing/node-directory.ts';
import { ClientOutcomes } from '../features/client-health/outcomes/outcomes.ts';
import { FileNode } from '../features/cluster/testing/file-node.ts';
import { Turns } from '../features/enrollment/login/turns.ts';
import { Device } from '../features/enrollment/testing/device.ts';
import { hostProof } from '../features/operators/host-proof.ts';
import type { Listeners } from '../http/listeners.ts';
import { CHANNELS, describeVisit, type Visit } from '../http/testing/client-addresses.ts';
import { HOUR_MS } from '../testing/clock.ts';
import { skipTime } from '../testing/fixes.ts';
import { type AdminHandler, adminServer } from './admin.ts';
import { createSingleNode, VisitedNode } from './testing/visited-node.ts';
import { type Listener, Visitor } from './testing/visitor.ts';

/** Operators and peers connect to the other listeners without a balancer that passes TLS through. */
const TAKES_PROXY_HEADER: Record<Listener, boolean> = {
  acme: true,
  ca: true,
  est: true,
  admin: false,
  gossip: false,
};
const VISITS = Object.values(CHANNELS).flat();
const CLOCKS = [Date.now, performance.now] as const;
const provider = new FaultyProvider();
const site = new VisitedNode();
/** A node in a cluster, and its caller. */
let member: FileNode;
let caller: Visitor;

test.before(async () => {
  await provider.start();
  await site.start(provider);
  member = await FileNode.create(`listen_addr = "127.0.0.1:${await freeStablePort()}"`);
  caller = new Visitor((await member.start()).listeners);
});
test.after(async () => {
  site.visitor?.close();
  caller?.close();
  await FileNode.stopAll();
  await provider.close();
  [Date.now, performance.now] = CLOCKS;
});

function reaching(listener: Listener, visits: readonly Visit[]): readonly Visit[] {
  return visits.filter(({ proxyHeader }) => !proxyHeader || TAKES_PROXY_HEADER[listener]);
}

/** The arguments of each call of a method during `run`. */
async function callsOf<T, Name extends keyof T>(owner: T, name: Name, run: () => Promise<unknown>) {
  type Method = Extract<T[Name], (...args: never) => unknown>;
  const original = owner[name] as Method;
  const calls: Parameters<Method>[] = [];
  owner[name] = function (this: T, ...args: Parameters<Method>) {
    calls.push(args);
    return Reflect.apply(original, this, args);
  } as Method;
  await run().finally(() => Object.assign(owner as object, { [name]: original }));
  assert.ok(calls.length > 0, `the request must reach ${String(name)}`);
  return calls;
}

/** The address in every audit entry that `run` causes. */
async function audited(run: () => Promise<unknown>): Promise<readonly unknown[]> {
  await site.newAuditLines();
  await run();
  const lines = await site.newAuditLines();
  const events = lines.map((line) => JSON.parse(line).event);
  return events.filter(({ account }) => account !== SERVER).map(({ from }) => from);
}

/** The address in the log lines that `run` causes. */
async function logged(run: () => Promise<unknown>, node = site.node): Promise<readonly unknown[]> {
  const { length } = node.lines;
  await run();
  const lines = node.lines.slice(length).filter((line) => line.includes(' from='));
  assert.ok(lines.length > 0, 'the request must be logged with its address');
  return lines.map((line) => / from="(.*?)"/.exec(line)?.[1]);
}

/** The clients that the health checks learn of. */
async function observed(run: () => Promise<unknown>) {
  const calls = await callsOf(ClientOutcomes.prototype, 'noteExchange', run);
  return calls.map(([exchange]) => exchange.client());
}

async function stored(path: string): Promise<unknown> {
  const api = new ApiClient(site.url, new Coverage()).as(site.tokens.auditor);
  return (await api.ok('GET', `/admin/${path}`))['address'];
}

interface Recorder {
  readonly listener: Listener;
  /** Whether it ignores `record_clients`. */
  readonly isAlways?: true;
  /** Returns the addresses that a request has left. */
  readonly run: () => Promise<readonly unknown[]>;
}

const { tokens } = site;
const idOf = (url: string) => new URL(url).pathname.split('/').at(-1);
const health = (listener: Listener, path: string): Recorder => ({
  listener,
  isAlways: true,
  run: async () => (await observed(() => site.visitor.send(listener, path))).map((c) => c.address),
});
const audit = (listener: Listener, send: () => Promise<unknown>): Recorder => {
  return { listener, run: () => audited(send) };
};
const adminAudit = (send: () => Promise<unknown>) =>
  ({ ...audit('admin', send), isAlways: true }) as const;

const RECORDERS: Readonly<Record<string, Recorder>> = {
  'ACME accounts, orders, certificates and denials': {
    listener: 'acme',
    run: async () => {
      const paths: string[] = [];
      const entries = await audited(async () => {
        const { client } = await site.register();
        const name = site.name();
        const { location, body } = await site.order(client, name);
        const csr = toBase64Url(Buffer.from(new Device(name).csr, 'base64'));
        const order = await client.step('finalize', JSON.parse(body).finalize, { csr });
        await site.order(client, 'denied.test');
        const serial = idOf(JSON.parse(order.body).certificate);
        paths.push(`accounts/${idOf(client.kid!)}`, `orders/${idOf(location)}`, `certs/${serial}`);
      });
      return [...entries, ...(await Promise.all(paths.map(stored)))];
    },
  },
  'EST enrollments': audit('est', () => site.enroll()),
  'EST denials': audit('est', () => site.enroll('wrong:password')),
  "people's logins": audit('acme', () => site.logIn()),
  "people's denials": audit('acme', () => site.logIn({ groups: [] })),
  "operators' changes": audit('admin', () => site.admin(tokens.administrator, 'eab', {})),
  "operators' logins": adminAudit(() => site.admin('', 'session', { token: tokens.auditor })),
  'wrong tokens': adminAudit(() => site.admin('wrong', 'certs')),
  'wrong login links': adminAudit(() => site.admin('', 'session', { first: 'wrong' })),
  "operators' denials": adminAudit(() => site.admin(tokens.auditor, 'eab', {})),
  'client health, for ACME': health('acme', '/acme/unknown'),
  'client health, for logins': health('acme', '/login/staff/callback'),
  'client health, for CRLs': health('ca', '/ca/unknown'),
  'client health, for EST': health('est', '/.well-known/est/unknown'),
};

async function assertRecords(name: string, visit: Visit, expected: string | undefined) {
  site.visitor.comeFrom(visit);
  const recorded = await RECORDERS[name]!.run();
  assert.ok(recorded.length > 0, `${name} must have a record of ${describeVisit(visit)}`);
  for (const found of recorded) {
    const address = found === '' || found === 'a Unix socket' ? undefined : found;
    assert.is(address, expected, `${name} must record ${describeVisit(visit)}`);
  }
}

test("every record of a request has its client's address", async () => {
  allowWarnings('access denied', 'login failed');
  for (const visit of VISITS) {
    // Repeated audit entries are rate-limited.
    skipTime(HOUR_MS);
    for (const [name, { listener }] of Object.entries(RECORDERS))
      if (reaching(listener, [visit]).length > 0) await assertRecords(name, visit, visit.address);
  }
});

test('without record_clients, only logins, denials and client health have an address', async () => {
  allowWarnings('requests-denied', 'access denied', 'login failed');
  site.configure({ record_clients: false });
  for (const visit of CHANNELS['through a proxy']!.slice(0, 2)) {
    skipTime(HOUR_MS);
    for (const [name, { isAlways }] of Object.entries(RECORDERS))
      await assertRecords(name, visit, isAlways && visit.address);
  }
  site.configure({});
});

test('a connection that fails before its first request is recorded with its address', async () => {
  allowWarnings('client certificate rejected', 'requests-denied');
  // The site does not trust the other node's CA.
  const { certFile, keyFile } = configAt(member.file).ca[0]!;
  const identity = { cert: readFileSync(certFile, 'utf8'), key: readFileSync(keyFile, 'utf8') };
  const direct = CHANNELS['directly, with a forged header']!;
  for (const visit of [...direct, ...CHANNELS['with a PROXY protocol header']!]) {
    skipTime(HOUR_MS);
    site.visitor.comeFrom(visit);
    const send = (options: object) => site.visitor.send('acme', '/acme/directory', options);
    const found: unknown[] = [];
    const calls = await callsOf(ClientOutcomes.prototype, 'noteHandshakeFailure', async () => {
      await send({ isTls: false });
      found.push(...(await logged(() => send({ identity }))));
    });
    found.push(...calls.map(([{ address }]) => address));
    assert.equal(found, Array(3).fill(visit.address), describeVisit(visit));
  }
});

test('a listener closes a connection whose PROXY protocol header it must not trust', async () => {
  allowWarnings('header from an untrusted address', 'unexpected PROXY protocol header');
  const { proxyHeader, peer: trusted } = CHANNELS['with a PROXY protocol header']![0]!;
  const others = CHANNELS['directly, with a forged header']!.map(({ peer }) => peer);
  for (const listener of ['acme', 'ca', 'est', 'admin'] as const) {
    for (const peer of TAKES_PROXY_HEADER[listener] ? others : [trusted, ...others]) {
      skipTime(HOUR_MS);
      site.visitor.comeFrom({ peer, proxyHeader: proxyHeader! });
      const found = await logged(async () => {
        assert.is((await site.visitor.send(listener, '/')).status, 0, `${listener} from ${peer}`);
      });
      assert.equal(found, [peer]);
    }
  }
});

/** Starts a limit of one request, and returns a function that says whether the next one exceeds it. */
type Limiter = () => Promise<() => Promise<boolean>>;

function policyLimit(
  setting: string,
  send: () => Promise<{ status: number }>,
): ReturnType<Limiter> {
  site.configure({ [setting]: 1 });
  return Promise.resolve(async () => {
    const { status } = await send();
    assert.ok([200, 201, 429].includes(status), `the status must not be ${status}`);
    return status === 429;
  });
}

/** For a limit that takes thousands of requests to reach: whether the request's key has been used. */
function byKey(keyOf: () => Promise<unknown>): Limiter {
  return async () => {
    const keys = new Set<unknown>();
    return async () => keys.size === keys.add(await keyOf()).size;
  };
}

/** Enough for a costly request that takes the same path as an enrollment. */
const ONE_CHANNEL = [CHANNELS['with a PROXY protocol header']!];

const LIMITERS: readonly (readonly [string, Listener, Limiter, typeof ONE_CHANNEL?])[] = [
  ['new ACME accounts', 'acme', () => policyLimit('accounts_per_address', () => site.register())],
  [
    'new EST accounts',
    'est',
    () => policyLimit('accounts_per_address', () => site.enroll()),
    ONE_CHANNEL,
  ],
  ['enrollments', 'est', () => policyLimit('orders_per_address', () => site.enroll())],
  ['logins', 'acme', () => policyLimit('orders_per_address', () => site.logIn()), ONE_CHANNEL],
  [
    'orders',
    'acme',
    async () => {
      const { client } = await site.register();
      return policyLimit('orders_per_address', () => site.order(client));
    },
  ],
  [
    'wrong EST passwords',
    'est',
    async () => async () => {
      const limits = { ...ENROLLMENT_LIMITS };
      Object.assign(ENROLLMENT_LIMITS, { wrongPasswords: 1, lockoutMs: HOUR_MS });
      const sent = site.enroll('wrong:password');
      return (await sent.finally(() => Object.assign(ENROLLMENT_LIMITS, limits))).status === 429;
    },
  ],
  [
    'waiting logins',
    'acme',
    byKey(async () => {
      const calls = await callsOf(Turns.prototype, 'run', () => site.logIn({ groups: [] }));
      return calls[0]![0].client;
    }),
  ],
  [
    'failing clients without an account',
    'acme',
    byKey(async () => (await observed(() => site.visitor.send('acme', '/acme/unknown')))[0]!.id),
  ],
];

test('clients share a limit exactly if they have the same IPv4 address or IPv6 /64', async () => {
  allowWarnings('requests-denied', 'requests-failing');
  for (const [name, listener, start, channels = Object.values(CHANNELS)] of LIMITERS) {
    for (const visits of channels) {
      site.configure({});
      const isLimited = await start();
      skipTime(2 * HOUR_MS);
      const networks = new Set<unknown>();
      for (const visit of reaching(listener, visits).filter(({ network }) => network)) {
        site.visitor.comeFrom(visit);
        const message = `the limit on ${name} must count ${describeVisit(visit)} as ${visit.network}`;
        assert.is(await isLimited(), networks.has(visit.network), message);
        networks.add(visit.network);
      }
    }
  }
});

test('requests in flight are limited for each remote address, whatever the headers say', async () => {
  allowWarnings('header is missing or malformed');
  const { path, type } = GOSSIP_PATHS.sync;
  const sync = { headers: { 'Content-Type': type }, body: 'not sealed' };
  const upgrade = { headers: { Connection: 'Upgrade', Upgrade: MUX_PROTOCOL } };
  const requests = [
    () => site.admin(tokens.auditor, 'session'),
    ...(['admin', 'gossip'] as const).flatMap((listener) => [
      () => caller.send(listener, path, sync),
      () => caller.send(listener, MUX_PATH, upgrade),
    ]),
  ];
  for (const send of requests) {
    const intake = new Intake({ bytes: 1, bytesOfOne: 1, requestsOfOne: 1 });
    const peers = new Set<unknown>();
    // One listener never sees an IPv4 client in both spellings.
    for (const visit of reaching('admin', VISITS).filter(
      ({ peer }) => peer !== '::ffff:192.0.2.1',
    )) {
      for (const visitor of [site.visitor, caller]) visitor.comeFrom(visit);
      const calls = await callsOf(Intake.prototype, 'admit', send);
      // The node also calls itself.
      const [key] = calls.find(([address]) => address !== '127.0.0.1')!;
      assert.is(
        intake.admit(key) === undefined,
        peers.has(visit.peer),
        `${describeVisit(visit)} counts as ${key}`,
      );
      peers.add(visit.peer);
    }
  }
});

test("a peer's rejected message is logged with the address of its connection", async () => {
  allowWarnings('header is missing or malformed', 'message has the wrong Content-Type');
  const { path, type } = GOSSIP_PATHS.sync;
  for (const visit of reaching('gossip', VISITS).filter(({ peer }) => peer !== undefined)) {
    skipTime(HOUR_MS);
    caller.comeFrom(visit);
    for (const each of [type, 'text/plain']) {
      const options = { headers: { 'Content-Type': each }, body: 'not sealed' };
      assert.equal(await logged(() => caller.send('gossip', path, options), member), [visit.peer]);
    }
  }
});

test('only a connection from this host gets what is reserved for it, whatever the headers say', async () => {
  const single = await (await createSingleNode()).start();
  // Only the listener learns of this peer, so nothing calls it.
  const { config, engine, log } = member.server;
  const gossip = { ...config.gossip!, listenAddr: undefined, peers: ['http://192.0.2.9:8081'] };
  const routes = { serve: () => false } as unknown as AdminHandler;
  const shared = adminServer({ ...config, gossip }, engine, () => 'metrics', routes, log);
  await listen(shared.unref(), '127.0.0.1:0', 'port');
  const own = new Visitor(single.listeners);
  const sharedWithPeers = new Visitor({ admin: shared } as Listeners);
  const here = ['127.0.0.1', '127.8.9.1', '::ffff:127.0.0.1', '::1'];
  const lookAlikes = ['::ffff:10.127.0.1', '2001:db8::127.0.0.1', '::1:1', '127::1'];
  const peers = new Set([...here, ...lookAlikes, ...VISITS.flatMap(({ peer }) => peer ?? [])]);
  const key = single.server.secret.current.key('host');
  const requests = [
    [own, '/admin/certs', true, 401],
    [own, '/admin/certs', false, 403],
    [own, '/login', false, 403],
    [sharedWithPeers, '/metrics', false, 404],
  ] as const;
  for (const [visitor, path, isTls, refused] of requests) {
    for (const peer of peers) {
      visitor.comeFrom({ peer, forwarded: ['127.0.0.1'] });
      const proof = hostProof(key, { method: 'GET', target: path, body: '' }, Date.now());
      const { status } = await visitor.send('admin', path, {
        isTls,
        headers: { Authorization: proof },
      });
      assert.is(status, here.includes(peer) ? 200 : refused, `${path} from ${peer}`);
    }
    visitor.close();
  }
  shared.close();
});

test('the tests above cover every file that reads the address of a client', () => {
  const root = fileURLToPath(new URL('../..', import.meta.url));
  const reads =
    /remoteAddress|(client|connection)Address\(|describe(Sender|Caller)\(|['"]x-(forw|real)/i;
  const files = ['io', 'server']
    .flatMap((top) => readdirSync(join(root, top), { recursive: true }).map((f) => `${top}/${f}`))
    .filter((file) => /(?<!\.test)\.ts$/.test(file) && !file.includes('/testing/'))
    .filter((file) => reads.test(readFileSync(join(root, file), 'utf8')));
  assert.equal(files.sort(), [
    // It reads the address of a server that it has called.
    'io/peer/https-client.ts',
    'io/peer/intake.ts',
    'server/api/caller.ts',
    'server/api/handler.ts',
    'server/features/acme/http/client-certificates.ts',
    'server/features/acme/http/edge.ts',
    'server/features/client-health/outcomes/exchange.ts',
    'server/features/client-health/outcomes/handshakes.ts',
    'server/features/cluster/endpoints.ts',
    'server/features/enrollment/est.ts',
    'server/features/enrollment/login/flow.ts',
    'server/http/client-address.ts',
    'server/http/intercept.ts',
    'server/serve/admin.ts',
  ]);
});

test.run();
