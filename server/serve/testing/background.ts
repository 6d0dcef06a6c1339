// Runs a node's background work under its own schedulers, at the moments that a test chooses.

import { setImmediate as nextTurn } from 'node:timers/promises';
import type { FileNode } from '../../features/cluster/testing/file-node.ts';
import type { OperatorSide } from '../../node/engine.ts';
import type { ClusterTask, Task } from '../../node/jobs.ts';
import { BackgroundTasks } from '../tasks.ts';

/** The intervals that `first` and the tasks set fire only at `tick`, which waits for the jobs. */
export async function startTasks(node: FileNode, first?: () => unknown) {
  const real = setInterval;
  const actions: (() => unknown)[] = [];
  const timer = { unref: (): unknown => timer };
  Object.assign(globalThis, { setInterval: (action: () => void) => actions.push(action) && timer });
  const pending: unknown[] = [];
  const called = new Set<Task>();
  const track = <T extends object>(owner: T, method: keyof T): T => {
    const call = owner[method] as ((...values: unknown[]) => unknown) | undefined;
    const tracked = (...values: unknown[]) => {
      if (method === 'run') called.add(owner as Task);
      pending.push(call!(...values));
      return pending.at(-1);
    };
    return call ? Object.assign(owner, { [method]: tracked }) : owner;
  };
  try {
    await first?.();
    // The scheduler waits for the lease between `isWanted` and `run`.
    const { operator } = node.server.engine;
    const tracked = (...caller: []) => track(operator(...caller) as OperatorSide, 'command');
    Object.assign(node.server.engine, { operator: tracked });
    const tasks = new BackgroundTasks(node.server);
    await tasks.start();
    for (const job of tasks.jobs) track(track(job as ClusterTask, 'isWanted'), 'run');
    const tick = async (): Promise<void> => {
      pending.push(...actions.map((action) => action()));
      while (pending.length > 0) await Promise.allSettled(pending.splice(0)).then(() => nextTurn());
    };
    return { jobs: tasks.jobs, called, tick };
  } finally {
    globalThis.setInterval = real;
  }
}
