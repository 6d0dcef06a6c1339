// Runs background jobs. Each node periodically asks its core whether it holds the jobs lease, and
// if so runs the cluster-wide jobs. If the holder dies, another node takes over. Invariant: every
// job is idempotent, and one that fails or is slow does not block the others. Never here: the
// election (core/features/cluster/jobs-lease.ts), the jobs themselves.

import { errorMessage } from '../../core/lib/errors.ts';
import type { Failure, Fallible } from '../../io/failure.ts';
import type { Log } from '../../io/log.ts';
import type { Reader } from '../../io/store/reader.ts';
import type { Config } from '../config/config.ts';
import type { OperatorSide, OperatorView } from './engine.ts';

/** What a feature's jobs are created from. Features declare further members. */
export interface JobContext {
  /** The active configuration. */
  readonly config: () => Config;
  /** Reads the node's database directly, bypassing the core. */
  readonly reader: Reader;
  readonly log: Log;
}

export interface ClusterTask {
  /** Completes the log message `cannot …` when the job fails. */
  readonly what: string;
  /** False if there is no work. Then no lease is taken, so an idle cluster writes nothing. */
  readonly isWanted: (node: OperatorSide) => Promise<boolean>;
  readonly run: (node: OperatorSide) => Promise<void>;
}

/** It needs no lease, and also runs while the database is unavailable. */
export interface NodeTask {
  readonly what: string;
  readonly runsOnEveryNode: true;
  readonly run: (node: OperatorView) => Promise<void>;
}

export type Task = ClusterTask | NodeTask;

export interface RunningJobs extends Fallible {
  readonly stop: () => void;
}

/** A single failure is usually that of a peer or a database that was restarting. */
const MIN_FAILED_RUNS = 2;

/**
 * Starts running the jobs. A job counts as failing until it succeeds, or is no longer this node's to
 * run. A short lease would expire between two runs, so it is renewed within every `leasePollMs`.
 */
export function runSingletonJobs(
  view: () => OperatorView,
  holdsLease: (node: OperatorSide) => Promise<boolean>,
  tasks: readonly Task[],
  log: Log,
  everyMs: number,
  leasePollMs: number = everyMs,
): RunningJobs {
  const ticksPerRun = Math.ceil(everyMs / leasePollMs);
  let ticks = 0;
  let wantsLease = false;
  let isPolling = false;
  let isStopped = false;
  const running = new Set<Task>();
  const failed = new Map<Task, { readonly runs: number; readonly reason: string }>();
  const nodeTasks = tasks.filter((task) => 'runsOnEveryNode' in task);
  const clusterTasks = tasks.filter((task) => 'isWanted' in task);
  const start = (task: Task, run: () => Promise<void>): void => {
    if (isStopped || running.has(task)) return;
    running.add(task);
    void run()
      .then(() => failed.delete(task))
      .catch((error: unknown) => {
        // Shutdown closes the database under jobs that are still running.
        if (isStopped) return;
        const reason = errorMessage(error);
        failed.set(task, { runs: (failed.get(task)?.runs ?? 0) + 1, reason });
        log.warn('node', `cannot ${task.what}; retrying`, { reason });
      })
      .finally(() => running.delete(task));
  };
  const poll = async (node: OperatorView): Promise<void> => {
    for (const task of nodeTasks) start(task, () => task.run(node));
    if (isPolling || node === 'stopped') return;
    isPolling = true;
    try {
      const wanted = await wantedOf(clusterTasks, node);
      wantsLease = wanted.length > 0;
      const isOurs = !isStopped && wantsLease && (await holdsLease(node));
      for (const task of clusterTasks) {
        if (isOurs && wanted.includes(task)) start(task, () => task.run(node));
        else failed.delete(task);
      }
    } finally {
      isPolling = false;
    }
  };
  const tick = (): void => {
    const node = view();
    if (++ticks % ticksPerRun === 0) void poll(node);
    else if (wantsLease && node !== 'stopped') void holdsLease(node);
  };
  const timer = setInterval(tick, everyMs / ticksPerRun).unref();
  return {
    get failures() {
      return [...failed]
        .filter(([, { runs }]) => runs >= MIN_FAILED_RUNS)
        .map(([task, { reason }]) => failureOf(task, reason));
    },
    stop: () => {
      isStopped = true;
      clearInterval(timer);
    },
  };
}

function failureOf({ what }: Task, reason: string): Failure {
  return { action: what, reason, fix: 'fix the error shown; the node retries by itself' };
}

/** Ignores database errors, which the node reports itself. */
async function wantedOf(
  tasks: readonly ClusterTask[],
  node: OperatorSide,
): Promise<readonly ClusterTask[]> {
  const wanted = await Promise.all(tasks.map(({ isWanted }) => isWanted(node).catch(() => false)));
  return tasks.filter((_, at) => wanted[at]);
}
