import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { CrlEntry } from '../../../../core/features/revocation/crl-entries.ts';
import { toUtf8 } from '../../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { History, record } from '../../../testing/history.ts';
import { crlEntries } from './crl-entries.ts';

const NOW_MS = 100 * DAY_MS;
const ENTRY = { serial: 'aa', atMs: 5, reason: 4 };

function revoked(ca: string, notAfterMs: number, more: StoredRecord['fields'] = {}): StoredRecord {
  const made = { at: '', value: { ca, notAfterMs } };
  const revocation = { at: '', value: { atMs: 5, reason: 4 } };
  return record('certificate/aa', { made, revocation, status: 'revoked', ...more });
}

function accepts(stored: StoredRecord, entries: readonly CrlEntry[], shownMs = NOW_MS): boolean {
  const history = new History(crlEntries());
  const order = { ca: 'c', number: 1, tag: 0, shownMs, thisUpdateMs: NOW_MS, nextUpdateMs: 0 };
  history.commit(0, [stored]);
  history.visible(0, { kind: 'build-crl', ...order });
  const der = toUtf8(JSON.stringify({ ...order, revoked: entries }));
  history.step(0, { kind: 'crl-built', ca: 'c', number: 1, der });
  return history.findings.length === 0;
}

test('an entry must appear once, with its time and reason', () => {
  const stored = revoked('c', NOW_MS);
  assert.ok(accepts(stored, [ENTRY]));
  for (const wrong of [[], [ENTRY, ENTRY], [{ ...ENTRY, atMs: 6 }], [{ ...ENTRY, reason: 0 }]]) {
    assert.not(accepts(stored, wrong), JSON.stringify(wrong));
  }
});

test('a key compromise overrides the first reason', () => {
  const stored = revoked('c', NOW_MS, { compromise: { at: '', value: {} } });
  assert.not(accepts(stored, [ENTRY]));
  assert.ok(accepts(stored, [{ ...ENTRY, reason: 1 }]));
});

test('a certificate of another CA must not be listed', () => {
  assert.ok(accepts(revoked('other', NOW_MS), []));
  assert.not(accepts(revoked('other', NOW_MS), [ENTRY]));
});

test('an entry may go two days after expiry, once a CRL has shown it expired', () => {
  assert.not(accepts(revoked('c', NOW_MS - DAY_MS), []));
  assert.ok(accepts(revoked('c', NOW_MS - 2 * DAY_MS), []));
  assert.not(accepts(revoked('c', NOW_MS - 2 * DAY_MS), [], NOW_MS - 3 * DAY_MS));
});

test.run();
