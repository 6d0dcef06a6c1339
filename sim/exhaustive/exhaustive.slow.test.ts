import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { vectorOf } from '../../core/crdt/replica.ts';
import { EMPTY_VECTOR } from '../../core/crdt/version-vector.ts';
import { explore, type SmallModel } from './exhaustive.ts';
import { type Engine, REAL_ENGINE } from './node.ts';
import { SMALL_WORLDS } from './table.ts';

const MAX_STATES = 200_000;

function world(words: string): SmallModel {
  const found = SMALL_WORLDS.find(({ name }) => name.includes(words));
  assert.ok(found, words);
  return found;
}

function brokenBy(engine: Partial<Engine>, small: SmallModel): string {
  const { broken } = explore(small, MAX_STATES, { ...REAL_ENGINE, ...engine });
  assert.ok(broken, 'the defect is found');
  assert.ok(
    broken.explanation.length > 0 && broken.explanation.length < 20,
    broken.explanation.join('; '),
  );
  return broken.invariant;
}

test('a partial delta that advances the vector is caught', () => {
  const invariant = brokenBy(
    {
      serve: (state, view, request, limits) => {
        const page = REAL_ENGINE.serve(state, view, request, limits);
        const claim = { vector: vectorOf(state), digest: { day: 0, sum: null } };
        return { ...page, complete: page.complete ?? claim };
      },
    },
    world('pages of one record'),
  );
  assert.match(invariant, /does not hold|settled nodes differ/);
});

test('a complete delta that omits a record is caught', () => {
  const invariant = brokenBy(
    {
      serve: (state, view, request, limits) => {
        const page = REAL_ENGINE.serve(state, view, request, limits);
        return page.complete === null ? page : { ...page, records: page.records.slice(1) };
      },
    },
    world('pages of one record'),
  );
  assert.match(invariant, /digests differ|does not hold/);
});

test('a node that reuses its origin on an empty disk is caught', () => {
  brokenBy({ reincarnate: (state) => state }, world('comes back empty'));
});

test('a node that ignores the GC watermark in a delta is caught', () => {
  const invariant = brokenBy(
    {
      receive: (state, view, key, peer, page, expiredMs) => {
        const floorless = { ...page, gcWatermark: EMPTY_VECTOR };
        return REAL_ENGINE.receive(state, view, key, peer, floorless, expiredMs);
      },
    },
    world('purged before everybody'),
  );
  assert.match(invariant, /settled nodes differ|comes back|digests differ/);
});

test('a purge that does not raise the GC watermark is caught', () => {
  const invariant = brokenBy(
    {
      purge: (state, records, nowMs, ttlMs) => {
        const purged = REAL_ENGINE.purge(state, records, nowMs, ttlMs);
        return { ...purged, state: { ...purged.state, gcWatermark: state.gcWatermark } };
      },
    },
    world('purged before everybody'),
  );
  assert.match(invariant, /settled nodes differ|comes back|digests differ|do not settle/);
});

test('a small model without a bug is explored completely', () => {
  const small = world('pages of one record');
  const { states, broken, isComplete } = explore(small, MAX_STATES);
  assert.is(broken, undefined);
  assert.ok(isComplete && states > 10_000, `${states} states`);
});

test('the state limit ends a search', () => {
  const { states, isComplete } = explore(world('three nodes'), 1000);
  assert.ok(states >= 1000 && states < 3000 && !isComplete, `${states} states`);
});

test.run();
