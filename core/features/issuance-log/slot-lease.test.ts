import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../crdt/record.ts';
import { Leases } from '../../lease/leases.ts';
import { PRIMITIVES } from '../../testing/rig.ts';
import type { Transaction } from './app.ts';
import { IssuanceLog } from './issuance-log.ts';
import { orderName } from './rows.ts';
import { holdsSlot } from './slot-lease.ts';
import { firstVotes } from './votes.ts';

const TTL_MS = 1000;
const LEASE = { epoch: 1, claimedAt: '0', node: 'else', renewals: 0, released: false };
const SLOT: StoredRecord = {
  kind: 'lease',
  id: 'log/log',
  fields: { claim: LEASE },
  dot: { origin: 'else.1', seq: 1 },
};

/** Whether `ours` may write at a given time, with this order in the urgent backlog. */
function mayWrite(monoMs: number, order?: string, voters = ['ours', 'else']): boolean {
  const leases = new Leases({ node: 'ours', ttlMs: TTL_MS, stepMs: 10, sha256: PRIMITIVES.sha256 });
  leases.step(0, { kind: 'stored', record: SLOT, isActive: true });
  const log = new IssuanceLog({ id: 'log', founder: 'ours', intervalMs: 1 });
  const votes = firstVotes(voters);
  log.begin('ours', { votes, head: '', epoch: 0, voter: 'ours', count: 0 }, 0);
  if (order !== undefined) log.orders.add(orderName(order, 'at'));
  const tx = {
    node: { leases, slots: new Map() },
    get: () => SLOT,
    now: { wallMs: 0, monoMs },
  } as unknown as Transaction;
  return holdsSlot(tx, log);
}

test('a node does not write while another holds the slot, or claim an expired slot unprompted', () => {
  assert.not(mayWrite(TTL_MS / 2, 'ours-1'));
  assert.not(mayWrite(2 * TTL_MS));
  assert.not(mayWrite(2 * TTL_MS, 'else-1'));
});

test('a node does not wait for its turn while a client is waiting for one of its orders', () => {
  assert.ok(mayWrite(2 * TTL_MS, 'ours-1'));
});

test('the only voter does not wait for the slot, whose holder needs its vote', () => {
  assert.ok(mayWrite(TTL_MS / 2, undefined, ['ours']));
});

test.run();
