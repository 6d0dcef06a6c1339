import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import { Hierarchy, lacksIssuingKey } from './hierarchy.ts';
import {
  type CaChain,
  type CaIssuer,
  type CaRecords,
  mergeRecords,
  NO_CA_RECORDS,
} from './records.ts';

const { superseded, cACompromise } = REVOCATION_REASONS;
const LOCAL = { local: { secretGeneration: 0 } };
const FIRST = chain('k0', '00');

function chain(key: string, serial: string, more: Partial<CaChain> = {}): CaChain {
  const own = [{ parent: 'root', serial }];
  const times = { number: 0, atMs: 0, notAfterMs: 1 };
  return { id: serial, ca: 'a', key, ...times, isRenewal: true, own, path: own, ...more };
}

function issuer(key: string, more: Partial<CaIssuer> = {}): CaIssuer {
  return { ca: 'a', key, number: 0, atMs: 0, delayMs: 10, ...more };
}

function revoked(serial: string, reason: number = cACompromise, parent = 'root') {
  return { parent, serial, reason, atMs: 0 };
}

function keys(records: Partial<CaRecords>, lacking = '') {
  return new Hierarchy({ ...NO_CA_RECORDS, ...records }).keys(FIRST, ({ key }) => key !== lacking);
}

test('a CA has the keys of its former IDs, each once, unless it was withdrawn under any of them', () => {
  const issuers = [
    issuer('k1', { ca: 'old' }),
    issuer('k1', { atMs: 5 }),
    issuer('k2'),
    issuer('k2', { ca: 'old', atMs: 5, isWithdrawn: true }),
    issuer('k3', { ca: 'other' }),
  ];
  const chains = issuers.map(({ ca, key }, n) => chain(key, `1${n}`, { ca }));
  for (const ordered of [issuers, issuers.toReversed()]) {
    const hierarchy = new Hierarchy({ issuers: ordered, chains, revocations: [] });
    const { successors } = hierarchy.keys({ ...FIRST, formerIds: ['old'] }, () => true);
    assert.equal(
      successors.map(({ ca, key }) => `${ca}/${key}`),
      ['old/k1'],
    );
  }
});

test('property: the order of the records changes nothing', async () => {
  const all = {
    issuers: [issuer('k1'), issuer('k2'), issuer('k3', { number: 1 })],
    chains: ['k0', 'k1', 'k1', 'k2', 'k2', 'k3'].map((key, n) => chain(key, `1${n}`)),
    revocations: [revoked('11'), revoked('12', superseded), revoked('12'), revoked('13')],
  };
  const shuffled = <T>(items: T[]) => fc.shuffledSubarray(items, { minLength: items.length });
  const records = fc.record({
    issuers: shuffled(all.issuers),
    chains: shuffled(all.chains),
    revocations: shuffled(all.revocations),
  });
  await fc.assert(fc.property(records, (each) => assert.equal(keys(each), keys(all))));
});

test('only `superseded` spares a renewed key, and it cannot hide a compromise', () => {
  const chains = [chain('k0', '01', { notAfterMs: 2 })];
  assert.is(keys({ chains, revocations: [revoked('00', superseded)] }).revocation, undefined);
  const revocations = [revoked('00', superseded), revoked('00')];
  assert.equal(keys({ chains, revocations }).revocation, revoked('00'));
  assert.equal(new Hierarchy({ ...NO_CA_RECORDS, revocations }).revokedBy('root'), [revoked('00')]);
});

test('another root revokes nothing, even with the same serial number', () => {
  assert.is(keys({ revocations: [revoked('00', cACompromise, 'other')] }).revocation, undefined);
});

test('what is withdrawn stays so although its files remain, and withdrawing undoes no revocation', () => {
  const chains = [chain('k0', '01', { notAfterMs: 9, number: 9 }), chain('k1', '02')];
  const derived = { issuers: [issuer('k1')], chains, revocations: [revoked('01')] };
  assert.equal([keys(derived).chain.id, keys(derived).successors.length], ['01', 1]);
  const stored = {
    issuers: [issuer('k1', { isWithdrawn: true })],
    chains: [{ ...chains[0]!, isWithdrawn: true }],
    revocations: [],
  };
  assert.equal(keys(mergeRecords(stored, derived)), {
    chain: FIRST,
    allChains: [FIRST, ...stored.chains],
    revocation: revoked('01'),
    successors: [],
    missing: [],
  });
});

test('a node needs a local key only while that key issues', () => {
  const lacks = (issuers: readonly CaIssuer[], nowMs: number, isStuck = false): boolean => {
    const { missing } = keys({ issuers, chains: [chain('k1', '01'), chain('k2', '02')] }, 'k1');
    return lacksIssuingKey(missing, isStuck, nowMs);
  };
  const [waiting, next] = [issuer('k1', LOCAL), issuer('k2', { atMs: 50 })];
  assert.equal([lacks([waiting], 99), lacks([waiting], 99, true)], [false, true]);
  const distributed = { ...waiting, isDistributed: true };
  assert.equal(
    [9, 10, 59, 60].map((ms) => lacks([distributed, next], ms)),
    [false, true, true, false],
  );
});

test.run();
