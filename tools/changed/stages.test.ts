import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { RULES, touchedStages } from './stages.ts';

/** These install something for other stages, or run slow tests, which are selected by file. */
const WITHOUT_RULE = ['apt-update', 'oldest-node', 'slow', 'slow-core', 'slow-sim', 'mutants'];

test('a change selects the stages of its folder, each once', () => {
  assert.equal(touchedStages(['docs/topics/vpn.md', 'docs/guide/backup.md']), [
    'guide',
    'pages',
    'vpn',
  ]);
  assert.ok(touchedStages(['io/store/sql/postgres.ts']).includes('crash-pg'));
  assert.equal(
    touchedStages(['core/crdt/merge.test.ts', 'docs/internals/reference/ca.md', 'LICENSE']),
    [],
  );
});

test('the rules name exactly the stages that are only in the full tier', () => {
  const rows = readFileSync('.ci/run', 'utf8').matchAll(/^full (\S+) /gm);
  const named = new Set([...RULES.flatMap(({ stages }) => stages), ...WITHOUT_RULE]);
  assert.equal([...named].sort(), [...rows].map(([, name]) => name).sort());
});

test('every path of a rule exists', () => {
  for (const path of RULES.flatMap(({ paths }) => paths)) {
    const end = path.lastIndexOf('/') + 1;
    const names = readdirSync(`./${path.slice(0, end)}`);
    assert.ok(
      names.some((name) => name.startsWith(path.slice(end))),
      path,
    );
  }
});

test.run();
