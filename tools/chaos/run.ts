// The loop of both tests: while clients work, a fault is injected and healed. Then the clients pause,
// and every node must show every acknowledged write.
// Invariant: a round passes only if nothing at all was found in it. An error that stops the run is
// reported together with the violations found before it.

import { unexpectedExits, withContext } from '../rig/failures.ts';
import { Prng } from '../rig/prng.ts';
import { TransientError } from '../rig/verdict.ts';
import { Examiner } from './examination.ts';
import type { Options } from './options.ts';
import type { Report } from './report.ts';
import type { Round, Target } from './target.ts';
import { startWorkload, type Workload } from './workload.ts';

const FIRST_EXAMINER_STREAM = 1_000;

export async function run(
  target: Target,
  { seed, clients }: Pick<Options, 'seed' | 'clients'>,
  keyAuthorizations: Map<string, string>,
  report: Report,
): Promise<void> {
  const { baseUrl, nodes, gate, ledger, observer } = target;
  const directoryUrl = `${baseUrl}/acme/directory`;
  const environment = { directoryUrl, gate, ledger, keyAuthorizations, observer };
  const workload = startWorkload(environment, clients, seed);
  const examiners = nodes.map(({ origin }, node) => {
    return new Examiner(baseUrl, ledger, new Prng(seed, FIRST_EXAMINER_STREAM + node), origin);
  });
  try {
    await examineRounds(target, workload, examiners, report).catch(async (error: Error) => {
      if (!(error instanceof TransientError)) throw error;
      ledger.violations.push(error);
      await examineAfterTimeout(target, examiners);
    });
    await workload.stop();
    await Promise.all(nodes.map((node) => node.stop()));
    await target.checkDatabases?.();
  } catch (error) {
    ledger.violations.push(error as Error);
    await workload.stop();
    await Promise.all(nodes.map((node) => node.kill()));
  }
  ledger.violations.push(...unexpectedExits(nodes));
  judge(target, { description: 'end of the run' }, report);
  const replays = examiners.reduce((sum, examiner) => sum + examiner.replays, 0);
  report.summary({ ledger, flows: workload.flows(), replays });
  await target.close();
}

async function examineRounds(
  target: Target,
  workload: Workload,
  examiners: readonly Examiner[],
  report: Report,
): Promise<void> {
  for await (const round of target.rounds(workload)) {
    const startedMs = performance.now();
    await examine(target, examiners, round).catch((error: Error) => {
      throw withContext(round.description, error);
    });
    report.time('examination', performance.now() - startedMs);
    judge(target, round, report);
    target.gate.open();
  }
}

/** A second run has other data, so this run is transient only if its own data proves to be whole. */
async function examineAfterTimeout(target: Target, examiners: readonly Examiner[]): Promise<void> {
  await examine(target, examiners, { everything: true }).catch((cause: Error) => {
    throw new Error(`the data cannot be examined after a timeout: ${cause.message}`, { cause });
  });
}

async function examine(
  target: Target,
  examiners: readonly Examiner[],
  { everything }: Pick<Round, 'everything'>,
): Promise<void> {
  const { nodes, gate, ledger } = target;
  await gate.close();
  if (unexpectedExits(nodes).length > 0)
    throw new Error('the run stops, because a node has exited');
  await target.settle?.();
  ledger.isPartitioned = false;
  const touched = [...ledger.touched];
  for (const examiner of examiners) {
    for (const url of touched) ledger.touched.add(url);
    await examiner.examine({ everything, spent: gate.lastAccepted });
  }
}

/** Reports everything that was found since the previous round. */
function judge(
  { nodes, gate, ledger }: Target,
  round: Omit<Round, 'everything'>,
  report: Report,
): void {
  const retries = gate.takeRetries();
  for (const [reason, { count, first }] of retries) {
    report.count('retries', reason, count);
    if (count <= (round.maxRetries?.[reason] ?? Infinity)) continue;
    ledger.violations.push(
      new TransientError(`${count} requests were retried (${reason}), first at ${first}`),
    );
  }
  report.excuse(ledger.excused.splice(0));
  const violations = ledger.violations.splice(0);
  if (violations.length > 0) report.logs(nodes);
  const facts = [
    `${ledger.certificates.size} certificates`,
    `${ledger.checks} checks`,
    ...[...retries].map(([reason, { count }]) => `${count} retries (${reason})`),
  ];
  report.result(`${round.description}: ${facts.join(', ')}`, violations);
}
