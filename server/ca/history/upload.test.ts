// Which files may be added to a CA, and which of the stored ones take effect.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CHAIN_LABEL } from '../../../core/features/ca/files.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { buildCa } from '../ca.ts';
import { firstRequest } from '../changes/external-parent.ts';
import type { NewFile } from '../changes/proposal.ts';
import {
  ACCEPTED,
  CONFIG,
  caOf,
  certificates,
  certify,
  crlFile,
  day,
  pemOf,
  proposalOf,
  SECRET,
  type TestCa,
} from '../testing/pki.ts';
import { SIGNATURE_LABEL, signChainRecord } from './chain-record.ts';
import { sealKey } from './sealed-key.ts';
import { uploadError } from './upload.ts';

const root = certify('Root');
const issuing = certify('CA', { by: root });
const ca = caOf(issuing, root);
const renewed = certify('CA', { by: root, key: issuing.key, notAfterMs: day(200) });
const successor = certify('CA 2', { by: root });
const other = certify('Other');
const moved = certify('CA', { by: other, key: issuing.key });
const key = sealKey(SECRET, successor.key);
const fileOf = (each: TestCa) => ({ pem: pemOf(each) });

function record(signer: TestCa, ...chain: [TestCa, ...TestCa[]]): NewFile {
  const content = { number: 1, delayMs: 0, certificates: proposalOf(...chain).certificates };
  return { pem: signChainRecord(content, signer.key) };
}

test('a file is accepted only if each of its blocks belongs to the CA', () => {
  const upload = (file: NewFile, state = ca, local: TestCa['key'][] = []) =>
    uploadError(file, buildCa(CONFIG, state.history, state), state.later, SECRET, local);
  const csr = firstRequest(CONFIG, successor.key);
  const move = record(issuing, moved, other);
  const signature = toPem(SIGNATURE_LABEL, Uint8Array.of(1));
  const cases = [
    [upload({ pem: 'text' }), /not in PEM/],
    [upload({ pem: pemOf(renewed) + other.key.toPem() }), /unexpected PRIVATE KEY/],
    [upload({ pem: toPem('CERTIFICATE', Uint8Array.of(1)) }), /not valid DER/],
    [upload(fileOf(renewed)), ACCEPTED],
    [upload(fileOf(issuing), caOf(issuing)), ACCEPTED],
    [upload(fileOf(moved)), /not signed by a certificate/],
    [upload(fileOf(moved), ca.with(move)), ACCEPTED],
    [upload(fileOf(successor)), /not for a key of this CA/],
    [upload({ ...fileOf(successor), key }), ACCEPTED],
    [upload(fileOf(successor), ca, [successor.key]), ACCEPTED],
    [upload(crlFile(root)), ACCEPTED],
    [upload(crlFile(other)), /CRL was not signed/],
    [upload({ pem: csr, key }), ACCEPTED],
    [upload({ pem: csr, key: sealKey(SECRET, other.key) }), /without its key/],
    [upload(move), ACCEPTED],
    [upload({ pem: move.pem + signature }), /malformed/],
    [upload({ pem: toPem(CHAIN_LABEL, Buffer.from('{}')) + signature, key }), /malformed/],
    [upload(record(successor, successor, root)), /not signed by a key/],
    [upload({ ...record(successor, successor, root), key }), ACCEPTED],
  ] as const;
  for (const [index, [error, expected]] of cases.entries()) {
    assert.match(error ?? 'accepted', expected, `case ${index}: ${error}`);
  }
});

test('a stored chain takes effect only if it is complete and signed, and its key is known', () => {
  const ids = (chain: readonly { serial: string }[]) => chain.map(({ serial }) => serial);
  const sameRoot = certify('Root', { key: root.key });
  const cases = [
    [[fileOf(renewed), fileOf(sameRoot)], renewed, root],
    [[fileOf(successor)], issuing, root],
    [[{ ...fileOf(successor), key }], successor, root],
    [[{ ...fileOf(successor), key: sealKey(SECRET, other.key) }], issuing, root],
    [[record(issuing, moved, other), fileOf(other), fileOf(moved)], moved, other],
    [[record(other, moved, other), fileOf(other), fileOf(moved)], issuing, root],
    [[record(issuing, moved, other), fileOf(moved)], issuing, root],
    [[record(issuing, renewed, sameRoot), fileOf(renewed)], issuing, root],
  ] as const;
  for (const [index, [files, ...expected]] of cases.entries()) {
    const { issuer, parents } = ca.with(...files).files;
    assert.equal(
      ids([issuer.certificate, ...parents]),
      ids(certificates(...expected)),
      `case ${index}`,
    );
  }
});

test('a certificate without a chain keeps the alternate one only if it is for the same key', () => {
  const crossSigned = caOf(issuing, root, moved, other);
  const hasAlternate = (file: NewFile) => crossSigned.with(file).files.alternate !== undefined;
  assert.equal([fileOf(renewed), { ...fileOf(successor), key }].map(hasAlternate), [true, false]);
});

test.run();
