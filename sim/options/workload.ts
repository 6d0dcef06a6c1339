// The options that each workload cannot use. sim/workloads.ts has their modules, planners, actors
// and checkers.

import type { OptionName, Options } from '../plan/options.ts';
import type { WorkloadName } from '../plan/plan.ts';

/** These options stay 0, because they need commands or records of Akamu's own modules. */
const UNSUPPORTED = {
  acme: [],
  kv: [
    'operatorsPerHour',
    'bindings',
    'grants',
    'rules',
    'serverFailPpm',
    'signerFailPpm',
    'removals',
    'journal',
    'hostChanges',
    'rotationsPerHour',
    'secretsPerHour',
    'liars',
    'logSecs',
    'archive',
    'retentionHours',
    'jobsPerHour',
    'manualPerHour',
    'ssoPerHour',
    'invalidPerHour',
    'edgeCases',
    'followUps',
    'resumesPerHour',
    'racesPerHour',
    'caaLookupMs',
    'dnsTtlSecs',
    'everyMistake',
    'lookupsPerHour',
    'importsPerHour',
    'rekeySecs',
    'caChangesPerHour',
    'availableFromSecs',
    'permanentFault',
    'clockCheck',
    'listenOnlyWhenReady',
  ],
} as const satisfies { readonly [W in WorkloadName]: readonly OptionName[] };

export type WorkloadChoice = WorkloadName | 'any';

/** Overrides that turn off the options that a workload cannot use. */
export function disabledOptions(workload: WorkloadName): Partial<Options> {
  return Object.fromEntries(UNSUPPORTED[workload].map((name) => [name, 0]));
}

/** Why this workload cannot run with these options; undefined if it can. `spell` formats a name. */
export function workloadError(
  workload: unknown,
  options: Partial<Options>,
  spell: (name: string) => string = String,
): string | undefined {
  if (typeof workload !== 'string' || !Object.hasOwn(UNSUPPORTED, workload)) {
    return `must be one of ${Object.keys(UNSUPPORTED).join(', ')}`;
  }
  const used = UNSUPPORTED[workload as WorkloadName].find((name) => (options[name] ?? 0) !== 0);
  return used && `${workload} does not support the option ${spell(used)}`;
}
