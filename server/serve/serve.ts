// `akamu serve`: runs the server (server.ts) and its background tasks as a process, which follows
// signals, notifies the service manager and greets the operator.

import { setFlagsFromString } from 'node:v8';
import { watchConnectionLimits } from '../../io/http/connection-limit.ts';
import type { Log } from '../../io/log.ts';
import { preloadNoble } from '../../io/pki/crypto/noble.ts';
import type { LoadedConfig, RereadConfig } from '../config/load.ts';
import { greeting } from '../features/acme/welcome/greeting.ts';
import { logTrial } from '../features/installation/find-node.ts';
import { koffiCheck } from '../features/installation/native-modules.ts';
import { welcomeFirstOperator } from '../features/operators/first-operator.ts';
import { operatorIssuer } from '../features/own-tls/operator-certificate.ts';
import { thisMachine } from '../host/machine.ts';
import { type Signals, sleepUntilSignal, terminate } from '../host/signals.ts';
import { requireFree } from '../http/listeners.ts';
import { nodeEvent } from '../node/events.ts';
import type { ServerNode } from './node.ts';
import { Server } from './server.ts';
import { BackgroundTasks } from './tasks.ts';

/**
 * How much the old generation may grow between collections. On a machine with spare memory, V8
 * lets it reach four times the live heap: 130 MiB for about 30 MiB of cached records.
 */
const HEAP_GROWTH = '--heap-growing-percent=50';

/** Longer than all the timeouts of a shutdown together, so only I/O that hangs can exceed it. */
const SHUTDOWN_MS = 35_000;

/** Runs until SIGTERM or SIGINT. Rejects if the server cannot start. */
export async function serve(
  signals: Signals,
  loaded: LoadedConfig,
  log: Log,
  readConfig: RereadConfig,
): Promise<void> {
  setFlagsFromString(HEAP_GROWTH);
  // Startup is crash-safe, so a signal during startup can exit at once.
  signals.onStop = (signal) => {
    log.info('node', 'stopping', { signal });
    process.exit(0);
  };
  // The database, which opens first, reports a missing SQLite driver itself.
  for (const check of koffiCheck(loaded.config)) check.run();
  if (loaded.file === undefined) logTrial(log);
  preloadNoble();
  await requireFree(loaded.config);
  await run(await Server.open({ loaded, readConfig, log }), signals);
  log.info('node', 'stopped');
}

async function run(server: Server, signals: Signals): Promise<void> {
  const { node, listeners } = server;
  const tasks = new BackgroundTasks(node);
  const limits = watchConnectionLimits(Object.values(listeners.servers), node.log);
  node.components.push(limits);
  void node.disk.run(node.config.database.url, () => node.applyPolicy());
  try {
    await serveUntilStopped(server, tasks, signals);
  } finally {
    // Also after a failed start: anything left open would keep the process alive.
    signals.onHangUp = () => {};
    limits.stop();
    node.disk.stop();
    tasks.stop();
    await server.close();
  }
}

async function serveUntilStopped(
  server: Server,
  tasks: BackgroundTasks,
  signals: Signals,
): Promise<void> {
  const { node, listeners } = server;
  const { config, engine, serviceManager } = node;
  const { report } = node.audit;
  const notifyStarted = (): void => {
    signals.onHangUp = () => void node.reload();
    serviceManager.ready();
  };
  const addresses = await server.start(notifyStarted);
  // The node may serve from now on, so install the handlers before anything else is awaited.
  const stopped = new Promise<string>((resolve) => {
    signals.onStop = resolve;
  });
  notifyStarted();
  report(nodeEvent({ ...addresses, kind: 'node-started' }));
  process.stderr.write(greeting(config, thisMachine(), node.issuer().rootPem));
  void node.health.refreshUrgent();
  void welcomeFirstOperator({
    config,
    engine,
    report,
    first: listeners.firstLogin,
    issue: operatorIssuer(() => node.issuer(), engine.record),
    print: process.stderr.isTTY ? (text) => void process.stderr.write(text) : undefined,
  });
  await tasks.start();
  // This waits for peers, which must not delay a stop.
  await Promise.race([node.shareCopies(), stopped]);
  const signal = await stopped;
  report(nodeEvent({ kind: 'node-stopping', signal }));
  serviceManager.stopping();
  await serveUntilRebalanced(server);
  limitShutdown(node, signal);
}

/** Gives up on a shutdown that hangs. As in a crash, nothing that was acknowledged is lost. */
function limitShutdown({ engine, log }: ServerNode, signal: string): void {
  const giveUp = (): void => {
    const cause = engine.isStalled ? 'storage is not responding' : 'it takes too long';
    log.warn('node', `cannot shut down cleanly because ${cause}; exiting`);
    terminate(signal);
  };
  setTimeout(giveUp, engine.isStalled ? 0 : SHUTDOWN_MS).unref();
}

/** Gives the load balancer time to notice the stop. A node that is not ready has no use for it. */
async function serveUntilRebalanced({ node, listeners }: Server): Promise<void> {
  const secs = node.live.current.server.shutdownDelaySecs;
  if (secs === 0 || node.engine.unreadyReason !== undefined) return;
  listeners.announceStop();
  const delay = sleepUntilSignal(secs * 1000);
  node.log.info('node', 'serving until the shutdown delay ends; signal again to skip it', { secs });
  await delay;
}
