// A server (server/serve/server.ts) within the test's process, on a real database and real HTTP on
// loopback. Validation is a stand-in, and the background tasks do not run, so that results do not
// depend on timers: call `caWatch.refresh()` or `health.refresh()` instead.
// Invariant: all members of one directory share their CAs; what was logged is kept line by line.

import { copyFileSync, mkdirSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createResolver } from '../../io/dns/resolver.ts';
import { processSampler } from '../../io/process-sampler.ts';
import type { Reader } from '../../io/store/reader.ts';
import { textLog } from '../../io/testing/logs.ts';
import { allowWarnings, expectWarning, NODE_STOPS } from '../../io/testing/warnings.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import type { OpenedCa } from '../ca/ca.ts';
import type { Config } from '../config/config.ts';
import { renderErrors } from '../config/error.ts';
import type { LoadedConfig } from '../config/load.ts';
import type { GossipConfig } from '../config/node/gossip.ts';
import { validationLimits } from '../features/acme/validate/limits.ts';
import type { Validator } from '../features/acme/validate/validator.ts';
import type { AuditLog } from '../features/audit/audit-log.ts';
import type { CaWatch } from '../features/ca/watch.ts';
import type { NodeSecret } from '../features/cluster/node-secret.ts';
import { LOG_KEY_NAME } from '../features/issuance-log/settings.ts';
import type { FirstLogin } from '../features/operators/first-login.ts';
import { hostProof } from '../features/operators/host-proof.ts';
import type { HealthMonitor } from '../health/monitor.ts';
import type { ServerEngine } from '../serve/engine.ts';
import { Server } from '../serve/server.ts';
import { configOf, configText } from './installation.ts';

export interface MemberOptions {
  /** Holds the CAs of all members, and a database and a folder for each. */
  readonly directory: string;
  readonly name: string;
  /** The directory with its CAs. Default: the members' directory. */
  readonly caDirectory?: string;
  /** The port of the admin listener, which also serves peers. */
  readonly port?: number;
  /** TOML that continues the default CA's section, and overrides installation.ts. */
  readonly settings?: string;
  /** Default: false, because the ACME listener's own certificate would be in every search. */
  readonly servesTls?: boolean;
  readonly auditFile?: string;
  /** Default: 127.0.0.1. */
  readonly host?: string;
  /** Default: an SQLite file in the directory. */
  readonly databaseUrl?: string;
  /** Undefined: single-node mode. Not validated, so an interval can be less than a second. */
  readonly gossip?: Partial<GossipConfig> | undefined;
  /** Enables the issuance log. The member of this name creates its key, and others copy it. */
  readonly logFounder?: string;
  /** By default every challenge passes. */
  readonly validate?: Validator['validate'];
  /** False for a node that is not expected to become ready by itself. Default: true. */
  readonly waitUntilReady?: boolean;
}

type Options = MemberOptions & { host: string; port: number };

const GOSSIP: GossipConfig = {
  ...configOf('.', '[gossip]').gossip!,
  intervalSecs: 0.2,
  tombstoneTtlSecs: 3600,
  ownershipTtlSecs: 5,
  clockSkewToleranceSecs: 30,
};

const sampleProcess = processSampler();

export class Member {
  readonly url: string;
  readonly port: number;
  readonly lines: readonly string[];
  readonly engine: ServerEngine;
  readonly first: FirstLogin;
  readonly audit: AuditLog;
  /** The default CA, as it was at the start. */
  readonly authority: OpenedCa;
  readonly authorities: Map<string, OpenedCa>;
  readonly secret: NodeSecret;
  readonly caWatch: CaWatch;
  readonly health: HealthMonitor;
  readonly metrics: () => string;
  readonly #server: Server;
  /** Stands for the configuration file: the server rereads it at a reload. */
  readonly #options: Options;

  /** Starts a node and waits until it is ready. With `port`, it replaces the node on that port. */
  static async start(given: MemberOptions): Promise<Member> {
    const options = { host: '127.0.0.1', ...given, port: given.port ?? (await freeStablePort()) };
    prepareFolder(options);
    allowWarnings('created a new CA', 'created the key for a new issuance log', 'this node is new');
    const read = () => loadedConfig(options);
    const loaded = read();
    const lines: string[] = [];
    const write = (line: string) => lines.push(line.trimEnd());
    const { level } = loaded.config.log;
    const server = await Server.open({
      loaded,
      readConfig: read,
      log: textLog(write, level),
      validator: standInValidator(options.validate),
      sampleProcess,
    });
    try {
      await server.start();
      await server.node.shareCopies();
      const member = new Member(server, options, lines);
      if (options.waitUntilReady ?? true) await member.ready();
      return member;
    } catch (error) {
      await server.close();
      throw error;
    }
  }

  private constructor(server: Server, options: Options, lines: readonly string[]) {
    const { node, listeners } = server;
    this.url = `http://${options.host}:${options.port}`;
    this.port = options.port;
    this.lines = lines;
    this.engine = node.engine;
    this.first = listeners.firstLogin;
    this.audit = node.audit;
    this.authority = node.defaultCa;
    this.authorities = node.authorities;
    this.secret = node.secret;
    this.caWatch = node.caWatch;
    this.health = node.health;
    this.metrics = listeners.scrape;
    this.#server = server;
    this.#options = options;
  }

  get node(): string {
    const view = this.engine.operator();
    if (view === 'stopped') throw new Error(view);
    return view.cluster!.descriptor.node;
  }

  get reader(): Reader {
    return this.#server.node.reader;
  }

  /** The ACME listener. `url` is that of the admin listener. */
  get acmeUrl(): string {
    const { port } = this.#server.listeners.servers.acme.address() as AddressInfo;
    return `http://${this.#options.host}:${port}`;
  }

  /** The header with which the command line proves that it can read the cluster secret. */
  asHost(method: string, target: string, body = ''): { readonly Authorization: string } {
    const key = this.secret.current.key('host');
    return { Authorization: hostProof(key, { method, target, body }, Date.now()) };
  }

  /** Calls the admin API as the command line does: with GET, or with POST if there is a body. */
  admin(path: string, content?: object): Promise<Response> {
    // The proof must cover the target as fetch encodes it.
    const { pathname, search } = new URL(path, this.url);
    const target = pathname + search;
    const [method, body] = content === undefined ? ['GET', ''] : ['POST', JSON.stringify(content)];
    const headers = { ...this.asHost(method, target, body), 'Content-Type': 'application/json' };
    return fetch(this.url + target, { method, headers, body: body || null });
  }

  /** Replaces these options and reloads the configuration. Throws unless all of it is applied. */
  reload(changes: Pick<MemberOptions, 'settings' | 'gossip'>): void {
    Object.assign(this.#options, changes);
    const reloaded = this.#server.node.reload();
    if (!reloaded.ok) throw new Error(renderErrors(reloaded.errors));
    const { needRestart } = reloaded;
    if (needRestart.length > 0) throw new Error(`a reload cannot change ${needRestart.join(', ')}`);
  }

  /** Runs the task that compares the database with the journal, as if 30 seconds had passed. */
  checkRows(): Promise<void> {
    const { journal, rowCheck } = this.#server.node;
    journal.rows.dueMonoMs -= 30_000;
    return rowCheck.run(this.engine.operator());
  }

  /** Waits for a log line, and allows it if it is a warning. */
  async logged(pattern: RegExp): Promise<string> {
    expectWarning(pattern);
    await until(
      () => this.lines.some((line) => pattern.test(line)),
      () => `${pattern} was not logged by ${this.url}:\n${this.lines.join('\n')}`,
    );
    return this.lines.find((line) => pattern.test(line))!;
  }

  /** Waits until the node is ready, as after a failure. */
  async ready(): Promise<void> {
    await until(
      () => this.engine.unreadyReason === undefined,
      () => `${this.url} is not ready: ${this.engine.unreadyReason}\n${this.lines.join('\n')}`,
    );
  }

  /** Stops without the handover to peers, which `engine.leave()` does. */
  async close(): Promise<void> {
    allowWarnings(...NODE_STOPS);
    await this.audit.close();
    await this.engine.close();
    this.#hangUp();
    await this.#server.close();
  }

  /** Aborts all incoming calls, as if the process were killed. */
  async kill(): Promise<void> {
    allowWarnings(...NODE_STOPS);
    this.#hangUp();
    await this.engine.close();
    await this.#server.close();
  }

  #hangUp(): void {
    for (const listener of Object.values(this.#server.listeners.servers)) {
      listener.close();
      listener.closeAllConnections();
    }
  }
}

/** A member's folder holds the files that nodes do not share, such as its journal and its votes. */
function prepareFolder({ directory, name, logFounder = name }: MemberOptions): void {
  mkdirSync(join(directory, name), { recursive: true });
  if (logFounder === name) return;
  copyFileSync(join(directory, logFounder, LOG_KEY_NAME), join(directory, name, LOG_KEY_NAME));
}

function loadedConfig(options: Options): LoadedConfig {
  const { directory, name, caDirectory = directory, settings, host, port, gossip } = options;
  const { databaseUrl = `sqlite://${join(directory, `${name}.db`)}` } = options;
  const shared = configOf(caDirectory, settings);
  const config: Config = {
    ...shared,
    listenAddr: `${host}:0`,
    tls: { ...shared.tls, enabled: options.servesTls ?? false },
    admin: { ...shared.admin, listenAddr: `${host}:${port}` },
    server: {
      ...shared.server,
      auditLogFile: options.auditFile,
      clusterSecretFile: join(directory, name, 'cluster-secret.pem'),
    },
    database: { ...shared.database, url: databaseUrl, maxConnections: 1 },
    gossip: gossip && { ...GOSSIP, nodeName: name, ...gossip },
    log: { ...shared.log, level: 'debug' },
    ...(options.logFounder !== undefined && {
      mtc: {
        ...shared.mtc,
        enabled: true,
        trustAnchorId: '32473.1',
        checkpointIntervalSecs: 0.1,
        signingKey: { keyFile: join(directory, name, LOG_KEY_NAME), keyType: 'ml-dsa-44' },
      },
    }),
  };
  const text = configText(caDirectory, settings);
  return { ok: true, config, ignored: [], file: undefined, text };
}

export function standInValidator(
  validate: Validator['validate'] = async () => ({ ok: true }),
): Validator {
  return {
    validate,
    permit: async () => ({ ok: true }),
    allowPrivateIps: () => {},
    sendBy: () => {},
    resolver: createResolver({ limits: validationLimits() }),
    close: () => {},
  };
}
