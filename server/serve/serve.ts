// The composition root of `akamu serve`: starts the node, its background tasks and its listeners,
// and stops them in order. Nothing listens before the node can answer, unless its start has to wait.
// The database closes last.

import { setFlagsFromString } from 'node:v8';
import { SCHEMA } from '../../core/modules.ts';
import { watchConnectionLimits } from '../../io/http/connection-limit.ts';
import type { Log } from '../../io/log.ts';
import { preloadNoble } from '../../io/pki/crypto/noble.ts';
import type { Config } from '../config/config.ts';
import type { LoadResult } from '../config/load.ts';
import { operatorIssuer } from '../features/acme/own-certificates/operator-certificate.ts';
import { greeting } from '../features/acme/welcome/greeting.ts';
import { welcomeFirstOperator } from '../features/operators/first-operator.ts';
import { thisMachine } from '../host/machine.ts';
import { type Signals, sleepUntilSignal, terminate } from '../host/signals.ts';
import { requireFree } from '../http/listeners.ts';
import { nodeEvent } from '../node/events.ts';
import { awaitStore, logSqliteDriver, warnIfStartHangs } from '../node/store.ts';
import { NodeListeners } from './listeners.ts';
import { ServerNode } from './node.ts';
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
  config: Config,
  log: Log,
  readConfig: () => LoadResult,
): Promise<void> {
  setFlagsFromString(HEAP_GROWTH);
  // Startup is crash-safe, so a signal during startup can exit at once.
  signals.onStop = (signal) => {
    log.info('node', 'stopping', { signal });
    process.exit(0);
  };
  preloadNoble();
  await requireFree(config);
  // The database opens first: it says which CAs exist, and so whether keys may be generated.
  const store = await awaitStore(SCHEMA, config.database, log);
  const cancelWarning = warnIfStartHangs(log);
  try {
    logSqliteDriver(store, log);
    await run(await ServerNode.open({ config, readConfig, store, log }), signals, cancelWarning);
    log.info('node', 'stopped');
  } finally {
    cancelWarning();
    await store.close().catch(() => {});
  }
}

async function run(node: ServerNode, signals: Signals, cancelWarning: () => void): Promise<void> {
  const listeners = new NodeListeners(node);
  const tasks = new BackgroundTasks(node);
  const stopWatchingShortage = watchConnectionLimits(Object.values(listeners.servers), node.log);
  try {
    await node.start(async () => {
      cancelWarning();
      // Otherwise a liveness probe or a start timeout would kill the process while it waits.
      await listeners.open();
      signals.onHangUp = () => void node.reload();
      node.serviceManager.ready();
    });
    cancelWarning();
    await tasks.start();
    node.engine.announceStart();
    await listenUntilStopped(node, listeners, signals);
  } finally {
    // Also after a failed start: anything left open would keep the process alive.
    signals.onHangUp = () => {};
    stopWatchingShortage();
    listeners.stopRenewals();
    tasks.stop();
    await listeners.close();
    await node.close();
  }
}

async function listenUntilStopped(
  node: ServerNode,
  listeners: NodeListeners,
  signals: Signals,
): Promise<void> {
  const { config, engine, serviceManager } = node;
  const { report } = node.audit;
  const addresses = await listeners.open();
  // Install the handlers first: a signal may follow the announcement immediately.
  signals.onHangUp = () => void node.reload();
  const stopped = new Promise<string>((resolve) => {
    signals.onStop = resolve;
  });
  serviceManager.ready();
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
  const signal = await stopped;
  report(nodeEvent({ kind: 'node-stopping', signal }));
  serviceManager.stopping();
  await serveUntilRebalanced(node, listeners);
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
async function serveUntilRebalanced(node: ServerNode, listeners: NodeListeners): Promise<void> {
  const secs = node.live.current.server.shutdownDelaySecs;
  if (secs === 0 || node.engine.unreadyReason !== undefined) return;
  listeners.announceStop();
  const delay = sleepUntilSignal(secs * 1000);
  node.log.info('node', 'serving until the shutdown delay ends; signal again to skip it', { secs });
  await delay;
}
