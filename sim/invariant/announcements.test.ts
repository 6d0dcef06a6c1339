import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MissingPeers } from '../../core/gossip/bootstrap/missing-peers.ts';
import { type Patch, patch, UNCHANGED } from '../check/mutant.ts';
import { SECOND } from '../lib/clock.ts';
import { findingOf } from '../testing/small-run.ts';
import { announcements } from './announcements.ts';

/** Two nodes lose their disks while the third is down, and found the cluster again without it. */
function afterFounding(patch?: Patch): string {
  const options = {
    nodes: 3,
    clients: 0,
    safetySecs: 25,
    gossipIntervalMs: 2000,
    livenessSecs: 15,
  };
  const script = [
    { kind: 'crash', atUs: 3 * SECOND, node: 0, boundary: 0, downUs: 15 * SECOND },
    { kind: 'empty', atUs: 6 * SECOND, node: 1, downUs: 1 },
    { kind: 'empty', atUs: 6 * SECOND, node: 2, downUs: 1 },
  ] as const;
  return findingOf(announcements, UNCHANGED, options, { script, workload: 'acme', patch });
}

test('a node stops announcing a missing peer once the two have synced', () => {
  assert.is(afterFounding(), '');
});

test('a list of missing peers that never shrinks is reported', () => {
  const onlyGrows = patch(MissingPeers, 'set', (real) => {
    return function set(this: MissingPeers, urls) {
      real.call(this, [...new Set([...this.announced, ...urls])]);
    };
  });
  assert.match(afterFounding(onlyGrows), 'still announces n0 as missing');
});

test.run();
