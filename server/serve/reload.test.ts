// After a reload, every part of a running server must use the new settings, and not those that it
// started with. Which settings a reload applies is tested in server/config/reload.test.ts.

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get as getOverTls } from 'node:https';
import { connect } from 'node:net';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { text as readAll } from 'node:stream/consumers';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { createResolver } from '../../io/dns/resolver.ts';
import { makeJoinRequest } from '../../io/peer/channel/join-config.ts';
import { GOSSIP_PATHS } from '../../io/peer/paths.ts';
import { textLog } from '../../io/testing/logs.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { AcmeClient, type ClientOptions } from '../../tools/rig/acme-client.ts';
import { freeStablePorts } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import type { Config } from '../config/config.ts';
import { type Fields, fieldName, type SettingTable } from '../config/setting/setting.ts';
import { parseConfig, tomlOf, type Written } from '../config/testing/settings.ts';
import type { Feature } from '../feature.ts';
import { validationLimits } from '../features/acme/validate/limits.ts';
import type { Validator } from '../features/acme/validate/validator.ts';
import { hostProof } from '../features/operators/host-proof.ts';
import { newToken } from '../features/operators/token.ts';
import { FEATURES } from '../features.ts';
import type { Check } from '../health/check.ts';
import { Server } from './server.ts';
import { BackgroundTasks } from './tasks.ts';

allowWarnings('created a new CA');

const MAIL = { domains: ['mail.test'], from_address: 'ca@mail.test' };

const STARTED: Written = {
  'server.website_url': 'https://started.test',
  'server.keep_alive_secs': 100,
  email_challenge: { ...MAIL, smtp_url: 'smtp://started.test' },
};

const RELOADED: Written = {
  'server.website_url': 'https://reloaded.test',
  'server.keep_alive_secs': 200,
  'server.http_validation_allow_private_ips': true,
  'server.certificate_retention_days': 40,
  'server.trusted_proxies': ['127.0.0.1/32'],
  'server.proxy_protocol': true,
  'policy.accounts_per_address': 1,
  'gossip.node_name': 'reloaded',
  'log.level': 'debug',
  email_challenge: { ...MAIL, smtp_url: 'smtp://reloaded.test' },
};

const directory = tempDir();
const ports = { acme: 0, ca: 0, est: 0, admin: 0 };
const lines: string[] = [];
/** What the validator and a health check were last given. */
const given: { allowsPrivateIps?: boolean; smtpUrl?: string | undefined; checked?: unknown } = {};
let settings = STARTED;
let server: Server;

const PREVIEW = '/admin/retention/preview';

const validator: Validator = {
  validate: async () => ({ ok: true }),
  permit: async () => ({ ok: true }),
  allowPrivateIps: (allowed) => Object.assign(given, { allowsPrivateIps: allowed === true }),
  sendBy: (transport) => Object.assign(given, { smtpUrl: transport?.server.url }),
  resolver: createResolver({ limits: validationLimits() }),
  close: () => {},
};

const check: Check = {
  finds: {},
  run: ({ config }) => {
    given.checked = config.server.websiteUrl;
    return [];
  },
};

function urlOf(listener: keyof typeof ports, path = ''): string {
  return `http://127.0.0.1:${ports[listener]}${path}`;
}

function readConfig() {
  const fixed = {
    base_url: urlOf('acme'),
    listen_addr: `127.0.0.1:${ports.acme}`,
    ca_listen_addr: `127.0.0.1:${ports.ca}`,
    est_listen_addr: `127.0.0.1:${ports.est}`,
    'admin.listen_addr': `127.0.0.1:${ports.admin}`,
    'tls.enabled': false,
    'database.url': `sqlite://${join(directory, 'a.db')}`,
    'ca.key_file': join(directory, 'key.pem'),
    'ca.cert_file': join(directory, 'cert.pem'),
    'gossip.discovery': false,
  };
  const text = tomlOf(fixed, settings);
  return { ok: true, config: parseConfig(text), ignored: [], file: undefined, text } as const;
}

function reload(next: Written): void {
  settings = next;
  assert.ok(server.node.reload().ok, lines.join(''));
}

test.before(async () => {
  const [acme, ca, est, admin] = await freeStablePorts(4);
  Object.assign(ports, { acme, ca, est, admin });
  const log = textLog((line) => lines.push(line));
  server = await Server.open({ loaded: readConfig(), readConfig, log, validator, checks: [check] });
  await server.start();
  await until(
    () => server.node.engine.unreadyReason === undefined,
    () => lines.join(''),
  );
});
test.after(() => server.close());

/** The header with which a command on the host authenticates a GET request. */
function asHost(target: string): { readonly Authorization: string } {
  const key = server.node.secret.current.key('host');
  return { Authorization: hostProof(key, { method: 'GET', target, body: '' }, Date.now()) };
}

async function getJson(url: string, headers = {}) {
  return JSON.parse(await (await fetch(url, { headers })).text());
}

async function statusOf(url: string, init?: RequestInit): Promise<number> {
  const response = await fetch(url, init);
  await response.arrayBuffer();
  return response.status;
}

async function statusOverTls(port: number, path: string, headers = {}): Promise<number> {
  const ca = readFileSync(join(directory, 'root.pem'));
  const request = getOverTls({ host: '127.0.0.1', port, path, headers, ca, agent: false });
  const [response] = await once(request, 'response');
  await readAll(response);
  return response.statusCode;
}

async function acceptsProxyHeader(port: number): Promise<boolean> {
  const socket = connect(port, '127.0.0.1');
  socket.write('PROXY TCP4 127.0.0.2 127.0.0.1 1 2\r\nGET /ca/root HTTP/1.0\r\n\r\n');
  return (await readAll(socket).catch(() => '')).startsWith('HTTP/1.1 200');
}

/** Registering needs none. */
const NO_SOLVER = {} as ClientOptions['solver'];

async function register(): Promise<number> {
  const client = new AcmeClient(urlOf('acme', '/acme/directory'), {
    failFast: true,
    solver: NO_SOLVER,
  });
  return client
    .register({})
    .then(
      ({ status }) => status,
      (error) => Number(/HTTP (\d+)/.exec(error.message)?.[1]),
    )
    .finally(() => client.close());
}

async function settingsInUse() {
  const retention = async (target: string) =>
    (await getJson(urlOf('admin', target), asHost(target))).days;
  server.node.log.debug('node', 'a probe');
  await server.node.health.refresh();
  return {
    website: [(await getJson(urlOf('acme', '/acme/directory'))).meta.website, given.checked],
    keepAliveMs: server.listeners.servers.acme.keepAliveTimeout,
    smtpUrl: given.smtpUrl,
    allowsPrivateIps: given.allowsPrivateIps === true,
    retentionDays: [await retention(`${PREVIEW}?days=50`), await retention(PREVIEW)],
    acceptsProxyHeader: [await acceptsProxyHeader(ports.acme), await acceptsProxyHeader(ports.ca)],
    registrations: [await register(), await register()],
    name: server.node.policy.label?.name,
    logsDebug: lines.some((line) => line.includes('a probe')),
  };
}

/** The reloadable settings that are read from now on. */
function watch(config: Config): ReadonlySet<string> {
  const reads = new Set<string>();
  watchReloadable(config.schema.keys, config as unknown as Fields, reads);
  return reads;
}

function watchReloadable(keys: SettingTable, fields: Fields, reads: Set<string>, path = ''): void {
  for (const [key, setting] of Object.entries(keys)) {
    const value = fields[fieldName(key)];
    if (setting.reloadable) {
      const get = () => {
        reads.add(path + key);
        return value;
      };
      // Not enumerable, so that a copy of the object does not count as a read.
      Object.defineProperty(fields, fieldName(key), { get, enumerable: false });
    } else if ('keys' in setting && value !== undefined) {
      for (const each of [value].flat()) {
        watchReloadable(setting.keys, each as Fields, reads, `${path}${key}.`);
      }
    }
  }
}

test('the listeners, the validator, the admin API and the core follow a reload', async () => {
  allowWarnings('unexpected PROXY protocol header');
  assert.equal(await settingsInUse(), {
    website: ['https://started.test', 'https://started.test'],
    keepAliveMs: 100_000,
    smtpUrl: 'smtp://started.test',
    allowsPrivateIps: false,
    retentionDays: [50, 90],
    acceptsProxyHeader: [false, false],
    registrations: [201, 201],
    name: hostname().split('.')[0],
    logsDebug: false,
  });
  reload(RELOADED);
  assert.equal(await settingsInUse(), {
    website: ['https://reloaded.test', 'https://reloaded.test'],
    keepAliveMs: 200_000,
    smtpUrl: 'smtp://reloaded.test',
    allowsPrivateIps: true,
    retentionDays: [50, 40],
    acceptsProxyHeader: [true, true],
    registrations: [201, 429],
    name: 'reloaded',
    logsDebug: true,
  });
});

test('after a reload, nothing reads a reloadable setting from the first configuration', async () => {
  allowWarnings('login failed');
  const { node } = server;
  // Without a PROXY header, so that ordinary clients can connect.
  reload({ ...RELOADED, 'server.proxy_protocol': false, 'policy.accounts_per_address': 9 });
  const reads = watch(node.config);

  const wrongToken = { headers: { Authorization: `Bearer ${newToken().text}` } };
  const joinRequest = {
    method: 'POST',
    headers: { 'Content-Type': GOSSIP_PATHS.settings.type },
    body: Buffer.from(makeJoinRequest(node.secret.current.key('membership'))),
  };
  const requests: Record<string, readonly [status: number, send: () => Promise<number>]> = {
    'the start page': [200, () => statusOf(urlOf('acme', '/'))],
    'a new account': [201, register],
    'a refused request': [
      415,
      () => statusOf(urlOf('acme', '/acme/new-order'), { method: 'POST' }),
    ],
    'the CA listener': [200, () => statusOf(urlOf('ca', '/ca/root'))],
    EST: [404, () => statusOverTls(ports.est, '/.well-known/est/unknown/simpleenroll/more')],
    'the admin API over TLS': [200, () => statusOverTls(ports.admin, PREVIEW, asHost(PREVIEW))],
    'a wrong token': [401, () => statusOf(urlOf('admin', '/admin/session'), wrongToken)],
    'a node that joins': [
      200,
      () => statusOf(urlOf('admin', GOSSIP_PATHS.settings.path), joinRequest),
    ],
  };
  const work: Record<string, () => unknown> = {
    'a change to a CA': () => node.configure(),
    'the CA watcher': () => node.caWatch.refresh(),
    'key replication': () => node.shareCopies(),
    'the health checks': () => node.health.refresh(),
  };
  for (const [name, [status, send]] of Object.entries(requests)) {
    work[name] = async () => assert.is(await send(), status, `${name} must return ${status}`);
  }
  for (const [name, run] of Object.entries(work)) {
    await run();
    assert.equal([...reads], [], `${name} must use the current settings`);
  }
});

test('the jobs get the current configuration', async () => {
  let config: (() => Config) | undefined;
  const jobs: Feature['jobs'] = async (context) => {
    config = context.config;
    return [];
  };
  const features = FEATURES as Feature[];
  const tasks = new BackgroundTasks(server.node);
  features.push({ jobs } as Feature);
  try {
    await tasks.start();
  } finally {
    tasks.stop();
    features.pop();
  }
  reload({ ...settings, 'server.website_url': 'https://jobs.test' });
  assert.is(config?.().server.websiteUrl, 'https://jobs.test');
});

test.run();
