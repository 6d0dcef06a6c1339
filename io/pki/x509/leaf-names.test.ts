import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseCertificate, signCertificate } from './certificate.ts';
import { basicConstraintsCa, basicConstraintsLeaf, subjectAltName } from './extensions.ts';
import { generateCaKey } from './keys.ts';
import { leafNames } from './leaf-names.ts';
import { encodeName } from './name.ts';

const SAN = subjectAltName([{ type: 'dns', value: 'b.example' }], 'not critical');

function namesWith(...extensions: Uint8Array[]): readonly string[] {
  const key = generateCaKey('ec:P-256', (length) => new Uint8Array(randomBytes(length)));
  const subject = encodeName({ commonName: 'a.example' });
  const validity = { notBeforeMs: 0, notAfterMs: 1000 };
  const { spki } = key.publicKey;
  const plan = {
    serial: Uint8Array.of(1),
    ...validity,
    spki,
    issuer: subject,
    subject,
    extensions,
  };
  const names = leafNames(parseCertificate(signCertificate(plan, key)));
  return names.map(({ type, value }) => `${type}:${value}`);
}

test('a CA is named by its common name, with a type that no client can validate', () => {
  assert.equal(namesWith(basicConstraintsCa()), ['other:a.example']);
  assert.equal(namesWith(basicConstraintsCa(), SAN), ['other:a.example']);
});

test('a leaf is named by its SANs, or else by its common name', () => {
  assert.equal(namesWith(basicConstraintsLeaf(), SAN), ['dns:b.example']);
  assert.equal(namesWith(basicConstraintsLeaf()), ['dns:a.example']);
});

test('a URI gets a type that no client can validate, and a UPN is no name beside others', () => {
  const upn = { type: 'upn', value: 'jdoe@example' } as const;
  const uri = { type: 'uri', value: 'spiffe://example/web' } as const;
  assert.equal(namesWith(subjectAltName([upn, uri], 'not critical')), [
    'other:spiffe://example/web',
  ]);
  assert.equal(namesWith(subjectAltName([upn], 'not critical')), ['dns:a.example']);
});

test.run();
