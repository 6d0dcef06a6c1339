import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Repairs } from '../../core/gossip/repair/repair.ts';
import {
  asObject,
  type Members,
  type Mutation,
  onDeltaSent,
  type Patch,
  patch,
  UNCHANGED,
} from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import { findingOf } from '../testing/small-run.ts';
import { repairWaits } from './repair-waits.ts';

const UNFINISHED = 'not finished its repair';

/** One of two nodes restarts with an account missing. */
function afterDamage(build: Mutation, patch?: Patch): string {
  const options = { safetySecs: 20, flowsPerHour: 360, gossipIntervalMs: 1000, livenessSecs: 20 };
  const damage = { kind: 'damage', node: 0, loses: 'account', pick: 0, downUs: 1 } as const;
  const script = [{ ...damage, atUs: 10 * SECOND }];
  return findingOf(repairWaits, build, options, { script, workload: 'acme', patch });
}

function withoutSketch(delta: Members): Members {
  const { repair, ...others } = delta;
  return asObject(repair)?.['kind'] === 'sketch' ? others : delta;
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
  assert.match(afterDamage(UNCHANGED, prepares), UNFINISHED);
});

test('a peer must answer a comparison', () => {
  assert.match(afterDamage(onDeltaSent(withoutSketch)), UNFINISHED);
});

test.run();
