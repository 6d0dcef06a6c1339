// openssl reads our certificates and CRLs, and we read its CSRs, keys and CAs.

import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { CertificateTerms } from '../../core/features/ca/issuance.ts';
import { skip } from '../../core/testing/skip.ts';
import { readCsr } from '../../io/pki/x509/csr.ts';
import { OID } from '../../io/pki/x509/oids.ts';
import { NO_OPENSSL } from '../../tools/rig/requirements.ts';
import { openCa } from './testing/open-ca.ts';
import {
  caContext,
  configure,
  interoperates,
  issue,
  leafCsr,
  NAMES,
  path,
  storeChain,
  succeeds,
} from './testing/openssl.ts';

/** Options for `openssl req` that generate and sign with each key type. */
const REQUESTS: readonly [what: string, options: readonly string[]][] = [
  ['EC P-256', ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256']],
  ['EC P-384 with SHA-384', ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-384', '-sha384']],
  ['EC P-521 with SHA-512', ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-521', '-sha512']],
  ['RSA 2048', ['-newkey', 'rsa:2048']],
  ['RSA-PSS with the longest salt', ['-newkey', 'rsa:2048', '-sigopt', 'rsa_padding_mode:pss']],
  ['Ed25519', ['-newkey', 'ed25519']],
];

const TSA_CONFIG = `[tsa]
default_tsa = tsa
serial = ${path('tsa.serial')}
signer_digest = sha256
digests = sha256
default_policy = 2.999.1
`;

function request(options: readonly string[]): Uint8Array {
  const names = 'subjectAltName=DNS:a.test,DNS:*.wild.test,IP:2001:db8::1';
  const out = ['-keyout', path('leaf-key.pem'), '-outform', 'DER', '-out', path('leaf.csr')];
  succeeds('req', '-new', '-nodes', ...options, '-subj', '/CN=A.test', '-addext', names, ...out);
  return new Uint8Array(readFileSync(path('leaf.csr')));
}

function defineTests(): void {
  for (const type of ['ec:P-256', 'ec:P-384', 'ec:P-521', 'rsa:2048', 'ed25519'] as const) {
    test(`openssl accepts chain, leaf and CRL of a CA with an ${type} key`, () =>
      interoperates(type));
  }

  for (const [what, options] of REQUESTS) {
    test(`a CSR that openssl generated with ${what} gets a certificate`, () => {
      const csr = request(options);
      const reading = readCsr(csr);
      assert.ok(reading.ok, reading.ok ? '' : reading.reason);
      assert.equal(reading.value.names, NAMES);
      const ca = openCa(configure('requests', 'ec:P-256'), caContext);
      const trust = storeChain(ca, issue(ca, csr, what));
      succeeds('verify', '-x509_strict', ...trust, path('leaf.pem'));
      const own = succeeds('pkey', '-in', path('leaf-key.pem'), '-pubout');
      assert.is(succeeds('x509', '-in', path('leaf.pem'), '-noout', '-pubkey'), own);
    });
  }

  test('RFC 3161 §2.3: openssl signs and verifies a time stamp with a certificate for that', () => {
    const ca = openCa(configure('tsa', 'ec:P-256'), caContext);
    const terms: CertificateTerms = {
      ca: ca.id,
      validityMs: 3_600_000,
      keyUsages: ['digitalSignature'],
      purposes: [OID.timeStamping],
      subject: {},
      hasCommonName: true,
      isRevocable: true,
    };
    const trust = storeChain(ca, issue(ca, request(['-newkey', 'rsa:2048']), 'tsa', terms));
    succeeds('verify', '-purpose', 'timestampsign', ...trust, path('leaf.pem'));
    writeFileSync(path('tsa.cnf'), TSA_CONFIG);
    const query = ['-queryfile', path('query')];
    const signer = ['-signer', path('leaf.pem'), '-inkey', path('leaf-key.pem')];
    succeeds('ts', '-query', '-data', path('tsa.cnf'), '-cert', '-out', path('query'));
    succeeds(
      'ts',
      '-reply',
      '-config',
      path('tsa.cnf'),
      ...query,
      ...signer,
      '-out',
      path('reply'),
    );
    assert.match(succeeds('ts', '-verify', ...query, '-in', path('reply'), ...trust), /: OK/);
  });

  test('a request signed with SHA-1 is refused', () => {
    const reading = readCsr(request(['-newkey', 'rsa:2048', '-sha1']));
    assert.match(reading.ok ? 'accepted' : reading.reason, /signed with SHA-1/);
  });

  test('a CA created by openssl can be opened, and issues', () => {
    const name = ['-subj', '/O=Old/CN=Old CA', '-days', '400'];
    const out = ['-keyout', path('old-key.pem'), '-out', path('old.pem')];
    succeeds('req', '-x509', '-nodes', '-newkey', 'rsa:2048', ...name, ...out);
    const config = { ...configure('old', 'ec:P-256'), keyFile: path('old-key.pem') };
    const ca = openCa({ ...config, certFile: path('old.pem') }, caContext);
    assert.is(ca.keyType, 'rsa:2048');
    const trust = storeChain(ca, issue(ca, leafCsr));
    succeeds('verify', ...trust, path('leaf.pem'));
  });

  test('openssl sees the extensions we promise', () => {
    const ca = openCa(configure('text', 'ec:P-256'), caContext);
    storeChain(ca, issue(ca, leafCsr));
    const text = succeeds('x509', '-in', path('leaf.pem'), '-noout', '-text');
    for (const pattern of [
      /Subject: CN ?= ?a\.test\n/,
      /Key Usage: critical\s+Digital Signature\n/,
      /Extended Key Usage: \s+TLS Web Server Authentication, TLS Web Client Authentication\n/,
      /Basic Constraints: critical\s+CA:FALSE\n/,
      /DNS:\*\.wild\.test, DNS:a\.test, IP Address:2001:DB8:0:0:0:0:0:1\n/,
      /URI:http:\/\/ca\.test\/ca\/crl\n/,
      /OCSP - URI:http:\/\/ca\.test\/ca\/ocsp\n/,
    ]) {
      assert.match(text, pattern);
    }
    // CA/Browser Forum policies are only for CAs that follow its rules.
    assert.not.match(text, /Certificate Policies/);
  });
}

if (NO_OPENSSL === undefined) defineTests();
else skip(test, 'checking certificates with OpenSSL', NO_OPENSSL);

test.run();
