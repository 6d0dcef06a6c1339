// Every mutant violates its invariant within its seed budget. `--mutants` tries five
// seed ranges; this test tries only the first, and skips the unmutated build.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MUTANTS } from './all.ts';
import { prove } from './prove.ts';

const UNSYNCED = MUTANTS.find(({ name }) => name === 'responds before its commit is durable')!;

test('a build without a bug is not caught', () => {
  assert.is(prove({ ...UNSYNCED, patches: [] }, 1, 1).seeds, undefined);
});

test('a violation of another rule does not count', () => {
  const hangs = MUTANTS.find(({ name }) => name === 'never responds to finalize')!;
  assert.is(prove({ ...hangs, violates: UNSYNCED.violates }, 1, 1).seeds, undefined);
  assert.is(prove({ ...hangs, unsettles: 'pruning' }, 1, 1).seeds, undefined);
});

for (const mutant of MUTANTS) {
  test(mutant.name, () => {
    const { seeds } = prove(mutant, 1, mutant.seeds, { isBrief: true });
    assert.ok(seeds, `must violate "${mutant.violates}" within ${mutant.seeds} seeds`);
  });
}

test.run();
