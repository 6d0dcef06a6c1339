// A root's CRL: creating it with the root, loading it, and updating it.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { fromPem, toPem } from '../../../io/pki/pem.ts';
import { type Certificate, parseCertificate } from '../../../io/pki/x509/certificate.ts';
import { findExtension } from '../../../io/pki/x509/extension-reader.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { readCaKey } from '../../../io/pki/x509/keys.ts';
import { unwrapOrRefuse } from '../../../io/pki/x509/refusal.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { crlsInFiles } from '../history/crl-files.ts';
import { keyHash } from '../history/derive.ts';
import { rootListFile } from '../testing/ceremony.ts';
import { openCa } from '../testing/open-ca.ts';
import { readParentCrls } from './parent-crl.ts';
import { CRL_LABEL, newestFirst } from './root-crl.ts';

const NOW_MS = Date.UTC(2026, 8, 1);
const directory = tempDir();
const path = (name: string): string => join(directory, name);
const random = (length: number): Uint8Array => new Uint8Array(length).fill(7);
const caContext = { nowMs: NOW_MS, random };
const config = {
  ...{ id: 'default', keyFile: path('key.pem'), certFile: path('cert.pem') },
  ...({ keyType: 'ec:P-256', validityDays: 90, caValidityYears: 10, commonName: 'A' } as const),
  ...{ rootCrlUrl: 'http://ca.test/ca/root.crl', rootUrl: 'http://ca.test/ca/root.cer' },
};

function findRootCrl(pem: string, root: Certificate) {
  return newestFirst(readParentCrls(crlsInFiles([{ pem, atMs: NOW_MS }]), [root]))[0];
}

test("RFC 5280 §5: the root's CRL exists from the first start, and lasts as long as the root", () => {
  const created = openCa(config, caContext).rootList!;
  const [root] = fromPem(readFileSync(path('root.pem'), 'utf8'));
  assert.is(created.nextUpdateMs, parseCertificate(root!.der).notAfterMs);
  assert.ok(created.thisUpdateMs <= NOW_MS - 3_600_000);
  assert.equal(created.revoked, []);
  assert.equal(openCa(config, caContext).rootList?.der, created.der, 'and found again at the next');
});

test("RFC 5280 §4.2.1.13: the issuing certificate has the URL of the root's CRL", () => {
  const { issuer } = openCa(config, caContext);
  const text = (name: 'crlDistributionPoints' | 'authorityInfoAccess'): string => {
    const found = findExtension(issuer.certificate.extensions, name);
    return Buffer.from(found!.value).toString('latin1');
  };
  assert.match(text('crlDistributionPoints'), /http:\/\/ca\.test\/ca\/root\.crl$/);
  assert.match(text('authorityInfoAccess'), /http:\/\/ca\.test\/ca\/root\.cer$/);
});

test('RFC 5280 §5.2.3: the next CRL keeps all entries, has a higher number and supersedes the old one', () => {
  const { rootList } = openCa(config, caContext);
  const key = unwrapOrRefuse(readCaKey(readFileSync(path('root-key.pem'), 'utf8')));
  const root = makeIssuer(key, fromPem(readFileSync(path('root.pem'), 'utf8'))[0]!.der);
  const entry = (serial: string, reason: number) => ({ serial, reason, atMs: NOW_MS - 1000 });
  const earlier = Object.values(REVOCATION_REASONS).map((reason) =>
    entry(`${10 + reason}`, reason),
  );
  const added = rootListFile(config, caContext, earlier);
  const last = rootListFile(config, { ...caContext, later: [added] }, [entry('ff0b', 1)]);
  const second = findRootCrl(added.pem, root.certificate)!;
  const third = findRootCrl(last.pem, root.certificate)!;
  const sorted = third.revoked.toSorted((a, b) => a.serial.localeCompare(b.serial));
  assert.equal(sorted, [...earlier, entry('ff0b', 1)]);
  assert.ok(third.number > second.number && second.number > rootList!.number);
  const pem = [second, third, rootList!].map(({ der }) => toPem(CRL_LABEL, der)).join('');
  assert.is(findRootCrl(pem, root.certificate)?.number, third.number);
  const other = openCa(
    { ...config, keyFile: path('b/key.pem'), certFile: path('b/cert.pem') },
    caContext,
  );
  assert.is(findRootCrl(pem, other.issuer.certificate), undefined);
});

test('a root is revoked only by its own CRL, not by a record that any member can write', () => {
  const root = openCa(config, caContext).history!.files.parents[0]!;
  const entry = { parent: keyHash(root), serial: root.serial, atMs: NOW_MS, reason: 2 };
  const records = { issuers: [], chains: [], revocations: [entry] };
  const { revocation, rootRevoked } = openCa(config, { ...caContext, records });
  assert.equal([revocation?.serial, rootRevoked], [undefined, []]);
  const later = [rootListFile(config, caContext, [entry])];
  assert.is(openCa(config, { ...caContext, records, later }).revocation?.serial, root.serial);
});

test.run();
