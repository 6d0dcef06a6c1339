// What the server makes of each certificate, line and CRL of an import.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_HOLDS } from '../../../../core/features/revocation/evidence.ts';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../../core/lib/time.ts';
import { done } from '../../../../core/runtime/result.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { parseAnyCrl } from '../../../../io/pki/x509/crl-reader.ts';
import { withStub } from '../../../../io/testing/builtin-stub.ts';
import { numberedIds } from '../../../../io/testing/parts.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { certificateOf } from '../../certificates/queries/testing/databases.ts';
import { CA, crl, EXPIRY_MS, indexLine, leaf, NOW_MS } from '../testing/leaves.ts';
import { MAX_CERTIFICATE_BYTES, MAX_NAMES } from './contract.ts';
import { crlFacts, whyNoEvidence } from './facts.ts';
import { knownIssuers } from './issuers.ts';
import { matchIndex } from './match-index.ts';
import { importCrlEntries } from './store.ts';
import { type VerifiedCrl, verifyCertificate, verifyCrl } from './verify.ts';

const authorities = new Map([[CA.id, CA]]);
const ISSUER = knownIssuers(authorities)[0]!;
const LEAF = leaf('0a');
const REVOCATION = { revokedMs: 1_000, reason: 'superseded' };

const namesOf = (count: number, length = 1) =>
  numberedIds(count).map((id) => `${id}.${'a'.repeat(length)}`);
const lineWith = (changes: object) =>
  JSON.stringify({ pem: null, serial: '0a', issuerKey: ISSUER.key, ...REVOCATION, ...changes });
const holds = (count: number) =>
  numberedIds(count).map((serial) => ({ serial, atMs: NOW_MS, reason: 6 }));
const numberAt = (ms: number) => BigInt(ms / 1000) << 32n;

test('a certificate or a line of an archive is taken only if all of it can be stored', () => {
  for (const [text, expected] of [
    [LEAF, /^ca,serial,certificate$/],
    ['text', /one PEM certificate/],
    [LEAF + LEAF, /one PEM certificate/],
    [leaf('0a', { names: namesOf(MAX_NAMES) }), /certificate$/],
    [leaf('0a', { names: namesOf(MAX_NAMES + 1) }), /more than/],
    [leaf('0a', { names: namesOf(MAX_NAMES, MAX_CERTIFICATE_BYTES >> 9) }), /more than/],
    [leaf('0a', { notBeforeMs: -1_000 }), /before 1970/],
    [lineWith({}), /^ca,serial,revocation$/],
    [lineWith({ pem: LEAF, order: 'o' }), /certificate,revocation,isArchived$/],
    [lineWith({ pem: LEAF, revokedMs: null }), /certificate$/],
    [lineWith({ pem: CA.chainPem.split(/(?<=END CERTIFICATE-----\n)/)[0] }), /^serial,outcome$/],
    [lineWith({ pem: undefined }), /"pem" member/],
    [lineWith({ revokedMs: null }), /neither/],
    [lineWith({ serial: 10 }), /neither/],
    [lineWith({ serial: '-0a' }), /negative/],
    [lineWith({ revokedMs: 'today' }), /is invalid/],
    [lineWith({ reason: 'boredom' }), /is invalid/],
  ] as const) {
    const item = verifyCertificate(authorities, text);
    const outcome = ('detail' in item && item.detail) || Object.keys(item).join();
    assert.match(outcome, expected, `${expected} must match ${outcome}`);
  }
});

test("a CRL is no evidence if it is Akamu's own or postdated, but may have many holds", () => {
  for (const [changes, expected] of [
    [{ number: numberAt(NOW_MS - 1_000) }, /^none/],
    [{ number: numberAt(NOW_MS) }, /Akamu/],
    [{ number: numberAt(NOW_MS + DAY_MS) }, /Akamu/],
    [{ number: numberAt(NOW_MS + DAY_MS + 1_000) }, /^none/],
    [{ thisUpdateMs: NOW_MS + CLOCK_GRACE_MS }, /^none/],
    [{ thisUpdateMs: NOW_MS + CLOCK_GRACE_MS + 1_000 }, /future/],
    [{ revoked: holds(MAX_HOLDS + 1) }, /^none/],
  ] as const) {
    const parsed = parseAnyCrl(crl(changes));
    assert.match(whyNoEvidence(parsed, crlFacts(parsed), NOW_MS) ?? 'none', expected);
  }
});

/** A node with these records, which notes the kind of each command. */
function nodeWith(records: readonly object[], kinds: string[] = []): OperatorSide {
  const command = async ({ kind }: { kind: string }) => {
    kinds.push(kind);
    return done({ results: [] });
  };
  return { records: { load: async () => records }, command } as unknown as OperatorSide;
}

const at = (nowMs: number, body: () => unknown) => withStub(Date, 'now', () => nowMs, body);

test('a CRL is current until its next update, and a dry run keeps no evidence', async () => {
  const endMs = NOW_MS + DAY_MS;
  for (const [nowMs, numberMs, dryRun, expected] of [
    [endMs, NOW_MS - 1_000, false, [true, false, 'import,add-crl-evidence']],
    [endMs + 1_000, endMs + 1_000, true, [false, false, 'import']],
    [endMs, endMs + 1_000, true, [true, true, 'import']],
  ] as const) {
    const kinds: string[] = [];
    const verified = verifyCrl(authorities, crl({ number: numberAt(numberMs) })) as VerifiedCrl;
    await at(nowMs, async () => {
      const result = await importCrlEntries(nodeWith([], kinds), verified, 0, dryRun);
      assert.ok(result?.ok && 'isCurrent' in result.value);
      assert.equal([result.value.isCurrent, result.value.hasHigherNumber, kinds.join()], expected);
    });
  }
});

test('a line of index.txt is applied, or noted for a review, by what is stored', async () => {
  const der = Buffer.from(fromPem(LEAF)[0]!.der).toString('base64');
  const stored = (more = {}) => [
    { ...certificateOf(1, { names: [], from: 0, to: 1, ca: 'a', der, ...more }), id: '0a' },
  ];
  const [valid, revoked, held] = (['V', 'R', 'S'] as const).map((each) => indexLine(each, '0A'));
  const other = indexLine('R', '0A', 'other');
  for (const [line, records, issuer, nowMs, expected] of [
    [revoked, stored(), undefined, EXPIRY_MS - 1, ['revoked by a', 0]],
    [revoked, stored(), undefined, EXPIRY_MS, ['expired', 0]],
    [revoked, stored({ der: 'MIIB' }), undefined, NOW_MS, ['mismatch', 1]],
    [revoked, [], undefined, NOW_MS, ['unmatched', 1]],
    [revoked!.replace('\t24', '\t69'), [], ISSUER, NOW_MS, ['invalid', 0]],
    [other, stored(), ISSUER, NOW_MS, ['mismatch', 1]],
    [other, stored({ ca: 'b' }), ISSUER, NOW_MS, ['revoked by a', 0]],
    [valid, stored(), undefined, NOW_MS, ['known', 1]],
    [valid, [], ISSUER, NOW_MS, ['unmatched', 1]],
    [held, stored(), undefined, NOW_MS, ['revoked by a', 0]],
    [held, [], undefined, NOW_MS, ['unmatched', 1]],
  ] as const) {
    await at(nowMs, async () => {
      const { page, notes } = await matchIndex(nodeWith(records), authorities, [line!], issuer);
      const item = page[0]!;
      const outcome = 'outcome' in item ? item.outcome : `revoked by ${item.ca}`;
      assert.equal([outcome, notes.length], expected, line);
    });
  }
});

test.run();
