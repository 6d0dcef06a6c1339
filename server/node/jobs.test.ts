// Tests of what one node does for all.

import { mock } from 'node:test';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { leasePollMs } from '../../core/lease/leases.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Command } from '../../core/modules.ts';
import { done } from '../../core/runtime/result.ts';
import { Cluster } from '../../core/testing/cluster.ts';
import { assertBudgetIsRestored } from '../../io/testing/budget.ts';
import { withFakeTimers } from '../../io/testing/fake-timers.ts';
import { SILENT_LOG, textLog } from '../../io/testing/logs.ts';
import { allowWarnings } from '../../io/testing/warnings.ts';
import { until } from '../../tools/rig/until.ts';
import { holdsJobsLease } from '../features/cluster/jobs-lease.ts';
import type { OperatorSide } from './engine.ts';
import { runSingletonJobs } from './jobs.ts';

allowWarnings('cannot work', 'it failed');

/** A node whose core gives these responses. */
function nodeOf(answers: (command: Command) => { readonly [name: string]: Json }): OperatorSide {
  const command = async (received: Command): Promise<unknown> => done(answers(received));
  return { command } as unknown as OperatorSide;
}

test('only the lease holder runs cluster-wide jobs, and a failing job does not block others', async () => {
  allowWarnings('cannot try');
  const lines: string[] = [];
  const done: string[] = [];
  let isOurs = false;
  const isWanted = async (): Promise<boolean> => true;
  const { stop } = runSingletonJobs(
    () => nodeOf(() => ({ isOurs })),
    holdsJobsLease,
    [
      { what: 'try', isWanted, run: () => Promise.reject(new Error('no luck')) },
      { what: 'do it', isWanted, run: async () => void done.push('once') },
      { what: 'do it', runsOnEveryNode: true, run: async () => void done.push('each') },
    ],
    textLog((line) => lines.push(line), 'warn'),
    5,
  );
  const wait = (): Promise<void> => until(() => done.length > 4, String);
  await wait();
  assert.equal([...new Set(done)], ['each']);
  assert.equal(lines, []);
  isOurs = true;
  done.length = 0;
  await wait();
  stop();
  assert.equal([...new Set(done)].sort(), ['each', 'once']);
  assert.match(lines[0]!, /cannot try; retrying reason="no luck"/);
});

test('a slow job is started once, and does not block others', async () => {
  const done: string[] = [];
  const isWanted = async (): Promise<boolean> => true;
  let end = (): void => {};
  const long = (): Promise<void> => {
    done.push('long');
    return new Promise((resolve) => {
      end = resolve;
    });
  };
  const log = textLog(assert.unreachable, 'warn');
  const tasks = [
    { what: 'take long', isWanted, run: long },
    { what: 'be quick', isWanted, run: async () => void done.push('quick') },
  ];
  const { stop } = runSingletonJobs(
    () => nodeOf(() => ({ isOurs: true })),
    holdsJobsLease,
    tasks,
    log,
    5,
  );
  try {
    await until(() => done.length > 4, String);
    assert.is(done.filter((each) => each === 'long').length, 1);
    end();
    await until(() => done.filter((each) => each === 'long').length === 2, String);
  } finally {
    stop();
  }
});

test('a stopping server does not reclaim the lease that it just released', async () => {
  const requests: string[] = [];
  let found = (): void => {};
  const isWanted = (): Promise<boolean> => {
    return new Promise((resolve) => {
      found = () => resolve(true);
    });
  };
  const node = nodeOf(({ kind }) => {
    requests.push(kind);
    return { isOurs: true };
  });
  const log = textLog(assert.unreachable, 'warn');
  const before = found;
  const { stop } = runSingletonJobs(
    () => node,
    holdsJobsLease,
    [{ what: 'try', isWanted, run: async () => {} }],
    log,
    5,
  );
  await until(() => found !== before, String);
  stop();
  found();
  await new Promise((resolve) => setImmediate(resolve));
  assert.equal(requests, []);
});

test('a job aborted by shutdown is not a failure', async () => {
  const lines: string[] = [];
  let cut: (() => void) | undefined;
  const run = (): Promise<void> => {
    return new Promise((_, reject) => {
      cut = () => reject(new Error('closed'));
    });
  };
  const log = textLog((line) => lines.push(line), 'warn');
  const task = { what: 'take long', isWanted: async () => true, run };
  const { stop } = runSingletonJobs(
    () => nodeOf(() => ({ isOurs: true })),
    holdsJobsLease,
    [task],
    log,
    5,
  );
  await until(() => cut !== undefined, String);
  stop();
  cut?.();
  await new Promise(setImmediate);
  assert.equal(lines, []);
});

test('the jobs lease is not requested while there is nothing to do', async () => {
  allowWarnings('no database');
  let requestCount = 0;
  let looked = 0;
  const node = nodeOf(() => ({ isOurs: ++requestCount > 0 }));
  const isWanted = async (): Promise<boolean> => {
    looked++;
    if (looked > 2) throw new Error('no database');
    return false;
  };
  const run = (): Promise<void> => Promise.reject(new Error('not wanted'));
  const log = textLog(assert.unreachable, 'warn');
  const { stop } = runSingletonJobs(
    () => node,
    holdsJobsLease,
    [{ what: 'do it', isWanted, run }],
    log,
    5,
  );
  await until(() => looked > 4, String);
  stop();
  assert.is(requestCount, 0);
});

test('a node whose clock is outvoted does not renew the jobs lease', async () => {
  const node = nodeOf(() => assert.unreachable() as never);
  const cluster = { calls: { clockError: "this node's clock is wrong" } };
  assert.not(await holdsJobsLease({ ...node, cluster } as OperatorSide));
});

test('a job that keeps failing is a failure until it succeeds or moves to another node', async () => {
  allowWarnings('cannot check', 'cannot prune');
  let isOurs = true;
  let isBroken = true;
  const run = async (): Promise<void> => {
    if (isBroken) throw new Error('no luck');
  };
  const jobs = runSingletonJobs(
    () => nodeOf(() => ({ isOurs })),
    holdsJobsLease,
    [
      { what: 'prune', isWanted: async () => true, run },
      { what: 'check', runsOnEveryNode: true, run },
    ],
    SILENT_LOG,
    5,
  );
  const failing = () => jobs.failures.map(({ action, reason }) => `${action}: ${reason}`).sort();
  const becomes = (text: string) =>
    until(
      () => failing().join() === text,
      () => failing().join(),
    );
  try {
    await becomes('check: no luck,prune: no luck');
    isOurs = false;
    await becomes('check: no luck');
    isBroken = false;
    await becomes('');
  } finally {
    jobs.stop();
  }
});

test('jobs run every time, on one node, although the lease is shorter than their interval', async () => {
  for (const ownershipTtlMs of [5_000, 30_000, 45_000]) {
    const cluster = new Cluster(['a', 'b'], { ownershipTtlMs });
    const runs: string[] = [];
    mock.timers.enable({ apis: ['setInterval'] });
    try {
      for (const [name, rig] of cluster.rigs) {
        const node = nodeOf((command) => JSON.parse(String(rig.administer(command)!.body)));
        const task = {
          what: 'notify',
          isWanted: async () => true,
          run: async () => void runs.push(name),
        };
        runSingletonJobs(
          () => node,
          holdsJobsLease,
          [task],
          SILENT_LOG,
          30_000,
          leasePollMs(ownershipTtlMs),
        );
      }
      for (let second = 0; second < 150; second++) {
        cluster.run(1);
        mock.timers.tick(1000);
        await new Promise(setImmediate);
      }
    } finally {
      mock.timers.reset();
    }
    // The first turn only claims the lease.
    assert.equal(runs, Array(4).fill(runs[0]));
  }
});

for (const slowStep of ['isWanted', 'run'] as const) {
  test(`after any failures of ${slowStep}, a job runs again, and only once at a time`, () =>
    withFakeTimers((timers) =>
      assertBudgetIsRestored(
        ['lease lost', 'not wanted', 'node stopped'],
        (hold) => {
          let state = 'plain';
          const task = {
            what: 'work',
            isWanted: async () => {
              if (slowStep === 'isWanted') await hold();
              return state !== 'not wanted';
            },
            run: async () => (slowStep === 'run' ? hold() : undefined),
          };
          const { stop } = runSingletonJobs(
            () => (state === 'node stopped' ? 'stopped' : nodeOf(() => ({}))),
            async () => state !== 'lease lost',
            [task],
            SILENT_LOG,
            1,
          );
          return {
            limit: 1,
            start: (shape) => {
              state = shape;
              timers.fire();
            },
            close: stop,
          };
        },
        10,
      ),
    ));
}

test.run();
