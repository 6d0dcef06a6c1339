import { randomBytes, X509Certificate } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Certificate, parseCertificate, signCertificate } from './certificate.ts';
import { basicConstraintsCa } from './extensions.ts';
import { generateCaKey } from './keys.ts';
import { encodeName } from './name.ts';
import { isSignedBy, isSignedWithKeyOf } from './signed-by.ts';

function party(commonName: string) {
  return { name: encodeName({ commonName }), key: generateCaKey('ec:P-256', randomBytes) };
}
type Party = ReturnType<typeof party>;

function certify(subject: Party, issuer: Party, extensions: Uint8Array[] = []): Uint8Array {
  const plan = {
    serial: Uint8Array.of(1),
    issuer: issuer.name,
    subject: subject.name,
    notBeforeMs: 0,
    notAfterMs: 1e12,
    spki: subject.key.publicKey.spki,
    extensions,
  };
  return signCertificate(plan, issuer.key);
}

function bothForms(certificate: Certificate) {
  return [certificate, new X509Certificate(certificate.der)];
}

const ca = party('CA');
const host = party('host');
const issuer = parseCertificate(certify(ca, party('Root')));
const leaf = parseCertificate(certify(host, ca));

test('isSignedBy needs the name and the key, and isSignedWithKeyOf only the key', () => {
  const otherKey = parseCertificate(certify(host, party('CA')));
  const otherName = parseCertificate(certify(host, { ...ca, name: host.name }));
  for (const each of [otherKey, otherName, leaf]) {
    assert.is(isSignedBy(each, issuer), each === leaf);
    for (const lower of bothForms(each)) {
      for (const upper of bothForms(issuer)) {
        assert.is(isSignedWithKeyOf(lower, upper), each !== otherKey);
      }
    }
  }
});

test('a certificate that only OpenSSL can parse is still verified', () => {
  const der = certify(host, ca, [basicConstraintsCa(0), basicConstraintsCa(0)]);
  assert.throws(() => parseCertificate(der), /twice/);
  assert.ok(isSignedWithKeyOf(new X509Certificate(der), issuer));
});

test.run();
