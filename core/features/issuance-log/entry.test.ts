import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { bitString, octetString, sequence } from '../../../io/pki/der.ts';
import { fromHex, toHex } from '../../lib/bytes.ts';
import { certificateEntry, encodeEntry, type LogEntry, nullEntry, readEntry } from './entry.ts';
import { FieldReader, uint, vector } from './tls-encoding.ts';
import {
  encodeTrustAnchorId,
  logIdOf,
  readTrustAnchorId,
  trustAnchorName,
} from './trust-anchor.ts';

test('MTC, Log Entries: truncated, overlong, unknown or misordered input is rejected', () => {
  const wrong: readonly [what: string, hex: string][] = [
    ['nothing', ''],
    ['no type', '0000'],
    ['half a type', '000000'],
    ['an unknown type', '00000002'],
    ['a null entry that says something', '0000000001'],
    ['extensions longer than the entry', '00050000'],
    ['an extension longer than the extensions', '0004000100010000'],
    ['one extension twice', '00080001000000010000'],
    ['extensions in the wrong order', '00080002000000010000'],
  ];
  for (const [what, hex] of wrong) assert.is(readEntry(fromHex(hex)!), undefined, what);
  const long = { extensions: [], type: 1, data: new Uint8Array(65_535 - 3) };
  assert.is(readEntry(encodeEntry(long)), undefined, 'too long');
  assert.ok(readEntry(encodeEntry({ ...long, data: new Uint8Array(65_535 - 4) })), 'the longest');
});

test('MTC, Log Entries: the null entry has no extensions, the type 0, and nothing else', () => {
  assert.is(toHex(nullEntry()), '00000000');
});

test('the entry of an ordinary certificate has the hash of its signed part in an extension', () => {
  for (const length of [3, 200, 70_000]) {
    const tbs = sequence(octetString(new Uint8Array(length)));
    const der = sequence(tbs, sequence(), bitString(new Uint8Array(64)));
    const hash = toHex(sha256(tbs));
    assert.is(toHex(certificateEntry(sha256, der)), `0024ff000020${hash}0000`);
    assert.throws(() => certificateEntry(sha256, der.subarray(0, length)), /truncated/);
  }
});

test('entries round-trip, and each has a unique encoding', async () => {
  const octets = fc.uint8Array({ maxLength: 40 });
  const extension = fc.record({ type: fc.nat(65_535), data: octets });
  const extensions = fc
    .uniqueArray(extension, { maxLength: 4, selector: ({ type }) => type })
    .map((all) => all.sort((a, b) => a.type - b.type));
  const property = fc.property(extensions, octets, (some, data) => {
    const entry: LogEntry = { extensions: some.map((each) => ({ ...each })), type: 1, data };
    assert.equal(readEntry(encodeEntry(entry)), entry);
  });
  await fc.assert(property, { numRuns: 100 });
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 24 }), (bytes) => {
      const read = readEntry(bytes);
      if (read !== undefined) assert.equal(encodeEntry(read), bytes);
    }),
    { numRuns: 500 },
  );
});

test('numbers keep all their 48 bits, and a reader stops at the end', () => {
  const fields = new FieldReader(uint(281_474_976_710_655, 6));
  assert.is(fields.uint(6), 281_474_976_710_655);
  assert.is(fields.uint(1), undefined);
  assert.throws(() => uint(256, 1), /fits/);
  assert.throws(() => vector(1, new Uint8Array(256)), /fits/);
});

test('trust anchor ids §3: an id in text, in octets, and as the name of a log', () => {
  assert.is(toHex(encodeTrustAnchorId('32473.1')), '81fd5901');
  assert.is(readTrustAnchorId('1.3.6.1.4.1.32473.1'), '32473.1');
  assert.is(readTrustAnchorId('32473.1'), '32473.1');
  for (const text of ['', '1.', '.1', '01.2', 'a', '1..2', '1.3.6.1.4.1.', '99999999999']) {
    assert.is(readTrustAnchorId(text), undefined, text);
  }
  // mtc-tlog, Serving Issuance Logs.
  assert.is(trustAnchorName(logIdOf('32473.2', 42)), 'oid/1.3.6.1.4.1.32473.2.0.42');
});

test.run();
