import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, serialIn } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import { recallOf } from '../acme/records/recall.ts';

const HOUR_MS = 3_600_000;

function recalled(count: number, terms: object) {
  const rig = new Rig();
  const client = Client.registered(rig);
  const serials = Array.from({ length: count }, (_, at) => {
    return serialIn(client.certificate([`h${at}.example.com`]).url);
  });
  rig.administer({ kind: 'recall', recall: 'r', serials, reason: 4, ...terms });
  const records = () => serials.map((serial) => rig.record('certificate', serial));
  /** How many certificates are revoked afterwards, and how many need another call. */
  const advance = (atMs: number, replaced: readonly string[] = []): number[] => {
    const command = { serials, replaced, skewedPeers: [], aheadMs: atMs - rig.now.wallMs };
    const { body } = rig.administer({ kind: 'advance-recalls', ...command })!;
    const revoked = records().filter(({ fields }) => fields['status'] === 'revoked');
    return [revoked.length, JSON.parse(body as string).remaining?.length];
  };
  return { rig, serials, records, advance };
}

test('certificates are revoked at the deadline, ten at a time', () => {
  const { advance } = recalled(12, { revokeMs: 5000 });
  assert.equal(advance(4999), [0, 0]);
  assert.equal(advance(5000), [10, 2]);
  assert.equal(advance(5000), [12, 0]);
});

test('a replaced certificate is revoked an hour later', () => {
  const { rig, serials, advance } = recalled(2, { revokesReplaced: true });
  const { wallMs } = rig.now;
  assert.equal(advance(wallMs, [serials[0]!]), [0, 0]);
  assert.equal(advance(wallMs + HOUR_MS - 1), [0, 0]);
  assert.equal(advance(wallMs + HOUR_MS), [1, 0]);
});

test('a recall that was ended is removed from its certificates and revokes nothing', () => {
  const { rig, records, advance } = recalled(2, { revokeMs: 5000 });
  rig.administer({ kind: 'end-recall', recall: 'r', serials: [], isWhole: true });
  assert.equal(advance(5000), [0, 0]);
  assert.equal(records().map(recallOf), [undefined, undefined]);
});

test('a replacement that is found while the clock is behind keeps its grace period', () => {
  const { rig, serials, advance } = recalled(1, { revokesReplaced: true });
  rig.jumpClock(-2 * HOUR_MS);
  advance(rig.now.wallMs, serials);
  rig.jumpClock(2 * HOUR_MS);
  assert.equal(advance(rig.now.wallMs, serials), [0, 0]);
  assert.equal(advance(rig.now.wallMs + HOUR_MS), [1, 0]);
});

test('after a clock jump, a recall can start only if it revokes nothing', () => {
  const { rig, serials } = recalled(1, {});
  rig.jumpClock(-2 * HOUR_MS);
  const statuses = [{ revokeMs: 5000 }, { revokesReplaced: true }, {}].map((terms) => {
    return rig.administer({ kind: 'recall', recall: 's', serials, reason: 4, ...terms })!.status;
  });
  assert.equal(statuses, [409, 409, 200]);
});

test('no revocation is scheduled while only the host sees that the clocks disagree', () => {
  const rig = new Cluster(['a', 'b']).rig('a');
  const terms = { recall: 'r', serials: ['0a'], reason: 4, revokeMs: 5000, skewedPeers: ['b'] };
  assert.is(rig.administer({ kind: 'recall', ...terms })!.status, 409);
});

test.run();
