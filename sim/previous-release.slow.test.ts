// Checks that the previous release, built from the git history, accepts and merges the records of
// this build. A cluster can upgrade node by node only if it does.

import { pathToFileURL } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { joinFields } from '../core/crdt/merge.ts';
import { type Draft, type Fields, keyText } from '../core/crdt/record.ts';
import type { Schema } from '../core/crdt/schema.ts';
import { RESERVED } from '../core/features/acme/records/kinds.ts';
import { isJsonObject, type Json } from '../core/lib/json.ts';
import { SCHEMA } from '../core/modules.ts';
import { tempDir } from '../io/testing/temp-dir.ts';
import { installRelease } from '../tools/rig/release-build.ts';
import { RELEASES } from '../tools/rig/releases.ts';
import { type Checker, on } from './check/checker.ts';
import { storedBy } from './check/writes.ts';
import { AKAMU } from './features.ts';
import { SECOND } from './lib/clock.ts';
import { quiet } from './options/table.ts';
import type { Decision } from './plan/plan.ts';
import { run } from './run.ts';
import { crash } from './timing/script.ts';
import { defaultPlan } from './workloads.ts';

/** Two nodes that use every feature. */
const BUSY = quiet({
  nodes: 2,
  clients: 8,
  safetySecs: 75,
  sticky: 0,
  rules: 1,
  grants: 1,
  followUps: 1,
  journal: 1,
  logSecs: 10,
  retentionHours: 36,
  flowsPerHour: 600,
  operatorsPerHour: 1800,
  jobsPerHour: 600,
  manualPerHour: 300,
  caChangesPerHour: 600,
  secretsPerHour: 120,
  importsPerHour: 600,
  ssoPerHour: 600,
});
/** Only these write the kinds `key` and `lost-period`. */
const RARE: readonly Decision[] = [
  { kind: 'client', atUs: SECOND, client: 1, operation: 'key-change', with: {} },
  { ...crash(60, 1), host: 'standby' },
];
/** Values of each type, for a member that may expect another type or a smaller range. */
const ODD_VALUES: readonly Json[] = [null, true, -1, 0.5, '', 'a b', 'a'.repeat(5000), [1], {}];

/** The versions of each record that a run stores. */
function sampleRecords(): readonly (readonly Draft[])[] {
  const records = new Map<string, Map<string, Draft>>();
  const sampler = (): Checker => ({
    name: 'sampler',
    ...on({
      step: (step) => {
        for (const record of storedBy(step)) {
          const versions = records.getOrInsert(keyText(record), new Map());
          versions.set(JSON.stringify(record.fields), record);
        }
      },
    }),
  });
  const plan = defaultPlan(1, BUSY);
  const decisions = [...plan.decisions, ...RARE].toSorted((a, b) => a.atUs - b.atUs);
  run({ ...plan, decisions }, { ...AKAMU, checkers: [sampler] });
  return [...records.values()].map((versions) => [...versions.values()]);
}

/** Each way to add, remove or replace one member of a nested object. */
function* variants(json: Json, path: string): Generator<readonly [change: string, json: Json]> {
  if (!isJsonObject(json)) return;
  yield [`${path} with another member`, { ...json, another: 1 }];
  for (const name of Object.keys(json)) {
    const { [name]: value, ...others } = json;
    yield [`${path} without ${name}`, others];
    for (const odd of ODD_VALUES)
      yield [`${path}.${name} = ${JSON.stringify(odd).slice(0, 10)}`, { ...json, [name]: odd }];
    for (const [change, inner] of variants(value!, `${path}.${name}`))
      yield [change, { ...json, [name]: inner }];
  }
}

function errorOf(schema: Schema, { kind, id, fields }: Draft): string | undefined {
  return schema.malformed(kind, id, fields) ?? schema.invalid({ kind, id, fields });
}

const entryPoint = pathToFileURL(installRelease(RELEASES.at(-1)!, tempDir()));
const load = (file: string) => import(new URL(`../core/${file}`, entryPoint).href);
const previous: Schema = (await load('modules.js')).SCHEMA;
const previousJoin: typeof joinFields = (await load('crdt/merge.js')).joinFields;
const samples = sampleRecords();

test('the run writes every kind of record that is not reserved', () => {
  const written = new Set(samples.flat().map(({ kind }) => kind));
  const missing = SCHEMA.kinds.map(({ name }) => name).filter((name) => !written.has(name));
  assert.equal(
    missing,
    RESERVED.map(({ name }) => name),
  );
});

test('the previous release accepts every record, and deletes it at the same time', () => {
  for (const record of samples.flat()) {
    const key = keyText(record);
    assert.is(errorOf(previous, record), undefined, `${key} must be accepted`);
    assert.is(previous.isDeletable(record.kind), SCHEMA.isDeletable(record.kind), key);
    for (const rule of ['expiresMsOf', 'prunableMsOf'] as const)
      assert.is(previous[rule](record), SCHEMA[rule](record), `${rule} must agree on ${key}`);
  }
});

test('it merges any two versions of a record as this build does', () => {
  for (const versions of samples) {
    for (const { kind, fields: ours } of versions) {
      for (const { fields: theirs } of versions) {
        const joined = joinFields(SCHEMA, kind, ours, theirs);
        assert.equal(previousJoin(previous, kind, ours, theirs), joined);
      }
    }
  }
});

test('it accepts every status that is not retired, and ranks them alike', () => {
  for (const { name: kind, fields } of SCHEMA.kinds) {
    for (const [name, { values = [], retired = [], lattice }] of Object.entries(fields)) {
      const theirs = previous.latticeOf(kind, name);
      const written = values.filter((value) => !retired.includes(value));
      for (const a of written) {
        assert.ok(theirs.validate(a), `${kind}.${name} = ${a} must be accepted`);
        for (const b of written)
          assert.is(theirs.join(a, b), lattice.join(a, b), `${kind}.${name}: ${a} and ${b}`);
      }
    }
  }
});

test('it accepts every altered record that this build accepts', () => {
  const tried = new Set<string>();
  const rejected: string[] = [];
  for (const record of samples.flat()) {
    for (const [change, fields] of variants(record.fields, record.kind)) {
      if (tried.has(change)) continue;
      tried.add(change);
      const altered = { ...record, fields: fields as Fields };
      if (errorOf(previous, altered) && !errorOf(SCHEMA, altered)) rejected.push(change);
    }
  }
  assert.equal(rejected, []);
});

test.run();
