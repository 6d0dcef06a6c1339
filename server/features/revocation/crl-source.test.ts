import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { toHex } from '../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { type CrlContent, encodeEntries, type RevokedEntry } from '../../../io/pki/x509/crl.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { buildRevocationList } from './crl-source.ts';

const NOW_MS = 1_800_000_000_000;
const ORDER = {
  ca: 'one',
  number: 7,
  tag: 0xfffffffe,
  shownMs: NOW_MS - 1000,
  thisUpdateMs: NOW_MS,
  nextUpdateMs: NOW_MS + DAY_MS,
};

function revoked(
  id: string,
  changes: { ca?: string; reason?: number; notAfterMs?: number },
): StoredRecord {
  const { ca = 'one', reason = 1, notAfterMs = NOW_MS + DAY_MS } = changes;
  const at = '01a3185c5000-0000-a';
  const fields = {
    made: { at, value: { ca, notAfterMs, identifiers: [] } },
    status: 'revoked',
    revocation: { at, value: { atMs: NOW_MS - 5, reason } },
  };
  return { kind: 'certificate', id, fields, dot: { origin: 'a.1', seq: Number.parseInt(id, 16) } };
}

/** The CRL that the CA is asked to sign for these records. */
async function listed(
  records: readonly StoredRecord[],
  shownMs = ORDER.shownMs,
): Promise<CrlContent> {
  const store = new MemoryStore(SCHEMA);
  await store.commit({ records, forget: [], meta: new Map() });
  let request: CrlContent | undefined;
  const authority: Pick<CertificateAuthority, 'crl' | 'revokedCas'> = {
    revokedCas: [],
    crl: async (content) => {
      request = content;
      return new Uint8Array();
    },
  };
  await buildRevocationList(store, authority as CertificateAuthority, { ...ORDER, shownMs });
  return request!;
}

function batchesOf({ revoked }: CrlContent): readonly Uint8Array[] {
  return 'batches' in revoked ? revoked.batches : [encodeEntries(revoked)];
}

function entry(serial: string, reason = 1): RevokedEntry {
  return { serial, atMs: NOW_MS - 5, reason };
}

function assertEntries(content: CrlContent, expected: readonly RevokedEntry[]): void {
  assert.is(toHex(Buffer.concat(batchesOf(content))), toHex(encodeEntries(expected)));
}

test('a reason that a CRL cannot carry is omitted, and the CRL is still built', async () => {
  const content = await listed([revoked('01', { reason: 8 }), revoked('02', {})]);
  assertEntries(content, [entry('01', 0), entry('02')]);
});

test('key compromises that an older version recorded are reported to the core', async () => {
  const noted = revoked('03', {});
  const fields = { ...noted.fields, compromise: noted.fields['revocation']! };
  const store = new MemoryStore(SCHEMA);
  const records = [
    revoked('01', { reason: 1 }),
    revoked('02', { reason: 4 }),
    { ...noted, fields },
  ];
  await store.commit({ records, forget: [], meta: new Map() });
  const authority = {
    crl: () => new Uint8Array(),
    revokedCas: [],
  } as unknown as CertificateAuthority;
  assert.equal((await buildRevocationList(store, authority, ORDER)).unnoted, ['01']);
});

test("a CRL number is the counter followed by the node's tag", async () => {
  const { number } = await listed([]);
  assert.is(number, (7n << 32n) + 0xfffffffen);
});

test('certificates of other CAs and those that expired long ago are not on the CRL', async () => {
  const records = [
    revoked('01', { ca: 'other' }),
    revoked('02', { notAfterMs: NOW_MS - 3 * DAY_MS }),
    revoked('03', { notAfterMs: NOW_MS - DAY_MS }),
  ];
  assertEntries(await listed(records), [entry('03')]);
});

test("RFC 5280 §3.3: an entry stays until a CRL dated after the certificate's expiry has been served", async () => {
  const endMs = NOW_MS - 30 * DAY_MS;
  const records = [revoked('01', { notAfterMs: endMs })];
  assertEntries(await listed(records, endMs - 1), [entry('01')]);
  assertEntries(await listed(records, endMs + 1), []);
});

test('a large CRL has every entry once, and is encoded in batches before it is signed', async () => {
  const serials = Array.from({ length: 2_345 }, (_, i) => (0x1000 + i).toString(16));
  const content = await listed(serials.map((serial) => revoked(serial, {})));
  assertEntries(
    content,
    serials.map((serial) => entry(serial)),
  );
  const entryBytes = encodeEntries([entry('1000')]).length;
  assert.ok(batchesOf(content).every(({ length }) => length <= 1000 * entryBytes));
});

test.run();
