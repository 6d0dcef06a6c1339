// The import graph of the shipped code: no cycles, and a core whose generic layers import no
// feature. Type-only imports, re-exports and dynamic imports all count.

import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SHIPPED } from './testing/sources.ts';

type Graph = ReadonlyMap<string, readonly string[]>;

const GENERIC = ['core/lib/', 'core/crdt/', 'core/lease/', 'core/gossip/', 'core/runtime/'];
/** The key-value store, which is built from the generic layers alone. */
const KV = 'core/features/kv/';

const IMPORTS: Graph = new Map(SHIPPED.map(({ path, text }) => [path, importsOf(path, text)]));

test('no files import each other in a cycle', () => {
  assert.equal(cyclesIn(IMPORTS), []);
});

test('the generic layers of the core, and the store built on them, import no feature', () => {
  // Checking direct imports is enough: any path out of these folders has a first step out.
  const found = [...IMPORTS].flatMap(([path, targets]) => {
    const allowed = path.startsWith(KV) ? [...GENERIC, KV] : GENERIC;
    const isAllowed = (file: string): boolean => allowed.some((folder) => file.startsWith(folder));
    if (!isAllowed(path)) return [];
    return targets.filter((to) => !isAllowed(to)).map((to) => `${path} imports ${to}`);
  });
  assert.equal(found, []);
});

test('every form of import is found, and a cycle is named in full', () => {
  const text = `import type { B } from './b.ts';\nimport './c.ts';\nexport * from '../d.ts';
    const e = await import('./e.ts');\nimport { test } from 'uvu';`;
  assert.equal(importsOf('x/a.ts', text), ['x/b.ts', 'x/c.ts', 'd.ts', 'x/e.ts']);
  const graph = new Map(Object.entries({ a: ['b', 'd'], b: ['c', 'd'], c: ['b'], d: [] }));
  assert.equal(cyclesIn(graph), ['b → c → b']);
  assert.ok(IMPORTS.get('server/main.ts')?.includes('server/serve.ts'));
});

function importsOf(path: string, text: string): string[] {
  const matches = text.matchAll(/\b(?:from|import)[\s(]+'(\.[^']+)'/g);
  return [...new Set([...matches].map((match) => join(dirname(path), match[1]!)))];
}

/** One cycle for each back edge of a depth-first search. */
function cyclesIn(graph: Graph): string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, trail: readonly string[]): void => {
    if (trail.includes(file)) cycles.push([...trail.slice(trail.indexOf(file)), file].join(' → '));
    if (visited.has(file)) return;
    visited.add(file);
    for (const next of graph.get(file) ?? []) visit(next, [...trail, file]);
  };
  for (const file of graph.keys()) visit(file, []);
  return cycles;
}

test.run();
