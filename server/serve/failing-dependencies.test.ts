// What every public endpoint says while each of the node's dependencies fails, and afterwards.

import { EventEmitter, once } from 'node:events';
import { basename } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { registerMember } from '../../core/crdt/fields.ts';
import { SERVER } from '../../core/features/acme/records/server-account.ts';
import { ROUTE_NAMES } from '../../core/features/acme/routes.ts';
import type { DnsServer } from '../../io/dns/testing/dns-server.ts';
import { BaseStore } from '../../io/store/base-store.ts';
import { type Store, StoreError } from '../../io/store/store.ts';
import { withStub } from '../../io/testing/builtin-stub.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import type { Faults } from '../../tools/rig/faulty-provider.ts';
import { holdsWithin } from '../../tools/rig/until.ts';
import { TokenWatch } from '../features/ca/token-watch.ts';
import { MIN_PAUSE_MS } from '../features/enrollment/issuer-keys.ts';
import { CACHE_MS } from '../features/enrollment/login/provider.ts';
import { healthPages } from '../http/health.ts';
import { JournalFile } from '../node/journal/file.ts';
import { StampedStore } from '../node/journal/stamped-store.ts';
import { skipTime } from '../testing/fixes.ts';
import {
  type Endpoint,
  type Need,
  type Protocol,
  publicEndpoints,
  type Send,
} from './testing/public-endpoints.ts';
import { INTERNAL, type Reply, Site } from './testing/site.ts';

allowWarnings(
  'created the key for a new issuance log',
  'cannot open the database',
  'cannot write its journal',
  'internal-detail',
  'looking up CAA for net.test',
  'request failed',
  'request processing failed',
  'returning 503',
  'shared settings differ between nodes',
  'storage is not responding',
  'the token is unavailable',
  'wrong clock',
);

type During = () => Promise<void>;

interface Outage {
  /** The endpoints with one of these needs must fail, and all others must work. */
  readonly breaks: readonly Need[];
  /** Other responses, by the start of an endpoint's name. The last match counts. */
  readonly except?: Readonly<Record<string, string>>;
  /** The node has restarted, so it has cached nothing. Otherwise it has just served every read. */
  readonly isCold?: true;
  /** It begins again for each request that must fail, so that no earlier one has stopped the core. */
  readonly isPerRequest?: true;
  /** The node holds these requests until a timeout, which the test skips. */
  readonly holds?: RegExp;
  /** Lets the dependency fail while `during` runs. */
  readonly run: (site: Site, during: During) => Promise<void>;
}

const FAILURES: Record<Protocol, string> = {
  acme: '503 serverInternal Retry-After',
  ocsp: '503 tryLater Retry-After',
  est: '503 Retry-After',
  login: '503 Retry-After',
  log: '503 Retry-After',
  health: '503',
  page: 'none',
};
const NOT_READY = { '/readyz': FAILURES.health, metrics: '200 akamu_ready 0' };
const NO_DNS = { challenge: '200 invalid dns' };
const SIGNER_BACKOFF_MS = 16_000;
/** Nodes need a moment to find each other again. A single node must recover at once. */
const RECONNECT_MS = 20_000;
const CLOCKS = { wall: Date.now, monotonic: performance.now };

const fail = () => Promise.reject(new StoreError('failed', INTERNAL));

const SINGLE_NODE: Record<string, Outage> = {
  'a read fails': {
    breaks: ['records', 'log'],
    isCold: true,
    isPerRequest: true,
    run: (_, during) => stayingDown(() => withStub(BaseStore.prototype, 'read', fail, during)),
  },
  'a scan fails, after other reads have succeeded': {
    breaks: [],
    except: { crl: FAILURES.acme, 'log: tile/entries': FAILURES.log },
    isCold: true,
    isPerRequest: true,
    run: (_, during) => stayingDown(() => withStub(StampedStore.prototype, 'select', fail, during)),
  },
  'a commit fails': {
    breaks: ['commit'],
    except: { crl: FAILURES.acme },
    isCold: true,
    isPerRequest: true,
    run: (_, during) => stayingDown(() => withStub(StampedStore.prototype, 'commit', fail, during)),
  },
  'the database is down': {
    breaks: ['core', 'log'],
    except: NOT_READY,
    run: ({ node }, during) =>
      stayingDown(() => {
        node.server.engine.running!.driver.fail(new StoreError('failed', INTERNAL));
        return during();
      }),
  },
  'the database hangs': { breaks: ['core', 'log'], except: NOT_READY, run: withHangingCommits },
  'the journal cannot be written': {
    breaks: [],
    run: (_, during) =>
      withStub(JournalFile.prototype, 'append', () => Promise.reject(new Error(INTERNAL)), during),
  },
  'the token is down, and has signed no CRL or OCSP responder': {
    breaks: ['signer', 'earlier signature'],
    except: { ...NOT_READY, finalize: '200 processing' },
    isCold: true,
    holds: /^finalize/,
    run: withoutToken,
  },
  'the token is down': {
    breaks: ['signer'],
    except: { ...NOT_READY, '/readyz?for=crl': '200', finalize: '200 processing' },
    holds: /^finalize/,
    run: withoutToken,
  },
  'DNS fails for CAA': {
    breaks: ['dns'],
    except: NO_DNS,
    holds: /^est.*(?:password|certificate)/,
    run: ({ dns }, during) => withoutNames(dns, ['net.test'], during),
  },
  'DNS fails for TXT': {
    breaks: [],
    except: NO_DNS,
    isPerRequest: true,
    run: ({ dns, challengeNames }, during) => withoutNames(dns, challengeNames, during),
  },
  'the identity provider and the token issuer are down': {
    breaks: ['provider'],
    // A load balancer would hold a 503 against every node in turn.
    except: { login: '502' },
    isCold: true,
    run: async ({ provider, issuer }, during) => {
      issuer.responses.set('/jwks', 500);
      await withStub(provider, 'faults', { isDown: true }, during);
      issuer.responses.clear();
      skipTime(Math.max(MIN_PAUSE_MS, CACHE_MS));
    },
  },
};

const STRICT_CLUSTER: Record<string, Outage> = {
  "the node's clock is wrong": {
    breaks: ['core'],
    except: NOT_READY,
    run: async ({ node }, during) => {
      const { store, membership } = node.server.engine.running!;
      const verdict = () => ({ error: 'wrong clock', action: 'stop' }) as const;
      const before = await clientRecords(store);
      await withStub(membership!.calls.clocks.peers, 'verdict', verdict, during);
      assert.equal(
        await clientRecords(store),
        before,
        'a request that is turned away must change nothing',
      );
    },
  },
  'the peer is down': {
    breaks: ['commit', 'every peer'],
    run: async ({ peer }, during) => {
      await peer!.stop();
      await during();
      await peer!.start();
    },
  },
  'a new node cannot reach its cluster': {
    breaks: ['records', 'log'],
    except: NOT_READY,
    run: async (site, during) => {
      const member = site.node;
      site.node = await site.newNode(member);
      await member.stop();
      await site.node.launch();
      await during();
      await member.start();
    },
  },
};

/** Leaves out the nodes' own certificates, which each records in the background after its start. */
async function clientRecords(store: Pick<Store, 'select'>) {
  const kinds = ['account', 'order', 'certificate'];
  const pages = await Promise.all(kinds.map((kind) => store.select({ kind, limit: 999 })));
  assert.ok(
    pages.every(({ length }) => length > 0),
    'each kind must have records',
  );
  return pages.flat().filter((record) => registerMember(record, 'made', 'account') !== SERVER);
}

/** The database cannot be opened again meanwhile. */
function stayingDown(during: During): Promise<void> {
  return withStub(StampedStore, 'open', fail, during);
}

async function withHangingCommits({ node }: Site, during: During): Promise<void> {
  const { driver, store } = node.server.engine.running!;
  const commit = store.commit.bind(store);
  const events = new EventEmitter();
  const resumed = once(events, 'resume');
  const hang: typeof commit = (batch) => resumed.then(() => commit(batch));
  await withStub(store, 'commit', hang, async () => {
    await node.until('notice the hang', () => {
      driver.checkStorage();
      return driver.isStalled;
    });
    await during().finally(() => events.emit('resume'));
  });
}

function withoutToken(site: Site, during: During): Promise<void> {
  return withStub(site, 'isTokenDown', true, during);
}

async function withoutNames(dns: DnsServer, names: readonly string[], during: During) {
  for (const name of names) dns.misbehave(name, 'SERVFAIL');
  await during();
  for (const name of names) dns.delete(name);
}

/** A login gets 502 if the node redeems its code, which another node could then not use. */
function keepingLoginCodes({ provider }: Site, during: During): Promise<void> {
  const outage: Faults['outage'] = {
    path: '/token',
    respond: (reply) => reply.writeHead(500).end(),
  };
  return withStub(provider, 'faults', { outage }, during);
}

/** Moves the clocks until the response arrives. */
async function hurry({ node }: Site, response: Promise<Reply>): Promise<Reply> {
  for (let seconds = 0; seconds < 20; seconds++) {
    if (await Promise.race([response, setTimeout(10)])) break;
    skipTime(1_000);
    node.server.engine.running?.driver.submit({ kind: 'tick' });
  }
  return response;
}

function expected(
  { name, protocol, needs, works }: Endpoint,
  { breaks, except = {} }: Outage,
): string {
  const exception = Object.keys(except).findLast((start) => name.startsWith(start));
  if (exception !== undefined) return except[exception]!;
  return needs.some((need) => breaks.includes(need)) ? FAILURES[protocol] : works;
}

function isRead({ needs }: Endpoint): boolean {
  return !needs.includes('commit') && (needs.includes('records') || needs.includes('log'));
}

/** To save time, where the shell treats requests alike. */
function oneOfEachKind(endpoints: readonly Endpoint[]): readonly Endpoint[] {
  const kindOf = ({ name, protocol, needs }: Endpoint) =>
    protocol === 'acme' || protocol === 'ocsp'
      ? `${protocol} ${needs}`
      : name.replace(/(?<=^\/.*):.*/, '');
  return [...new Map(endpoints.map((each) => [kindOf(each), each])).values()];
}

/** What no response may do, whatever has failed. */
function violations(
  { node }: Site,
  { name, protocol }: Endpoint,
  { status, headers, body }: Reply,
): string[] {
  const text = JSON.stringify(headers) + body;
  const caching = headers['cache-control'];
  const isForOperators = name.endsWith(': admin');
  const secrets = [
    INTERNAL,
    basename(node.directory),
    'hidden-token',
    ...(status >= 400 ? ['127.0.0.1', 'hidden-'] : []),
  ];
  const needsNoStore = protocol !== 'acme' && protocol !== 'est';
  const isCacheable =
    (caching === undefined ? needsNoStore : caching !== 'no-store') ||
    'etag' in headers ||
    'expires' in headers;
  return [
    ...secrets
      .filter((each) => !isForOperators && text.includes(each))
      .map((each) => `reveals ${each}`),
    ...(status >= 400 && isCacheable ? ['may be cached'] : []),
  ];
}

type Clients = Awaited<ReturnType<typeof publicEndpoints>>;

/** The wrong responses before, during and after an outage. */
async function wrongResponses(site: Site, { endpoints, summary }: Clients, outage: Outage) {
  const errors: string[] = [];
  const judge = (when: string, endpoint: Endpoint, reply: Reply, wanted: string): void => {
    const problems = violations(site, endpoint, reply);
    if (summary(reply) !== wanted) problems.push(`got "${summary(reply)}", not "${wanted}"`);
    errors.push(...problems.map((problem) => `${when}, ${endpoint.name}: ${problem}`));
  };
  const requireWorking = async (when: string, endpoint: Endpoint): Promise<void> => {
    let reply!: Reply;
    await holdsWithin(site.peer && errors.length === 0 ? RECONNECT_MS : 0, async () => {
      reply = await (await endpoint.prepare())();
      return reply.status !== 503;
    });
    judge(when, endpoint, reply, endpoint.works);
  };
  const affected = endpoints.filter((each) => expected(each, outage) !== each.works);
  const tried = outage.isPerRequest ? oneOfEachKind(affected) : endpoints;
  const requests: [Endpoint, Send][] = [];
  for (const each of tried) requests.push([each, await each.prepare()]);

  // The watch would sign a CRL at a time of its own.
  const watch = outage.isCold ? () => {} : TokenWatch.prototype.check;
  await withStub(TokenWatch.prototype, 'check', watch, async () => {
    if (outage.isCold) await site.node.restart();
    else for (const each of tried.filter(isRead)) await requireWorking('before', each);
    for (const batch of outage.isPerRequest ? requests.map((each) => [each]) : [requests]) {
      await site.node.ready();
      const during = async (): Promise<void> => {
        for (const [each, send] of batch) {
          const reply = await (outage.holds?.test(each.name) ? hurry(site, send()) : send());
          judge('during', each, reply, expected(each, outage));
        }
      };
      const isOutOfService = outage.breaks.includes('core');
      await outage.run(site, isOutOfService ? () => keepingLoginCodes(site, during) : during);
    }
  });

  await site.node.ready();
  // Until the node has noticed that the token is back, any retry starts another back-off.
  if (outage.breaks.includes('signer')) skipTime(SIGNER_BACKOFF_MS);
  for (const each of new Set([...affected.filter(isRead), ...oneOfEachKind(affected)]))
    await requireWorking('after', each);
  return errors;
}

function checkOutages(title: string, gossip: string | undefined, outages: Record<string, Outage>) {
  const test = suite(title);
  let site: Site;
  let clients: Clients;

  test.before(async () => {
    site = await Site.start(gossip);
    clients = await publicEndpoints(site);
  });
  test.after(async () => {
    await site.close();
    [Date.now, performance.now] = [CLOCKS.wall, CLOCKS.monotonic];
  });

  test('every route and health check has a request', () => {
    const routes = [
      ...ROUTE_NAMES,
      ...healthPages(site.node.server.engine, () => undefined).keys(),
    ];
    const covered = ['none', ...clients.endpoints.map(({ name }) => name.split(':')[0])];
    assert.equal(
      routes.filter((route) => !covered.includes(route)),
      [],
    );
  });

  for (const [name, outage] of Object.entries(outages))
    test(name, async () => assert.equal(await wrongResponses(site, clients, outage), []));
  test.run();
}

checkOutages('a single node', undefined, SINGLE_NODE);
checkOutages('a strict cluster of two', 'durability = "strict"', STRICT_CLUSTER);
