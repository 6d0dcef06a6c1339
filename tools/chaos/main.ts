// `npm run cluster`: three real nodes, on SQLite, PostgreSQL and MariaDB, behind a balancer that
// picks a healthy node at random for every request. At first there are no faults, and clients must
// not notice that there are several nodes. Then one fault follows another. Once it is healed, every
// node must show everything that any of them has acknowledged. With `--from` the nodes begin as an
// earlier release, and are upgraded one after the other before the faults.
// Invariant: a part that did not take place is counted as skipped, never as passed.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { TestCluster } from '../rig/cluster.ts';
import { untilSettled } from '../rig/cluster-status.ts';
import { missingFor } from '../rig/databases.ts';
import { Prng } from '../rig/prng.ts';
import type { RetryReason } from '../rig/session.ts';
import { openTestbed } from '../rig/testbed.ts';
import { holdsWithin } from '../rig/until.ts';
import { unpackRelease, upgradeNode } from '../rig/upgrade.ts';
import { conclude } from '../rig/verdict.ts';
import { Availability } from './availability.ts';
import { Examiner } from './examination.ts';
import { Gate } from './gate.ts';
import { Ledger } from './ledger.ts';
import { eachOnce, Nemesis, obstacleTo } from './nemesis.ts';
import { readOptions } from './options.ts';
import { startWorkload } from './workload.ts';

const SETTLE_LIMIT_MS = 60_000;
/** A flow takes tenths of a second, with all clients at once. */
const FLOW_LIMIT_MS = 1_000;
const START_LIMIT_MS = 60_000;
const MAX_SHOWN = 20;
/** For one fault and its examination. A test that hangs prints the end of the nodes' logs. */
const TIMEOUT_MS = 300_000;

const options = readOptions();
const {
  seed,
  flows,
  clients: clientCount,
  seconds,
  graceSecs,
  intervalSecs,
  roundTripMs,
} = options;
const wanted = options.databases;
const databases = wanted.map((kind) => (missingFor(kind) === undefined ? kind : 'sqlite'));
const faults = options.faults.filter((name) => obstacleTo(name, databases) === undefined);
const skipped = [
  ...wanted.flatMap((kind) => {
    const variable = missingFor(kind);
    return variable === undefined ? [] : `a node on ${kind}: ${variable} is not set`;
  }),
  ...options.faults.flatMap((name) => {
    const obstacle = obstacleTo(name, databases);
    return obstacle === undefined ? [] : `the fault "${name}": ${obstacle}`;
  }),
];
const duration = options.isEachOnce ? '--each' : `--seconds ${seconds}`;
print(`cluster test: --seed ${seed} --flows ${flows} --clients ${clientCount} ${duration}`);
print(`timing          --grace ${graceSecs} --interval ${intervalSecs} --latency ${roundTripMs}`);
print(`chosen faults   ${options.faults.join(',')}`);
print(`nodes           ${databases.join(', ')}`);
for (const part of skipped) print(`skipped         ${part}`);

const prng = new Prng(seed);
const testbed = await openTestbed();
const { directory, validation } = testbed;
const cluster = await TestCluster.start({
  directory,
  databases,
  validation,
  seed,
  roundTripMs,
  each: {
    program: options.from && unpackRelease(options.from, directory),
    gossip: { interval_secs: intervalSecs },
    hasShutdownDelay: options.isEachOnce || seconds > 0,
  },
});

let passed = 0;
let failed = 0;
let shown = 0;
let shownExcused = 0;
const gate = new Gate({ isCluster: true });
const ledger = new Ledger({ isCluster: true });
const availability = new Availability(ledger.violations);
const world = {
  directoryUrl: `${cluster.baseUrl}/acme/directory`,
  gate,
  ledger,
  keyAuthorizations: testbed.responder.keyAuthorizations,
  observer: availability,
};
const startedMs = performance.now();
const workload = startWorkload(world, clientCount, seed);
const examiners = cluster.origins.map((origin, node) => {
  return new Examiner(cluster.baseUrl, ledger, new Prng(seed, 1000 + node), origin);
});
const settleMs: number[] = [];

const flowsLimitMs = START_LIMIT_MS + (flows * FLOW_LIMIT_MS) / clientCount;
await holdsWithin(flowsLimitMs, () => workload.flows() >= flows || workload.isBroken());
const flowsDone = workload.flows();
const tookSecs = (performance.now() - startedMs) / 1000;
ledger.check(flowsDone >= flows, () => `only ${flowsDone} of ${flows} flows were finished`);
const rate = (ledger.certificates.size / tookSecs).toFixed(0);
print(`flows           ${flowsDone} in ${tookSecs.toFixed(1)} s, ${rate} certificates/s`);
print(`requests        ${cluster.balancer.counts.join(', ')} by node`);
print(`max latency     ${gate.slowestMs.toFixed(0)} ms`);
checkNoRetries(['badNonce', 'unavailable', 'broken']);
await examineAll('no fault', true);
if (options.from !== undefined) await upgradeAll();
// Not before the upgrade: release fdf05c6 has no /readyz on its ACME listener.
cluster.balancer.startHealthChecks();
const graceMs = graceSecs * 1000;
const patience = setTimeout(() => {
  print('the test hangs');
  print(cluster.logTails());
  process.exit(1);
}, TIMEOUT_MS + graceMs);

// Each flow is later examined on every node, so the load decides what a run costs.
if (options.isEachOnce) availability.throttle();
const backups = join(directory, 'backups');
mkdirSync(backups);
const nemesis = new Nemesis({ cluster, gate, availability, prng, databases, backups, graceMs });
const endMs = performance.now() + seconds * 1000;
const planned = options.isEachOnce ? [...eachOnce(faults)] : undefined;
const isOver = (): boolean => (planned ? planned.length === 0 : performance.now() >= endMs);
while (faults.length > 0 && !isOver()) {
  patience.refresh();
  let what: string;
  try {
    what = await nemesis.strike(ledger, planned?.splice(0, 1) ?? faults);
  } catch (error) {
    what = `a fault that the cluster did not survive: ${(error as Error).message}`;
    ledger.violations.push(what);
  }
  await availability.burst();
  await examineAll(what, isOver());
}

await workload.stop();
await cluster.close();
report();
testbed.close();
clearTimeout(patience);
conclude({ passed, failed, skipped: skipped.length });

/** Clients keep running. They may lose a nonce with its node, but must see no other error. */
async function upgradeAll(): Promise<void> {
  for (const node of cluster.nodes.keys()) {
    await upgradeNode(cluster, node);
    await availability.burst();
    checkNoRetries(['unavailable', 'broken']);
    await examineAll(`an upgrade of node ${node}`, true);
  }
}

function checkNoRetries(reasons: readonly RetryReason[]): void {
  for (const reason of reasons) {
    const count = gate.retries[reason];
    ledger.check(count === 0, () => {
      return `${count} requests were retried (${reason}), first at ${gate.firstRetries.get(reason)}`;
    });
  }
}

/** Pauses clients, waits for convergence, and checks every acknowledged write on every node. */
async function examineAll(after: string, everything: boolean): Promise<void> {
  await gate.close();
  for (const [node, akamu] of cluster.nodes.entries()) {
    ledger.check(akamu.isRunning, () => `node ${node} ended by itself`);
  }
  try {
    settleMs.push(await untilSettled(cluster.nodes, SETTLE_LIMIT_MS));
    ledger.isPartitioned = false;
    const touched = [...ledger.touched];
    for (const examiner of examiners) {
      for (const url of touched) ledger.touched.add(url);
      await examiner.examine({ everything, spent: gate.lastAccepted });
    }
  } catch (error) {
    ledger.isPartitioned = false;
    ledger.violations.push((error as Error).message);
  }
  for (const sight of ledger.excused.slice(shownExcused).slice(0, MAX_SHOWN))
    print(`  excused: ${sight}`);
  shownExcused = ledger.excused.length;
  const found = ledger.violations.slice(shown);
  shown = ledger.violations.length;
  for (const violation of found.slice(0, MAX_SHOWN)) print(`  VIOLATION ${violation}`);
  if (found.length === 0) passed++;
  else failed++;
  if (found.length > 0) print(cluster.logTails());
  const { certificates, checks } = ledger;
  print(
    `  after ${after}: ${certificates.size} certificates, ${checks} checks, ${found.length} wrong`,
  );
  gate.open();
}

function report(): void {
  const revoked = [...ledger.certificates.values()].filter(
    ({ revocation }) => revocation === 'acknowledged',
  );
  const sorted = settleMs.toSorted((left, right) => left - right);
  const at = (part: number): number => Math.round(sorted[Math.floor((sorted.length - 1) * part)]!);
  const struck = [...nemesis.struck].map(([name, count]) => `${count} ${name}`);
  print(`faults          ${struck.length === 0 ? 'none' : struck.join(', ')}`);
  print(`acknowledged    ${ledger.certificates.size} certificates, ${revoked.length} revocations`);
  print(
    `checks          ${ledger.checks}; ${ledger.excused.length} stale reads or failed flows excused in partitions`,
  );
  print(`signed twice    ${ledger.signedTwice}: two nodes did, and one signature stays`);
  print(`retries         ${JSON.stringify(gate.retries)}`);
  print(`equal digests   after median ${at(0.5)} ms, at most ${at(1)} ms`);
  print(`violations      ${ledger.violations.length}`);
  print(`time            ${((performance.now() - startedMs) / 1000).toFixed(1)} s`);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
