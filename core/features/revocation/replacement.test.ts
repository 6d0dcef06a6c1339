import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { first } from '../../crdt/lattice.ts';
import type { StoredRecord } from '../../crdt/record.ts';
import { CAROL, DAVE, holderSpec, type IssuedSample, WEB } from '../../testing/holder-spec.ts';
import { type Candidate, candidateOf, findReplaced } from './replacement.ts';

function fresh(account: string, sample: IssuedSample, fields = {}): Candidate {
  const made = first('', {
    ...holderSpec(account, sample),
    notBeforeMs: 2,
    notAfterMs: 9,
  } as never);
  const record = { kind: 'certificate', id: '', fields: { made, status: 'valid', ...fields } };
  return candidateOf(record as unknown as StoredRecord, 0);
}

function recalled(account: string, sample: IssuedSample, fields = {}): Candidate {
  return fresh(account, sample, { recall: first('', { id: 'r', atMs: 1 }), ...fields });
}

/** Each candidate's serial number is its index. */
function replaced(...candidates: readonly Candidate[]): readonly number[] {
  return findReplaced(candidates.map((each, index) => ({ ...each, id: `${index}` }))).map(Number);
}

test("a person's new certificate replaces the imported one, which lists fewer of the names", () => {
  const replaces = (old: IssuedSample, next = old) =>
    replaced(recalled('imported', old), fresh('manual', next)).length > 0;
  assert.not(replaces({ cn: 'Jane Doe' }, { cn: 'Joe Doe' }));
  assert.not(replaces({ cn: 'Jane Doe', mailbox: 'j@a.test' }, { cn: 'Jane Doe' }));
  assert.ok(replaces({ cn: 'Jane Doe' }));
  assert.ok(replaces({ cn: 'JDoe' }));
  assert.ok(replaces({ cn: 'Jane Doe', mailbox: 'j@a.test' }));
  assert.ok(replaces({ upn: 'j@a.test' }));
  assert.ok(replaces({ cn: 'Jane Doe', upn: 'j@a.test' }));
});

test('holders who share a name neither replace nor wait for each other', () => {
  const old = [recalled('imported', CAROL), recalled('imported', DAVE)];
  assert.equal(replaced(...old, fresh('manual', DAVE), fresh('manual', DAVE)), [1]);
});

test('a certificate with an additional UPN or common name is not a successor', () => {
  const vpn = { cn: 'Jo Doe' };
  const card = { ...vpn, upn: 'jo@a.test' };
  for (const account of ['manual', 'imported']) {
    const old = [recalled(account, vpn), recalled(account, card)];
    assert.equal(replaced(...old, fresh('manual', card)), [1]);
  }
  const host = recalled('manual', { cn: 'localhost', dnsName: 'localhost' });
  assert.equal(replaced(host, fresh('manual', { ...DAVE, isLegacy: true })), []);
});

test('a successor counts for only one certificate, even after that one is revoked', () => {
  const old = recalled('imported', WEB);
  const next = fresh('ann', WEB);
  assert.equal(replaced(old, old, next), []);
  assert.equal(replaced(old, old, next, fresh('manual', WEB)), [0, 1]);
  assert.equal(replaced(old, recalled('ann', WEB), next), [1]);
  assert.not(replaced(old, recalled('ann', WEB, { status: 'revoked' }), next).includes(0));
});

test('holders who share a name wait until each has a successor, if those are from before 0.7', () => {
  const old = [recalled('imported', CAROL), recalled('imported', DAVE)];
  const next = fresh('ann', { dnsName: 'localhost', isLegacy: true });
  assert.equal(replaced(...old, next), []);
  assert.equal(replaced(...old, next, next), [0, 1]);
});

test('a manual renewal replaces only its predecessor, unless it is revoked or recalled itself', () => {
  const old = recalled('manual', CAROL);
  const next = { ...CAROL, renews: ['1'] };
  assert.equal(replaced(old, old, fresh('manual', next, { status: 'revoked' })), []);
  assert.equal(replaced(old, old, recalled('manual', next)), []);
  assert.equal(replaced(old, old, fresh('manual', next), fresh('manual', next)), [1]);
  assert.equal(replaced(old, old, fresh('manual', { ...next, unit: 'New' })), [1]);
});

test.run();
