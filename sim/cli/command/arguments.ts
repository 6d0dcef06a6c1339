// Parses the simulator's command line: its flags, and each option of plan/options.ts in kebab-case.
// Unknown or invalid arguments are errors.

import type { Explanation } from '../../../core/lib/explanation.ts';
import { nearest } from '../../../core/lib/suggest.ts';
import type { Option } from '../../../server/cli/command.ts';
import { OPTION_NAMES, optionSpec, refuseOptions } from '../../options/table.ts';
import { type WorkloadChoice, workloadError } from '../../options/workload.ts';
import { flagOf, type OptionName, type Options } from '../../plan/options.ts';

/** Flags that take a value, with its placeholder. */
const VALUED = {
  seed: 'NUMBER',
  seeds: 'NUMBER',
  from: 'NUMBER',
  jobs: 'NUMBER',
  minutes: 'NUMBER',
  'max-events': 'NUMBER',
  html: 'FILE',
  play: 'FILE',
  replay: 'FILE',
  keep: 'FILE',
  out: 'FILE',
  'seeds-per': 'NUMBER',
  only: 'NAME',
  capsule: 'FILE',
  workload: 'NAME',
} as const;
/** More threads than this would only waste memory. */
const MAX_JOBS = 256;
/** A seed that picks the CA's workload, so that its replay command needs no `--workload`. */
export const DEFAULT_SEED = 42;
const BARE = [
  'check',
  'trace',
  'verbose',
  'shrink',
  'undo',
  'mutants',
  'exhaustive',
  'hunt',
  'rewrite',
  'plan',
  'quiet',
  'help',
  'help-all',
] as const;

type Valued = keyof typeof VALUED;
type Bare = (typeof BARE)[number];

export interface Arguments {
  readonly values: { readonly [name in Valued]?: string };
  readonly flags: ReadonlySet<Bare>;
  readonly workload: WorkloadChoice;
  /** Options given on the command line. The rest come from the seed. */
  readonly overrides: Partial<Options>;
}

/** All flags, for shell completion. */
export const OPTIONS: readonly Option[] = [
  ...Object.entries(VALUED).map(([name, value]) => ({ name, value, doc: '' })),
  ...BARE.map((name) => ({ name, doc: '' })),
  ...OPTION_NAMES.map((name) => {
    return { name: flagOf(name).slice(2), value: 'NUMBER', doc: optionSpec(name).about };
  }),
];

/** Returns the parsed arguments or the error. */
export function readArguments(argv: readonly string[]): Arguments | Explanation {
  const values: { [name in Valued]?: string } = {};
  const flags = new Set<Bare>();
  const overrides: { [name in OptionName]?: number } = {};
  for (let at = 0; at < argv.length; at++) {
    const [name, inline] = splitFlag(argv[at] === '-h' ? '--help' : argv[at]!);
    if (name === undefined) return { problem: `unexpected argument: ${argv[at]}` };
    const option = OPTION_NAMES.find((candidate) => flagOf(candidate) === `--${name}`);
    if ((BARE as readonly string[]).includes(name) && inline === undefined) {
      flags.add(name as Bare);
      continue;
    }
    const next = argv[at + 1];
    const isSwitch = option !== undefined && optionSpec(option).max === 1;
    const isBareSwitch = isSwitch && inline === undefined && (next ?? '--').startsWith('--');
    const value = inline ?? (isBareSwitch ? '1' : next);
    if (inline === undefined && !isBareSwitch) at++;
    if (option === undefined && !Object.hasOwn(VALUED, name)) return flagError(name);
    if (value === undefined) return { problem: `--${name} needs a value` };
    if (option === undefined) values[name as Valued] = value;
    else if (value.trim() !== '' && !Number.isNaN(Number(value))) overrides[option] = Number(value);
    else
      return { problem: `--${name} must be a number, not "${value}". ${optionSpec(option).about}` };
  }
  const workload = (values.workload ?? 'any') as WorkloadChoice;
  const error =
    values.workload === undefined ? undefined : workloadError(workload, overrides, flagOf);
  if (error !== undefined) return { problem: `--workload ${error}` };
  const problem = refuseOptions(overrides, flagOf) ?? refuseNumbers(values);
  return problem === undefined ? { values, flags, overrides, workload } : { problem };
}

/** The flags that select this workload and these options again. */
export function flagsText({ workload, overrides }: Arguments): string {
  return `${workload === 'any' ? '' : ` --workload ${workload}`}${overridesText(overrides)}`;
}

/** The seed of a single run. */
export function seedOf({ seed }: Arguments['values']): number {
  return Number(seed ?? DEFAULT_SEED);
}

/** The number of threads; 1 by default. */
export function threadCount({ jobs }: Arguments['values']): number {
  return Number(jobs ?? 1);
}

/** Formats overrides as command-line flags. */
export function overridesText(overrides: Partial<Options>): string {
  return Object.entries(overrides)
    .map(([name, value]) => ` ${flagOf(name)} ${value}`)
    .join('');
}

function refuseNumbers(values: { readonly [name in Valued]?: string }): string | undefined {
  for (const name of ['seed', 'seeds', 'from', 'jobs', 'max-events', 'seeds-per'] as const) {
    const text = values[name];
    if (text === undefined) continue;
    const isGood = /^\d+$/.test(text) && Number.isSafeInteger(Number(text));
    if (!isGood) return `--${name} must be a whole number, not ${text}`;
  }
  if (Number(values.seeds) === 0) return '--seeds must be at least 1';
  const jobs = threadCount(values);
  if (jobs < 1 || jobs > MAX_JOBS) return `--jobs must be from 1 to ${MAX_JOBS}, not ${jobs}`;
  return undefined;
}

function flagError(name: string): Explanation {
  const flags = OPTIONS.map((option) => `--${option.name}`);
  if (flags.includes(`--${name}`)) return { problem: `--${name} takes no value` };
  const close = nearest(`--${name}`, flags);
  return {
    problem: `unknown option --${name}`,
    fix: close ? `did you mean ${close}?` : '--help-all lists every option',
  };
}

function splitFlag(text: string): readonly [name: string | undefined, inline?: string] {
  const match = /^--([a-z][a-z-]*)(?:=(.*))?$/.exec(text);
  if (match === null) return [undefined];
  return match[2] === undefined ? [match[1]] : [match[1], match[2]];
}
