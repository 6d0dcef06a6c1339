import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { installedCertificates } from './installed-certificates.ts';
import { decodeMetadata } from './stored-format.ts';

test('a certificate that was installed again under a new ID keeps its first time', () => {
  const files = [
    { ca: 'prod/installed', pem: 'renewed', atMs: 9 },
    { ca: 'default/installed', pem: 'renewed', atMs: 2 },
    { ca: 'default/installed', pem: 'first', atMs: 1 },
    { ca: 'lab/installed', pem: 'other', atMs: 1 },
  ];
  const local = decodeMetadata(new Map());
  const found = installedCertificates(['prod', 'default'], {} as Certificate, files, local, 10);
  assert.equal(
    found.map(({ pem, atMs }) => `${pem} ${atMs}`),
    ['first 1', 'renewed 2'],
  );
});

test.run();
