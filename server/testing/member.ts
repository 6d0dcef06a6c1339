// A node of a cluster within the test's process: a real engine on a real database, gossiping over
// real HTTP on loopback; only validation is a stand-in that passes every challenge.
// Invariant: all nodes of one directory share a CA; what was logged is kept line by line.

import { randomBytes } from 'node:crypto';
import type { Server } from 'node:http';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { NO_CA_RECORDS } from '../../core/features/ca/records.ts';
import type { LogPolicy } from '../../core/features/issuance-log/contract.ts';
import type { Fingerprints } from '../../core/gossip/contract.ts';
import { SCHEMA } from '../../core/modules.ts';
import { listen } from '../../io/http/listen.ts';
import { createLog, type Log } from '../../io/log.ts';
import { createMetrics } from '../../io/metrics.ts';
import { createPrimitives } from '../../io/pki/crypto/primitives.ts';
import { readCertificate } from '../../io/pki/x509/certificate.ts';
import { readCsr } from '../../io/pki/x509/csr.ts';
import { readPublicKey } from '../../io/pki/x509/public-key.ts';
import type { Reader } from '../../io/store/reader.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import { Refusals } from '../api/refusals.ts';
import type { GossipConfig } from '../config/node/gossip.ts';
import { openConsole } from '../console/console.ts';
import { RefusedClients } from '../features/acme/http/refused-clients.ts';
import { AdminTls } from '../features/acme/own-certificates/admin-tls.ts';
import { buildPolicy } from '../features/acme/policy.ts';
import { certificateSource } from '../features/acme/queries/issued.ts';
import { StatisticsService } from '../features/acme/queries/statistics.ts';
import type { Validator } from '../features/acme/validate/validator.ts';
import { AuditLog } from '../features/audit/audit-log.ts';
import { AuditFile } from '../features/audit/file-sink.ts';
import { auditChain } from '../features/audit/queries.ts';
import { type CertificateAuthority, type OpenedCa, openCa } from '../features/ca/authority/ca.ts';
import { firstSecret, readSecretFile } from '../features/ca/authority/cluster-secret-file.ts';
import { NextKeys } from '../features/ca/next-keys.ts';
import { CaWatch } from '../features/ca/watch.ts';
import { NodeSecret } from '../features/cluster/node-secret.ts';
import { sharedSettings } from '../features/cluster/shared-settings.ts';
import { Marker } from '../features/installation/marker/marker.ts';
import type { LogKey } from '../features/issuance-log/log-signer.ts';
import { VoteFile } from '../features/issuance-log/vote-file.ts';
import { FirstLogin } from '../features/operators/first-login.ts';
import { hostProof } from '../features/operators/host-proof.ts';
import type { HealthMonitor } from '../health/monitor.ts';
import { acceptTlsOnSamePort } from '../http/dual-protocol.ts';
import { ALL_METRICS } from '../metrics.ts';
import type { Reloaded } from '../node/live-config.ts';
import { openReader, openStore } from '../node/store.ts';
import { PAGES, ROUTES } from '../routes.ts';
import { adminHandler, adminServer } from '../serve/admin.ts';
import { ServerEngine } from '../serve/engine.ts';
import { createMonitor } from '../serve/health.ts';
import { exposition, watchCore } from '../serve/metrics.ts';
import { readConfig } from './config.ts';

export const BASE_URL = 'https://acme.test';

export interface MemberOptions {
  /** Holds the CA of all members and a database for each. */
  readonly directory: string;
  readonly name: string;
  /** The directory with its CA. Default: the members' directory. */
  readonly caDirectory?: string;
  readonly port?: number;
  /** TOML that continues the `[[ca]]` section. */
  readonly settings?: string;
  readonly auditFile?: string;
  /** Default: 127.0.0.1. */
  readonly host?: string;
  /** Default: an SQLite file in the directory. */
  readonly databaseUrl?: string;
  /** Undefined: single-node mode. */
  readonly gossip?: Partial<GossipConfig> | undefined;
  /** External account keys of its configuration. */
  readonly eabKeys?: { readonly [kid: string]: Uint8Array };
  /** By default every challenge passes. */
  readonly validator?: Validator;
}

const GOSSIP: GossipConfig = {
  nodeName: undefined,
  peers: [],
  listenAddr: undefined,
  advertiseUrl: undefined,
  intervalSecs: 0.2,
  tombstoneTtlSecs: 3600,
  ownershipTtlSecs: 5,
  discovery: false,
  serveMetrics: false,
  fanOut: 0,
  durability: 'replicated',
  clockSkewToleranceSecs: 30,
  gossipEnvelopeMaxAgeSecs: undefined,
};
const ALWAYS_PROVEN: Validator = {
  validate: async () => ({ ok: true }),
  close: () => {},
} as unknown as Validator;

export class Member {
  readonly url: string;
  readonly lines: readonly string[];
  readonly engine: ServerEngine;
  readonly first: FirstLogin;
  readonly audit: AuditLog;
  readonly authority: CertificateAuthority;
  readonly secret: NodeSecret;
  readonly metrics: () => string;
  readonly health: HealthMonitor;
  readonly #server: Server;
  readonly #reader: Reader;
  readonly #statistics: StatisticsService;
  readonly authorities: Map<string, OpenedCa>;
  readonly caWatch: CaWatch;
  readonly #policy: ReturnType<typeof buildPolicy>;

  private constructor(
    url: string,
    parts: {
      engine: ServerEngine;
      render: () => string;
      health: HealthMonitor;
      server: Server;
      lines: readonly string[];
      first: FirstLogin;
      audit: AuditLog;
      authority: CertificateAuthority;
      secret: NodeSecret;
      reader: Reader;
      statistics: StatisticsService;
      authorities: Map<string, OpenedCa>;
      caWatch: CaWatch;
    },
    policy: ReturnType<typeof buildPolicy>,
  ) {
    this.url = url;
    this.engine = parts.engine;
    this.lines = parts.lines;
    this.first = parts.first;
    this.audit = parts.audit;
    this.authority = parts.authority;
    this.secret = parts.secret;
    this.#server = parts.server;
    this.#reader = parts.reader;
    this.#statistics = parts.statistics;
    this.authorities = parts.authorities;
    this.caWatch = parts.caWatch;
    this.#policy = policy;
    this.metrics = parts.render;
    this.health = parts.health;
  }

  /** Reloads the node with these fingerprints of its shared settings. */
  announce(fingerprints: Fingerprints): void {
    this.engine.configure({ ...this.#policy, fingerprints }, undefined);
  }

  /** Starts a node. With `port`, it replaces the node that used that port. */
  static async start(options: MemberOptions): Promise<Member> {
    const { directory, name, gossip, host = '127.0.0.1' } = options;
    const port = options.port ?? (await freeStablePort());
    const url = `http://${host}:${port}`;
    const lines: string[] = [];
    const log: Log = createLog({
      level: 'debug',
      format: 'text',
      timestamps: false,
      now: Date.now,
      write: (line) => lines.push(line.trimEnd()),
    });
    const { auditFile } = options;
    const sinks = auditFile === undefined ? [] : [new AuditFile(auditFile, log)];
    const audit = new AuditLog({ sinks, log, now: Date.now });
    const config = configOf(options.caDirectory ?? directory, options.settings);
    const authority = openCa(config.ca[0]! as Parameters<typeof openCa>[0], {
      nowMs: Date.now(),
      random: (length) => new Uint8Array(randomBytes(length)),
    });
    const authorities = new Map([['default', authority]]);
    const secretFile = join(directory, `${name}-secret.pem`);
    const secret = new NodeSecret(secretFile, {
      secret: readSecretFile(secretFile)?.secret ?? firstSecret(authority.issuer.key),
      caKeyIds: [...authority.keyIds],
    });
    const eabKeys = new Map(Object.entries(options.eabKeys ?? {}));
    const label = { name, version: '1.2.3' };
    const policy = { ...buildPolicy(config, authorities, Date.now()), label, eabKeys };
    const metrics = createMetrics(ALL_METRICS, () => ({
      akamu_event_loop_lag_max_seconds: 0,
      process_resident_memory_bytes: 0,
      process_cpu_seconds_total: 0,
      process_start_time_seconds: 0,
    }));
    const file = join(directory, `${name}.db`);
    const databaseUrl = options.databaseUrl ?? `sqlite://${file}`;
    const database = { url: databaseUrl, maxConnections: 1, requireTls: false };
    const cluster = gossip && {
      config: { ...GOSSIP, ...gossip },
      url: gossip.advertiseUrl ?? url,
      log,
      metrics,
      settings: () => sharedSettings(config),
    };
    const marker = new Marker(undefined, log);
    const engine = new ServerEngine(
      {
        open: (how) => openStore(SCHEMA, database, how),
        primitives: createPrimitives({ readCsr, readCertificate, checkSpki: readPublicKey }, () =>
          secret.current.keys('records'),
        ),
        authorities,
        secret,
        marker,
        validator: options.validator ?? ALWAYS_PROVEN,
        log,
        audited: audit.audited,
        watch: watchCore(metrics),
        cluster,
        recordDir: undefined,
      },
      policy,
    );
    audit.view = engine.operator;
    const { gossip: peers, operator } = engine;
    const reload = (): Reloaded => ({ ok: true, file: null, changed: {}, needRestart: [] });
    const first = new FirstLogin();
    const reader = openReader(database);
    audit.read = (chain, page) => auditChain(reader, chain, page);
    const statistics = new StatisticsService(openReader(database));
    const caWatch = new CaWatch(
      {
        config: () => config,
        secret: () => secret.current,
        node: operator,
        async changed() {},
        authorities,
        log,
        metrics,
      },
      { files: [], records: NO_CA_RECORDS, nextKeys: new NextKeys(log), secret: secret.current },
    );
    const self = { name, host: new URL(url).host };
    const refusedClients = new RefusedClients(audit.report);
    const tlsFor = () => () => ({ secureContext: createSecureContext() });
    const services = () => ({
      tlsFor,
      self,
      authorities,
      caWatch,
      reader,
      refusedClients,
      marker,
      metrics,
    });
    // Without a path, the tests do not depend on this machine's free disk space.
    const checked = {
      ...config,
      database: { ...config.database, url: 'postgres://db.test/akamu' },
    };
    const health = createMonitor(engine, () => checked, services, log);
    const render = exposition(metrics, engine, health);
    const views = {
      gossip: peers,
      operator,
      first,
      names: [],
      refusals: new Refusals(audit.report),
      server: {
        reload,
        audit,
        config: () => config,
        reader,
        statistics,
        cosigners: () => [],
        authorities,
        caWatch,
        version: '1.2.3',
        secret: () => secret.current,
        health,
        marker,
        unreadyReason: () => engine.unreadyReason,
        tlsFor,
        certificates: certificateSource(reader),
        caIds: () => [...authorities.keys()],
        readMailAnswer: async () => ({ ok: false, reason: 'this node reads no mails' }) as const,
      },
      pages: openConsole(() => ({ caName: 'Test CA', routes: ROUTES, pages: PAGES })),
      secret: () => secret.current,
      settings: () => config.admin,
    };
    const gossipPaths = adminHandler(views, log, metrics);
    const server = adminServer(engine, render, gossipPaths, log);
    const tls = new AdminTls({
      config,
      hosts: [host],
      issuing: () => authority,
      issued: engine.record,
      log,
    });
    acceptTlsOnSamePort(server, tls.server, log);
    await engine.start();
    await listen(server, `${host}:${port}`, 'port');
    const parts = {
      engine,
      render,
      health,
      server,
      lines,
      first,
      authority,
      secret,
      audit,
      reader,
      statistics,
      authorities,
      caWatch,
    };
    return new Member(url, parts, policy);
  }

  get node(): string {
    const view = this.engine.operator();
    if (view === 'stopped') throw new Error(view);
    return view.cluster!.descriptor.node;
  }

  get port(): number {
    return Number(new URL(this.url).port);
  }

  /** The header with which the command line proves that it can read the cluster secret. */
  asHost(method: string, target: string, body = ''): { readonly Authorization: string } {
    const key = this.secret.current.key('host');
    return { Authorization: hostProof(key, { method, target, body }, Date.now()) };
  }

  configure(peers: readonly string[]): void {
    this.engine.configure(this.#policy, peers);
  }

  /** Enables the issuance log. The key signs only sizes, but the vote file is real. */
  keepLog(log: LogPolicy, directory: string): void {
    const file = new VoteFile(directory, log.id);
    const key: LogKey = {
      sign: ({ size }) => ({ note: `${log.id} ${size}`, signatures: [] }),
      voteFile: () => file.read() ?? `${log.founder} 0\n`,
      writeVoteFile: (text) => file.write(text),
    };
    this.engine.logSigner.opened = { key };
    this.engine.configure({ ...this.#policy, log }, undefined);
  }

  /** Waits for a log line. */
  async logged(pattern: RegExp): Promise<string> {
    await until(
      () => this.lines.some((line) => pattern.test(line)),
      () => `${pattern} was not logged by ${this.url}:\n${this.lines.join('\n')}`,
    );
    return this.lines.find((line) => pattern.test(line))!;
  }

  async ready(): Promise<void> {
    await until(
      () => this.engine.unreadyReason === undefined,
      () => `${this.url} is not ready: ${this.engine.unreadyReason}\n${this.lines.join('\n')}`,
    );
  }

  async close(): Promise<void> {
    await this.audit.close();
    await this.engine.close();
    await this.#hangUp();
  }

  /** Aborts all incoming calls, as if the process were killed. */
  async kill(): Promise<void> {
    await this.#hangUp();
    await this.engine.close();
  }

  async #hangUp(): Promise<void> {
    await Promise.all([this.#reader.close(), this.#statistics.close()]);
    const closed = new Promise((resolve) => this.#server.close(resolve));
    this.#server.closeAllConnections();
    await closed;
  }
}

/** The configuration shared by all members of a directory. */
export function configText(directory: string, settings = ''): string {
  return `base_url = "${BASE_URL}"
[[ca]]
key_file = ${JSON.stringify(join(directory, 'ca', 'key.pem'))}
cert_file = ${JSON.stringify(join(directory, 'ca', 'cert.pem'))}
${settings}`;
}

export function configOf(directory: string, settings = ''): Parameters<typeof buildPolicy>[0] {
  const read = readConfig(configText(directory, settings), 'test');
  if (!read.ok) throw new Error(JSON.stringify(read.errors));
  return read.config;
}
