import { transformSync } from 'esbuild';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { instrument, type Site, SWITCHES } from './instrument.ts';
import * as switches from './swarm/switches.ts';

/** Instruments the body of a function of `a` and `b`. */
function plant(body: string) {
  const sites: Site[] = [];
  const source = instrument('core/f.ts', `function f(a: number, b: number) {\n${body}\n}`, sites);
  const { code } = transformSync(source, { loader: 'ts' });
  const f = new Function(SWITCHES, `${code}; return f;`)(switches);
  const call = (mutants: number[], a: unknown, b?: unknown) => {
    switches.enable(mutants);
    return f(a, b);
  };
  return { sites: sites.map(({ line, mutation, code }) => `${line} ${mutation} ${code}`), call };
}

test('each mutant changes only its own site, and only while it is enabled', () => {
  const { sites, call } = plant(`const seen: string[] = [];
    if ((a + 0) <= b) seen.push('then');
    else seen.push('else');
    return seen.join();`);
  assert.equal(sites, [
    '3 negate (a + 0) <= b',
    '3 shift (a + 0) <= b',
    "3 drop seen.push('then');",
    "4 drop seen.push('else');",
  ]);
  const results = (a: number) => [[], [0], [1], [2], [3]].map((mutants) => call(mutants, a, 2));
  assert.equal(results(1), ['then', 'else', 'then', '', 'then']);
  assert.equal(results(2), ['then', 'else', 'else', '', 'then']);
  assert.equal(results(3), ['else', 'then', 'else', 'else', '']);
});

test('a comparison keeps its meaning, and its bound is reached only by equal operands', () => {
  const pairs = [
    [1, 2],
    [2, 2],
    [3, 2],
    ['a', 'b'],
    ['b', 'b'],
    [1n, 1],
    [NaN, 1],
    [undefined, 0],
  ];
  for (const [operator, shifted] of Object.entries({
    '<': '<=',
    '<=': '<',
    '>': '>=',
    '>=': '>',
  })) {
    const { call } = plant(`return a ${operator} b;`);
    for (const [a, b] of pairs) {
      const by = (one: string) => new Function('a', 'b', `return a ${one} b`)(a, b);
      assert.is(call([0], a, b), by(shifted));
      assert.is(call([], a, b), by(operator));
      assert.is(switches.reachedSites().has(0), by(operator) !== by(shifted));
    }
  }
});

test("a guard's jump can be dropped, but not an assertion, a declaration or a super call", () => {
  const { sites, call } = plant(`const assert = (_: boolean) => {};
    class A extends Object { constructor() { super(); } }
    assert(a > 0 ? true : false);
    if (a) return 'early';
    return 'late';`);
  assert.equal(sites, ['5 negate a', "5 drop return 'early';"]);
  assert.is(call([1], 1), 'late');
});

test('a loop that a mutant has made endless throws', () => {
  const { sites, call } = plant('while (a) a--;');
  assert.throws(() => call([sites.indexOf('2 drop a--;')], 1), /endless loop/);
});

test.run();
