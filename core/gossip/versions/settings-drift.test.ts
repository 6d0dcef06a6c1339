import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Effects } from '../effects.ts';
import type { MembershipView } from '../members/membership.ts';
import { DriftLog } from './settings-drift.ts';

test('the log reports the end of a drift when the member that differed is displaced', () => {
  const announced = (policy: string) => ({ protocol: 3, opened: 3, settings: { policy } });
  const announcements = { revision: 1, own: announced('ours'), of: () => announced('theirs') };
  const log = new DriftLog();
  const linesWith = (peers: string[]) => {
    const membership = { isLoaded: true, peers, announcements, urlOf: () => 'http://b' };
    const out = new Effects();
    log.update(membership as unknown as MembershipView, true, out);
    return out.list.flatMap((effect) => (effect.kind === 'log' ? effect.message : []));
  };
  assert.equal(linesWith(['b']), ['shared settings differ between nodes']);
  assert.equal(linesWith([]), ['shared settings no longer differ']);
  assert.equal(linesWith([]), []);
});

test.run();
