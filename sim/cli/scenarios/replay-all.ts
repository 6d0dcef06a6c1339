// `npm run scenarios`: replays every scenario file, and the seeds in SEEDS_FILE if there is one. A
// kept bug must also fail with its fix undone. `--rewrite` updates golden traces. Other arguments
// select by part of a path or of the printed name, in which dashes are spaces.
// Invariant: the exit code is 0 only when everything selected ends as expected.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { workerData } from 'node:worker_threads';
import { explanationText } from '../../../core/lib/explanation.ts';
import { wrap } from '../../../io/printable.ts';
import { EXIT_CODES, type Result, USAGE_CODE } from '../../check/verdict.ts';
import { WIDTH } from '../../report/layout.ts';
import { hasViolated, judge, type ScenarioOutcome } from '../../scenario/run.ts';
import {
  readScenario,
  type Scenario,
  ScenarioError,
  writeGolden,
} from '../../scenario/scenario.ts';
import { UNDO_SEEDS } from '../../scenario/undo.ts';
import { workloadOf } from '../../workloads.ts';
import { readArguments } from '../command/arguments.ts';
import { mainThread } from '../command/interruptible.ts';
import { interruptedVerdict } from '../command/interruption.ts';
import { UsageError } from '../command/output-file.ts';
import { trySeed } from '../swarm/seed.ts';
import { Totals } from '../swarm/totals.ts';
import { withBrokenBuild } from './broken-build.ts';
import { driftText, reproduces, withSeeds } from './undo.ts';

const FOLDER = 'scenarios';
const SEEDS_FILE = 'scenarios/bugs/seeds.txt';
const MARK_WIDTH = 5;
const TIME_WIDTH = 7;
const ERROR_INDENT = ' '.repeat(MARK_WIDTH + 2);
const FLAGS = ['--rewrite', '--verbose'];
const USAGE = `Usage: npm run scenarios -- [WORDS...] [--rewrite] [--verbose]

  WORDS      replay only those whose name, seed or bug description has them
  --rewrite  regenerate golden traces
  --verbose  count the scenario files and cases that needed each allowance`;

interface Case {
  /** The text that command-line words are matched against. */
  readonly searchText: string;
  readonly name: string;
  readonly replay: () => Outcome | Promise<Outcome>;
}

interface Outcome {
  readonly mark: 'ok' | 'FAIL' | 'new' | 'bad';
  /** The time that a successful case took, or the error. */
  readonly text: string;
  readonly code: number;
  readonly excused?: Result['excused'];
}

const { print, progress, isInterrupted } = mainThread;

async function main(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    print(USAGE);
    return 0;
  }
  const isRewriting = argv.includes('--rewrite');
  const wanted = argv.filter((word) => !word.startsWith('--'));
  const unknown = argv.find((word) => word.startsWith('--') && !FLAGS.includes(word));
  if (unknown !== undefined) {
    process.stderr.write(`unknown option ${unknown}\n\n${USAGE}\n`);
    return USAGE_CODE;
  }
  const cases = [...scenarioCases(isRewriting), ...seedCases()].filter(({ searchText }) => {
    return wanted.length === 0 || wanted.some((part) => spaced(searchText).includes(spaced(part)));
  });
  if (cases.length === 0) {
    process.stderr.write(`no scenario matches "${wanted.join('" or "')}"\n`);
    return USAGE_CODE;
  }
  const allowances = new Totals();
  const codes: number[] = [];
  for (const { name, replay } of cases) {
    progress(`${codes.length}/${cases.length} scenarios`);
    const outcome = await replay();
    // A run that was cut short proves nothing.
    if (isInterrupted()) break;
    allowances.add(outcome.excused ?? {});
    for (const line of outcomeLines(name, outcome)) print(line);
    codes.push(outcome.code);
  }
  if (argv.includes('--verbose')) for (const row of allowances.rows('excused by ')) print(row);
  const good = codes.filter((code) => code === 0).length;
  print(`${good} of ${cases.length} as expected`);
  if (codes.length < cases.length) print(interruptedVerdict(codes.length - good));
  return codes.find((code) => code !== 0) ?? 0;
}

function outcomeLines(name: string, { mark, text, code }: Outcome): readonly string[] {
  const [first = '', ...rest] = wrap(name, WIDTH - MARK_WIDTH - TIME_WIDTH).map((line, index) => {
    return (index === 0 ? mark : '').padEnd(MARK_WIDTH) + line;
  });
  if (code === 0) return [first.padEnd(WIDTH - TIME_WIDTH) + text.padStart(TIME_WIDTH), ...rest];
  const width = WIDTH - ERROR_INDENT.length;
  const error = text.split('\n').flatMap((line) => {
    // Wrapping would move a syntax error's caret, and break a command that is meant to be copied.
    return line.length <= width || line.includes('npm run ') ? line : wrap(line, width);
  });
  return [first, ...rest, ...error.map((line) => ERROR_INDENT + line)];
}

function scenarioCases(isRewriting: boolean): readonly Case[] {
  return filesUnder(FOLDER).map((path) => {
    return {
      searchText: path,
      name: nameOf(path),
      replay: () => replayScenario(path, isRewriting),
    };
  });
}

/** Each line holds the simulator's arguments for one run, then `#` and the bug's description. */
function seedCases(): readonly Case[] {
  if (!existsSync(SEEDS_FILE)) return [];
  const lines = readFileSync(SEEDS_FILE, 'utf8').split('\n');
  return lines.flatMap((line, index) => {
    const args = line.split('#')[0]!.match(/\S+/g);
    if (args === null) return [];
    const name = `bugs/seeds ${args.join(' ')}`;
    const replay = (): Outcome => replaySeed(args, `${SEEDS_FILE}:${index + 1}`);
    return [{ searchText: `${SEEDS_FILE} ${name} ${line}`, name, replay }];
  });
}

function replaySeed(args: readonly string[], where: string): Outcome {
  const bad = (why: string): Outcome => ({
    mark: 'bad',
    text: `${where}: ${why}`,
    code: USAGE_CODE,
  });
  const parsed = readArguments(args);
  if ('problem' in parsed) return bad(explanationText(parsed));
  const { values, flags, overrides, workload } = parsed;
  if (
    Object.keys(values)
      .filter((name) => name !== 'workload')
      .join() !== 'seed' ||
    flags.size > 0
  ) {
    return bad('expected --seed NUMBER, and otherwise only options such as --nodes');
  }
  const startMs = performance.now();
  const { code, why } = trySeed({
    seed: Number(values.seed),
    overrides,
    workload,
    isChecked: false,
  });
  if (code !== 0) return { mark: 'FAIL', text: why, code };
  return { mark: 'ok', text: timeText(performance.now() - startMs), code };
}

async function replayScenario(file: string, isRewriting: boolean): Promise<Outcome> {
  const text = readFileSync(file, 'utf8');
  const startMs = performance.now();
  try {
    const scenario = readScenario(text, file);
    const setup = { ...workloadOf(scenario.plan), isInterrupted };
    let judged = judge(scenario, setup);
    let isNew = false;
    if (isRewriting && judged.golden !== undefined && !isInterrupted()) {
      const renewed = writeGolden(text, judged.golden);
      isNew = renewed !== text;
      if (isNew) writeFileSync(file, renewed);
      judged = judge(readScenario(renewed, file), setup);
    }
    const drift =
      judged.problem === undefined ? await checkUndo(file, scenario, judged.result) : undefined;
    if (drift !== undefined) return { mark: 'FAIL', text: drift, code: EXIT_CODES.safety };
    return outcomeOf(judged, isNew, performance.now() - startMs);
  } catch (error) {
    if (!(error instanceof ScenarioError || error instanceof UsageError)) throw error;
    return { mark: 'bad', text: error.message, code: USAGE_CODE };
  }
}

/** Returns an error message if the scenario is a kept bug that no longer reproduces. */
async function checkUndo(
  file: string,
  { plan, undo }: Scenario,
  withFix: Result,
): Promise<string | undefined> {
  if (undo === undefined || isInterrupted()) return undefined;
  const isReproduced = await withBrokenBuild(undo.edits, (broken) => {
    return withSeeds(plan, UNDO_SEEDS).some((one) => {
      if (isInterrupted()) return false;
      if (one.seed !== plan.seed) return reproduces(broken, one, undo.violates);
      // The scenario's own seed has just run with the fix.
      return withFix.verdict === 'pass' && hasViolated(broken.runPlan(one), undo.violates);
    });
  });
  return isReproduced ? undefined : driftText(file, undo);
}

function outcomeOf({ problem, result }: ScenarioOutcome, isNew: boolean, hostMs: number): Outcome {
  if (problem === undefined)
    return { mark: isNew ? 'new' : 'ok', text: timeText(hostMs), code: 0, excused: result.excused };
  const code = EXIT_CODES[result.verdict] || EXIT_CODES.safety;
  return { mark: 'FAIL', text: problem, code };
}

function timeText(hostMs: number): string {
  return `${(hostMs / 1000).toFixed(1)}s`;
}

/** A scenario's path under FOLDER, without the extension and with spaces for dashes. */
function nameOf(file: string): string {
  return spaced(relative(FOLDER, file).replace(/\.toml$/, ''));
}

function spaced(text: string): string {
  return text.replaceAll('-', ' ');
}

function filesUnder(folder: string): readonly string[] {
  const names = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  return names
    .filter((name) => name.endsWith('.toml'))
    .sort()
    .map((name) => join(folder, name));
}

process.exitCode = await main(workerData.input);
