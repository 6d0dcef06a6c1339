import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { runs } from '../testing/property-runs.ts';
import { differingOrigins, withEntries } from './overlay.ts';
import {
  coversAll,
  differences,
  EMPTY_VECTOR,
  entriesAhead,
  joinVectors,
  meetVectors,
  sameVector,
  type VersionVector,
  vectorToJson,
} from './version-vector.ts';

const BASE: VersionVector = new Map(
  Array.from({ length: 100 }, (_, i) => [`n${100 + i}.b`, 3] as const),
);
const ORIGINS = [
  ...[...BASE.keys()].slice(0, 20),
  ...Array.from({ length: 80 }, (_, i) => `z${i}.b`),
];

/** A vector built in steps, and a plain map with the same content. */
interface Twin {
  readonly layered: VersionVector;
  readonly plain: VersionVector;
}

const step = fc.array(fc.tuple(fc.constantFrom(...ORIGINS), fc.nat(6)), { maxLength: 12 });
const twin: fc.Arbitrary<Twin> = fc
  .tuple(fc.constantFrom(BASE, EMPTY_VECTOR), fc.array(step, { maxLength: 12 }))
  .map(([base, steps]) => {
    const layered = steps.reduce((vector, changes) => withEntries(vector, changes), base);
    const plain = new Map(base);
    for (const [origin, seq] of steps.flat()) {
      if (seq === 0) plain.delete(origin);
      else plain.set(origin, seq);
    }
    return { layered, plain };
  });

function entriesOf(vector: VersionVector): readonly (readonly [string, number])[] {
  return [...vector].sort(([a], [b]) => (a < b ? -1 : 1));
}

test('a layered vector behaves like the equivalent map', async () => {
  await fc.assert(
    fc.property(twin, ({ layered, plain }) => {
      assert.is(layered.size, plain.size);
      assert.equal(entriesOf(layered), entriesOf(plain));
      assert.equal(new Set(layered.keys()), new Set(plain.keys()));
      assert.equal([...layered.values()].sort(), [...plain.values()].sort());
      const visited = new Map<string, number>();
      layered.forEach((seq, origin) => {
        visited.set(origin, seq);
      });
      assert.equal(entriesOf(visited), entriesOf(plain));
      for (const origin of ORIGINS) {
        assert.is(layered.get(origin), plain.get(origin));
        assert.is(layered.has(origin), plain.has(origin));
      }
    }),
  );
});

test('operations on two vectors do not depend on their layers', async () => {
  const copy = (vector: VersionVector): VersionVector => new Map(vector);
  await fc.assert(
    fc.property(twin, twin, (one, other) => {
      const [a, b, c, d] = [one.layered, other.layered, copy(one.plain), copy(other.plain)];
      assert.equal([coversAll(a, b), coversAll(b, a)], [naiveCovers(c, d), naiveCovers(d, c)]);
      assert.equal(entriesOf(joinVectors(a, b)), entriesOf(joinedOf(c, d)));
      assert.equal(entriesOf(meetVectors(a, b)), entriesOf(meetVectors(c, d)));
      const gained = [...c].filter(([origin, seq]) => seq > (d.get(origin) ?? 0));
      assert.equal(entriesOf(entriesAhead(a, b)), entriesOf(new Map(gained)));
      const but = differences(a, b, 1000)!;
      assert.ok(sameVector(withEntries(b, but), c));
      assert.equal(vectorToJson(withEntries(b, but)), vectorToJson(c));
      const origins = differingOrigins(a, b);
      if (origins !== undefined) for (const [origin] of but) assert.ok(origins.includes(origin));
      if (but.length > 0) assert.is(differences(a, b, but.length - 1), undefined);
    }),
    runs(500),
  );
});

test('a change to one entry of many is found without a full scan', () => {
  const many = new Map(Array.from({ length: 5000 }, (_, i) => [`n${i}.b`, 1] as const));
  const [a, b] = [withEntries(many, [['x.b', 1]]), withEntries(many, [['n7.b', 2]])];
  assert.equal(differingOrigins(a, b), ['x.b', 'n7.b']);
  const elsewhere = withEntries(new Map(many), [['y.b', 1]]);
  assert.equal(differingOrigins(a, elsewhere), ['x.b', 'y.b']);
});

function naiveCovers(above: VersionVector, below: VersionVector): boolean {
  return [...below].every(([origin, seq]) => seq <= (above.get(origin) ?? 0));
}

function joinedOf(a: VersionVector, b: VersionVector): VersionVector {
  const joined = new Map(a);
  for (const [origin, seq] of b) joined.set(origin, Math.max(seq, joined.get(origin) ?? 0));
  return joined;
}

test.run();
