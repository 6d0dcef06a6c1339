import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { claim, type Lease, released, renewed } from '../../core/crdt/lattice.ts';
import { observedBy, record, stamp } from '../testing/history.ts';
import { Replication } from './replication.ts';

test('of two concurrent takeovers of a lease, one is merged', () => {
  const counts = new Replication();
  const history = observedBy(counts);
  const write = (node: number, lease: Lease): void =>
    history.commit(node, [record('lease/a', { claim: lease })]);
  const merge = (node: number, lease: Lease): void => {
    const records = [record('lease/a', { claim: lease })];
    history.step(node, { kind: 'tick' }, [
      { kind: 'persist', records, forget: [], metadata: new Map() },
      { kind: 'mark', name: 'records merged from a peer' },
    ]);
    history.commit(node, records);
  };
  const first = claim(undefined, stamp(0), 'n2');
  const winner = claim(first, stamp(1), 'n0');
  for (const node of [0, 1]) merge(node, first);
  write(0, winner);
  write(1, claim(first, stamp(2), 'n1'));
  assert.is(counts.concurrentWrites, 0);
  merge(1, winner);
  write(0, renewed(winner));
  write(0, released(renewed(winner)));
  merge(1, released(renewed(winner)));
  write(1, claim(winner, stamp(3), 'n1'));
  const expected = { merges: 4, concurrentWrites: 1, claims: 3, renewals: 1, takeovers: 3 };
  const { longestWaitUs: _, ...actual } = counts;
  assert.equal(actual, { syncs: 0, failedSyncs: 0, ...expected });
});

test("the wait for a takeover counts from the holder's last renewal", () => {
  const counts = new Replication();
  const history = observedBy(counts);
  const first = claim(undefined, stamp(0), 'n0');
  const second = claim(first, stamp(1), 'n1');
  for (const [afterUs, owner] of [
    [1, first],
    [9000, renewed(first)],
    [5000, second],
    [1000, claim(second, stamp(2), 'n0')],
  ] as const) {
    // A commit takes a microsecond.
    history.pass(afterUs - 1);
    history.commit(0, [record('order/o', { status: 'processing', owner })]);
  }
  assert.is(counts.longestWaitUs, 5000);
});

test.run();
