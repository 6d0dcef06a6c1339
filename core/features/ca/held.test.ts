import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import { isCaKeyHeld } from './held.ts';
import { Hierarchy } from './hierarchy.ts';
import { type CaChain, type CaRecords, NO_CA_RECORDS } from './records.ts';

const { keyCompromise, superseded } = REVOCATION_REASONS;
const CHANGE = { ca: 'default', key: 'key', number: 1, atMs: 0 };

function chain(serial: string, notAfterMs: number, key = 'key'): CaChain {
  const own = [{ parent: 'root', serial }];
  return { ...CHANGE, key, id: serial, notAfterMs, isRenewal: true, path: own, own };
}

function isHeld(held: Partial<CaRecords>): boolean {
  const stored = new Hierarchy({ ...NO_CA_RECORDS, chains: [chain('current', 2)] });
  return isCaKeyHeld(
    stored.keys(chain('earlier', 1), () => true),
    { ...NO_CA_RECORDS, ...held },
  );
}

test('a compromise of any certificate of a key stops it, and so does superseding the one in use', () => {
  const chains = [chain('later', 3), chain('unrelated', 3, 'other')];
  const stopping = (reason: number) =>
    ['earlier', 'current', 'later', 'unrelated'].filter((serial) =>
      isHeld({ chains, revocations: [{ parent: 'root', serial, atMs: 0, reason }] }),
    );
  assert.equal(stopping(keyCompromise), ['earlier', 'current', 'later']);
  assert.equal(stopping(superseded), ['current']);
});

test("a key's record stops it only if that withdraws it", () => {
  const issuer = { ...CHANGE, delayMs: 0 };
  assert.ok(isHeld({ issuers: [{ ...issuer, isWithdrawn: true }] }));
  assert.not.ok(isHeld({ issuers: [issuer, { ...issuer, key: 'other', isWithdrawn: true }] }));
});

test.run();
