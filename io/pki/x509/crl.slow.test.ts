// Tests of revocation lists, read back by hand and by openssl.

import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { AssertionFailure } from '../../../core/lib/assert.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { planRoot } from '../../../server/ca/profile.ts';
import { contextTag, TAG } from '../der.ts';
import { DerReader, isDer, readChildren, readDer, readTime, readUnsigned } from '../der-reader.ts';
import { signCertificate } from './certificate.ts';
import { buildCrl, encodeEntries, type RevokedEntry } from './crl.ts';
import { readExtensions } from './extension-reader.ts';
import { makeIssuer } from './issuer.ts';
import { generateCaKey } from './keys.ts';
import { encodeName } from './name.ts';
import { OID } from './oids.ts';

const NOW_MS = Date.UTC(2026, 3, 1);
const key = generateCaKey('ec:P-256', () => new Uint8Array());
const subject = encodeName({ commonName: 'CRL CA' });
const plan = planRoot({
  serial: Uint8Array.of(1),
  subject,
  notBeforeMs: 0,
  notAfterMs: 4e12,
  publicKey: key.publicKey,
});
const issuer = makeIssuer(key, signCertificate(plan, key));
const times = { number: 5n, thisUpdateMs: NOW_MS, nextUpdateMs: NOW_MS + 86_400_000 };

const crlOf = (revoked: Iterable<RevokedEntry>): Uint8Array =>
  buildCrl({ ...times, issuer, revoked });

interface ReadCrl {
  entries: { serial: string; atMs: number; extensions: ReturnType<typeof readExtensions> }[];
  extensions: ReturnType<typeof readExtensions>;
}

function read(crl: Uint8Array): ReadCrl {
  const outer = new DerReader(readDer(crl, TAG.sequence, 'it').content, 'it');
  const tbs = outer.next(TAG.sequence, 'tbs');
  outer.next(TAG.sequence, 'algorithm');
  const signature = outer.next(TAG.bitString, 'signature').content.subarray(1);
  assert.ok(key.verify(tbs.bytes, signature));
  const fields = new DerReader(tbs.content, 'tbs');
  assert.equal(readUnsigned(fields.next(TAG.integer, 'version'), 'version'), Uint8Array.of(1));
  fields.next(TAG.sequence, 'algorithm');
  assert.equal(fields.next(TAG.sequence, 'issuer').bytes, subject);
  assert.is(readTime(fields.any('thisUpdate'), 'it'), times.thisUpdateMs);
  assert.is(readTime(fields.any('nextUpdate'), 'it'), times.nextUpdateMs);
  const list = fields.optional(TAG.sequence, 'entries');
  const extensions = fields.next(contextTag(0, 'constructed'), 'extensions').content;
  fields.end();
  const entries = list === undefined ? [] : readChildren(list, 'the list').map(readEntry);
  return { entries, extensions: readExtensions(extensions, 'it') };
}

function readEntry({ content }: { content: Uint8Array }): ReadCrl['entries'][number] {
  const fields = new DerReader(content, 'an entry');
  const serial = Buffer.from(readUnsigned(fields.next(TAG.integer, 'serial'), 'it')).toString(
    'hex',
  );
  const atMs = readTime(fields.any('time'), 'time');
  const extensions = fields.optional(TAG.sequence, 'extensions');
  fields.end();
  return { serial, atMs, extensions: extensions ? readExtensions(extensions.bytes, 'it') : [] };
}

test('reasons that a full CRL cannot contain throw', () => {
  for (const reason of [7, 8, 11, -1, 1.5]) {
    const revoked = [{ serial: '01', atMs: NOW_MS, reason }];
    assert.throws(
      () => crlOf(revoked),
      (error: unknown) => error instanceof AssertionFailure,
    );
  }
});

test('serial numbers that are not hexadecimal throw', () => {
  for (const serial of ['', '0', 'xy', '01 ', '010g']) {
    const revoked = [{ serial, atMs: NOW_MS, reason: 0 }];
    assert.throws(() => crlOf(revoked), /in hexadecimal/);
  }
});

test('a CRL with an empty validity period throws', () => {
  const content = { ...times, nextUpdateMs: NOW_MS, issuer, revoked: [] };
  assert.throws(() => buildCrl(content), /nextUpdate must be after/);
});

test('RFC 5280 §5.1.2.6: an empty CRL omits revokedCertificates', () => {
  assert.equal(read(crlOf([])).entries, []);
});

test('RFC 5280 §5.2: every CRL has a key identifier and a number', () => {
  const { extensions } = read(crlOf([]));
  assert.equal(
    extensions.map(({ oid }) => oid),
    [OID.authorityKeyIdentifier, OID.crlNumber],
  );
  assert.equal(extensions[1]!.value, Uint8Array.of(2, 1, 5));
  assert.ok(extensions.every(({ critical }) => !critical));
});

test('RFC 5280 §5.3.1: every reason except unspecified is encoded', () => {
  const revoked = Object.values(REVOCATION_REASONS).map((reason, index) => ({
    serial: (200 + index).toString(16),
    atMs: NOW_MS - index * 1000,
    reason,
  }));
  const { entries } = read(crlOf(revoked));
  assert.equal(
    entries.map(({ serial, atMs }) => ({ serial, atMs })),
    revoked.map(({ serial, atMs }) => ({ serial, atMs })),
  );
  for (const [index, { extensions }] of entries.entries()) {
    const { reason } = revoked[index]!;
    const wanted = reason === 0 ? [] : [Uint8Array.of(TAG.enumerated, 1, reason)];
    assert.equal(
      extensions.map(({ value }) => value),
      wanted,
    );
  }
});

test('a CRL is valid DER, with numbers as large as RFC 5280 allows', () => {
  const number = (1n << 159n) - 1n;
  const revoked = [{ serial: 'ff'.repeat(16), atMs: NOW_MS, reason: 1 }];
  const crl = buildCrl({ ...times, number, issuer, revoked });
  assert.ok(isDer(crl));
});

test('entries that were encoded in batches produce the same CRL', () => {
  const revoked = ['01', '80', '7f01'].map((serial) => ({ serial, atMs: NOW_MS, reason: 4 }));
  const batches = [revoked.slice(0, 1), [], revoked.slice(1)].map(encodeEntries);
  const crl = buildCrl({ ...times, issuer, revoked: { batches } });
  assert.equal(read(crl).entries, read(crlOf(revoked)).entries);
});

test('a hundred thousand entries from a generator round-trip', () => {
  const serials = Array.from({ length: 100_000 }, () => `7f${randomBytes(15).toString('hex')}`);
  function* revoked(): Generator<RevokedEntry> {
    for (const [index, serial] of serials.entries()) {
      yield { serial, atMs: NOW_MS - (index % 5000) * 1000, reason: index % 2 === 0 ? 0 : 4 };
    }
  }
  const { entries } = read(crlOf(revoked()));
  assert.equal(
    entries.map(({ serial }) => serial),
    serials,
  );
});

test.run();
