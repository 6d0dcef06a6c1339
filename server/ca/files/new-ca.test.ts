// Tests of a new CA that need whole processes or slow keys.

import { execFile } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ml_dsa44, ml_dsa65, ml_dsa87 } from '@noble/post-quantum/ml-dsa.js';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { AuthorityConfig } from '../config.ts';
import { openCa } from '../testing/open-ca.ts';

const NOW_MS = Date.UTC(2026, 8, 1);
const random = (length: number): Uint8Array => crypto.getRandomValues(new Uint8Array(length));
const caContext = { nowMs: NOW_MS, random };
const directory = tempDir();

function configure(
  changes: Pick<AuthorityConfig, 'keyType'> & Partial<AuthorityConfig>,
): AuthorityConfig {
  return {
    id: 'default',
    keyFile: join(directory, changes.keyType, 'ca-key.pem'),
    certFile: join(directory, changes.keyType, 'ca.pem'),
    validityDays: 90,
    caValidityYears: 10,
    commonName: 'Test CA',
    ...changes,
  };
}

test('of processes that create a CA concurrently, one succeeds, and none gets another CA', async () => {
  const config = configure({ keyType: 'rsa:2048' });
  const module = new URL('../testing/open-ca.ts', import.meta.url).href;
  const script = `
    const { openCa } = await import(${JSON.stringify(module)});
    const random = (length) => crypto.getRandomValues(new Uint8Array(length));
    const ca = openCa(${JSON.stringify(config)}, { nowMs: ${NOW_MS}, random });
    process.stdout.write(ca.chainPem);`;
  const start = (): Promise<string> =>
    promisify(execFile)(process.execPath, ['--input-type=module', '-e', script]).then(
      ({ stdout }) => stdout,
    );
  const refused = ({ stderr }: { stderr: string }) => assert.match(stderr, 'another process');
  const chains = await Promise.all([start(), start(), start()].map((run) => run.catch(refused)));
  assert.equal([...new Set(chains.filter(Boolean))], [openCa(config, caContext).chainPem]);
});

for (const keyType of ['ml-dsa-44', 'ml-dsa-65', 'ml-dsa-87'] as const) {
  test(`RFC 9881: the chain of a CA with an ${keyType} key verifies`, async () => {
    const ca = openCa(configure({ keyType }), caContext);
    const [issuing, root] = [ca.chainPem, ca.rootPem!].map((pem) =>
      parseCertificate(fromPem(pem)[0]!.der),
    );
    const identifiers = [{ type: 'dns', value: 'a.test' } as const];
    const key = generateCaKey(keyType, random);
    const csr = toBase64Url(makeCsr({ key, names: identifiers }));
    const request = { ca: ca.id, order: 'o', identifiers, csr, notBeforeMs: NOW_MS };
    const result = await ca.issue(request);
    assert.ok(result.ok, result.ok ? '' : result.detail);
    const leaf = parseCertificate(Buffer.from(result.certificate.der, 'base64'));
    const scheme = { 'ml-dsa-44': ml_dsa44, 'ml-dsa-65': ml_dsa65, 'ml-dsa-87': ml_dsa87 }[keyType];
    for (const [lower, upper] of [
      [leaf, issuing],
      [issuing, root],
      [root, root],
    ]) {
      const publicKey = upper!.spki.subarray(-scheme.lengths.publicKey!);
      assert.ok(scheme.verify(lower!.signature, lower!.tbs, publicKey));
    }
  });
}

for (const character of ['x', '🔒']) {
  test(`RFC 5280 appendix A.1: the root's name is cut to 64 whole characters of ${character}`, () => {
    const [keyFile, certFile] = ['key.pem', 'ca.pem'].map((name) =>
      join(directory, character, name),
    );
    const config = { keyFile: keyFile!, certFile: certFile!, commonName: character.repeat(64) };
    const { rootPem } = openCa(configure({ keyType: 'ec:P-256', ...config }), caContext);
    assert.is(new X509Certificate(rootPem!).subject, `CN=${character.repeat(59)} Root`);
  });
}

test.run();
