// The import graph of the shipped code: no cycles between files or folders, and generic code that
// imports no feature. Type-only imports, re-exports and dynamic imports all count.

import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { FEATURES } from '../../server/features.ts';
import { SHIPPED, SOURCES } from './testing/sources.ts';

type Graph = ReadonlyMap<string, readonly string[]>;

/** The generic core, the ports, the server's frames and the simulator's engine. */
const GENERIC = [
  /^(?:core|server)\/(?!features\/|serve\/|ca\/)[^/]+\//,
  /^io\//,
  /^sim\/(?:lib|plan|timing|world|trace|check|invariant)\/|^sim\/(?:run|simulation|faults|outage)\.ts/,
];

/** The layer between the generic code and the server's features: keys, chains and signing. */
const CA_LAYER = /^server\/ca\/|^core\/features\/ca\//;

/** A feature may import those before it, in core, server and sim alike. The server lacks `kv`. */
const ORDER = ['kv', ...FEATURES.map(({ name }) => name)];

const IMPORTS: Graph = new Map(SHIPPED.map(({ path, text }) => [path, importsOf(path, text)]));

test('no files import each other in a cycle', () => {
  assert.equal(cyclesIn(IMPORTS), []);
});

test('generic code imports no feature, and a feature only earlier ones', () => {
  assert.equal([...IMPORTS.keys()].filter(importsUpward), []);
});

test("server/ca imports only generic code and the CA's part of the core", () => {
  const targets = [...IMPORTS].flatMap(([path, to]) => (path.startsWith('server/ca/') ? to : []));
  assert.ok(targets.length > 0);
  assert.equal(
    targets.filter((path) => !isGeneric(path) && !CA_LAYER.test(path)),
    [],
  );
});

test('no folders import each other in a cycle', () => {
  assert.equal(cyclesIn(betweenFolders(IMPORTS)), []);
});

test('the key-value workload reaches no other feature', () => {
  const reached = new Set([...IMPORTS.keys()].filter((path) => featureOf(path) === 'kv'));
  for (const path of reached) for (const target of IMPORTS.get(path)!) reached.add(target);
  assert.ok(reached.has('sim/simulation.ts'));
  assert.equal(
    [...reached].filter((path) => !isGeneric(path) && featureOf(path) !== 'kv'),
    [],
  );
});

for (const feature of ['notifications', 'oidc']) {
  test(`only the lists of features import ${feature}, so it can be deleted`, () => {
    const lists = ['core/modules.ts', 'sim/features.ts', 'server/features.ts'];
    const isInside = (file: string): boolean => featureOf(file) === feature;
    const importers = SOURCES.filter(({ path, text }) => {
      return !lists.includes(path) && !isInside(path) && importsOf(path, text).some(isInside);
    });
    assert.equal(
      importers.map(({ path }) => path),
      [],
    );
  });
}

test('every form of import is found, and a cycle is named in full', () => {
  const text = `import type { B } from './b.ts';\nimport './c.ts';\nexport * from '../d.ts';
    const e = await import('./e.ts');\nimport { test } from 'uvu';`;
  assert.equal(importsOf('x/a.ts', text), ['x/b.ts', 'x/c.ts', 'd.ts', 'x/e.ts']);
  const graph = new Map(Object.entries({ a: ['b', 'd'], b: ['c', 'd'], c: ['b'], d: [] }));
  assert.equal(cyclesIn(graph), ['b → c → b']);
  assert.ok(IMPORTS.get('server/program.ts')?.includes('server/serve/serve.ts'));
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

function betweenFolders(files: Graph): Graph {
  const folders = new Map<string, string[]>();
  for (const [path, targets] of files) {
    const folder = folderOf(path);
    const others = targets.map(folderOf).filter((to) => to !== folder);
    folders.set(folder, [...new Set([...(folders.get(folder) ?? []), ...others])]);
  }
  return folders;
}

function importsUpward(path: string): boolean {
  const targets = IMPORTS.get(path)!;
  if (isGeneric(path)) return !targets.every(isGeneric);
  const rank = rankOf(path);
  return rank !== -1 && targets.some((to) => rankOf(to) > rank);
}

function isGeneric(path: string): boolean {
  return GENERIC.some((folder) => folder.test(path));
}

/** The position of a file's feature in ORDER, or -1 if it belongs to none. */
function rankOf(path: string): number {
  const feature = featureOf(path);
  if (feature === undefined) return -1;
  assert.ok(ORDER.includes(feature), `add ${feature} to server/features.ts`);
  return ORDER.indexOf(feature);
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
