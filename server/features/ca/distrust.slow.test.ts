// The admin listener admits a pinned client certificate without verifying its chain, so it can meet
// issuers that OpenSSL does not support.

import { randomBytes, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { get } from 'node:https';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toPem } from '../../../io/pki/pem.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { OpenedCa } from '../../ca/ca.ts';
import { leafOf } from '../../ca/testing/leaf.ts';
import { Member } from '../../testing/member.ts';
import { revokedChainError } from './distrust.ts';

const directory = tempDir();
const settings = `id = "main"
is_default = true
[[ca]]
id = "pq"
key_type = "ml-dsa-44"
key_file = "${join(directory, 'pq', 'key.pem')}"
cert_file = "${join(directory, 'pq', 'cert.pem')}"`;

async function post(node: Member, path: string, json: object) {
  const body = JSON.stringify(json);
  const headers = { 'Content-Type': 'application/json', ...node.asHost('POST', path, body) };
  const response = await fetch(node.url + path, { method: 'POST', headers, body });
  const text = await response.text();
  assert.ok(response.ok, text);
  return JSON.parse(text);
}

async function loginStatus(node: Member, cert: string, key: string): Promise<number> {
  const url = `${node.url.replace('http', 'https')}/admin/session`;
  // At a higher level, OpenSSL does not send a certificate whose signature algorithm it does not know.
  const ciphers = 'DEFAULT@SECLEVEL=0';
  const request = get(url, { cert, key, ciphers, ca: node.authority.rootPem!, agent: false });
  const [response] = await once(request, 'response');
  return response.resume().statusCode;
}

test('a revoked certificate from an ML-DSA CA no longer logs in', async () => {
  const node = await Member.start({ directory, name: 'a', settings });
  try {
    const key = generateCaKey('ec:P-256', randomBytes);
    const names = [{ type: 'dns', value: 'jack.example.com' }] as const;
    const csr = toPem('CERTIFICATE REQUEST', makeCsr({ key, names }));
    const { pem, serial } = await post(node, '/admin/certs/sign', { csr, ca: 'pq' });
    const certificate = new X509Certificate(pem).fingerprint256;
    await post(node, '/admin/operators', { name: 'jack', role: 'administrator', certificate });
    assert.is(await loginStatus(node, pem, key.toPem()), 200);
    await post(node, '/admin/revoke', { serial });
    assert.is(await loginStatus(node, pem, key.toPem()), 401);
  } finally {
    await node.close();
  }
});

test('a certificate from a revoked ML-DSA intermediate is rejected', async () => {
  const node = await Member.start({ directory, name: 'b', settings });
  const ca = node.authorities.get('pq')!;
  await node.close();
  const chain = [new X509Certificate(leafOf(ca))];
  const { certificate } = ca.issuer;
  const revoked = { ...ca, revocation: { certificate } } as OpenedCa;
  assert.is(revokedChainError(chain, [ca]), undefined);
  assert.match(String(revokedChainError(chain, [revoked])), certificate.serial);
});

test.run();
