// The import graph of the shipped code: no cycles between files or folders, and generic code that
// imports no feature. Type-only imports, re-exports and dynamic imports all count.

import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SHIPPED } from './testing/sources.ts';

type Graph = ReadonlyMap<string, readonly string[]>;

/** The generic core, the ports, the server's frames and the simulator's engine. */
const GENERIC = [
  /^core\/(?!features\/)[^/]+\//,
  /^io\//,
  /^server\/(?!features\/)[^/]+\//,
  /^sim\/(?:lib|world|trace|check|invariant)\//,
];

const IMPORTS: Graph = new Map(SHIPPED.map(({ path, text }) => [path, importsOf(path, text)]));

test('no files import each other in a cycle', () => {
  assert.equal(cyclesIn(IMPORTS), []);
});

test('no folders import each other in a cycle, and each feature counts as one folder', () => {
  assert.equal(cyclesIn(groupBy(IMPORTS, folderOf)), []);
});

test('features build on each other in the same direction in core, server and sim', () => {
  assert.equal(cyclesIn(groupBy(IMPORTS, featureOf)), []);
});

test('generic code imports no feature', () => {
  const generic = [...IMPORTS.keys()].filter((path) => GENERIC.some((folder) => folder.test(path)));
  assert.ok(generic.length > 200, `${generic.length} files`);
  assert.equal(featureImportsFrom(generic), []);
});

test('the key-value example imports no other feature', () => {
  const kv = [...IMPORTS.keys()].filter((path) => featureOf(path) === 'kv');
  assert.ok(kv.length > 1, `${kv.length} files`);
  assert.equal(featureImportsFrom(kv), []);
});

test('only the lists of features import notifications, so it can be deleted', () => {
  const importers = [...IMPORTS].filter(([path, targets]) => {
    const isInside = (file: string): boolean => featureOf(file) === 'notifications';
    return !isInside(path) && targets.some(isInside);
  });
  assert.equal(
    importers.map(([path]) => path),
    ['core/modules.ts', 'sim/features.ts', 'server/features.ts'],
  );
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

function featureOf(path: string): string | undefined {
  return /^\w+\/features\/([^/]+)\//.exec(path)?.[1];
}

/** The feature's folder, or else the second-level folder. A file above those stands for itself. */
function folderOf(path: string): string {
  return path.split('/', featureOf(path) === undefined ? 2 : 3).join('/');
}

/** The graph between groups of files. Files without a group are left out. */
function groupBy(graph: Graph, groupOf: (path: string) => string | undefined): Graph {
  const groups = new Map<string, string[]>();
  for (const [path, targets] of graph) {
    const group = groupOf(path);
    if (group === undefined) continue;
    const others = targets.flatMap((to) => groupOf(to) ?? []).filter((to) => to !== group);
    groups.set(group, [...new Set([...(groups.get(group) ?? []), ...others])]);
  }
  return groups;
}

/** The imports through which these files reach a feature other than their own, even indirectly. */
function featureImportsFrom(files: readonly string[]): string[] {
  const found: string[] = [];
  const reached = new Set(files);
  for (const path of reached) {
    for (const to of IMPORTS.get(path) ?? []) {
      if (featureOf(to) === undefined || reached.has(to)) reached.add(to);
      else found.push(`${path} imports ${to}`);
    }
  }
  return found;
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
