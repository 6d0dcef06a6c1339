// The issuance benchmark: every load on every server, several rounds, one part after the other.
// Invariant: rounds are interleaved and every second one runs backwards, so that a slow minute of
// the machine hits all servers and no server always goes first.

import { planAkamu } from '../load/akamu.ts';
import { CsrPool } from '../load/csr-pool.ts';
import { type Budget, type Load, openClients, runFlows } from '../load/load.ts';
import { planPebble } from '../load/pebble.ts';
import type { TargetPlan } from '../load/target.ts';
import { integerOption } from '../rig/command-line.ts';
import { openTestbed, type Testbed } from '../rig/testbed.ts';
import type { Benchmark } from './benchmark.ts';
import { failuresOf, type IssuanceResult, renderIssuance, summarize } from './issuance-report.ts';
import { type Measured, measure } from './measure.ts';
import {
  custom,
  DIRECTORY,
  integer,
  integers,
  type Option,
  toggle,
  type Values,
} from './options.ts';
import { Participant } from './participant.ts';
import { measurePending, type PendingCost } from './pending.ts';
import { figure } from './report.ts';

const SECONDS = integer('seconds', 4, [1, 600], 'length of each measurement');
const FLOWS = custom('flows', 'N', 'flows in each measurement, instead of --seconds', (text) => {
  return text === undefined ? undefined : integerOption('flows', text, 1, 1_000_000);
});
const BUDGET: Option<Budget> = {
  flags: [...SECONDS.flags, ...FLOWS.flags],
  read(given) {
    const flows = FLOWS.read(given);
    if (flows === undefined) return { seconds: SECONDS.read(given) };
    if ('seconds' in given) throw new Error('--flows and --seconds cannot be combined');
    return { flows };
  },
};

const OPTIONS = {
  clients: integers('clients', [1, 10, 25], [1, 256], 'clients in each load, with an account each'),
  budget: BUDGET,
  rounds: integer('rounds', 3, [1, 100], 'interleaved rounds; medians are printed'),
  warmupSeconds: integer('warmup-seconds', 10, [0, 60], 'unmeasured load on each server'),
  withPeer: custom('peer', 'pebble', 'also measure Pebble, and print the ratios', (peer) => {
    if (peer === undefined) return false;
    if (peer === 'pebble') return true;
    throw new Error(`--peer must be pebble, not "${peer}"`);
  }),
  peerOnly: toggle('peer-only', false, 'with --peer: do not measure Akamu'),
  isTls: toggle('plain-http', true, 'run Akamu without TLS'),
  directory: DIRECTORY,
};

type IssuanceOptions = Values<typeof OPTIONS>;

export const issuanceBenchmark: Benchmark<typeof OPTIONS, IssuanceResult> = {
  name: 'issuance',
  summary: 'full ACME flows with real http-01, against a server process with a database file',
  options: OPTIONS,
  check({ withPeer, peerOnly }) {
    if (peerOnly && !withPeer) throw new Error('--peer-only needs --peer');
  },
  run: runIssuance,
  render: renderIssuance,
  json: (result) => ({
    ...result,
    summaries: summarize(result.parts),
    failures: failuresOf(result),
  }),
  hasFailed: (result) => failuresOf(result).length > 0,
};

interface Run {
  readonly options: IssuanceOptions;
  readonly testbed: Testbed;
  readonly pool: CsrPool;
  readonly print: (line: string) => void;
  readonly servers: string[];
  readonly parts: Measured[];
  readonly pending: PendingCost[];
  readonly warmupFailures: string[];
  lateRequests: number;
}

const WARMUP: Load = { name: 'warm-up', workers: 10, accounts: 10 };
const ONE_ACCOUNT: Load = { name: '1 account, 16 orders', workers: 16, accounts: 1 };

/** Runs the whole benchmark; trouble with a server is in the result, not thrown. */
async function runIssuance(
  options: IssuanceOptions,
  print: (line: string) => void,
): Promise<IssuanceResult> {
  const testbed = await openTestbed(options.directory);
  const pool = new CsrPool('n');
  const empty = { servers: [], parts: [], pending: [], warmupFailures: [], lateRequests: 0 };
  const run: Run = { options, testbed, pool, print, ...empty };
  const participants = plansOf(testbed, options).map((plan) => new Participant(plan));
  try {
    for (const participant of participants) await warmUp(run, participant);
    for (let round = 1; round <= options.rounds; round++) await runRound(run, participants, round);
  } finally {
    for (const participant of participants) await participant.stop();
    testbed.close();
  }
  const { servers, parts, pending, lateRequests, warmupFailures } = run;
  const figures = { servers, parts, pending, lateRequests, warmupFailures };
  const incidents = participants.flatMap((participant) => participant.incidents);
  return { options, isInMemory: testbed.isInMemory, ...figures, incidents };
}

function plansOf(testbed: Testbed, options: IssuanceOptions): readonly TargetPlan[] {
  const { rounds, isTls, withPeer, peerOnly } = options;
  const peers = [
    planPebble(testbed, { rounds, isValidating: true }),
    // A reference for what validation costs; one round is enough for that.
    planPebble(testbed, { rounds: 1, isValidating: false }),
  ];
  return [...(peerOnly ? [] : [planAkamu(testbed, { rounds, isTls })]), ...(withPeer ? peers : [])];
}

async function warmUp(run: Run, participant: Participant): Promise<void> {
  const { testbed, pool, options, print } = run;
  const { plan } = participant;
  await participant.attempt(WARMUP.name, print, async (target) => {
    const known = testbed.responder.keyAuthorizations;
    const clients = await openClients(WARMUP, target.directoryUrl, known);
    try {
      const warm = await runFlows(clients, pool, { seconds: options.warmupSeconds });
      participant.rate = warm.latenciesMs.length / (warm.elapsedMs / 1000);
      run.warmupFailures.push(...warm.failures.map((text) => `${plan.name}, warm-up: ${text}`));
    } finally {
      for (const client of clients) client.close();
    }
    run.servers.push(`${plan.name}: ${target.version}`);
    print(`${plan.name} is warm at ${figure(participant.rate)} certs/s`);
  });
}

async function runRound(
  run: Run,
  participants: readonly Participant[],
  round: number,
): Promise<void> {
  const isBackwards = round % 2 === 0;
  const forwards = [...run.options.clients.map(clientsLoad), ONE_ACCOUNT];
  const loads = isBackwards ? forwards.reverse() : forwards;
  const order = isBackwards ? [...participants].reverse() : participants;
  const present = order.filter(({ plan }) => round <= plan.rounds);
  for (const load of loads) {
    for (const participant of present) await runPart(run, participant, load, round);
  }
  for (const participant of present) await runPending(run, participant);
  for (const participant of present) {
    if (round === participant.plan.rounds) await participant.stop();
  }
}

function clientsLoad(count: number): Load {
  const name = count === 1 ? '1 client' : `${count} clients`;
  return { name, workers: count, accounts: count };
}

async function runPart(
  run: Run,
  participant: Participant,
  load: Load,
  round: number,
): Promise<void> {
  const { testbed, pool, options, print } = run;
  await participant.attempt(load.name, print, async (target) => {
    pool.fill(expectedFlows(options, participant.rate) + load.workers);
    const lateBefore = pool.lateCount;
    const part = await measure(testbed, target, load, pool, options.budget);
    run.lateRequests += pool.lateCount - lateBefore;
    run.parts.push(part);
    const failures = part.failures.length === 0 ? '' : `, ${part.failures.length} FAILURES`;
    const what = `${part.server}, ${load.name}: ${figure(part.certsPerSecond)} certs/s`;
    print(`round ${round}: ${what}, ${figure(part.serverCpuMsPerCert)} CPU ms each${failures}`);
  });
}

async function runPending(run: Run, participant: Participant): Promise<void> {
  await participant.attempt('pending orders', run.print, async (target) => {
    run.pending.push(await measurePending(run.testbed, target, run.pool));
  });
}

function expectedFlows({ budget }: IssuanceOptions, rate: number): number {
  // Three times the rate of the warm-up: parts are faster than that, but not by that much.
  return budget.flows ?? Math.ceil(3 * rate * (budget.seconds ?? 0));
}
