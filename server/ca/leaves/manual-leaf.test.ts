import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { CertificateTerms } from '../../../core/features/ca/issuance.ts';
import { extKeyUsage, keyUsage, subjectAltName } from '../../../io/pki/x509/extensions.ts';
import { generateCaKey } from '../../../io/pki/x509/keys.ts';
import { signCsr } from '../../../io/pki/x509/make-csr.ts';
import { readManualCsr, readName } from '../../../io/pki/x509/manual-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { OID } from '../../../io/pki/x509/oids.ts';
import { unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import type { LeafPolicy } from './leaf-policy.ts';
import { chooseNames, describeLeaf, isMeantAsCommonName, toWritten } from './manual-names.ts';

const key = generateCaKey('ec:P-256', randomBytes);
const written = (text: string) => ({ text, name: unwrapOrRefuse(readName(text)) });

function request(subject: Parameters<typeof encodeName>[0], ...extensions: Uint8Array[]) {
  return unwrapOrRefuse(readManualCsr(signCsr(key, encodeName(subject), extensions)));
}

test('the CN is the first name that fits, without a prefix and in ASCII', () => {
  const chosen = (...names: string[]) =>
    chooseNames(request({}), names.map(written), false).commonName;
  const long = `${'a'.repeat(60)}.test`;
  assert.is(chosen('WWW.test', 'api.test'), 'WWW.test');
  assert.is(chosen(long, 'DNS:b.test', 'a.test'), 'b.test');
  assert.is(chosen('büro.test'), 'xn--bro-hoa.test');
  assert.is(chosen(long), undefined);
});

test("a CSR's email address is left out next to a host, even one that the operator adds", () => {
  const [mail, host] = [written('admin@a.test'), written('a.test')];
  const csr = request({ commonName: 'Ann Smith' }, subjectAltName([mail.name], 'not critical'));
  assert.equal(chooseNames(csr, [], false).identifiers, [mail.name]);
  assert.equal(chooseNames(csr, [host], false).identifiers, [host.name]);
});

test("a profile that is only for addresses takes no hostname from a CSR's CN", () => {
  const { name } = written('ann@a.test');
  const csr = request({ commonName: 'ann' }, subjectAltName([name], 'not critical'));
  const chosen = chooseNames(csr, [], false, ['email:.+']);
  assert.equal(chosen, { identifiers: [name], commonName: 'ann@a.test' });
});

test('what is left out depends on the profile and the chain', () => {
  const subject = { organization: 'Plant', organizationalUnit: 'Line 7', commonName: 'a.test' };
  const csr = request(subject, keyUsage(['keyAgreement']), extKeyUsage(['clientAuth']));
  const ignored = (policy: Partial<LeafPolicy>) => {
    return describeLeaf(csr, chooseNames(csr, [], false), { validityDays: 90, ...policy }).ignored;
  };
  const terms: CertificateTerms = {
    ca: 'default',
    validityMs: 1000,
    keyUsages: ['keyAgreement'],
    purposes: [OID.serverAuth],
    subject: { organization: 'Plant', organizationalUnit: 'Office' },
    hasCommonName: false,
    isRevocable: true,
  };
  assert.equal(ignored({}), ['O "Plant"', 'OU "Line 7"', 'key usage keyAgreement']);
  assert.equal(ignored({ terms }), ['OU "Line 7"', 'CN "a.test"', 'extended key usage clientAuth']);
  assert.ok(ignored({ needsEmptySubject: true }).includes('CN "a.test"'));
});

test('a first name is the common name only if it is of no other type that could be meant', () => {
  const patterns = ['cn:.*', 'dns:nas'];
  const names = ['Jane Doe', 'jdoe', 'nas', 'a.test', 'me@a', 'urn:x', 'dns:x'];
  assert.equal(
    names.filter((text) => isMeantAsCommonName(text, patterns)),
    ['Jane Doe', 'jdoe'],
  );
  assert.not.ok(isMeantAsCommonName('Jane Doe', []));
});

test("the operator's names replace the CSR's on request, and a CN that repeats a SAN is no name", () => {
  const host = written(`${'a'.repeat(59)}.test`);
  const csr = request(
    { commonName: 'Jane' },
    subjectAltName([written('b.test').name], 'not critical'),
  );
  const alone = { identifiers: [host.name], commonName: host.text };
  assert.equal(chooseNames(csr, [host], true), alone);
  assert.equal(chooseNames(csr, [toWritten({ type: 'cn', text: host.text }), host], true), alone);
  assert.equal(chooseNames(csr, [], false, ['cn:.*']), {
    identifiers: [{ type: 'cn', value: 'Jane' }],
  });
});

test.run();
