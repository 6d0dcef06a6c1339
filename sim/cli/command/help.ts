// `--help` and `--help-all`. Invariant: the short help fits two screens of 24 lines.

import { columns, definitions } from '../../../server/cli/layout.ts';
import { LIMIT_NAMES, LIMIT_OPTIONS } from '../../options/limits.ts';
import { OPTION_NAMES, optionSpec } from '../../options/table.ts';
import { flagOf, type OptionName } from '../../plan/options.ts';
import { DEFAULT_SEED } from './arguments.ts';

const COMMON_FLAGS = [
  [
    '--seed 42 --nodes 5',
    `Run one simulation. The same seed and options always give the same run. Default seed: ${DEFAULT_SEED}.`,
  ],
  ['--seeds 200 [--from 1]', 'Run 200 consecutive seeds.'],
  ['--hunt [--minutes 10]', 'Search fresh seeds on all cores.'],
  ['--jobs 4', 'Use 4 cores. Default: 1, except in a hunt.'],
  ['--workload kv', 'Simulate only a key-value store (kv), or only the CA (acme).'],
  ['--check', 'Run each seed twice and compare the runs.'],
  ['--trace', 'Print one line per event.'],
  ['--verbose', 'Print every option, count, probe and violation.'],
  ['--plan', "Only print the seed's faults and client actions."],
  ['--max-events 5000', 'Stop after 5000 events.'],
  ['--html FILE', 'Save the run as a space-time diagram.'],
  ['--play FILE.html', 'Write a page that runs an interactive cluster.'],
  ['--shrink [--out FILE]', 'Reduce a failing run to a small scenario file.'],
  ['--replay FILE', 'Run a scenario file.'],
  ['--replay FILE --undo', 'Show a kept bug again, with its fix undone.'],
  ['--help-all', 'List every mode, fault and internal limit.'],
] as const;

const OTHER_FLAGS = [
  [
    '--keep FILE [--seed 7]',
    'Turn a seed or scenario that failed before your uncommitted fix into a kept bug. If FILE ' +
      'is one already, find a new run for it.',
  ],
  [
    '--hunt [--out DIR]',
    'Save shrunk failures in DIR. Default: hunt-failures. A hunt favours seeds that reach rare ' +
      'probes, and also takes --seeds, --from and --max-events.',
  ],
  ['--capsule FILE', "Replay a real server's recording (see [debug] record_dir)."],
  ['--mutants [--seeds-per 20]', 'Inject deliberate bugs (mutants) and check that each is caught.'],
  ['          [--only NAME]', 'Run only the mutants whose name contains NAME.'],
  ['--mutants --shrink', "Report how far each mutant's failing run can be reduced."],
  ['--exhaustive [--only NAME]', 'Visit every state of a few small models.'],
] as const;

const COMMON_OPTIONS: readonly OptionName[] = [
  'nodes',
  'clients',
  'safetySecs',
  'joins',
  'skewMs',
  'partitionsPerHour',
  'crashesPerHour',
  'lossPpm',
  'delayUs',
];

/** `called` is the command that runs the simulator. */
export function helpText(called: string, listsAll: boolean): string {
  const names = listsAll ? OPTION_NAMES.filter((name) => !(name in LIMIT_OPTIONS)) : COMMON_OPTIONS;
  const faults = names.map((name) => {
    const { about, min, max } = optionSpec(name);
    return [`${flagOf(name)} ${min}…${max}`, about] as const;
  });
  return [
    `Usage: ${called} [OPTIONS]`,
    '',
    ...definitions(listsAll ? [...COMMON_FLAGS, ...OTHER_FLAGS] : COMMON_FLAGS),
    '',
    'Workload and fault options, with their ranges. An option that you omit gets its',
    'value from the seed or a default. Set a fault to 0 to turn it off. Options that',
    'end in -ppm are in parts per million, and those in -us are in microseconds.',
    '',
    ...definitions(faults),
    '',
    ...(listsAll ? limitLines() : []),
    'Exit codes: 0 pass, 1 usage error, 2 crash, 3 safety failure,',
    '4 liveness failure, 5 nondeterminism, 130 or 143 interrupted.',
    'With --replay, 0 means that the run ended as the scenario expects.',
  ].join('\n');
}

function limitLines(): readonly string[] {
  const limits = LIMIT_NAMES.map((name) => `${flagOf(name)} ${optionSpec(name).default}`);
  const half = Math.ceil(limits.length / 2);
  const limitRows = limits.slice(0, half).map((left, at) => [left, limits[half + at] ?? '']);
  return [
    'Internal limits, with their defaults. They are explained in core/lib/limits.ts',
    'and core/features/*/limits.ts.',
    '',
    ...columns(limitRows).map((line) => `  ${line}`),
    '',
  ];
}
