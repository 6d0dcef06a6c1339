// Reading a CA's files: what each kind of content gives, and which errors are the operator's.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toPem } from '../../../io/pki/pem.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { crlsInPem } from '../history/crl-files.ts';
import { ACCEPTED, assertOutcomes, certify, crlFile, day, pemOf } from '../testing/pki.ts';
import {
  checkIssuing,
  parseCertificates,
  readCertFile,
  readGivenFile,
  readKeyFile,
  withFileName,
} from './read.ts';

const root = certify('Root');
const path = join(tempDir(), 'file.pem');
const MALFORMED = toPem('CERTIFICATE', Uint8Array.of(0x30, 0));

function fileWith(content: string): string {
  writeFileSync(path, content);
  return path;
}

test('a given file may have only CRLs, but any other must have what its setting names', () => {
  const crl = crlFile(root).pem;
  for (const [content, counts] of [
    [crl, [0, 1]],
    [pemOf(root) + crl, [1, 1]],
  ] as const) {
    const { certificates: found, pem } = readGivenFile(fileWith(content))!;
    assert.equal([found.length, crlsInPem(pem).length], counts);
  }
  assert.is(readKeyFile('key_file', `${path}.missing`), undefined);
  assert.equal(readKeyFile('key_file', fileWith(root.key.toPem()))!.toPem(), root.key.toPem());
  assertOutcomes([
    [() => readGivenFile(fileWith(root.key.toPem())), /^the file .*file.pem/],
    [() => readCertFile('cert_file', fileWith(crl)), /^cert_file .*file.pem/],
    [() => readCertFile('cert_file', fileWith(MALFORMED)), /^cert_file .*file.pem/],
    [() => readKeyFile('key_file', fileWith(pemOf(root))), /^key_file .*file.pem/],
    [() => withFileName(path, () => parseCertificates(MALFORMED)), /file.pem.*not valid DER/],
  ]);
});

test('a certificate and its issuer count as expired from their last moment', () => {
  const { certificate } = certify('CA', { by: root });
  const check = (nowMs: number) => checkIssuing(certificate, path, nowMs, [root.certificate]);
  assertOutcomes([
    [() => check(day(100) - 1), ACCEPTED],
    [() => check(day(100)), /expired at [^;]+; run akamu ca renew/],
    [() => check(day(5000)), /its issuer has expired too/],
  ]);
});

test.run();
