// Which CAs outgoing connections trust.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { root } from '../../server/features/acme/validate/testing/device.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { hostTrust } from './client-tls.ts';
import { toPem } from './pem.ts';

const directory = tempDir();
const environment = { ...process.env };
test.after(() => {
  for (const name of ['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS']) delete process.env[name];
  Object.assign(process.env, environment);
});

/** Points an environment variable at a file with a new root, and returns that root. */
function install(variable: string): string {
  const pem = toPem('CERTIFICATE', root({ name: variable }).der);
  process.env[variable] = join(directory, variable);
  writeFileSync(join(directory, variable), pem);
  return pem;
}

test('a store with only a private CA adds to the public roots and to NODE_EXTRA_CA_CERTS', () => {
  const wanted = [install('SSL_CERT_FILE'), install('NODE_EXTRA_CA_CERTS'), ...rootCertificates];
  const trusted = hostTrust().join('\n');
  assert.is(wanted.filter((pem) => !trusted.includes(pem)).length, 0);
});

test('a CA that is added to the store later is trusted without a restart', () => {
  hostTrust();
  const added = install('SSL_CERT_FILE');
  assert.ok(hostTrust().join('\n').includes(added));
});

test.run();
