// Runs background jobs. Each node periodically asks its core whether it holds the jobs lease, and
// if so runs the cluster-wide jobs. If the holder dies, another node takes over. Invariant: every
// job is idempotent, and one that fails or is slow does not block the others. Never here: the
// election (core/features/notifications/singleton.ts), the jobs themselves.

import type { Log } from '../../io/log.ts';
import type { OperatorSide, OperatorView } from './engine.ts';

export interface Task {
  /** Completes the log message `cannot …` when the job fails. */
  readonly what: string;
  /** Runs on every node, without the lease. */
  readonly isOfEach?: true;
  /** False if there is no work. Then no lease is taken, so an idle cluster writes nothing. */
  readonly isWanted: () => Promise<boolean>;
  readonly run: (node: OperatorSide) => Promise<void>;
}

const EVERY_MS = 30_000;

/** Starts running the jobs. Returns a function that stops them. */
export function runSingletonJobs(
  view: () => OperatorView,
  tasks: readonly Task[],
  log: Log,
  everyMs: number = EVERY_MS,
): () => void {
  let isLooking = false;
  let isOver = false;
  const underWay = new Set<Task>();
  const look = async (): Promise<void> => {
    const node = view();
    if (isLooking || node === 'stopped') return;
    isLooking = true;
    try {
      const wanted = await wantedOf(tasks);
      if (isOver) return;
      const isOurs = wanted.some(({ isOfEach }) => !isOfEach) && (await holdsJobsLease(node));
      if (isOver) return;
      const due = wanted.filter((task) => (isOurs || task.isOfEach) && !underWay.has(task));
      for (const task of due) {
        underWay.add(task);
        void task
          .run(node)
          .catch((error: unknown) => {
            // Shutdown closes the database under jobs that are still running.
            if (!isOver) tellFailure(task, error, log);
          })
          .finally(() => underWay.delete(task));
      }
    } finally {
      isLooking = false;
    }
  };
  const timer = setInterval(() => void look(), everyMs).unref();
  return () => {
    isOver = true;
    clearInterval(timer);
  };
}

/** Ignores database errors, which the node reports itself. */
async function wantedOf(tasks: readonly Task[]): Promise<readonly Task[]> {
  const wanted = await Promise.all(tasks.map(({ isWanted }) => isWanted().catch(() => false)));
  return tasks.filter((_, at) => wanted[at]);
}

async function holdsJobsLease(node: OperatorSide): Promise<boolean> {
  const answer = await node.command({ kind: 'take-duty' });
  return answer?.ok === true && answer.value.isOurs;
}

function tellFailure({ what }: Task, error: unknown, log: Log): void {
  const reason = error instanceof Error ? error.message : String(error);
  log.warn('node', `cannot ${what}; retrying`, { reason });
}
