// The background tasks of `akamu serve`: the features' jobs, upkeep of the issuance log, and the
// watchers of the CA files and the disk.

import { errorMessage } from '../core/lib/errors.ts';
import { parseDatabaseUrl } from '../io/address.ts';
import { auditPendingExports } from './features/ca/key-export.ts';
import { holdsJobsLease } from './features/cluster/jobs-lease.ts';
import { FEATURES } from './features.ts';
import { readDiskSpace, watchDisk } from './host/disk.ts';
import { runSingletonJobs } from './node/jobs.ts';
import type { ServerNode } from './serve-node.ts';

export class BackgroundTasks {
  readonly #node: ServerNode;
  readonly #stops: (() => void)[] = [];

  constructor(node: ServerNode) {
    this.#node = node;
  }

  /** Starts the tasks that need a running node. */
  async start(): Promise<void> {
    const { issuanceLog, engine, store, live, authorities, caWatch, log, metrics } = this.#node;
    const changed = (): void => this.#node.configure();
    await issuanceLog.begin(engine.logSigner, store, changed);
    const config = () => live.current;
    this.#stops.push(caWatch.start());
    auditPendingExports(config(), engine, this.#node.audit).catch((error: unknown) => {
      log.warn('ca', 'cannot audit earlier key exports', { reason: errorMessage(error) });
    });
    const database = parseDatabaseUrl(config().database.url);
    const path = database?.kind === 'sqlite' ? database.path : undefined;
    if (path !== undefined) this.#stops.push(watchDisk(path, metrics, log));
    const diskSpace = () => (path === undefined ? undefined : readDiskSpace(path));
    const { reader, tlsFor } = this.#node;
    const context = { config, authorities, reader, tlsFor, diskSpace, log, metrics };
    const jobs = await Promise.all(FEATURES.map((feature) => feature.jobs?.(context) ?? []));
    this.#stops.push(runSingletonJobs(engine.operator, holdsJobsLease, jobs.flat(), log));
  }

  /** Safe to call after a failed start. */
  stop(): void {
    for (const stop of this.#stops) stop();
    this.#node.issuanceLog.close();
  }
}
