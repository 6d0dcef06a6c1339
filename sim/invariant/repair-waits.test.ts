import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Repairs } from '../../core/gossip/repair/repair.ts';
import {
  asObject,
  type Members,
  type Mutation,
  onDeltaReceived,
  onDeltaSent,
  type Patch,
  patch,
  UNCHANGED,
} from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import { findingOf } from '../testing/small-run.ts';
import { repairWaits } from './repair-waits.ts';

/** One of two nodes restarts with an account missing. */
function afterDamage(build: Mutation, patch?: Patch): string {
  const options = { safetySecs: 20, flowsPerHour: 360, gossipIntervalMs: 1000, livenessSecs: 20 };
  const damage = { kind: 'damage', node: 0, loses: 'account', pick: 0, downUs: 1 } as const;
  const script = [{ ...damage, atUs: 10 * SECOND }];
  return findingOf(repairWaits, build, options, { script, workload: 'acme', patch });
}

function withoutAnswer(kind: string) {
  return (delta: Members) => {
    const { repair, ...others } = delta;
    return asObject(repair)?.['kind'] === kind ? others : delta;
  };
}

test('a correct repair passes', () => {
  assert.is(afterDamage(UNCHANGED), '');
});

test('a node that has its sketch must go on to the comparison', () => {
  const prepares = patch(Repairs, 'request', (real) => {
    return function request(this: Repairs, ...args) {
      return real.apply(this, args) && { kind: 'prepare' };
    };
  });
  assert.match(afterDamage(UNCHANGED, prepares), 'stays at the stage "prepare"');
});

test('a node must not fetch the same keys again and again', () => {
  assert.match(afterDamage(onDeltaReceived(withoutAnswer('fetched'))), 'the stage "fetch"');
});

test('a peer must answer a comparison and a fetch', () => {
  assert.match(afterDamage(onDeltaSent(withoutAnswer('sketch'))), 'ignores the "compare"');
  assert.match(afterDamage(onDeltaSent(withoutAnswer('fetched'))), 'ignores the "fetch"');
});

test('a peer must build a sketch when it is asked to', () => {
  const ignores = patch(Repairs, 'requested', () => () => {});
  // A peer that compared digests would start a repair of its own, and build a sketch for that.
  const withoutDigests = onDeltaSent((delta) => {
    const complete = asObject(delta['complete']);
    if (complete === undefined) return delta;
    const digest = { ...asObject(complete['digest']), sum: null };
    return { ...delta, complete: { ...complete, digest } };
  });
  assert.match(afterDamage(withoutDigests, ignores), 'is not building one');
});

test('a repair that never ends is a liveness failure', () => {
  assert.match(afterDamage(onDeltaReceived(withoutAnswer('sketch'))), 'not finished its repair');
});

test.run();
