// Opens our PKCS#12 files with OpenSSL, Java's keytool and GnuTLS, where they are installed.

import { spawnSync } from 'node:child_process';
import { createPublicKey, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { skip } from '../../../core/testing/skip.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import { openCa } from '../testing/open-ca.ts';
import { caContext, configure, path } from '../testing/openssl.ts';
import { newKey, toPkcs12 } from './key-bundle.ts';

const PASSWORD = 'correct "horse" ~ a password that is longer than one block of the hash';

async function fileOf(format: 'pkcs12' | 'pkcs12-legacy'): Promise<string> {
  const ca = await openCa(configure('bundle', 'ec:P-256'), caContext);
  const key = await newKey(format === 'pkcs12' ? 'ec:P-256' : 'rsa:2048');
  const result = await ca.issue({
    ...{ ca: ca.id, order: format, notBeforeMs: caContext.nowMs, isManual: true },
    identifiers: [{ type: 'dns', value: 'nas.test' }],
    csr: toBase64Url(fromPem(key.csrPem)[0]!.der),
  });
  assert.ok(result.ok);
  const leaf = toPem('CERTIFICATE', Buffer.from(result.certificate.der, 'base64'));
  const issued = { names: ['nas.test'], chainPem: leaf + ca.chainPem, rootPem: ca.rootPem! };
  writeFileSync(path(`${format}.p12`), toPkcs12(key, issued, format, PASSWORD));
  return path(`${format}.p12`);
}

function run(program: string, ...args: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, args, { encoding: 'utf8' });
  if (status !== 0) throw new Error(`${program} failed: ${stdout}${stderr}`);
  return stdout;
}

const openssl = (file: string, password: string): string => {
  return run('openssl', 'pkcs12', '-in', file, '-nodes', '-passin', `pass:${password}`);
};

/** Each returns the certificates as PEM, and the key or the public key that it derived from it. */
const READERS: { readonly [program: string]: typeof openssl } = {
  openssl,
  // Listing would not decrypt the key, but copying the entry does.
  keytool: (file, password) => {
    run(
      'keytool',
      ...['-importkeystore', '-noprompt', '-srcalias', 'nas.test'],
      ...['-srckeystore', file, '-srcstorepass', password],
      ...['-destkeystore', `${file}.java`, '-deststorepass', password],
    );
    return openssl(`${file}.java`, password);
  },
  certtool: (file, password) => {
    const options = ['--password', password];
    const info = run('certtool', '--p12-info', '--inder', '--infile', file, ...options);
    const key = fromPem(info).find(({ label }) => label.endsWith('PRIVATE KEY'))!;
    writeFileSync(`${file}.key`, toPem(key.label, key.der));
    return run('certtool', '--pubkey-info', '--load-privkey', `${file}.key`, ...options) + info;
  },
};

for (const [program, read] of Object.entries(READERS)) {
  const what = `${program} reads the key and the whole chain from both kinds of PKCS#12`;
  const reason = spawnSync(program, ['--version']).error
    ? `${program} is not installed`
    : NO_OPENSSL;
  if (reason !== undefined) {
    skip(test, what, reason);
    continue;
  }
  test(what, async () => {
    for (const format of ['pkcs12', 'pkcs12-legacy'] as const) {
      const file = await fileOf(format);
      const blocks = fromPem(read(file, PASSWORD));
      const chain = blocks.filter(({ label }) => label === 'CERTIFICATE');
      assert.is(chain.length, 3);
      const { label, der } = blocks.find((block) => block.label.endsWith(' KEY'))!;
      const key = createPublicKey(toPem(label, der));
      assert.ok(new X509Certificate(chain[0]!.der).publicKey.equals(key));
      if (program === 'openssl') assert.throws(() => read(file, 'wrong password'), /Mac verify/i);
    }
  });
}

test.run();
