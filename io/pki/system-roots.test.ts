import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../testing/temp-dir.ts';

test('an empty system trust store is an error', () => {
  const file = join(tempDir(), 'empty.pem');
  writeFileSync(file, '');
  // Node.js reads the store only once in a process, and on macOS from the keychain.
  const script = `
    require('node:tls').getCACertificates = () => [];
    import('${import.meta.resolve('./system-roots.ts')}').then(({ systemRoots }) => systemRoots());`;
  const env = { ...process.env, SSL_CERT_FILE: file };
  const { stderr } = spawnSync(process.execPath, ['-e', script], { env, encoding: 'utf8' });
  assert.match(stderr, 'Error: no system trust store found');
});

test.run();
