import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Site } from './instrument.ts';
import { isWithin, sample } from './sample.ts';

const site = (line: number, code: string): Site => {
  return { file: 'core/lease/leases.ts', line, mutation: 'drop', code };
};
const SITES = Array.from({ length: 200 }, (_, index) => site(index + 1, `f(${index});`));

test('the seed picks the sample, which survives a change elsewhere in the file', () => {
  const codes = (sites: Site[], seed: number) =>
    sample(sites, [...sites.keys()], seed, 10).map((index) => sites[index]!.code);
  const moved = [site(1, 'g();'), ...SITES.map(({ line, code }) => site(line + 1, code))];
  assert.is(codes(SITES, 1).length, 10);
  assert.equal(codes(moved, 1), codes(SITES, 1));
  assert.not.equal(codes(SITES, 2), codes(SITES, 1));
});

test('a path is a whole folder, file or line', () => {
  const matches = (path: string) => isWithin(site(12, ''), [path]);
  const inside = ['core', 'core/lease/', 'core/lease/leases.ts', 'core/lease/leases.ts:12'];
  const outside = ['core/lea', 'core/lease/leases.ts:1', 'sim'];
  assert.equal([...inside, ...outside].filter(matches), inside);
});

test.run();
