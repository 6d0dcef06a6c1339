// Constrained issuing CAs, created with openssl as companies do. openssl must accept what we issue,
// and we must not issue what it would reject.

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { IssueResult } from '../../../core/features/ca/issuance.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { NO_OPENSSL } from '../../../tools/rig/requirements.ts';
import type { CertificateAuthority } from '../ca.ts';
import { openCa } from '../testing/open-ca.ts';

const test = skipIf(suite(), NO_OPENSSL);

const directory = tempDir();
const path = (name: string): string => join(directory, name);
const random = (length: number): Uint8Array => new Uint8Array(length).fill(7);
const dns = (value: string): Identifier => ({ type: 'dns', value });
const nowMs = Date.now();
const leafKey = generateCaKey('ec:P-256', random);
const CA = 'basicConstraints=critical,CA:TRUE\nkeyUsage=critical,keyCertSign,cRLSign\n';

test.before(() => makeCertificate('root', CA));

function openssl(...parameters: readonly string[]): { ok: boolean; output: string } {
  const { status, stdout, stderr } = spawnSync('openssl', parameters, { encoding: 'utf8' });
  return { ok: status === 0, output: `${stdout}${stderr}` };
}

function succeeds(...parameters: readonly string[]): void {
  const { ok, output } = openssl(...parameters);
  assert.ok(ok, output);
}

function makeCertificate(name: string, extensions: string, issuer?: string): void {
  writeFileSync(path(`${name}.key`), generateCaKey('ec:P-256', random).toPem());
  const request = [
    '-key',
    path(`${name}.key`),
    '-subj',
    `/CN=${name}`,
    '-out',
    path(`${name}.csr`),
  ];
  succeeds('req', '-new', ...request);
  writeFileSync(path(`${name}.ext`), extensions);
  const signer =
    issuer === undefined
      ? ['-signkey', path(`${name}.key`)]
      : ['-CA', path(`${issuer}.pem`), '-CAkey', path(`${issuer}.key`), '-CAcreateserial'];
  const args = ['-in', path(`${name}.csr`), '-extfile', path(`${name}.ext`), '-days', '400'];
  succeeds('x509', '-req', ...args, ...signer, '-out', path(`${name}.pem`));
}

/** An issuing CA whose certificate has these extensions. */
function imported(name: string, extensions: string): CertificateAuthority {
  makeCertificate(name, CA + extensions, 'root');
  const chain = readFileSync(path(`${name}.pem`), 'utf8') + readFileSync(path('root.pem'), 'utf8');
  writeFileSync(path(`${name}-chain.pem`), chain);
  const files = { keyFile: path(`${name}.key`), certFile: path(`${name}-chain.pem`) };
  const fixed = { keyType: 'ec:P-256', caValidityYears: 1, commonName: 'unused' } as const;
  return openCa({ id: name, ...files, ...fixed, validityDays: 90 }, { nowMs, random });
}

function issue(ca: CertificateAuthority, identifiers: readonly Identifier[]): Promise<IssueResult> {
  const csr = toBase64Url(makeCsr({ key: leafKey, names: [] }));
  return ca.issue({ ca: ca.id, order: 'o', identifiers, csr, notBeforeMs: nowMs, isManual: true });
}

function passes(ca: CertificateAuthority, result: IssueResult): void {
  assert.ok(result.ok, result.ok ? '' : result.detail);
  const { der } = result.certificate;
  writeFileSync(path('leaf.pem'), toPem('CERTIFICATE', Buffer.from(der, 'base64')));
  writeFileSync(path('chain.pem'), ca.chainPem);
  const trust = ['-CAfile', path('root.pem'), '-untrusted', path('chain.pem')];
  succeeds('verify', '-purpose', 'sslserver', ...trust, path('leaf.pem'));
}

test('RFC 5280 §4.2.1.10: a CA for one domain and network certifies these, and nothing else', async () => {
  const permitted = 'permitted;DNS:corp.test,permitted;IP:10.0.0.0/255.0.0.0';
  const excluded = 'excluded;DNS:lab.corp.test,excluded;IP:10.9.0.0/255.255.0.0';
  const ca = imported('names', `nameConstraints=critical,${permitted},${excluded}\n`);
  passes(
    ca,
    await issue(ca, [dns('*.www.corp.test'), dns('corp.test'), { type: 'ip', value: '10.1.2.3' }]),
  );
  const beyond = [dns('www.example.org'), dns('*.corp.test'), dns('a.lab.corp.test')];
  for (const name of [...beyond, { type: 'ip', value: '10.9.0.1' } as const]) {
    const result = await issue(ca, [name]);
    assert.is(result.ok ? 'issued' : result.problem, 'rejectedIdentifier', name.value);
  }
  assert.ok(
    ca.issueOwn({
      ...{ ca: ca.id, order: 'o', identifiers: [dns('localhost')], notBeforeMs: nowMs },
      csr: toBase64Url(makeCsr({ key: leafKey, names: [dns('localhost')] })),
    }).ok,
  );
});

test('RFC 5280 §4.2.1.10: if subjects are constrained, the certificate has an empty subject', async () => {
  const section = '[subject]\nO=Corp\n';
  const ca = imported('subjects', `nameConstraints=critical,permitted;dirName:subject\n${section}`);
  passes(ca, await issue(ca, [dns('a.test')]));
});

test('RFC 5280 §4.2.1.10: constraints on URIs, UPNs and subjects apply to identities', async () => {
  const upn = 'permitted;otherName:1.3.6.1.4.1.311.20.2.3;UTF8:@corp.test';
  const uris = 'permitted;URI:corp.test,permitted;URI:.mesh.test,excluded;URI:lab.mesh.test';
  const extensions = `nameConstraints=critical,${uris},${upn},permitted;dirName:subject`;
  const ca = imported('identities', `${extensions}\n[subject]\nO=Corp\n`);
  for (const value of ['spiffe://corp.test/web', 'https://a.mesh.test:8443/x']) {
    passes(ca, await issue(ca, [{ type: 'uri', value }]));
  }
  for (const [type, value] of [
    ['uri', 'spiffe://a.corp.test/web'],
    ['uri', 'spiffe://lab.mesh.test/web'],
    ['uri', 'urn:corp.test'],
    ['upn', 'jdoe@corp.test'],
    ['cn', 'Jane Doe'],
  ] as const) {
    const result = await issue(ca, [{ type, value }]);
    assert.is(result.ok ? 'issued' : result.problem, 'rejectedIdentifier', value);
  }
});

test('RFC 5280 §4.2.1.12: a certificate has only the purposes that its whole chain allows', async () => {
  const ca = imported('servers', 'extendedKeyUsage=serverAuth\n');
  const result = await issue(ca, [dns('a.test')]);
  passes(ca, result);
  const text = openssl(
    'x509',
    '-in',
    path('leaf.pem'),
    '-noout',
    '-ext',
    'extendedKeyUsage',
  ).output;
  assert.not.match(text, /Client/);
  assert.ok(
    imported('any', 'extendedKeyUsage=anyExtendedKeyUsage\n').limits.allowsPurpose('clientAuth'),
  );
  const clients = imported('clients', 'extendedKeyUsage=clientAuth\n');
  assert.not(clients.limits.allowsPurpose('serverAuth'));
});

test.run();
