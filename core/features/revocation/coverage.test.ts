import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { HLC_ZERO, nextTimestamp, timestampBound } from '../../crdt/hlc.ts';
import { DAY_MS } from '../../lib/time.ts';
import { type CertificateFacts, IssuerEvidence } from './coverage.ts';
import type { CrlFacts, Evidence } from './evidence.ts';

const day = (number: number): number => number * DAY_MS;
const IMPORT_DAY = 100;
const LEAF: CertificateFacts = {
  serial: '01',
  notBeforeMs: day(10),
  isCa: false,
  points: [],
  namesDelta: false,
  importedAt: timestampBound(day(IMPORT_DAY)),
};

function crl(signedDay: number, facts: Partial<CrlFacts> = {}, addedDay = IMPORT_DAY): Evidence {
  const plain = {
    thisUpdateMs: day(signedDay),
    number: '5',
    scope: {},
    namesDelta: false,
    holds: [],
    releases: [],
  };
  return { ca: 'default', addedMs: day(addedDay), crl: { ...plain, ...facts } };
}

function vouched(upToDay: number): Evidence {
  return { ca: 'default', addedMs: day(upToDay), vouchedUpTo: timestampBound(day(upToDay)) };
}

/** The gap, or the day as of which it is covered. */
function verdict(evidence: readonly Evidence[], facts: Partial<CertificateFacts> = {}) {
  const { gap, asOfMs } = new IssuerEvidence(evidence).coverageOf({ ...LEAF, ...facts });
  return gap ?? (asOfMs === undefined ? 'vouched' : asOfMs / DAY_MS);
}

test('a complete CRL covers what was issued before it, if it was current at the import', () => {
  assert.is(verdict([]), 'no-crl');
  assert.is(verdict([crl(20), crl(97)]), 97);
  assert.is(verdict([crl(96)]), 'outdated');
  assert.is(verdict([crl(99, { nextUpdateMs: day(99.5) })]), 'outdated');
  assert.is(verdict([crl(99)], { notBeforeMs: day(99) }), 99);
  assert.is(verdict([crl(99)], { notBeforeMs: day(99.5) }), 'issued-later');
});

test("the old CA's last CRL stays good, whether it or the certificate is imported later", () => {
  assert.is(verdict([crl(100, {}, 200)]), 100);
  assert.is(verdict([crl(50, {}, 50)]), 50);
});

test('a base CRL needs a delta of its scope whose numbers enclose its own (RFC 5280 §5.2.4)', () => {
  const base = crl(94, { namesDelta: true });
  const delta = (facts: Partial<CrlFacts>) => crl(100, { baseNumber: '5', number: '9', ...facts });
  assert.is(verdict([crl(100, { namesDelta: true })]), 'no-delta');
  assert.is(verdict([crl(100)], { namesDelta: true }), 'no-delta');
  assert.is(verdict([delta({})]), 'no-crl');
  assert.is(verdict([base, delta({})]), 100);
  assert.is(verdict([base, delta({ thisUpdateMs: day(95) })]), 'outdated');
  assert.is(verdict([base, delta({ baseNumber: '6' })]), 'no-delta');
  assert.is(verdict([base, delta({ baseNumber: '3', number: '4' })]), 'no-delta');
  assert.is(verdict([base, delta({ scope: { only: 'leaves' } })]), 'no-delta');
});

test('a partitioned CRL covers only its scope (RFC 5280 §6.3.3)', () => {
  const shard = [crl(100, { scope: { names: ['a', 'b'], only: 'leaves' } })];
  assert.is(verdict(shard, { points: [{ names: ['c'] }, { names: ['b'] }] }), 100);
  assert.is(verdict(shard, { points: [{ names: ['c'] }] }), 'no-crl');
  assert.is(verdict(shard, { points: [{ names: ['a'], reasons: [1] }] }), 'no-crl');
  assert.is(verdict(shard), 100, "step-ca's certificates name no distribution point");
  assert.is(verdict(shard, { isCa: true }), 'no-crl');
  assert.is(verdict([crl(100, { scope: { only: 'cas' } })]), 'no-crl');
  assert.is(verdict([crl(100, { scope: { only: 'cas' } })], { isCa: true }), 100);
  assert.is(verdict([crl(100, { scope: { only: 'attributes' } })]), 'no-crl');
});

test('CRLs for some reasons cover a certificate together, as of the older one', () => {
  const compromises = crl(100, { scope: { reasons: [1, 2, 8] } });
  assert.is(verdict([compromises]), 'no-crl');
  assert.is(verdict([compromises, crl(99, { scope: { reasons: [3, 4, 5, 6, 7] } })]), 99);
});

test('a certificate on hold is uncovered until a later CRL omits it', () => {
  const held = crl(99, { holds: ['01'] });
  assert.is(verdict([crl(98), held]), 'on-hold');
  assert.is(verdict([held], { serial: '02' }), 99);
  assert.is(verdict([held, crl(100)]), 100);
  assert.is(verdict([crl(98), crl(99, { holds: ['01'], namesDelta: true })]), 'on-hold');
  const delta = { baseNumber: '5', number: '6' };
  assert.is(verdict([held, crl(100, delta)]), 'on-hold');
  assert.is(verdict([held, crl(100, { ...delta, releases: ['01'] })]), 100);
});

test('vouching covers what one node had imported until then, and no later hold', () => {
  assert.is(verdict([vouched(100)]), 'vouched');
  assert.is(verdict([vouched(99)]), 'no-crl');
  assert.is(verdict([vouched(100), crl(100)]), 100);
  const [importedAt] = nextTimestamp(HLC_ZERO, day(99), 'elsewhere');
  assert.is(verdict([vouched(100)], { importedAt }), 'no-crl');
  assert.is(verdict([vouched(100), crl(100, { holds: ['01'] })]), 'vouched');
  assert.is(verdict([vouched(100), crl(101, { holds: ['01'] }, 101)]), 'on-hold');
});

const anyEvidence = fc.oneof(
  fc.integer({ min: 98, max: 101 }).map(vouched),
  ...Array(5).fill(
    fc
      .tuple(
        fc.integer({ min: 94, max: 100 }),
        fc.record(
          {
            number: fc.constantFrom('4', '5', '6'),
            baseNumber: fc.constantFrom('4', '5'),
            namesDelta: fc.boolean(),
            holds: fc.constantFrom([], ['01']),
            scope: fc.constantFrom({}, { reasons: [1, 2] }, { reasons: [3, 4, 5, 6, 7, 8] }),
          },
          { requiredKeys: [] },
        ),
      )
      .map(([signedDay, facts]) => crl(signedDay, facts)),
  ),
) as fc.Arbitrary<Evidence>;

test('the order of the evidence does not matter, and only a hold uncovers a certificate', async () => {
  await fc.assert(
    fc.property(fc.array(anyEvidence, { maxLength: 6 }), anyEvidence, (some, more) => {
      const after = verdict([...some, more]);
      assert.is(verdict([more, ...some.toReversed()]), after);
      const isCovered = (result: string | number) => result === 'vouched' || Number(result) > 0;
      assert.ok(!isCovered(verdict(some)) || isCovered(after) || after === 'on-hold');
    }),
    { seed: 1, numRuns: 2000 },
  );
});

test.run();
