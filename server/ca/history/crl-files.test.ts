// A large CRL is stored in parts. It must come back whole, or not at all.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { MAX_CA_FILE_LENGTH } from '../../../core/features/ca/files.ts';
import { MAX_FILE_BYTES } from '../../../io/files/operator-file.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { countsAround } from '../../../io/testing/parts.ts';
import type { ParentCrl } from '../chain/parent-crl.ts';
import { crlFiles, crlsInFiles, MAX_PARENT_CRL_BYTES, PART_BYTES, sizeError } from './crl-files.ts';

test('a CRL of any size comes back from all of its files, in any order, and from no fewer', () => {
  for (const bytes of [...countsAround(PART_BYTES), MAX_PARENT_CRL_BYTES]) {
    for (const isFull of [true, false]) {
      const der = Uint8Array.from({ length: bytes }, (_, at) => at % 251);
      const crl = { der, isFull, isOwn: true } as unknown as ParentCrl;
      const files = crlFiles(crl).map((pem, at) => ({ pem, atMs: -at }));
      const isWhole = isFull && toPem('X509 CRL', der).length <= MAX_CA_FILE_LENGTH;
      assert.is(
        files.some(({ pem }) => pem.includes('BEGIN X509 CRL')),
        isWhole,
        `${bytes} bytes`,
      );
      const found = crlsInFiles([...files, ...files]);
      assert.equal(
        found.map((each) => Buffer.compare(each.der, der)),
        [0],
        `${bytes} bytes`,
      );
      for (const missing of [0, files.length >> 1, files.length - 1]) {
        assert.is(crlsInFiles(files.toSpliced(missing, 1)).length, 0, `without part ${missing}`);
      }
    }
  }
});

test('a CRL counts from its first arrival, and other blocks are skipped', () => {
  const pem = toPem('CERTIFICATE', Uint8Array.of(1)) + toPem('X509 CRL', Uint8Array.of(2));
  const found = crlsInFiles([7, 5].map((atMs) => ({ pem, atMs })));
  assert.equal(
    found.map(({ der, receivedMs }) => [...der, receivedMs]),
    [[2, 5]],
  );
});

test('a CRL that is too large to replicate belongs in cert_file, if it fits there', () => {
  const fix = (bytes: number) => sizeError({ der: new Uint8Array(bytes) } as ParentCrl)?.fix;
  assert.is(fix(MAX_PARENT_CRL_BYTES), undefined);
  assert.match(fix(MAX_PARENT_CRL_BYTES + 1)!, 'append it');
  assert.match(fix(MAX_FILE_BYTES)!, 'leave it out');
});

test.run();
