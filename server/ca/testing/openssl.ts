// Checks a CA's certificates and CRLs with openssl. Files are kept until the process exits.

import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import type { CertificateTerms } from '../../../core/features/ca/issuance.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { readCsr } from '../../../io/pki/x509/csr.ts';
import { type CaKeyType, generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { CertificateAuthority } from '../ca.ts';
import type { AuthorityConfig } from '../config.ts';
import { openCa } from './open-ca.ts';

export const NAMES: readonly Identifier[] = [
  { type: 'dns', value: '*.wild.test' },
  { type: 'dns', value: 'a.test' },
  { type: 'ip', value: '2001:db8::1' },
];
const directory = tempDir();
export const path = (name: string): string => join(directory, name);
export const caContext = {
  nowMs: Date.now(),
  random: (length: number) => new Uint8Array(randomBytes(length)),
};

/** Runs openssl and returns its combined output and whether it succeeded. */
export function openssl(...parameters: readonly string[]): { ok: boolean; output: string } {
  const { status, stdout, stderr } = spawnSync('openssl', parameters, { encoding: 'utf8' });
  return { ok: status === 0, output: `${stdout ?? ''}${stderr ?? ''}` };
}

export function succeeds(...parameters: readonly string[]): string {
  const { ok, output } = openssl(...parameters);
  assert.ok(ok, `openssl ${parameters.join(' ')}\n${output}`);
  return output;
}

export function configure(name: string, keyType: CaKeyType): AuthorityConfig {
  return {
    id: name,
    keyFile: path(`${name}/key.pem`),
    certFile: path(`${name}/ca.pem`),
    keyType,
    validityDays: 90,
    caValidityYears: 10,
    commonName: 'OpenSSL CA',
    organization: 'Test',
    crlUrl: 'http://ca.test/ca/crl',
    ocspUrl: 'http://ca.test/ca/ocsp',
    rootCrlUrl: 'http://ca.test/ca/root.crl',
    rootUrl: 'http://ca.test/ca/root.cer',
  };
}

export function issue(
  ca: CertificateAuthority,
  csr: Uint8Array,
  order = 'order',
  terms?: CertificateTerms,
): string {
  const reading = readCsr(csr);
  assert.ok(reading.ok, reading.ok ? '' : reading.reason);
  const identifiers = reading.value.names;
  const request = {
    ca: ca.id,
    order,
    identifiers,
    csr: toBase64Url(csr),
    notBeforeMs: caContext.nowMs,
    ...(terms && { terms }),
  };
  const result = ca.issueOwn(request);
  assert.ok(result.ok, result.ok ? '' : result.detail);
  return result.certificate.der;
}

const leafKey = generateCaKey('ec:P-256', caContext.random);
export const leafCsr = makeCsr({ key: leafKey, names: NAMES, commonName: 'a.test' });

export function storeChain(ca: CertificateAuthority, leaf: string): string[] {
  writeFileSync(path('leaf.pem'), toPem('CERTIFICATE', Buffer.from(leaf, 'base64')));
  writeFileSync(path('chain.pem'), ca.chainPem);
  writeFileSync(path('root.pem'), ca.rootPem!);
  return ['-CAfile', path('root.pem'), '-untrusted', path('chain.pem')];
}

export async function interoperates(type: CaKeyType): Promise<void> {
  const ca = openCa(configure(type.replace(':', '-'), type), caContext);
  const leaf = issue(ca, leafCsr);
  const trust = storeChain(ca, leaf);
  const strict = ['verify', '-x509_strict', '-check_ss_sig', ...trust];
  succeeds(...strict, '-purpose', 'sslserver', '-verify_hostname', 'b.wild.test', path('leaf.pem'));
  succeeds(...strict, '-purpose', 'sslclient', '-verify_ip', '2001:db8::1', path('leaf.pem'));
  const wrong = openssl(...strict, '-verify_hostname', 'c.test', path('leaf.pem'));
  assert.not.ok(wrong.ok);
  assert.match(wrong.output, /hostname mismatch/);

  const { serialNumber } = certificateFields(leaf);
  const entries = [{ serial: serialNumber, atMs: caContext.nowMs - 1000, reason: 1 }];
  // RFC 5280 §6.3: the root's CRL covers the issuing certificate.
  writeFileSync(path('root-crl.pem'), toPem('X509 CRL', ca.rootList!.der));
  const lists = ['-CRLfile', path('crl.pem'), '-CRLfile', path('root-crl.pem')];
  const checked = [...strict, '-crl_check_all', ...lists, path('leaf.pem')];
  await storeCrl(ca, []);
  succeeds(...checked);
  await storeCrl(ca, entries);
  const revoked = openssl(...checked);
  assert.not.ok(revoked.ok);
  assert.match(revoked.output, /certificate revoked/);
  const text = succeeds(
    'crl',
    '-in',
    path('crl.pem'),
    '-noout',
    '-text',
    '-CAfile',
    path('chain.pem'),
  );
  assert.match(text, /verify OK/);
  assert.match(text, /Version 2[\s\S]*X509v3 CRL Number:\s+77[\s\S]*Key Compromise/);
}

async function storeCrl(
  ca: CertificateAuthority,
  revoked: readonly { serial: string; atMs: number; reason: number }[],
): Promise<void> {
  const times = {
    thisUpdateMs: caContext.nowMs - 1000,
    nextUpdateMs: caContext.nowMs + 86_400_000,
  };
  const crl = await ca.crl({ number: 77n, ...times, revoked });
  writeFileSync(path('crl.pem'), toPem('X509 CRL', crl));
}

function certificateFields(der: string): { serialNumber: string } {
  writeFileSync(path('one.der'), Buffer.from(der, 'base64'));
  const output = succeeds('x509', '-inform', 'DER', '-in', path('one.der'), '-noout', '-serial');
  return { serialNumber: output.trim().replace('serial=', '').toLowerCase() };
}
