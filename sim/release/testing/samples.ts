// Records and messages of the current code, taken from one simulated run.

import type { StoredRecord } from '../../../core/crdt/record.ts';
import { isJsonObject, type Json } from '../../../core/lib/json.ts';
import type { Checker } from '../../check/checker.ts';
import { quiet } from '../../options/table.ts';
import type { Options } from '../../plan/options.ts';
import { run } from '../../run.ts';
import { defaultPlan, workloadOf } from '../../workloads.ts';
import type { Observation } from '../../world/observation.ts';

const BUSY = { sticky: 0, clients: 8, flowsPerHour: 600, operatorsPerHour: 1800, safetySecs: 75 };

/** Runs a busy cluster of two nodes without faults, and shows `see` all that happens. */
export function watch(options: Partial<Options>, see: (observation: Observation) => void): void {
  const observe = (observation: Observation): undefined => void see(observation);
  const watcher = (): Checker => ({ name: 'watcher', watches: ['step', 'sent'], observe });
  const plan = defaultPlan(1, quiet({ nodes: 2, ...BUSY, ...options }));
  run(plan, { ...workloadOf({}), checkers: [watcher] });
}

/** The versions of each record, in the order in which they were stored. */
export function sampleRecords(): readonly (readonly StoredRecord[])[] {
  const versions = new Map<string, Map<string, StoredRecord>>();
  const operators = {
    jobsPerHour: 600,
    manualPerHour: 300,
    caChangesPerHour: 600,
    secretsPerHour: 120,
    importsPerHour: 600,
    ssoPerHour: 600,
  };
  watch({ rules: 1, grants: 1, logSecs: 10, ...operators }, (observation) => {
    if (observation.kind !== 'step') return;
    for (const effect of observation.effects) {
      for (const record of effect.kind === 'persist' ? effect.records : []) {
        const key = `${record.kind}/${record.id}`;
        versions.getOrInsert(key, new Map()).set(JSON.stringify(record.fields), record);
      }
    }
  });
  return [...versions.values()].map((each) => [...each.values()]);
}

/** Each way to remove one member of a nested object, replace its value, or add a member. */
export function* variants(json: Json, path = ''): Generator<readonly [path: string, json: Json]> {
  if (!isJsonObject(json)) return;
  yield [`${path} with another member`, { ...json, another: 1 }];
  for (const [name, value] of Object.entries(json)) {
    const { [name]: _, ...others } = json;
    yield [`${path} without ${name}`, others];
    for (const wrong of [-1, 'a b', [1]]) {
      yield [`${path}.${name} = ${wrong}`, { ...json, [name]: wrong }];
    }
    for (const [inner, changed] of variants(value!, `${path}.${name}`)) {
      yield [inner, { ...json, [name]: changed }];
    }
  }
}
