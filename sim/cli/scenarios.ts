// `npm run scenarios`: replays every scenario file and every seed that once found a bug, and prints
// one line for each. `--rewrite` updates golden traces. Other arguments select by part of a path or
// of the printed name, in which dashes are spaces.
// Invariant: the exit code is 0 only when everything selected ends as expected.

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { EXIT_CODES, type Result, USAGE_CODE } from '../check/verdict.ts';
import { judge, type ScenarioOutcome } from '../scenario/run.ts';
import { readScenario, ScenarioError, writeGolden } from '../scenario/scenario.ts';
import { workloadOf } from '../workloads.ts';
import { readArguments } from './arguments.ts';
import { printLine } from './output.ts';
import { trySeed } from './seed.ts';
import { Totals } from './totals.ts';

const FOLDER = 'scenarios';
const SEEDS_FILE = 'scenarios/bugs/seeds.txt';
const FLAGS = ['--rewrite', '--verbose'];
const USAGE = `Usage: npm run scenarios -- [WORDS...] [--rewrite] [--verbose]

  WORDS      replay only those whose name, seed or bug description has them
  --rewrite  regenerate golden traces
  --verbose  count the scenario files and cases that needed each allowance`;

interface Case {
  /** The text that command-line words are matched against. */
  readonly searchText: string;
  readonly name: string;
  readonly replay: () => Outcome;
}

interface Outcome {
  readonly mark: 'ok' | 'FAIL' | 'new' | 'bad';
  readonly text: string;
  readonly code: number;
  readonly excused?: Result['excused'];
}

function main(argv: readonly string[]): number {
  if (argv.includes('--help')) {
    printLine(USAGE);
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
  const codes = cases.map(({ name, replay }) => {
    const { mark, text, code, excused = {} } = replay();
    allowances.add(excused);
    printLine(`${mark.padEnd(5)}${name.padEnd(76)} ${text}`);
    return code;
  });
  if (argv.includes('--verbose')) for (const row of allowances.rows('excused by ')) printLine(row);
  const good = codes.filter((code) => code === 0).length;
  printLine(`${good} of ${codes.length} as expected`);
  return codes.find((code) => code !== 0) ?? 0;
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
  if (typeof parsed === 'string') return bad(parsed);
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
  const { code, events, why } = trySeed({
    seed: Number(values.seed),
    overrides,
    workload,
    isChecked: false,
  });
  if (code !== 0) return { mark: 'FAIL', text: why, code };
  return { mark: 'ok', text: figuresText(events, performance.now() - startMs), code };
}

function replayScenario(file: string, isRewriting: boolean): Outcome {
  const text = readFileSync(file, 'utf8');
  const startMs = performance.now();
  try {
    const scenario = readScenario(text, file);
    const setup = workloadOf(scenario.plan);
    let judged = judge(scenario, setup);
    let isNew = false;
    if (isRewriting && judged.golden !== undefined) {
      const renewed = writeGolden(text, judged.golden);
      isNew = renewed !== text;
      if (isNew) writeFileSync(file, renewed);
      judged = judge(readScenario(renewed, file), setup);
    }
    return outcomeOf(judged, isNew, performance.now() - startMs);
  } catch (error) {
    if (!(error instanceof ScenarioError)) throw error;
    return { mark: 'bad', text: error.message, code: USAGE_CODE };
  }
}

function outcomeOf(
  { complaint, result }: ScenarioOutcome,
  isNew: boolean,
  hostMs: number,
): Outcome {
  const figures = figuresText(result.events, hostMs);
  if (complaint === undefined)
    return { mark: isNew ? 'new' : 'ok', text: figures, code: 0, excused: result.excused };
  const code = EXIT_CODES[result.verdict] || EXIT_CODES.safety;
  return { mark: 'FAIL', text: complaint, code };
}

function figuresText(events: number, hostMs: number): string {
  return `${String(events).padStart(7)} events ${Math.round(hostMs)} ms`;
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

process.exitCode = main(process.argv.slice(2));
