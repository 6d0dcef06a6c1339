// `npm run crash`: kills a real server with SIGKILL at random moments under load, starts it again,
// and examines whether everything it acknowledged is still there. With `--database postgres` or
// `mariadb` most kills hit the connection to the database instead, and the server must recover.
// Invariant: one kill counts as passed only if the examination after it found nothing at all. Power
// loss is not covered. The kernel keeps what a killed process has written; the tests of the
// database adapters show that commits are synced.

import { setTimeout as sleep } from 'node:timers/promises';
import { AkamuProcess } from '../rig/akamu-process.ts';
import { createDatabase } from '../rig/databases.ts';
import { Prng } from '../rig/prng.ts';
import { openTestbed } from '../rig/testbed.ts';
import { holdsWithin } from '../rig/until.ts';
import { conclude } from '../rig/verdict.ts';
import { readOptions } from './crash-options.ts';
import { Examiner } from './examination.ts';
import { Gate } from './gate.ts';
import { Ledger } from './ledger.ts';
import { Report } from './report.ts';
import { startWorkload } from './workload.ts';

/** The time from a new certificate to the kill. */
const LIFE_MS = { low: 40, high: 600 } as const;
/** Sometimes the server is killed again, this long after its start. */
const START_MS = { low: 20, high: 400 } as const;
const KILLED_WHILE_STARTING_PERCENT = 25;
/** With a database server, this share of the kills still hits the process. */
const PROCESS_KILLED_PERCENT = 25;
/** Only catches a hang; the report shows how long recovery took. */
const RECOVERY_LIMIT_MS = 60_000;
const RECOVERY_LOG = /node: request processing failed.*node: recovered/s;

const options = readOptions();
const report = new Report(options);
const prng = new Prng(options.seed);
const testbed = await openTestbed();
const { directory, validation } = testbed;
const database = await createDatabase(options.database, directory);
const akamu = await AkamuProcess.create({ directory, validation, databaseUrl: database.url });
report.firstStartMs = await akamu.start();

const gate = new Gate();
const ledger = new Ledger();
const world = {
  directoryUrl: akamu.directoryUrl,
  gate,
  ledger,
  keyAuthorizations: testbed.responder.keyAuthorizations,
};
const workload = startWorkload(world, options.clients, options.seed);
const examiner = new Examiner(akamu.baseUrl, ledger, new Prng(options.seed, 1000));

for (let kill = 1; kill <= options.kills; kill++) {
  await untilNewCertificate();
  await sleep(prng.between(LIFE_MS.low, LIFE_MS.high));
  if (!akamu.isRunning) ledger.violations.push(`the server ended by itself: ${akamu.logTail()}`);
  const isProcess = !database.isServer || prng.chance(PROCESS_KILLED_PERCENT);
  const restartMs = await (isProcess ? killProcess() : killConnections());
  await gate.close();
  const startedMs = performance.now();
  await examiner.examine({ everything: kill === options.kills, spent: gate.lastAccepted });
  report.killed({ kill, restartMs, examinationMs: performance.now() - startedMs, ledger });
  gate.open();
}

await workload.stop();
await akamu.stop();
const damage = await database.damage();
ledger.check(damage === undefined, () => `the database is damaged: ${damage}`);
await database.dispose();
report.end({ ledger, replays: examiner.replays, flows: workload.flows() });
testbed.close();
conclude(report.counts(ledger));

/** Without this, a slow machine could kill the server each time before it has issued anything. */
async function untilNewCertificate(): Promise<void> {
  const before = ledger.certificates.size;
  const hasIssued = (): boolean => ledger.certificates.size > before;
  await holdsWithin(RECOVERY_LIMIT_MS, () => hasIssued() || !akamu.isRunning);
  ledger.check(hasIssued(), () => 'the server issued no certificate');
}

async function killProcess(): Promise<number> {
  await akamu.kill();
  if (prng.chance(KILLED_WHILE_STARTING_PERCENT)) await killWhileStarting();
  return akamu.start();
}

/**
 * Ends the node's database connections: it must notice and recover. The outage can be too short to
 * see at /readyz, so the log is the evidence.
 */
async function killConnections(): Promise<number> {
  const startedMs = performance.now();
  const logOffset = akamu.log().length;
  const killed = await database.kill();
  ledger.check(killed > 0, () => 'the server had no connection to its database');
  const hasRecovered = async (): Promise<boolean> => {
    const log = akamu.log().slice(logOffset);
    return RECOVERY_LOG.test(log) && akamu.isReady();
  };
  const isBack = await holdsWithin(RECOVERY_LIMIT_MS, hasRecovered);
  ledger.check(isBack, () => `it did not recover: ${akamu.logTail()}`);
  if (!akamu.isRunning) await akamu.start();
  return performance.now() - startedMs;
}

async function killWhileStarting(): Promise<void> {
  akamu.launch();
  await sleep(prng.between(START_MS.low, START_MS.high));
  await akamu.kill();
  report.killedWhileStarting++;
}
