import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { certificateEntry, encodeEntry } from '../../../core/features/issuance-log/entry.ts';
import { inclusionProof } from '../../../core/features/issuance-log/proof.ts';
import { coveringSubtrees } from '../../../core/features/issuance-log/subtree.ts';
import { MemoryTiles, numbered } from '../../../core/features/issuance-log/testing/memory-tiles.ts';
import { subtreeHash } from '../../../core/features/issuance-log/tiles.ts';
import { encodeTrustAnchorId, logIdOf } from '../../../core/features/issuance-log/trust-anchor.ts';
import { toHex } from '../../../core/lib/bytes.ts';
import { sha256 } from '../../../io/pki/crypto/primitives.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { basicConstraintsLeaf, subjectAltName } from '../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import {
  readAuthority,
  verifyCertificate,
} from '../../../tools/interop/log-verifier/mtc-certificate.ts';
import {
  authorityName,
  FIRST_SERIAL,
  logAuthorityCertificate,
  readLogAuthority,
} from './authority-certificate.ts';
import { encodeProof, entriesFor, proofError, readProof } from './certificate-proof.ts';
import { signSubtree } from './cosignature.ts';
import { certificateOfEntry, logEntryOf, planLogEntry } from './entry.ts';

const ID = '32473.1';
const key = generateCaKey('ml-dsa-44', (length) => new Uint8Array(length).fill(7));
const anchor = logAuthorityCertificate(ID, key.publicKey, 'http://ca/ca/log');
const reading = readLogAuthority(anchor);
if (!reading.ok) throw new Error(reading.reason);
const authority = reading.value;

const leaf = generateCaKey('ec:P-256', (length) => new Uint8Array(length));
const PLAN = {
  issuer: authorityName(ID),
  subject: encodeName({ commonName: 'a.example.com' }),
  notBeforeMs: Date.UTC(2026, 0, 1),
  notAfterMs: Date.UTC(2026, 3, 1),
  spki: leaf.publicKey.spki,
  extensions: [
    basicConstraintsLeaf(),
    subjectAltName([{ type: 'dns', value: 'a.example.com' }], 'not critical'),
  ],
};

/** Entry 10 of a log of 13, proven in the subtree that covers [9, 13). */
function certificate(change: Partial<{ index: number; signer: typeof key; id: string }> = {}) {
  const { index = 10, signer = key, id = ID } = change;
  const data = planLogEntry(PLAN);
  const entry = encodeEntry({ extensions: [], type: 1, data });
  const log = new MemoryTiles().append([...numbered(0, 10), entry, ...numbered(11, 13)]);
  const subtree = coveringSubtrees({ start: 9, end: 13 }).find(({ end }) => end > 10)!;
  const hash = subtreeHash(log, subtree);
  const signature = signSubtree(
    { id, publicKey: signer.publicKey.bits, sign: signer.sign },
    logIdOf(ID, 1),
    { ...subtree, hash },
  );
  const proof = encodeProof({
    extensions: [],
    subtree,
    inclusion: inclusionProof(log, 10, subtree),
    signatures: [{ cosigner: encodeTrustAnchorId(id), signature }],
  });
  return certificateOfEntry(data, PLAN.spki, FIRST_SERIAL + BigInt(index), proof);
}

function checkProof(der: Uint8Array): string | undefined {
  return proofError(authority, parseCertificate(der));
}

test('MTC, Verifying Certificate Signatures: a modified, moved or foreign-signed certificate fails', () => {
  const other = generateCaKey('ml-dsa-44', (length) => new Uint8Array(length).fill(8));
  const good = parseCertificate(certificate());
  const changed = (more: Partial<Certificate>): string => {
    return String(proofError(authority, { ...good, ...more }));
  };
  assert.match(checkProof(certificate({ index: 11 }))!, /modified/);
  assert.match(checkProof(certificate({ index: 13 }))!, /does not lead/);
  assert.match(checkProof(certificate({ signer: other }))!, /a different key/);
  assert.match(checkProof(certificate({ id: '32473.2' }))!, /not signed by the log's CA/);
  assert.match(changed({ serial: '0a' }), /outside this log's range/);
  assert.match(changed({ serial: '200000000000a' }), /outside this log's range/);
  assert.match(changed({ issuer: authorityName('32473.2') }), /a different CA/);
  assert.match(changed({ signature: good.signature.subarray(1) }), /corrupted/);
  const ours = Buffer.from(certificate());
  ours.write('b', ours.indexOf('a.example.com'));
  assert.match(checkProof(ours)!, /modified/);
});

test('MTC, Verifying Certificate Signatures: a certificate that the log proves verifies', () => {
  assert.is(checkProof(certificate()), undefined);
  // The independent verifier agrees, and also detects the errors.
  const verify = (der: Uint8Array): number => {
    const known = readAuthority(Buffer.from(anchor));
    return verifyCertificate(Buffer.from(der), known, PLAN.notBeforeMs).index;
  };
  assert.is(verify(certificate()), 10);
  const changed = Buffer.from(certificate());
  changed.write('b', changed.indexOf('a.example.com'));
  for (const der of [certificate({ index: 11 }), changed]) {
    assert.throws(() => verify(der), /another subtree/);
  }
});

test('MTC, Log Entries: an entry and its certificate can be derived from each other', () => {
  const { tbs, serial } = parseCertificate(certificate());
  assert.is(toHex(logEntryOf(tbs)), toHex(planLogEntry(PLAN)));
  assert.is(serial, '0100000000000a');
});

test('a certificate proven by another log is logged as a hash', () => {
  const der = certificate();
  const own = encodeEntry({ extensions: [], type: 1, data: planLogEntry(PLAN) });
  const found = entriesFor(der).map(toHex);
  assert.equal(found, [own, certificateEntry(sha256, der)].map(toHex));
  assert.is(new Set(found).size, 2);
});

test('MTC, Certificate Format: cosigners are sorted shortest first, without duplicates', () => {
  const line = (...cosigner: number[]) => ({
    cosigner: Uint8Array.from(cosigner),
    signature: Uint8Array.of(1),
  });
  const proof = { extensions: [], subtree: { start: 8, end: 13 }, inclusion: [] };
  const written = encodeProof({ ...proof, signatures: [line(1, 1), line(9), line(3)] });
  assert.equal(
    readProof(written)!.signatures.map(({ cosigner }) => [...cosigner]),
    [[3], [9], [1, 1]],
  );
  assert.is(readProof(encodeProof({ ...proof, signatures: [line(3), line(3)] })), undefined);
  // The first ID comes after 18 bytes of other fields and its length prefix.
  const swapped = Buffer.from(written);
  swapped[19] = 10;
  assert.is(readProof(swapped), undefined);
  assert.is(readProof(written.subarray(0, -1)), undefined);
  assert.is(readProof(Buffer.concat([written, Buffer.of(0)])), undefined);
});

test.run();
