// The scenario file format: a plan, its purpose and its expected outcome, in TOML.
//
//   why = "…"                      what this scenario covers, in a sentence or more
//   seed = 7                       determines whatever the decisions leave open
//   expect = "pass"                or: violates = "the name of an invariant"
//   shows = ["n0 crash", "…"]      texts that the trace must contain, in this order
//   [undo] violates, edits         how to put a fixed bug back (undo.ts)
//   [options]                      those that differ from their defaults
//   [golden] hash, kinds, lines    the trace as last reviewed
//   [[decisions]]                  at, do, and the members of the verb (verbs.ts)
//
// Writing a scenario and reading it back gives the same scenario. Unknown keys are rejected.

import { parse, TomlError } from 'smol-toml';
import { unreachable } from '../../core/lib/assert.ts';
import { isJsonObject } from '../../core/lib/json.ts';
import { BUGS } from '../bugs.ts';
import { SECOND } from '../lib/clock.ts';
import { OPTION_NAMES, optionSpec, quiet, refuseOptions } from '../options/table.ts';
import { workloadError } from '../options/workload.ts';
import { isByzantine } from '../plan/members.ts';
import type { Options } from '../plan/options.ts';
import type { WorkloadName } from '../plan/plan.ts';
import { type Decision, happens, type MessageDecision, type Plan, sorted } from '../plan/plan.ts';
import { durationText } from '../plan/text.ts';
import { WINDOWS } from '../timing/windows.ts';
import type { ObservationKind } from '../world/observation.ts';
import { suggestion, type TomlValue } from './notation.ts';
import type { Edit, Undo } from './undo.ts';
import { readDecision, writeDecision } from './verbs.ts';

export type Expectation =
  { readonly kind: 'pass' } | { readonly kind: 'violates'; readonly invariant: string };

/** The expected trace. `--rewrite` updates it. */
export interface Golden {
  readonly hash?: string;
  readonly lines?: { readonly kinds: readonly string[]; readonly text: string };
}

export interface Scenario {
  readonly why: string;
  readonly plan: Plan;
  readonly expectation: Expectation;
  readonly shows: readonly string[];
  readonly golden?: Golden;
  readonly undo?: Undo;
}

/** An invalid scenario file. The message gives the location, the problem and the fix. */
export class ScenarioError extends Error {
  override readonly name = 'ScenarioError';
}

/** The observation kinds allowed in `golden.kinds`. */
const KINDS: { readonly [K in ObservationKind]: true } = {
  start: true,
  step: true,
  durable: true,
  replayed: true,
  visible: true,
  crash: true,
  stop: true,
  disk: true,
  sent: true,
  delivered: true,
  dropped: true,
  call: true,
  reply: true,
  fault: true,
  phase: true,
  mark: true,
  note: true,
};

const TOP = [
  'why',
  'seed',
  'expect',
  'violates',
  'shows',
  'options',
  'golden',
  'decisions',
  'workload',
  'bug',
  'undo',
];
const GOLDEN = ['hash', 'kinds', 'lines'];
const UNDO = ['violates', 'edits'];
const EDIT = ['file', 'fixed', 'broken'] as const;
const CORE_SOURCE = /^core(?:\/[\w-]+)+\.ts$/;

/** Parses a scenario or throws ScenarioError. `file` is used in error messages. */
export function readScenario(text: string, file: string): Scenario {
  const fail = (path: string, message: string): never => {
    throw new ScenarioError(`${file}:${lineOfKey(text, path)}: ${path} ${message}`);
  };
  const top = parseToml(text, file);
  refuseUnknown(top, TOP, '', fail);
  const why = top['why'];
  if (typeof why !== 'string' || why.trim() === '') {
    return fail('why', 'is missing; say in a sentence what this scenario shows');
  }
  const seed = top['seed'] ?? 1;
  if (!Number.isSafeInteger(seed) || (seed as number) < 0) {
    return fail('seed', 'must be a whole number, 0 or greater');
  }
  const options = readOptions(top['options'] ?? {}, fail);
  const workload = (top['workload'] ?? 'acme') as WorkloadName;
  const error = workloadError(workload, options);
  if (error !== undefined) fail('workload', error);
  const bug = top['bug'] === undefined ? undefined : textOf(top['bug'], 'bug', fail);
  if (bug !== undefined && !BUGS.has(bug))
    fail('bug', `must be one of ${[...BUGS.keys()].join(', ')}`);
  const foreign = workload === 'kv' ? ['client', 'operator'] : ['kv'];
  const decisions = listOf(top['decisions'] ?? [], 'decisions', fail).map((table, index) => {
    const path = `decisions[${index}]`;
    if (!isJsonObject(table)) return fail(path, 'must be a table; write [[decisions]] above it');
    const failAt: Fail = (name, message) => fail(`${path}.${name}`, message);
    const decision = readDecision(table, options, failAt);
    if (foreign.includes(decision.kind)) failAt('do', `is not part of the ${workload} workload`);
    if (workload === 'kv' && 'when' in decision && !(decision.when in WINDOWS))
      failAt('when', 'is not part of the kv workload');
    if (decision.kind === 'message') checkMessage(decision, options, failAt);
    return happens(decision, options) ? decision : refuseLate(decision, options, failAt);
  });
  const golden = readGolden(top['golden'], fail);
  return {
    why,
    plan: {
      ...(workload !== 'acme' && { workload }),
      ...(bug !== undefined && { bug }),
      seed: seed as number,
      options,
      decisions: sorted(decisions),
    },
    expectation: readExpectation(top, fail),
    shows: listOf(top['shows'] ?? [], 'shows', fail).map((text) => textOf(text, 'shows', fail)),
    ...(golden !== undefined && { golden }),
    ...(top['undo'] !== undefined && { undo: readUndo(top['undo'], fail) }),
  };
}

export function writeScenario({ why, plan, expectation, shows, golden, undo }: Scenario): string {
  const head = [`why = ${tomlText(why)}`, `seed = ${plan.seed}`, expectationText(expectation)];
  if (plan.workload !== undefined) head.push(`workload = ${tomlText(plan.workload)}`);
  if (plan.bug !== undefined) head.push(`bug = ${tomlText(plan.bug)}`);
  if (shows.length > 0) head.push('shows = [', ...shows.map((text) => `  ${tomlText(text)},`), ']');
  const changed = OPTION_NAMES.filter((name) => plan.options[name] !== optionSpec(name).default);
  const blocks = [head, ...(undo === undefined ? [] : undoBlocks(undo))];
  if (changed.length > 0) {
    blocks.push(['[options]', ...changed.map((name) => `${name} = ${plan.options[name]}`)]);
  }
  for (const decision of plan.decisions) {
    const members = Object.entries(writeDecision(decision));
    const lines = members.map(([name, value]) => `${name} = ${tomlValue(value)}`);
    blocks.push(['[[decisions]]', ...lines]);
  }
  if (golden !== undefined) blocks.push(goldenLines(golden));
  return `${blocks.map((block) => block.join('\n')).join('\n\n')}\n`;
}

/** Replaces the `[golden]` table in a file's text, preserving the rest, including comments. */
export function writeGolden(text: string, golden: Golden): string {
  const block = goldenLines(golden).join('\n');
  const at = text.search(/^\[golden\]$/m);
  if (at < 0) return `${text.trimEnd()}\n\n${block}\n`;
  const rest = text.slice(at);
  const literalEnd = /'''\n[\s\S]*?'''\n?/.exec(rest);
  const from = literalEnd === null ? 1 : literalEnd.index + literalEnd[0].length;
  const next = rest.slice(from).search(/^\[/m);
  const after = next < 0 ? '' : `\n${rest.slice(from + next)}`;
  return `${text.slice(0, at)}${block}\n${after}`;
}

/** Sets the seed in a file's text, preserving the rest. */
export function writeSeed(text: string, seed: number): string {
  const line = /^[ \t]*seed\s*=\s*\w+/m;
  return line.test(text) ? text.replace(line, `seed = ${seed}`) : `seed = ${seed}\n${text}`;
}

/** Makes the text of a failing scenario expect a pass, and appends the undo. */
export function writeUndo(text: string, undo: Undo): string {
  const passing = text.replace(/^[ \t]*violates\s*=.*/m, expectationText({ kind: 'pass' }));
  const tables = undoBlocks(undo).map((block) => block.join('\n'));
  return `${[passing.trimEnd(), ...tables].join('\n\n')}\n`;
}

type Fail = (path: string, message: string) => never;

function parseToml(text: string, file: string): { readonly [name: string]: unknown } {
  try {
    return parse(text);
  } catch (error) {
    if (!(error instanceof TomlError)) throw error;
    const [reason = 'invalid TOML'] = error.message.split('\n');
    throw new ScenarioError(`${file}:${error.line}:${error.column}: ${reason}\n${error.codeblock}`);
  }
}

function readOptions(value: unknown, fail: Fail): Options {
  if (!isJsonObject(value)) return fail('options', 'must be a table');
  for (const [name, entry] of Object.entries(value)) {
    const refusal = refuseOptions({ [name]: entry } as Partial<Options>);
    if (refusal !== undefined) fail(`options.${name}`, `is invalid: ${refusal}`);
  }
  return quiet(value as Partial<Options>);
}

function checkMessage(decision: MessageDecision, options: Options, fail: Fail): void {
  const { from, fate, delayUs, lie } = decision;
  if (delayUs > 0 && fate !== 'reordered' && fate !== 'replayed')
    fail('delay', 'needs fate = "reordered" or "replayed"');
  if (fate !== 'altered') {
    if (lie !== 'none') fail('lie', 'needs fate = "altered"');
    return;
  }
  if (lie === 'none') fail('lie', 'is missing; fate = "altered" needs it');
  if (!isByzantine(from, options)) {
    fail('from', 'must be one of the last options.liars nodes; nodes 0 and 1 are always honest');
  }
}

function refuseLate({ atUs }: Decision, { safetySecs }: Options, fail: Fail): never {
  const minSecs = Math.floor(atUs / SECOND) + 1;
  return fail(
    'at',
    `is ${durationText(atUs)}, but decisions end at safetySecs = ${safetySecs}; ` +
      `raise options.safetySecs to at least ${minSecs}, or use an earlier time`,
  );
}

function readExpectation(top: { readonly [name: string]: unknown }, fail: Fail): Expectation {
  const { expect, violates } = top;
  if (expect !== undefined && violates !== undefined) {
    return fail('violates', 'conflicts with expect; set only one of them');
  }
  if (expect === 'pass') return { kind: 'pass' };
  if (expect !== undefined)
    return fail('expect', 'must be "pass"; to expect a failure, set violates instead');
  if (violates === undefined) return fail('expect', 'is missing; write expect = "pass"');
  return { kind: 'violates', invariant: textOf(violates, 'violates', fail) };
}

function readGolden(value: unknown, fail: Fail): Golden | undefined {
  if (value === undefined) return undefined;
  if (!isJsonObject(value)) return fail('golden', 'must be a table');
  refuseUnknown(value, GOLDEN, 'golden.', fail);
  const { hash, kinds, lines } = value;
  if ((kinds === undefined) !== (lines === undefined)) {
    return fail(
      'golden.kinds',
      'and golden.lines must be set together; write lines = "" and run with --rewrite',
    );
  }
  const known = listOf(kinds ?? [], 'golden.kinds', fail).map((kind) => {
    const name = textOf(kind, 'golden.kinds', fail);
    if (Object.hasOwn(KINDS, name)) return name;
    return fail(
      'golden.kinds',
      `has the unknown kind ${name}; expected one of: ${Object.keys(KINDS).join(', ')}`,
    );
  });
  return {
    ...(hash !== undefined && { hash: textOf(hash, 'golden.hash', fail) }),
    ...(kinds !== undefined && {
      lines: { kinds: known, text: textOf(lines, 'golden.lines', fail) },
    }),
  };
}

function readUndo(value: unknown, fail: Fail): Undo {
  if (!isJsonObject(value)) return fail('undo', 'must be a table');
  refuseUnknown(value, UNDO, 'undo.', fail);
  const edits = listOf(value['edits'] ?? [], 'undo.edits', fail).map((edit, index) => {
    return readEdit(edit, `undo.edits[${index}]`, fail);
  });
  if (edits.length === 0) fail('undo.edits', 'is missing; add an [[undo.edits]] table');
  return { violates: textOf(value['violates'], 'undo.violates', fail), edits };
}

function readEdit(value: unknown, path: string, fail: Fail): Edit {
  if (!isJsonObject(value)) return fail(path, 'must be a table');
  refuseUnknown(value, EDIT, `${path}.`, fail);
  const member = (name: keyof Edit): string => textOf(value[name], `${path}.${name}`, fail);
  const file = member('file');
  if (!CORE_SOURCE.test(file)) fail(`${path}.file`, 'must be a .ts file under core/');
  return { file, fixed: member('fixed'), broken: member('broken') };
}

function refuseUnknown(
  table: { readonly [name: string]: unknown },
  known: readonly string[],
  prefix: string,
  fail: Fail,
): void {
  const unknown = Object.keys(table).find((name) => !known.includes(name));
  if (unknown === undefined) return;
  const close = suggestion(unknown, known);
  fail(prefix + unknown, `is unknown; expected one of: ${known.join(', ')}${close}`);
}

function listOf(value: unknown, path: string, fail: Fail): readonly unknown[] {
  return Array.isArray(value) ? value : fail(path, 'must be a list');
}

function textOf(value: unknown, path: string, fail: Fail): string {
  return typeof value === 'string' ? value : fail(path, 'must be a string');
}

/** The 1-based line of a key such as `decisions[2].node`, or else of its table's header. */
function lineOfKey(text: string, path: string): number {
  const lines = text.split('\n');
  const [, table = '', index, name] =
    /^([\w.]+(?=\[)|\w+)(?:\[(\d+)\])?(?:\.(\w+))?/.exec(path) ?? [];
  const isHeader = (line: string): boolean =>
    line.trim() === (index ? `[[${table}]]` : `[${table}]`);
  const headers = lines.flatMap((line, at) => (isHeader(line) ? [at] : []));
  const header = headers[Number(index ?? 0)];
  const [from, key] = header === undefined ? [0, name ?? table] : [header, name];
  const found = lines.findIndex(
    (line, at) => at >= from && line.match(/^\s*(\w+)\s*=/)?.[1] === key,
  );
  return (found >= 0 ? found : from) + 1;
}

function expectationText(expectation: Expectation): string {
  switch (expectation.kind) {
    case 'pass':
      return 'expect = "pass"';
    case 'violates':
      return `violates = ${tomlText(expectation.invariant)}`;
    default:
      return unreachable(expectation);
  }
}

function undoBlocks({ violates, edits }: Undo): string[][] {
  const tables = edits.map((edit) => {
    return ['[[undo.edits]]', ...EDIT.map((name) => `${name} = ${tomlText(edit[name])}`)];
  });
  return [['[undo]', `violates = ${tomlText(violates)}`], ...tables];
}

function goldenLines({ hash, lines }: Golden): string[] {
  const block = ['[golden]'];
  if (hash !== undefined) block.push(`hash = ${tomlText(hash)}`);
  if (lines === undefined) return block;
  block.push(`kinds = ${tomlValue(lines.kinds)}`);
  // A literal string keeps the columns aligned. Fall back to escaping if it cannot hold the text.
  const isPlain = !lines.text.includes("'''") && !/[^\P{Cc}\n]/u.test(lines.text);
  block.push(`lines = ${isPlain ? `'''\n${lines.text}'''` : tomlText(lines.text)}`);
  return block;
}

function tomlValue(value: TomlValue): string {
  if (typeof value === 'string') return tomlText(value);
  if (typeof value !== 'object') return String(value);
  if (Array.isArray(value)) return `[${value.map(tomlValue).join(', ')}]`;
  const members = Object.entries(value).map(([name, entry]) => {
    const key = /^[\w-]+$/.test(name) ? name : tomlText(name);
    return `${key} = ${tomlValue(entry as TomlValue)}`;
  });
  return members.length === 0 ? '{}' : `{ ${members.join(', ')} }`;
}

/** A TOML basic string: JSON's escapes, plus one for DEL. */
function tomlText(text: string): string {
  return JSON.stringify(text).replaceAll('\x7f', '\\u007f');
}
