import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Selection } from '../../../core/crdt/columns.ts';
import type { RecordKey, StoredRecord } from '../../../core/crdt/record.ts';
import type { CrlOrder } from '../../../core/features/acme/effects.ts';
import { serialEntryText } from '../../../core/features/acme/records/serial-entry.ts';
import { CrlScan } from '../../../core/features/revocation/crl-entries.ts';
import { toHex } from '../../../core/lib/bytes.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { type CrlContent, encodeEntries, type RevokedEntry } from '../../../io/pki/x509/crl.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import type { CertificateAuthority } from '../../ca/ca.ts';
import { CrlSource, MAX_CHANGES } from './crl-source.ts';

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
  await new CrlSource(store).build(authority as CertificateAuthority, { ...ORDER, shownMs });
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
  const source = new CrlSource(store);
  assert.equal((await source.build(authority, ORDER)).unnoted, ['01']);
  assert.equal((await source.build(authority, ORDER)).unnoted, ['01'], 'until they are noted');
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

/** A source over a store that counts the records it returns. Its CRLs are just their entries. */
function openSource(pageEntries?: number) {
  const store = new MemoryStore(SCHEMA);
  const counted = async <T>(reading: Promise<T[]>): Promise<T[]> => {
    const rows = await reading;
    rig.reads += rows.filter((row) => row !== undefined).length;
    await rig.afterRead();
    return rows;
  };
  const database = {
    select: (selection: Selection) => counted(store.select(selection)),
    load: (keys: readonly RecordKey[]) => counted(store.load(keys)),
  };
  const source = new CrlSource(database, pageEntries);
  const rig = {
    reads: 0,
    afterRead: async (): Promise<void> => {},
    commit: async (records: readonly StoredRecord[], forget: readonly RecordKey[] = []) => {
      await store.commit({ records, forget, meta: new Map() });
      source.noteCommit({ records, forget });
    },
    build: async (order: CrlOrder = ORDER, revokedCas: readonly RevokedEntry[] = []) => {
      const crl = async (content: CrlContent) => Buffer.concat(batchesOf(content));
      const authority = { revokedCas, crl } as unknown as CertificateAuthority;
      rig.reads = 0;
      const { der, unnoted = [] } = await source.build(authority, order);
      return { hex: toHex(der), unnoted };
    },
    /** The same from a scan, without a source. */
    expected: async (order: CrlOrder = ORDER, revokedCas: readonly RevokedEntry[] = []) => {
      const scan = new CrlScan(order);
      const leaves: RevokedEntry[] = [];
      while (scan.query) leaves.push(...scan.take(await store.select(scan.query)));
      const isLeaf = (serial: string) => revokedCas.every((ca) => ca.serial !== serial);
      const entries = [...revokedCas, ...leaves.filter(({ serial }) => isLeaf(serial))];
      return { hex: toHex(encodeEntries(entries)), unnoted: scan.unnoted.filter(isLeaf) };
    },
  };
  return rig;
}

function superseded(count: number, first = 0x1000): StoredRecord[] {
  return Array.from({ length: count }, (_, i) => revoked((first + i).toString(16), { reason: 4 }));
}

test('one more revocation reads one record', async () => {
  const rig = openSource();
  await rig.commit(superseded(2_345));
  await rig.build();
  await rig.commit([revoked('120000', { reason: 4 })]);
  assert.equal(await rig.build(), await rig.expected());
  assert.is(rig.reads, 1);
  await rig.build();
  assert.is(rig.reads, 0);
});

test('a revocation is not lost when a build fails to read it', async () => {
  const rig = openSource();
  await rig.build();
  await rig.commit(superseded(1));
  rig.afterRead = () => Promise.reject(new Error('down'));
  assert.is(await rig.build().catch(({ message }) => message), 'down');
  rig.afterRead = async () => {};
  assert.is((await rig.build()).hex, toHex(encodeEntries([entry('1000', 4)])));
});

test('after too many changes to remember, the next CRL scans again', async () => {
  const rig = openSource();
  await rig.commit(superseded(1, 0x10));
  await rig.build();
  await rig.commit(superseded(MAX_CHANGES + 1));
  assert.equal(await rig.build(), await rig.expected());
  assert.is(rig.reads, MAX_CHANGES + 2);
});

const anyCa = fc.constantFrom('one', 'two', 'former');
const anySerial = fc.constantFrom(
  ...['01', '0001', '0100', '02', '0a', '7f', '80', 'a0', 'a000', 'ff', 'ff'.repeat(20)],
);
const anyDay = fc.integer({ min: -4, max: 4 }).map((days) => NOW_MS + days * DAY_MS);
const anyRevocation = fc.record({
  atMs: fc.constantFrom(1000, NOW_MS, Date.UTC(2060, 0)),
  reason: fc.constantFrom(0, 1, 4),
});

/** A later version may have any other values, as when a peer's wins the merge. */
const anyCertificate = fc
  .tuple(anySerial, anyCa, anyDay, anyRevocation, fc.boolean())
  .map(([id, ca, notAfterMs, value, isCompromised]): StoredRecord => {
    const record = revoked('01', { ca, notAfterMs });
    const revocation = { at: '01a3185c5000-0000-a', value };
    const compromise = isCompromised && { compromise: revocation };
    return { ...record, id, fields: { ...record.fields, revocation, ...compromise } };
  });

const anySerialEntry = fc
  .tuple(anyCa, anyRevocation, fc.option(anyDay, { nil: undefined }))
  .map(([ca, revocation, notAfterMs]) => serialEntryText({ ca, ...revocation, notAfterMs }));

const anyRevokedSerial = fc
  .tuple(anySerial, fc.uniqueArray(anySerialEntry, { minLength: 1, maxLength: 3 }))
  .map(([id, entries]): StoredRecord => {
    return { ...revoked('01', {}), kind: 'revoked-serial', id, fields: { entries, added: 1 } };
  });

const anyCommit = fc.record({
  records: fc.uniqueArray(fc.oneof(anyCertificate, anyRevokedSerial), {
    maxLength: 4,
    selector: ({ kind, id }) => kind + id,
  }),
  forget: fc.array(
    fc.record({ kind: fc.constantFrom('certificate', 'revoked-serial'), id: anySerial }),
    { maxLength: 1 },
  ),
});

/** Usually the first, so that most builds can use the last one's entries. */
function rarely<T>(usual: T, rare: fc.Arbitrary<T>): fc.Arbitrary<T> {
  return fc.oneof({ arbitrary: fc.constant(usual), weight: 7 }, { arbitrary: rare, weight: 1 });
}

const anyStep = fc.record({
  before: anyCommit,
  /** One lands after each read of the build. */
  during: rarely([], fc.array(anyCommit, { minLength: 1, maxLength: 3 })),
  ca: rarely<string>('one', anyCa),
  aliases: rarely<string[]>([], fc.constant(['former'])),
  revokedCas: rarely<RevokedEntry[]>(
    [],
    anySerial.map((serial) => [entry(serial)]),
  ),
  days: rarely(0, fc.integer({ min: -2, max: 3 })),
});

test('after any commits and clock changes, a CRL has the same bytes as a full build', async () => {
  const steps = fc.array(anyStep, { minLength: 10, maxLength: 30 });
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 5 }), steps, async (pageEntries, steps) => {
      const rig = openSource(pageEntries);
      let nowMs = NOW_MS;
      for (const { before, during, ca, aliases, revokedCas, days } of steps) {
        const shownMs = nowMs;
        nowMs += days * DAY_MS;
        const order = { ...ORDER, ca, aliases, shownMs, thisUpdateMs: nowMs };
        await rig.commit(before.records, before.forget);
        const racing = [...during];
        rig.afterRead = async () => {
          const commit = racing.pop();
          if (commit) await rig.commit(commit.records, commit.forget);
        };
        if (racing.length > 0) await rig.build(order, revokedCas);
        racing.length = 0;
        const built = await rig.build(order, revokedCas);
        const expected = await rig.expected(order, revokedCas);
        assert.is(built.hex, expected.hex);
        assert.is(built.unnoted.length, Math.min(expected.unnoted.length, pageEntries));
      }
    }),
  );
});

test.run();
