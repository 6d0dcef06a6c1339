// A scenario: a title that states what holds, the programs that it needs, and how to run it.
// Invariant: a scenario whose programs are missing is skipped and counted, never passed; a nonce
// that was refused is a failure, even if the client retried.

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

export type Verdict = 'passed' | 'failed' | 'skipped';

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
  const failures: string[] = [];
  for (let time = 1; time <= times; time++) {
    const fixture = house.again(time);
    try {
      await play(fixture).finally(() => fixture.close());
    } catch (error) {
      failures.push(`${(error as Error).stack ?? String(error)}\n${fixture.serverLogs()}`);
    }
    if (time % PROGRESS_TIMES === 0 && time < times) {
      process.stdout.write(`  ${scenario.title}: ${time - failures.length} of ${time} times\n`);
    }
  }
  const left = await house.close().then(
    () => [],
    (error: Error) => [error.message],
  );
  const { badNonces } = house;
  const verdict = failures.length + left.length + badNonces === 0 ? 'passed' : 'failed';
  print(
    verdict,
    scenario,
    [
      ...(nodes > 1 && oneServer !== undefined ? [`with one server: ${oneServer}`] : []),
      ...(times > 1 ? [`${times - failures.length} of ${times} times`] : []),
      ...(nodes > 1 || badNonces > 0 ? [`${badNonces} badNonce`] : []),
      seconds(startedMs),
    ].join('; '),
  );
  for (const failure of [...failures.slice(0, MAX_SHOWN), ...left]) {
    process.stdout.write(`${indent(failure)}\n`);
  }
  return verdict;
}

/** Throws unless `actual` is `expected`; for checks that no external program makes. */
export function expect(what: string, actual: unknown, expected: unknown): void {
  const left = JSON.stringify(actual);
  const right = JSON.stringify(expected);
  if (left !== right) throw new Error(`${what}: ${left} instead of ${right}`);
}

function print(verdict: Verdict, { title }: Scenario, remark: string): void {
  const mark = { passed: '✔', failed: '✘', skipped: '–' }[verdict];
  process.stdout.write(`${mark} ${title} (${remark})\n`);
}

function seconds(startedMs: number): string {
  return `${((performance.now() - startedMs) / 1000).toFixed(1)} s`;
}

function indent(text: string): string {
  return text.replace(/^/gm, '    ');
}
