// A scenario: a title that states what holds, the programs that it needs, and how to run it.
// Invariant: a scenario whose programs are missing is skipped and counted, never passed; a nonce
// that was refused is a failure, even if the client retried.

import { type Verdict, verdictOf } from './failures.ts';
import type { DnsApi } from './fixture/dns-api.ts';
import { Fixture } from './fixture/fixture.ts';
import type { Options } from './options.ts';
import { isInstalled } from './program.ts';

export interface Scenario {
  /** A sentence. */
  readonly title: string;
  readonly programs: readonly string[];
  /** Why the scenario always runs with one server, whatever `--nodes` says. */
  readonly oneServer?: string;
  readonly play: (fixture: Fixture) => Promise<void>;
}

/** Failures that are shown in full. */
const MAX_SHOWN = 3;
/** The number of repetitions between progress reports. */
const PROGRESS_TIMES = 10;

/** Runs a scenario the requested number of times, and prints one line plus any failures. */
export async function perform(
  scenario: Scenario,
  name: string,
  parent: string,
  dnsApi: DnsApi,
  { nodes, times }: Pick<Options, 'nodes' | 'times'>,
): Promise<Verdict> {
  const { oneServer, programs, play } = scenario;
  const missing = programs.filter((program) => !isInstalled(program));
  if (missing.length > 0) {
    print('skipped', scenario, `${missing.join(' and ')} not installed`);
    return 'skipped';
  }
  const startedMs = performance.now();
  const house = await Fixture.open(name, parent, dnsApi, oneServer === undefined ? nodes : 1);
  const errors: unknown[] = [];
  const reports: string[] = [];
  let passes = 0;
  for (let time = 1; time <= times; time++) {
    const fixture = house.again(time);
    const thrown: unknown[] = [];
    await play(fixture).catch((error) => thrown.push(error));
    await fixture.close().catch((error) => thrown.push(error));
    errors.push(...thrown);
    if (thrown.length === 0) passes++;
    else reports.push([...thrown.map(stackOf), fixture.serverLogs()].join('\n'));
    if (time % PROGRESS_TIMES === 0 && time < times) {
      process.stdout.write(`  ${scenario.title}: ${passes} of ${time} times\n`);
    }
  }
  const shown = reports.slice(0, MAX_SHOWN);
  await house.close().catch((error: Error) => {
    errors.push(error);
    shown.push(error.message);
  });
  const { badNonces } = house;
  const verdict = verdictOf(errors, badNonces);
  print(
    verdict,
    scenario,
    [
      ...(nodes > 1 && oneServer !== undefined ? [`with one server: ${oneServer}`] : []),
      ...(times > 1 ? [`${passes} of ${times} times`] : []),
      ...(nodes > 1 || badNonces > 0 ? [`${badNonces} badNonce`] : []),
      ...(verdict === 'transient' ? ['only timeouts or retried requests'] : []),
      seconds(startedMs),
    ].join('; '),
  );
  for (const report of shown) process.stdout.write(`${indent(report)}\n`);
  return verdict;
}

/** Throws unless `actual` is `expected`; for checks that no external program makes. */
export function expect(what: string, actual: unknown, expected: unknown): void {
  const left = JSON.stringify(actual);
  const right = JSON.stringify(expected);
  if (left !== right) throw new Error(`${what}: ${left} instead of ${right}`);
}

function print(verdict: Verdict, { title }: Scenario, remark: string): void {
  const mark = { passed: '✔', transient: '✘', failed: '✘', skipped: '–' }[verdict];
  process.stdout.write(`${mark} ${title} (${remark})\n`);
}

function stackOf(error: unknown): string {
  return (error as Error).stack ?? String(error);
}

function seconds(startedMs: number): string {
  return `${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
}

function indent(text: string): string {
  return text.replace(/^/gm, '    ');
}
