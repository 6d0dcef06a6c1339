// Lets a write land between a job's load and its commit.
// Invariant: it fails unless the job was waiting for a load while something was committed.

import * as assert from 'uvu/assert';
import { REGISTRY } from '../modules.ts';
import { Miss } from '../runtime/transaction.ts';
import type { Cluster } from './cluster.ts';
import { Rig, type RigOptions } from './rig.ts';

interface Steps {
  /** Which of the job's loads to hold. By default it is the first. */
  readonly at?: Rig['holds'];
  /** Makes the job run on a rig that has these `holds`, and returns that rig. */
  readonly start: (holds: Rig['holds']) => Rig;
  readonly write: (rig: Rig) => unknown;
}

/** Holds one load of the job during `write`, and then delivers its stale result. */
export function interleave(name: string, { at = () => true, start, write }: Steps): Rig {
  const job = REGISTRY.jobs.get(name)!;
  const { run } = job;
  // A load does not name its task, but it has the same `selections` array as the task's miss.
  const missed = new Set<Miss['selections']>();
  const observed: typeof run = (tx, page) => {
    try {
      return run(tx, page);
    } catch (error) {
      if (error instanceof Miss) missed.add(error.selections);
      throw error;
    }
  };
  let isHeld = false;
  const holds: Rig['holds'] = (load) => {
    if (isHeld || !missed.has(load.selections)) return false;
    isHeld = at(load);
    return isHeld;
  };
  Object.assign(job, { run: observed });
  try {
    const rig = start(holds);
    assert.is(rig.held, 1, `the job ${name} must be waiting for a load`);
    const before = new Set(rig.database.values());
    write(rig);
    const isWritten = [...rig.database.values()].some((record) => !before.has(record));
    assert.ok(isWritten, `a record must be written while the job ${name} waits`);
    rig.releaseLoads();
    return rig;
  } finally {
    Object.assign(job, { run });
  }
}

/** A `start` for a job that `trigger` starts on a running rig. */
export function onRunning(rig: Rig, trigger: () => unknown): Steps['start'] {
  return (holds) => {
    rig.holds = holds;
    trigger();
    return rig;
  };
}

/** A `start` that restarts a single node on its database, with an empty cache. */
export function onRestart(before: Rig, options: RigOptions = {}): Steps['start'] {
  const { database, metadata, policy, now } = before;
  return (holds) => new Rig({ database, metadata, policy, wallMs: now.wallMs, holds, ...options });
}

/** The same for a node of a cluster, which then runs until the job waits. */
export function onRejoin(cluster: Cluster, node: string, options: RigOptions = {}): Steps['start'] {
  return (holds) => {
    const { database, metadata } = cluster.rig(node);
    cluster.restart(node, { database, metadata, holds, ...options });
    const rig = cluster.rig(node);
    for (let round = 0; round < 10 && rig.held === 0; round++) cluster.run(1);
    return rig;
  };
}
