// `--hunt` end to end, with real worker threads. A number of seeds bounds each hunt.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ExplainedError } from '../../../core/lib/explanation.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { MUTANTS } from '../../mutants/all.ts';
import { judge } from '../../scenario/run.ts';
import { readScenario } from '../../scenario/scenario.ts';
import { type Arguments, readArguments } from '../command/arguments.ts';
import { commandFor } from '../command/commands.ts';
import type { Command } from '../command/session.ts';
import { setupOf } from '../setup.ts';
import { Hunt } from './hunt.ts';
import { type HuntSettings, huntSettings } from './settings.ts';
import { causeOf, runTrial, shrinkTrial } from './work.ts';
import { HuntWorker } from './worker.ts';

const PROGRAM = fileURLToPath(new URL('../main.ts', import.meta.url));
const SMALL = '--workload acme --nodes 2 --clients 1 --safety-secs 5';
/** No flow can finish in time over such a slow network. */
const FAILING = `${SMALL} --flows-per-hour 3600 --delay-us 2000000 --liveness-secs 1 --permanent-fault 0`;
const directory = tempDir();

function argumentsOf(line: string): Arguments {
  const parsed = readArguments(line.trim().split(/ +/));
  if ('problem' in parsed) throw new ExplainedError(parsed);
  return parsed;
}

async function simulate(line: string, command?: Command): Promise<{ code: number; text: string }> {
  const parsed = argumentsOf(line);
  const lines: string[] = [];
  const print = (text: string) => void lines.push(text);
  const session = { called: 'sim', arguments: parsed, print, progress: () => {} };
  const code = await (command ?? commandFor(parsed))(session);
  const isHunt = parsed.flags.has('hunt');
  if (isHunt) assert.not(lines.find((one) => one.length > 80 && !one.includes(directory)));
  return { code, text: lines.join('\n').replaceAll('\\\n', '') };
}

test('invalid arguments are usage errors that name the flag', async () => {
  for (const [line, message] of [
    ['--hunt --minutes soon', /--minutes must be a number above 0/],
    ['--hunt --minutes 0', /--minutes must be a number above 0/],
    ['--hunt --seed 3', /use --from/],
    ['--hunt --mutants', /--mutants does not work with --hunt/],
    [`--hunt --from ${Number.MAX_SAFE_INTEGER}`, /--from must be at most/],
    ['--minutes 3', /only with --hunt/],
  ] as const) {
    const { code, text } = await simulate(line);
    assert.is(code, 1, line);
    assert.match(text, message);
  }
  const settings = huntSettings({ ...argumentsOf('--hunt'), values: { out: join(PROGRAM, 'x') } });
  assert.match(String(settings), /main\.ts is not a directory/);
});

test('a clean hunt lists the rarest probes and those never reached, and then its results', async () => {
  const { code, text } = await simulate(`--hunt --seeds 3 --from 1 --jobs 2 --check ${SMALL}`);
  assert.is(code, 0, text);
  assert.match(text, /runs +seed +probe\n +\d +\d {2}\w/);
  assert.match(text, /never reached:\n[\s\S]*\n {2}pass +3\n\nverdict pass$/);
});

test('a failure replays from its seed and its scenario, and no file is overwritten', async () => {
  const line = `--hunt --seeds 3 --from 1 --jobs 1 --out ${directory} ${FAILING}`;
  const { code, text } = await simulate(line);
  assert.ok(code === 3 || code === 4, text);
  const files = readdirSync(directory);
  assert.is(files.length, text.match(/^FAILED /gm)!.length);
  assert.match(text, /^ {2}[23] seeds: /m);
  assert.is((await simulate(/^ {2}sim (--seed .*)/m.exec(text)![1]!)).code, code);
  assert.is((await simulate(/^ {2}sim (--replay .*)/m.exec(text)![1]!)).code, 0);
  const file = join(directory, files[0]!);
  assert.match(readFileSync(file, 'utf8'), /^violates = /m);
  writeFileSync(file, 'edited');
  await simulate(line);
  assert.is(readFileSync(file, 'utf8'), 'edited');
  assert.is(readdirSync(directory).length, 2 * files.length);
});

test('a shrink that runs out of time still yields a scenario that fails', () => {
  const task = { ...argumentsOf(FAILING), seed: 1, maxEvents: 100_000, isChecked: false };
  const { scenario: text, summary } = shrinkTrial(task, () => {}, 0);
  assert.match(summary, /\(100%\) in 0 runs: .*; ran out of time/);
  const scenario = readScenario(text, 'shrunk.toml');
  assert.is(judge(scenario, setupOf(scenario.plan)).problem, undefined);
});

test('a capped run is not a pass, but its probes count', async () => {
  const { code, text } = await simulate(`--hunt --seeds 2 --jobs 1 --max-events 5 ${SMALL}`);
  assert.is(code, 1);
  assert.match(text, /\n {2}capped +2\n/);
  assert.match(text, /every run was capped; raise --max-events$/);
  const lossy = argumentsOf(`${SMALL} --loss-ppm 900000 --gossip-interval-ms 10`);
  const trial = runTrial({ ...lossy, seed: 1, maxEvents: 100, isChecked: false }, () => {});
  assert.is(trial.outcome, 'capped');
  assert.ok(trial.probes.includes('a message was lost'));
});

test('errors of the core that differ only in numbers have one cause', () => {
  const failure = 'n2 threw at request: Error: dot 17 is reused\n    at merge';
  assert.is(causeOf({ failure, violations: [] }), 'the core threw Error: dot N is reused');
});

test('a safety violation is named even if a liveness violation came first', () => {
  const violations = ['liveness: nodes', 'liveness: clients', 'dots'].map((checker) => {
    return {
      checker,
      invariant: 'no dot is used twice' as const,
      nodes: [],
      explanation: [],
      atUs: 0,
      event: 0,
    };
  });
  assert.is(
    causeOf({ violations }),
    'liveness: nodes: no dot is used twice; then dots: no dot is used twice',
  );
  assert.is(causeOf({ violations: violations.slice(2) }), 'dots: no dot is used twice');
});

test('a thread that throws, exits, runs out of memory or hangs is reported with its seed', async () => {
  const source = `import { parentPort } from 'node:worker_threads';
    parentPort.on('message', ([, { seed }]) => {
      if (seed === 1) throw new TypeError('broken');
      if (seed === 2) process.exit(7);
      if (seed === 3) for (const heap = []; ; ) heap.push(new Array(10000).fill(seed));
      if (seed === 5) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
      parentPort.postMessage({ seed, outcome: 'pass', events: 1, probes: [] });
    });`;
  const module = new URL(`data:text/javascript,${encodeURIComponent(source)}`);
  const hunt = (seeds: string, hungSecs: number) =>
    simulate(`--hunt ${seeds} --jobs 1`, (session) => {
      const newWorker = () => new HuntWorker({ module, heapMb: 16, hungSecs });
      return new Hunt(session, huntSettings(session.arguments) as HuntSettings, newWorker).run();
    });
  const { code, text } = await hunt('--seeds 4 --from 1', 600);
  assert.is(code, 2);
  assert.match(text, /seed 1 failed: simulator: TypeError: broken/);
  assert.match(text, /seed 2 failed: simulator: the thread exited with code 7/);
  assert.match(text, /seed 3 failed: simulator: .*OUT_OF_MEMORY/);
  assert.match(text, /\n {2}pass +1\n/);
  // Only this seed gets a short limit, which the others could exceed on a busy machine.
  const hung = await hunt('--seeds 1 --from 5', 1);
  assert.is(hung.code, 2);
  assert.match(hung.text, /seed 5 failed: simulator: hung/);
});

test('Ctrl-C prints the summary so far', async () => {
  const args = [PROGRAM, ...`--hunt --seeds 1000000 --from 1 --jobs 1 ${SMALL}`.split(' ')];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(child, 'close');
  let text = '';
  child.stdout.on('data', (chunk) => {
    text += chunk;
  });
  await once(child.stdout, 'data');
  child.kill('SIGINT');
  assert.equal(await closed, [130, null]);
  assert.match(text, /Interrupted: \d+ runs?[\s\S]*verdict: interrupted/);
});

test('--mutants fits 80 columns and ends with the catch rate', async () => {
  const parsed = { ...argumentsOf('--mutants'), values: { only: MUTANTS[0]!.name } };
  const { code, text } = await simulate('--mutants', (session) => {
    return commandFor(parsed)({ ...session, arguments: parsed });
  });
  assert.is(code, 0);
  assert.not.match(text, /.{81}/);
  assert.match(text, /\n[\d.]+ mutants caught per CPU-minute \(5 catches in .*\)$/);
});

test.run();
