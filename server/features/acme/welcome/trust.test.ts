// Runs the commands that download the root, with a stand-in for curl.

import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../../../core/testing/skip.ts';
import { fromPem } from '../../../../io/pki/pem.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { NO_OPENSSL } from '../../../../tools/rig/requirements.ts';
import { fetchLines } from './trust.ts';

const test = skipIf(suite(), NO_OPENSSL);

test('a second root in the download is not saved', () => {
  const file = join(tempDir(), 'root.crt');
  const input = `${rootCertificates.slice(0, 2).join('\n')}\n`;
  const { fingerprint256 } = new X509Certificate(input);
  const lines = ['curl() { cat; }', ...fetchLines('https://ca.test/ca/root', file, fingerprint256)];
  assert.match(String(execFileSync('sh', ['-c', lines.join('\n')], { input })), fingerprint256);
  assert.is(fromPem(readFileSync(file, 'utf8')).length, 1);
});

test.run();
