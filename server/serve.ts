// `akamu serve`: opens the database and the CAs, starts the node and its listeners, and stops
// them in order. Composition only. Invariant: nothing listens before the node can answer, and the
// database is closed last. Never here: anything that decides.

import type { Server as TlsServer } from 'node:https';
import { hostname } from 'node:os';
import { setFlagsFromString } from 'node:v8';
import { caById, type Policy } from '../core/contract/policy.ts';
import { type Config, type LoadResult, parseDatabaseUrl } from '../io/config/index.ts';
import { sharedSettings } from '../io/config/shared.ts';
import { createPrimitives } from '../io/crypto/primitives.ts';
import type { Log } from '../io/log.ts';
import { createMetrics } from '../io/metrics.ts';
import type { LogReader } from '../io/store/log-reader.ts';
import type { Store } from '../io/store/store.ts';
import { allowedBy } from '../io/validate/address-policy.ts';
import { readAttestation } from '../io/validate/device-attest-01.ts';
import { createValidator, type Validator } from '../io/validate/validator.ts';
import { FirstLogin } from './admin/first-login.ts';
import { programVersion } from './cli/run.ts';
import { type CaFacts, openConsole } from './console/console.ts';
import { roomOf, watchDisk } from './host/disk.ts';
import { thisMachine } from './host/machine.ts';
import { ServiceManager } from './host/service-manager.ts';
import type { Signals } from './host/signals.ts';
import { adminServer, peerServer, withHealth } from './http/admin.ts';
import { gossipListener } from './http/admin-listener.ts';
import { AdminTls } from './http/admin-tls.ts';
import { caServer } from './http/ca-listener.ts';
import { clientsBy } from './http/client-address.ts';
import { admitClients, clientTrust } from './http/client-certificates.ts';
import { createServer, edge } from './http/http.ts';
import { drain } from './http/listen.ts';
import { type Listeners, openListeners, requireFree } from './http/listeners.ts';
import { withLog } from './http/log-route.ts';
import { exposition, observeRequests, watchCore } from './http/meter.ts';
import { withOcsp } from './http/ocsp.ts';
import { Refusals } from './http/refusals.ts';
import { watchShortage } from './http/shortage.ts';
import { identitySource, ListenerTls } from './http/tls.ts';
import { speakTlsToo } from './http/tls-too.ts';
import { noticeTasks } from './jobs/notifications.ts';
import { recallTask } from './jobs/recalls.ts';
import { watchDuty } from './jobs/singleton.ts';
import { attestationPolicy, attestationRoots } from './node/attestation.ts';
import { AuditFile } from './node/audit-file.ts';
import { AuditLog } from './node/audit-log.ts';
import { openAuthorities, rememberAuthorities } from './node/authorities.ts';
import { tellOfEnds, watchAuthorities } from './node/ca-watch.ts';
import { advertisedUrl, ownNames } from './node/cluster-options.ts';
import { Engine } from './node/engine.ts';
import type { ClusterOptions } from './node/join.ts';
import { LiveConfig, type Reloaded } from './node/live-config.ts';
import { LogUpkeep } from './node/log-upkeep.ts';
import { answerReader, mailWayOf } from './node/mail.ts';
import { keepLog } from './node/node-log.ts';
import { OcspResponses } from './node/ocsp.ts';
import { isWithdrawn } from './node/own-certificate.ts';
import { issuingFrom, issuingOf, policyOf } from './node/policy.ts';
import { warnOfProfiles } from './node/profiles.ts';
import { awaitStore, logSqliteDriver, openReader, openStore } from './node/store.ts';
import { Syslog } from './node/syslog.ts';
import { auditChain } from './records/audit.ts';
import { StatisticsDesk } from './records/statistics.ts';
import { welcomeFirstOperator } from './welcome/first-operator.ts';
import { greeting } from './welcome/greeting.ts';
import { withStartPage } from './welcome/start-page.ts';
import { readCertificate } from './x509/certificate.ts';
import { readCsr } from './x509/csr.ts';
import { readPublicKey } from './x509/public-key.ts';

/** How long requests under way may take once the server is told to stop. */
const DRAIN_MS = 5_000;
/**
 * How much the old generation may grow between collections. On a machine with memory to spare V8
 * lets it become four times what is in use: with some 30 MiB of warm records, 130 MiB.
 */
const HEAP_GROWTH = '--heap-growing-percent=50';

/** Runs until SIGTERM or SIGINT. Rejects when the server cannot start. */
export async function serve(
  signals: Signals,
  config: Config,
  log: Log,
  reload: () => LoadResult,
): Promise<void> {
  setFlagsFromString(HEAP_GROWTH);
  // Whatever a start has begun, a crash might have ended as well.
  signals.onStop = (signal) => {
    log.info('node', 'stopping', { signal });
    process.exit(0);
  };
  await requireFree(config);
  // What the database knows of the CAs has to be known before their keys are made.
  const store = await awaitStore(config.database, log);
  try {
    logSqliteDriver(store, log);
    await serveFrom(store, signals, config, log, reload);
  } finally {
    await store.close().catch(() => {});
  }
}

/** The same, on a database that has just been opened. */
async function serveFrom(
  store: Store,
  signals: Signals,
  config: Config,
  log: Log,
  read: () => LoadResult,
): Promise<void> {
  const { auditLogFile: file, auditSyslog } = config.server;
  const outlets = [
    ...(file === undefined ? [] : [new AuditFile(file, log)]),
    ...(auditSyslog === undefined ? [] : [new Syslog(auditSyslog, log)]),
  ];
  const audit = new AuditLog({ outlets, log, now: Date.now });
  const { report, audited } = audit;
  const { authorities, files } = await openAuthorities(config, store, log);
  tellOfEnds({ config: () => config, authorities, log }, Date.now());
  const { id } = config.ca.find(({ isDefault }) => isDefault)!;
  const metrics = createMetrics();
  const validator = openValidator(config);
  const reading = (id: string): LogReader | undefined => engine.logReader(id);
  const issuanceLog = new LogUpkeep({ config, authorities, reader: reading, log });
  const roots = attestationRoots(config.attestation);
  const policyNow = (current: Config): Policy => ({
    ...policyOf(current, authorities, Date.now(), issuanceLog.policy),
    ...(roots && { attestation: attestationPolicy(roots, current.attestation) }),
  });
  let policy = policyNow(config);
  warnOfProfiles(config, issuingFrom(authorities, Date.now()), log);
  const engine = new Engine(
    {
      // To begin again after a failure takes a new one.
      open: async (how) => (how.mustExist ? await openStore(config.database, how) : store),
      primitives: createPrimitives({
        ...{ readCsr, readCertificate, readAttestation },
        judgeSpki: readPublicKey,
      }),
      authorities,
      validator,
      log,
      audited,
      watch: watchCore(metrics),
      cluster: clusterOptions(config, {
        ...{ authority: authorities.get(id)!, log, metrics },
        settings: () => sharedSettings(live.current),
      }),
      recordDir: config.debug.recordDir,
    },
    policy,
  );
  keepLog(engine, issuanceLog.opened);
  audit.view = engine.operator;
  const putInForce = (next: Config): void => {
    policy = policyNow(next);
    warnOfProfiles(next, issuingFrom(authorities, Date.now()), log);
    engine.configure(policy, next.gossip?.peers);
    validator.allowPrivateIps(allowedBy(next.server));
    validator.sendBy(mailWayOf(next));
    tls?.refresh();
    acme.keepAliveTimeout = next.server.keepAliveSecs * 1000;
  };
  const live = new LiveConfig(config, read, putInForce, log, report);
  const manager = new ServiceManager(process.env, log);
  const reload = (by?: string): Reloaded => manager.whileReloading(() => live.reload(by));
  const { gossip: peers, operator } = engine;
  const withdrawn = (serial: string): Promise<boolean> => isWithdrawn(operator(), serial);
  const tls = config.tls.enabled
    ? new ListenerTls(
        config,
        identitySource(config, () => issuingOf(authorities.get(id)!, Date.now()), engine.record),
        log,
        clientTrust(config, () => {
          return config.ca.map(({ id }) => issuingOf(authorities.get(id)!, Date.now()));
        }),
        withdrawn,
      )
    : undefined;
  const { maxBodyBytes } = config.server;
  const client = clientsBy(() => live.current);
  const observe = observeRequests(metrics, log);
  const ocsp = new OcspResponses({
    authorities,
    validityMs: (id) => (caById(policy, id) ?? policy.cas[0]).crlNextUpdateMs,
    rootKeyFile: (id) => config.ca.find((each) => each.id === id)?.rootKeyFile,
    answer: engine.answer,
    nowMs: Date.now,
  });
  const web = withLog(
    () => issuanceLog.opened?.view(),
    observe,
    withOcsp(ocsp, observe, log, edge({ maxBodyBytes, client }, engine.answer, observe)),
  );
  const front = withStartPage(
    () => live.current,
    () => policy.cas[0],
    web,
  );
  const acme = createServer(withHealth(engine, front), log, tls?.options);
  admitClients(acme, config, log);
  acme.keepAliveTimeout = config.server.keepAliveSecs * 1000;
  const reader = openReader(config.database);
  audit.read = (chain, page) => auditChain(reader, chain, page);
  const statistics = new StatisticsDesk(openReader(config.database));
  const views = {
    ...{ gossip: peers, operator, first: new FirstLogin(), refusals: new Refusals(report) },
    server: {
      ...{ reload, audit, config: () => live.current, reader, statistics },
      ...{ authorities, version: programVersion() },
      ...(store.sqlite && { sqlite: store.sqlite }),
      cosigners: () => issuanceLog.opened?.cosigners() ?? [],
      readMailAnswer: answerReader(() => live.current, validator.resolver, log),
    },
    pages: openConsole(() => factsOf(live.current)),
    secret: (label: string) => authorities.get(id)!.deriveSecret(label),
    settings: () => live.current.admin,
    names: ownNames(config, hostname()),
  };
  const gossip = gossipListener(views, log, metrics);
  const adminTls = new AdminTls({
    ...{ config, hosts: [...views.names, ...thisMachine().addresses, '127.0.0.1', '::1'], log },
    ...{ issuing: () => issuingOf(authorities.get(id)!, Date.now()), issued: engine.record },
    isWithdrawn: withdrawn,
  });
  const servers: Listeners = {
    acme,
    admin: adminServer(engine, exposition(metrics, engine), gossip, log),
    ca: caServer(engine, web, log),
    gossip: peerServer(engine, gossip, log),
  };
  speakTlsToo(servers.admin, adminTls.server);
  tls?.keep(acme as TlsServer);
  let stopWatching = (): void => {};
  let stopMeasuring = (): void => {};
  const database = parseDatabaseUrl(config.database.url);
  const notices = noticeTasks({
    ...{ config: () => live.current, authorities, reader, log },
    room: () => (database?.kind === 'sqlite' ? roomOf(database.path) : undefined),
  });
  const duty = watchDuty(engine.operator, [recallTask(reader), ...notices], log);
  const unwatch = watchShortage(Object.values(servers), log);
  try {
    await engine.start();
    await rememberAuthorities(store, authorities);
    await issuanceLog.begin(engine, store, () => putInForce(live.current));
    stopWatching = watchAuthorities(
      {
        ...{ config: () => live.current, authorities, files: engine.caFiles, log, metrics },
        changed: () => putInForce(live.current),
      },
      files,
    );
    if (database?.kind === 'sqlite') stopMeasuring = watchDisk(database.path, metrics, log);
    const addresses = await openListeners(config, servers);
    signals.onHangUp = () => void reload();
    // Whoever reads that it listens may send a signal at once.
    const stopped = new Promise<string>((resolve) => {
      signals.onStop = resolve;
    });
    manager.ready();
    report({ ...addresses, kind: 'node-started' });
    process.stderr.write(greeting(config, thisMachine()));
    void welcomeFirstOperator({
      ...{ config, engine, first: views.first, report },
      authority: () => issuingOf(authorities.get(id)!, Date.now()),
      print: process.stderr.isTTY ? (text) => void process.stderr.write(text) : undefined,
    });

    report({ kind: 'node-stopping', signal: await stopped });
    manager.stopping();
  } finally {
    // After a failure too: what stays open would keep a process alive that serves nobody.
    signals.onHangUp = () => {};
    unwatch();
    tls?.close();
    adminTls.close();
    stopWatching();
    stopMeasuring();
    duty();
    issuanceLog.close();
    await withdraw(engine, servers, log);
    views.refusals.close();
    await audit.close();
    // Once more, for what operators and the audit log have written since.
    await engine.leave();
    // First the engine: a probe that is cut short must not be written down as a failure.
    await Promise.all([reader.close(), statistics.close()]);
    await engine.close();
    validator.close();
  }
  log.info('node', 'stopped');
}

/** Closes the listeners; those for other nodes last, who may have to call back for its records. */
async function withdraw(engine: Engine, servers: Listeners, log: Log): Promise<void> {
  const { acme, ca, admin, gossip } = servers;
  await Promise.all([engine.leave(), drain(acme, DRAIN_MS), drain(ca, DRAIN_MS)]);
  for (const peer of await engine.leave()) {
    log.warn('gossip', "peer may be missing this node's latest writes", { peer });
  }
  await Promise.all([drain(admin, DRAIN_MS), drain(gossip, DRAIN_MS)]);
}

function factsOf({ ca }: Config): CaFacts {
  return { caName: ca.find(({ isDefault }) => isDefault)!.commonName };
}

/** What a node in a cluster needs; undefined in single-node mode. */
function clusterOptions(
  config: Config,
  parts: Omit<ClusterOptions, 'config' | 'url'>,
): ClusterOptions | undefined {
  const { gossip } = config;
  if (gossip === undefined || gossip.peers.length === 0) {
    parts.log.info('gossip', 'no peers configured — loop disabled');
  }
  if (gossip === undefined) return undefined;
  return { config: gossip, url: advertisedUrl(config, hostname()), ...parts };
}

function openValidator(config: Config): Validator {
  const { server } = config;
  const { dnsResolverAddr } = server;
  const validator = createValidator({
    httpPort: server.httpValidationPort,
    tlsAlpnPort: server.tlsAlpnValidationPort,
    allowPrivateIps: allowedBy(server),
    ...(dnsResolverAddr !== undefined && { dnsServers: [dnsResolverAddr] }),
  });
  validator.sendBy(mailWayOf(config));
  return validator;
}
