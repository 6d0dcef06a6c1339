import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { readScenario, writeSeed, writeUndo } from './scenario.ts';
import { applyEdits, revertingEdits } from './undo.ts';

const file = 'core/a.ts';
const read = (name: string) => (name === file ? 'check();\nsave();\nsend(2);\n' : undefined);

test('an edit must match exactly once in a file that exists', () => {
  const error = (name: string, fixed: string) => {
    return String(applyEdits([{ file: name, fixed, broken: '' }], read));
  };
  assert.match(error('core/b.ts', 'save'), 'core/b.ts does not exist');
  assert.match(error(file, 'load'), 'no match for "load"');
  assert.match(error(file, '();'), 'several matches');
  assert.match(error(file, ''), 'several matches');
});

test('the edits made from a diff restore the old source', () => {
  const diff = `diff --git ${file} ${file}
--- ${file}
+++ ${file}
@@ -1 +1,2 @@
+check();
 save();
@@ -2 +3 @@ save();
-send('$&');
+send(2);`;
  assert.equal(applyEdits(revertingEdits(diff), read), new Map([[file, "save();\nsend('$&');\n"]]));
  assert.equal(revertingEdits(''), []);
});

test('a failing scenario gets an undo and a new seed, and keeps its comments', () => {
  const undo = { violates: 'p', edits: [{ file, fixed: '"a"\n\\b', broken: '' }] };
  for (const seed of ['', 'seed = 1_000\n']) {
    const text = writeSeed(writeUndo(`why = "w" # note\n${seed}violates = "p"\n`, undo), 7);
    const kept = readScenario(text, 'x.toml');
    assert.equal([kept.expectation.kind, kept.plan.seed, kept.undo], ['pass', 7, undo]);
    assert.match(text, '# note');
  }
});

test.run();
