import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { activeIssuer, issuingFirst, PROPAGATION_MS } from './rollover.ts';

const TIME = fc.integer({ min: 0, max: 20 }).map((step) => step * 30_000);
const ADDED = fc.array(TIME, { maxLength: 5 }).map((times) => times.toSorted((a, b) => a - b));

/** A CA whose successors were added at these times. Generation 0 is the original. */
function rekeyed(added: readonly number[]) {
  const successors = added.map((ms, index) => ({
    generation: index + 1,
    sinceMs: ms + PROPAGATION_MS,
  }));
  return { generation: 0, successors };
}

test('property: the issuer is the latest key that was added at least two minutes ago', async () => {
  await fc.assert(
    fc.property(ADDED, TIME, (added, nowMs) => {
      const active = added.filter((ms) => nowMs - ms >= 120_000);
      assert.is(activeIssuer(rekeyed(added), nowMs).generation, active.length);
    }),
  );
});

test('the next key takes over at once from one that is revoked or expired, and never an earlier one', () => {
  const ca = rekeyed([0]);
  assert.is(activeIssuer(ca, 1).generation, 0);
  assert.is(activeIssuer({ ...ca, revocation: {} }, 1).generation, 1);
  assert.is(activeIssuer({ ...ca, expiresMs: 1 }, 1).generation, 1);
  const successors = ca.successors.map((successor) => ({ ...successor, revocation: {} }));
  assert.is(activeIssuer({ ...ca, successors }, 200_000).generation, 1);
});

test('property: a node that lacks the keys of the last two minutes makes the same choice', async () => {
  await fc.assert(
    fc.property(ADDED, TIME, (added, nowMs) => {
      const known = rekeyed(added.filter((ms) => ms <= nowMs - 120_000));
      assert.is(
        activeIssuer(known, nowMs).generation,
        activeIssuer(rekeyed(added), nowMs).generation,
      );
    }),
  );
});

test('property: the policy lists the issuer first, then every other key in order', async () => {
  await fc.assert(
    fc.property(ADDED, TIME, (added, nowMs) => {
      const ca = rekeyed(added);
      const [first, ...rest] = issuingFirst(ca, nowMs);
      assert.is(first, activeIssuer(ca, nowMs));
      assert.equal(rest.toSpliced(first!.generation, 0, first!), [ca, ...ca.successors]);
    }),
  );
});

test.run();
