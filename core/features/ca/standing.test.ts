// Which certificates become untrusted when a key or one of its chains is revoked or withdrawn.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import { Hierarchy } from './hierarchy.ts';
import { type CaChain, type CaRecords, NO_CA_RECORDS } from './records.ts';
import { PROPAGATION_MS } from './rollover.ts';
import { keyStandings } from './standing.ts';

const HOUR = 3_600_000;
const { superseded, cACompromise } = REVOCATION_REASONS;
const NEXT = { ca: 'default', key: 'next', number: 1, atMs: HOUR, delayMs: 0 };

/** The chain with this serial number, which was added after as many hours. */
function chain(number: number, key = 'first', parent = 'root'): CaChain {
  const own = [{ parent, serial: `${number}` }];
  const times = { atMs: number * HOUR, notAfterMs: (100 + number) * HOUR };
  return { ca: 'default', id: `${number}`, key, number, isRenewal: true, own, path: own, ...times };
}

function revoked(serial: string, reason: number, atMs = 9 * HOUR) {
  return [{ parent: 'root', serial, reason, atMs }];
}

/** The standing of the newest key, on a node that has only the first. */
function standing(records: Partial<CaRecords>) {
  const hierarchy = new Hierarchy({ ...NO_CA_RECORDS, ...records });
  const first = chain(0);
  const keys = hierarchy.keys(first, ({ key }) => key === 'first');
  return keyStandings(hierarchy, first, keys).at(-1)!;
}

test('a key has its standing even without its private key', () => {
  const records = { issuers: [NEXT], chains: [chain(1, 'next')] };
  assert.equal(standing(records), { key: 'next', status: 'trusted', untrusted: [] });
  for (const [status, change] of [
    ['revoked', { revocations: revoked('1', superseded) }],
    ['withdrawn', { issuers: [{ ...NEXT, isWithdrawn: true }] }],
    ['withdrawn', { chains: [{ ...chain(1, 'next'), isWithdrawn: true }] }],
  ] as const) {
    assert.equal(standing({ ...records, ...change }), {
      key: 'next',
      status,
      untrusted: [{ fromMs: 0 }],
    });
  }
});

test('a compromise of any certificate of a key counts, even behind a superseded one', () => {
  const chains = [chain(1)];
  const revocations = [...revoked('1', superseded, HOUR), ...revoked('0', cACompromise)];
  assert.equal(standing({ chains, revocations }), {
    key: 'first',
    status: 'revoked',
    untrusted: [{ fromMs: 0 }],
    compromise: { atMs: 9 * HOUR, reason: cACompromise },
  });
  assert.is(standing({ chains, revocations: revoked('0', superseded) }).compromise, undefined);
});

test('a superseded certificate affects only what was issued with it', () => {
  const chains = [chain(1), chain(2)];
  const periods = (atMs: number) =>
    standing({ chains, revocations: revoked('1', superseded, atMs) }).untrusted;
  assert.equal(periods(9 * HOUR), [{ fromMs: HOUR, untilMs: 2 * HOUR + PROPAGATION_MS }]);
  assert.equal(periods(2 * HOUR + 1), [{ fromMs: HOUR, untilMs: 2 * HOUR + 1 }]);
});

test('a withdrawn chain affects what was issued with it, but only if its root is foreign', () => {
  const periods = (root: string) => {
    const withdrawn = { ...chain(1, 'first', root), isWithdrawn: true, withdrawnMs: 3 * HOUR };
    return standing({ chains: [withdrawn] }).untrusted;
  };
  assert.equal(periods('foreign'), [{ fromMs: HOUR, untilMs: 3 * HOUR }]);
  assert.equal(periods('root'), []);
});

test.run();
