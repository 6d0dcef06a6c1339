// What one node of a cluster does for all: now and then each node asks its core whether it is the one,
// and does all tasks if so. When it dies another one is.
// Invariant: every task can be done twice without harm; one that fails or takes long keeps no other from
// being done.
// Never here: who it is (core/notifications/singleton.ts), what the tasks are.

import type { Log } from '../../io/log.ts';
import type { OperatorSide, OperatorView } from '../node/engine.ts';

export interface Task {
  /** For the log, when it fails: `cannot …`. */
  readonly what: string;
  /** Every node does it, about itself. */
  readonly isOfEach?: true;
  /** False while there is nothing to do: then nobody is on duty, and an idle cluster writes nothing. */
  readonly isWanted: () => Promise<boolean>;
  readonly run: (node: OperatorSide) => Promise<void>;
}

const EVERY_MS = 30_000;

/** Works until the function is called that it returns. */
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
            // The database is closed under what was still under way.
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

/** A database that cannot be asked is the node's own trouble, which it tells itself. */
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
