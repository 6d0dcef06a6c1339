// Which runs CI may repeat: those in which every failure was transient.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { SilentServer } from '../rig/connection.ts';
import { TransientError } from '../rig/verdict.ts';
import { Gate } from './gate.ts';
import { Ledger } from './ledger.ts';
import { Report } from './report.ts';
import { run } from './run.ts';
import type { Target } from './target.ts';

type Fault = (target: Target) => void;

const timeOut: Fault = ({ ledger }) => ledger.fail(new SilentServer('no response'));
const retry: Fault = ({ gate }) => gate.retried('broken', '/order');
const loseData: Fault = ({ ledger }) => ledger.check(false, () => 'an order is lost');
const startSlowly: Fault = () => {
  throw new TransientError('a slow start');
};

/** Runs one round for each list of faults, without clients. Returns `FAILED/TRANSIENT`. */
async function verdict(
  rounds: readonly (readonly Fault[])[],
  changes: Partial<Target> = {},
): Promise<string> {
  const target: Target = {
    baseUrl: 'https://ca.test',
    nodes: [],
    gate: new Gate(),
    ledger: new Ledger(),
    async *rounds() {
      for (const faults of rounds) {
        for (const fault of faults) fault(target);
        yield {
          description: 'a fault',
          everything: true,
          maxRetries: { broken: 0, unavailable: 1 },
        };
      }
    },
    close: async () => {},
    ...changes,
  };
  const report = new Report(() => {});
  await run(target, { seed: 1, clients: 0 }, new Map(), report);
  return `${report.counts.failed}/${report.counts.transient}`;
}

test('lost data is never transient, whatever else failed in its round or in another', async () => {
  assert.is(await verdict([[loseData]]), '1/0');
  assert.is(await verdict([[timeOut, loseData, retry]]), '1/0');
  assert.is(await verdict([[timeOut], [loseData], [retry]]), '3/2');
});

test('a run that stops on a slow start does not hide lost data', async () => {
  assert.is(await verdict([[loseData, startSlowly]]), '1/0');
  assert.is(await verdict([[loseData], [startSlowly]]), '2/1');
});

test('a run that stops on a slow start does not hide a node that ended by itself', async () => {
  const node = { hasEndedByItself: true, kill: async () => {}, logTail: () => '' };
  assert.is(await verdict([[startSlowly]], { nodes: [node as AkamuProcess] }), '1/0');
});

test('nodes that do not converge and a damaged database are hard failures', async () => {
  const fail = () => Promise.reject(new Error('an unclassified error'));
  assert.is(await verdict([[timeOut]], { settle: fail }), '1/0');
  assert.is(await verdict([[timeOut]], { checkDatabases: fail }), '2/1');
});

test('a timeout, a forbidden retry and a slow start are transient', async () => {
  assert.is(await verdict([[timeOut], [retry], [], [startSlowly]]), '3/3');
});

test('a run that stops on a timeout still examines the data and the databases', async () => {
  const timeOutAgain = () => Promise.reject(new TransientError('no response'));
  const fail = () => Promise.reject(new Error('damaged'));
  assert.is(await verdict([[startSlowly]], { settle: timeOutAgain }), '1/0');
  assert.is(await verdict([[startSlowly]], { checkDatabases: fail }), '1/0');
});

test('retries are a failure only beyond the limit of their round', async () => {
  const get503: Fault = ({ gate }) => gate.retried('unavailable', '/order');
  assert.is(await verdict([[get503], [get503]]), '0/0');
  assert.is(await verdict([[get503, get503]]), '1/1');
  assert.is(await verdict([[({ gate }) => gate.retried('badNonce', '/order')]]), '0/0');
});

test('many timeouts cannot push a hard failure out of the output', () => {
  const lines: string[] = [];
  const timeouts = Array.from({ length: 100 }, () => new TransientError('no response'));
  new Report((line) => lines.push(line)).result('a fault', [...timeouts, new Error('lost')]);
  assert.equal(lines.slice(0, 3), [
    'FAILED a fault',
    '  VIOLATION lost',
    '  transient no response',
  ]);
});

test.run();
