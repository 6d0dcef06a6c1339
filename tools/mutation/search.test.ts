import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Catches, type Check, search } from './search.ts';

/** Harmless; fails the run; ends it early without a failure; fails only after another such mutant. */
type Kind = 'harmless' | 'fatal' | 'hiding' | 'paired';

/** Reaches the sites in order. */
async function catchesOf(kinds: readonly Kind[]): Promise<{ caught: number[]; runs: number }> {
  let runs = 0;
  const check: Check = {
    name: 'seed 1',
    reached: new Set(kinds.keys()),
    async run(mutants) {
      runs++;
      const reached = new Set<number>();
      const end = (failure?: string) => ({ failure, reached });
      let pairs = 0;
      for (const [site, kind] of kinds.entries()) {
        reached.add(site);
        if (!mutants.includes(site)) continue;
        if (kind === 'fatal' || (kind === 'paired' && ++pairs === 2)) return end('failed');
        if (kind === 'hiding') return end();
      }
      return end();
    },
  };
  const catches: Catches = new Map();
  await search(check, [...kinds.keys(), kinds.length], catches);
  return { caught: [...catches.keys()].sort((a, b) => a - b), runs };
}

test('exactly the mutants that fail a run on their own are caught', async () => {
  const kind = fc.constantFrom<Kind>('harmless', 'fatal', 'hiding', 'paired');
  const property = fc.property(fc.array(kind, { maxLength: 30 }), async (kinds) => {
    const fatal = [...kinds.keys()].filter((site) => kinds[site] === 'fatal');
    assert.equal((await catchesOf(kinds)).caught, fatal);
  });
  await fc.assert(property, { seed: 1, numRuns: 300 });
});

test('survivors share one run, and a mutant that the seed does not reach needs none', async () => {
  assert.equal(await catchesOf(Array(50).fill('harmless')), { caught: [], runs: 1 });
  assert.equal(await catchesOf([]), { caught: [], runs: 0 });
});

test.run();
