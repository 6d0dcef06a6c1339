import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { descriptorOf } from '../../testing/cluster.ts';
import { checkTransitions } from '../../testing/transitions.ts';
import { MEMBER_TRANSITIONS, MemberTable } from './member-table.ts';

const descriptor = descriptorOf('b');

test('a member follows every transition, the indexes agree, and a removal is final', () => {
  checkTransitions(MEMBER_TRANSITIONS, 4, (events) => {
    const table = new MemberTable();
    for (const kind of events) {
      const event = { kind, descriptor, successor: 'c' };
      const before = table.get('b').state;
      assert.is(table.step('b', event), table.get('b').state !== before);
    }
    const { state } = table.get('b');
    assert.is(table.members.has('b'), state === 'present' || state === 'displaced');
    assert.is(table.removed.has('b'), events.includes('remove'));
    for (const each of ['present', 'displaced', 'replaced', 'removed', 'leaving'] as const)
      assert.is(table.inState(each).has('b'), each === state);
    return state;
  });
});

test('new keys do not end a displacement, and are in use once it ends', () => {
  const table = new MemberTable();
  const rotated = { ...descriptor, kem: 'bmV3' };
  table.step('b', { kind: 'admit', descriptor });
  table.step('b', { kind: 'displace', successor: 'c' });
  table.step('b', { kind: 'admit', descriptor: rotated });
  assert.equal(table.get('b'), { state: 'displaced', descriptor: rotated, successor: 'c' });
  table.step('b', { kind: 'resume' });
  assert.equal(table.get('b'), { state: 'present', descriptor: rotated });
});

test.run();
