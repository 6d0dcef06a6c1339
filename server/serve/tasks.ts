// The background tasks of `akamu serve`: the features' jobs, the health checks and the watcher of
// the CA files.

import { setTimeout as sleep } from 'node:timers/promises';
import { leasePollMs } from '../../core/lease/leases.ts';
import { errorMessage } from '../../core/lib/errors.ts';
import { auditPendingExports } from '../features/ca/key-export.ts';
import { holdsJobsLease } from '../features/cluster/jobs-lease.ts';
import { auditRejoin } from '../features/cluster/rejoin.ts';
import { FEATURES } from '../features.ts';
import { runSingletonJobs, type Task } from '../node/jobs.ts';
import type { ServerNode } from './node.ts';

const READY_CHECK_MS = 500;
/** The time between two runs of the jobs. */
const JOBS_MS = 30_000;

export class BackgroundTasks {
  /** Empty until the start. */
  jobs: readonly Task[] = [];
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
    this.#auditOfflineCommands().catch((error: unknown) => {
      const fields = { reason: errorMessage(error) };
      log.warn('node', 'cannot audit commands that ran while the node was stopped', fields);
    });
    const { reader, tlsFor, slots, health, secret, rowCheck, backfill } = this.#node;
    const context = { config, reader, tlsFor, slots, health, log };
    const added = await Promise.all(FEATURES.map((feature) => feature.jobs?.(context) ?? []));
    // The checks start first, so that the other jobs can wait for their result.
    const jobs = [health.task, secret.task, rowCheck, backfill ?? [], ...added].flat();
    this.jobs = jobs;
    const { gossip } = live.current;
    const pollMs = gossip && leasePollMs(gossip.ownershipTtlSecs * 1000);
    const running = runSingletonJobs(engine.operator, holdsJobsLease, jobs, log, JOBS_MS, pollMs);
    this.#node.components.push(running);
    this.#stops.push(running.stop);
  }

  /** Safe to call after a failed start. */
  stop(): void {
    for (const stop of this.#stops) stop();
  }

  async #auditOfflineCommands(): Promise<void> {
    const { engine, live, audit, journal } = this.#node;
    while (engine.unreadyReason !== undefined)
      await sleep(READY_CHECK_MS, undefined, { ref: false });
    await journal.auditForgetting(engine, audit);
    if (engine.running) await auditRejoin(engine.running.store, engine, audit);
    await auditPendingExports(live.current, engine, audit);
    // A node that joins must learn of a restore, even before the next health check.
    const node = engine.operator();
    if (node !== 'stopped') await journal.losses.storePeriods(node);
  }
}
