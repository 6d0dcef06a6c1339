// The background tasks of `akamu serve`: the features' jobs, the health checks and the watcher of
// the CA files.

import { errorMessage } from '../../core/lib/errors.ts';
import { auditPendingExports } from '../features/ca/key-export.ts';
import { holdsJobsLease } from '../features/cluster/jobs-lease.ts';
import { FEATURES } from '../features.ts';
import { runSingletonJobs } from '../node/jobs.ts';
import type { ServerNode } from './node.ts';

export class BackgroundTasks {
  readonly #node: ServerNode;
  readonly #stops: (() => void)[] = [];

  constructor(node: ServerNode) {
    this.#node = node;
  }

  /** Starts the tasks that need a running node. */
  async start(): Promise<void> {
    const { engine, live, caWatch, log } = this.#node;
    const config = () => live.current;
    this.#stops.push(caWatch.start());
    auditPendingExports(config(), engine, this.#node.audit).catch((error: unknown) => {
      log.warn('ca', 'cannot audit earlier key exports', { reason: errorMessage(error) });
    });
    const { reader, tlsFor, health, secret } = this.#node;
    const context = { config, reader, tlsFor, health, log };
    const jobs = await Promise.all(FEATURES.map((feature) => feature.jobs?.(context) ?? []));
    // The checks start first, so that the other jobs can wait for their result.
    const tasks = [health.task, secret.task, ...jobs.flat()];
    const running = runSingletonJobs(engine.operator, holdsJobsLease, tasks, log);
    this.#node.components.push(running);
    this.#stops.push(running.stop);
  }

  /** Safe to call after a failed start. */
  stop(): void {
    for (const stop of this.#stops) stop();
  }
}
