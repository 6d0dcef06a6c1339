// Tests of issuing one leaf: errors, the resulting certificate, and determinism.

import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type {
  IssuedCertificate,
  IssueRequest,
  IssueResult,
} from '../../../core/features/ca/issuance.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Identifier } from '../../../core/lib/names/identifier.ts';
import { sortIdentifiers } from '../../../core/lib/names/identifier.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import {
  type Certificate,
  parseCertificate,
  signCertificate,
} from '../../../io/pki/x509/certificate.ts';
import { findExtension, readAltNames } from '../../../io/pki/x509/extension-reader.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { type CaKey, generateCaKey } from '../../../io/pki/x509/keys.ts';
import { makeCsr } from '../../../io/pki/x509/make-csr.ts';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { SignatureRefused, SignerUnavailable } from '../../../io/pki/x509/signer.ts';
import { leafSerial, leewayMs, planRoot, positiveSerial } from '../profile.ts';
import { issueLeaf, issueLeafAsync, type LeafAuthority, serialText } from './issue.ts';

const START_MS = Date.UTC(2026, 0, 1);
const filled = (length: number): Uint8Array => new Uint8Array(length).fill(3);
const dns = (value: string): Identifier => ({ type: 'dns', value });
const NAMES = [dns('a.test'), dns('b.test')];
const clientKey = generateCaKey('ec:P-256', filled);
const caKey = generateCaKey('ed25519', filled);

function authority(key: CaKey, end = START_MS + 3650 * DAY_MS): LeafAuthority {
  const plan = planRoot({
    serial: Uint8Array.of(1),
    subject: encodeName({ commonName: 'Test CA' }),
    notBeforeMs: START_MS,
    notAfterMs: end,
    publicKey: key.publicKey,
  });
  return {
    issuer: makeIssuer(key, signCertificate(plan, key)),
    policy: { validityDays: 90 },
    serialSecret: filled(32),
    ownKeys: new Set([key.publicKey.spkiHash]),
  };
}

const ca = authority(caKey);

function request(changes: Partial<IssueRequest> & { commonName?: string } = {}): IssueRequest {
  const { commonName, ...rest } = changes;
  const names = rest.identifiers ?? NAMES;
  const csr = makeCsr({ key: clientKey, names, ...(commonName !== undefined && { commonName }) });
  return {
    ca: 'default',
    order: 'order-1',
    identifiers: NAMES,
    csr: toBase64Url(csr),
    notBeforeMs: START_MS + DAY_MS + 789,
    ...rest,
  };
}

function issued(result: IssueResult): IssuedCertificate {
  assert.ok(result.ok, result.ok ? '' : result.detail);
  return result.certificate;
}

function refused(result: IssueResult, problem: string, pattern: RegExp): void {
  assert.not.ok(result.ok);
  if (result.ok) return;
  assert.is(result.problem, problem);
  assert.match(result.detail, pattern);
}

test('a CSR that is not base64url is refused', () => {
  refused(issueLeaf(ca, request({ csr: 'AA==' })), 'badCSR', /not unpadded base64url/);
});

test('an unparsable CSR is rejected with the reason', () => {
  refused(issueLeaf(ca, request({ csr: 'AAAA' })), 'badCSR', /the CSR is not valid DER/);
});

test('a CSR with a key of this CA is refused', () => {
  const csr = toBase64Url(makeCsr({ key: caKey, names: NAMES }));
  refused(issueLeaf(ca, request({ csr })), 'badCSR', /one of the CA's keys; generate a new key/);
});

test("a CSR whose names differ from the order's is rejected, listing missing and extra names", () => {
  const csr = toBase64Url(makeCsr({ key: clientKey, names: [dns('b.test'), dns('c.test')] }));
  const pattern = /do not match the order: missing dns:a\.test; unexpected dns:c\.test$/;
  refused(issueLeaf(ca, request({ csr })), 'badCSR', pattern);
});

test('a notAfter beyond the maximum validity is refused', () => {
  const notAfterMs = START_MS + 91 * DAY_MS + leewayMs(90 * DAY_MS) + 1000;
  refused(issueLeaf(ca, request({ notAfterMs })), 'badCSR', /maximum validity of 90 days/);
});

test('a notAfter that is not after notBefore is refused', () => {
  const notAfterMs = START_MS + DAY_MS;
  refused(issueLeaf(ca, request({ notAfterMs })), 'badCSR', /must be after notBefore/);
});

test('an issuing certificate at the end of its validity is a server error', () => {
  const late = request({ notBeforeMs: START_MS + 3650 * DAY_MS });
  refused(issueLeaf(ca, late), 'serverInternal', /CA certificate expires.*renew the CA/);
});

test('a bad signature is caught before the certificate is released', () => {
  const key: CaKey = { ...caKey, sign: (message) => caKey.sign(message.subarray(1)) };
  const broken = { ...ca, issuer: { ...ca.issuer, key } };
  refused(issueLeaf(broken, request()), 'serverInternal', /failed checks: the signature verifies/);
});

test('the maximum validity includes both ends, in whole seconds', () => {
  const { notBeforeMs, notAfterMs } = issued(issueLeaf(ca, request()));
  assert.is(notBeforeMs, START_MS + DAY_MS);
  assert.is(notAfterMs, START_MS + 91 * DAY_MS - 1000);
});

test('RFC 8555 §7.4: the certificate ends when its order says', () => {
  for (const days of [2, 91]) {
    const notAfterMs = START_MS + days * DAY_MS;
    assert.is(issued(issueLeaf(ca, request({ notAfterMs }))).notAfterMs, notAfterMs);
  }
});

test("the validity is clamped to the issuing certificate's at both ends", () => {
  const end = START_MS + 30 * DAY_MS;
  const early = request({ notBeforeMs: START_MS - DAY_MS });
  const { notBeforeMs, notAfterMs } = issued(issueLeaf(authority(caKey, end), early));
  assert.is(notBeforeMs, START_MS);
  assert.is(notAfterMs, end);
  const beyond = request({ notAfterMs: end + 1000 });
  refused(
    issueLeaf(authority(caKey, end), beyond),
    'serverInternal',
    /before the requested notAfter/,
  );
});

test('with a deterministic CA key, a request always gives a byte-identical certificate', () => {
  const same = request();
  assert.equal(issueLeaf(ca, same), issueLeaf(ca, same));
});

test('with ECDSA everything but the signature is the same', () => {
  const ecdsa = authority(generateCaKey('ec:P-256', filled));
  const same = request();
  const [first, second] = [1, 2].map(() => {
    const { der } = issued(issueLeaf(ecdsa, same));
    return parsed(der);
  });
  assert.equal(first!.tbs, second!.tbs);
  assert.not.equal(first!.signature, second!.signature);
});

test('a different order, CSR or CA gives a different serial number', () => {
  const other = generateCaKey('ec:P-256', filled);
  const first = request();
  const serials = [
    issueLeaf(ca, first),
    issueLeaf(ca, { ...first, order: 'order-2' }),
    issueLeaf(ca, request({ csr: toBase64Url(makeCsr({ key: other, names: NAMES })) })),
    issueLeaf({ ...ca, serialSecret: new Uint8Array(32) }, first),
  ].map((result) => issued(result).serial);
  assert.is(new Set(serials).size, serials.length);
});

test('property: serial numbers are positive, of at most 127 bits and never zero', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ minLength: 16, maxLength: 16 }), fc.string(), (bytes, order) => {
      for (const serial of [positiveSerial(bytes), leafSerial(bytes, order, bytes)]) {
        assert.is(serial.length, 16);
        assert.ok(serial[0]! < 0x80);
        assert.ok(serial.some((byte) => byte !== 0));
        assert.not.match(serialText(serial), /^00/);
      }
    }),
  );
  assert.is(serialText(positiveSerial(new Uint8Array(16))), '01');
});

test('the order id is framed, so no other split of the same bytes has the same number', () => {
  const secret = filled(32);
  assert.not.equal(leafSerial(secret, 'ab', filled(3)), leafSerial(secret, 'a', filled(3)));
});

test('the CN comes from the CSR, or else from the first name', () => {
  const chosen = issued(issueLeaf(ca, request({ commonName: 'B.test' })));
  assert.is(certificate(chosen).subject, 'CN=b.test');
  assert.is(certificate(issued(issueLeaf(ca, request()))).subject, 'CN=a.test');
});

test('if no DNS name fits in the CN, the subject is empty and the SAN is critical', () => {
  const address: Identifier = { type: 'ip', value: '127.0.0.1' };
  const orders = [
    request({ identifiers: [dns(`${'long.'.repeat(13)}test`)] }),
    request({ identifiers: [address] }),
    request({ identifiers: [address], commonName: '127.0.0.1' }),
  ];
  for (const order of orders) {
    const leaf = parsed(issued(issueLeaf(ca, order)).der);
    assert.equal(leaf.subject, Uint8Array.of(0x30, 0));
    assert.is(findExtension(leaf.extensions, 'subjectAltName')?.critical, true);
  }
});

test('the CN is a DNS name, never an IP address', () => {
  const identifiers: Identifier[] = [dns('a.test'), { type: 'ip', value: '127.0.0.1' }];
  const order = request({ identifiers, commonName: '127.0.0.1' });
  assert.is(certificate(issued(issueLeaf(ca, order))).subject, 'CN=a.test');
});

test('property: any set of names round-trips through the certificate', async () => {
  const label = fc.stringMatching(/^[a-z]([a-z0-9-]{0,20}[a-z0-9])?$/);
  const host = fc.array(label, { minLength: 2, maxLength: 4 }).map((labels) => labels.join('.'));
  const name = fc.oneof(
    host.map(dns),
    host.map((value) => dns(`*.${value}`)),
    fc.ipV4().map((value): Identifier => ({ type: 'ip', value })),
  );
  await fc.assert(
    fc.property(fc.array(name, { minLength: 1, maxLength: 8 }), (names) => {
      const identifiers = sortIdentifiers(names);
      const text = certificate(issued(issueLeaf(ca, request({ identifiers })))).subjectAltName;
      const wanted = identifiers.map(({ type, value }) =>
        type === 'dns' ? `DNS:${value}` : `IP Address:${value}`,
      );
      assert.equal(text?.split(', '), wanted);
    }),
    { numRuns: 60 },
  );
});

test('only an RSA leaf may encipher keys', () => {
  const rsa = generateCaKey('rsa:2048', filled);
  const csr = toBase64Url(makeCsr({ key: rsa, names: NAMES }));
  const usageOf = (result: IssueResult): Uint8Array => {
    const leaf = parsed(issued(result).der);
    return findExtension(leaf.extensions, 'keyUsage')!.value;
  };
  assert.equal(usageOf(issueLeaf(ca, request({ csr }))), Uint8Array.of(3, 2, 5, 0xa0));
  assert.equal(usageOf(issueLeaf(ca, request())), Uint8Array.of(3, 2, 7, 0x80));
});

test('the result describes the certificate', () => {
  const result = issued(issueLeaf(ca, request()));
  const x509 = certificate(result);
  assert.is(x509.serialNumber.toLowerCase().replace(/^0+/, ''), result.serial.replace(/^0+/, ''));
  assert.is(x509.validFromDate?.getTime() ?? Date.parse(x509.validFrom), result.notBeforeMs);
  assert.is(x509.validToDate?.getTime() ?? Date.parse(x509.validTo), result.notAfterMs);
  assert.is(result.spkiHash, clientKey.publicKey.spkiHash);
});

function parsed(der: string): Certificate {
  return parseCertificate(new Uint8Array(Buffer.from(der, 'base64')));
}

function certificate(result: IssuedCertificate): X509Certificate & {
  validFromDate?: Date;
  validToDate?: Date;
} {
  return new X509Certificate(Buffer.from(result.der, 'base64'));
}

test('draft-ietf-acme-device-attest-09 §3.2, §4.2: a device is named as it was ordered', () => {
  const chip = { type: 'hardware-module', value: 'ABCD/2.999.1' } as const;
  for (const value of ['C02XK1abcd', 'Gerät 7/1.2.3.4']) {
    const device = { type: 'permanent-identifier', value } as const;
    const identifiers = [chip, device];
    const serial = value.split('/')[0]!;
    const silent = { names: [], commonName: serial };
    for (const content of [silent, { names: [] }, { names: [device] }, { names: identifiers }]) {
      const csr = toBase64Url(makeCsr({ key: clientKey, ...content }));
      const { der } = issued(issueLeaf(ca, request({ identifiers, csr })));
      const { extensions } = parseCertificate(Buffer.from(der, 'base64'));
      const names = readAltNames(findExtension(extensions, 'subjectAltName')!.value, 'it');
      assert.equal(names, identifiers);
    }
  }
});

test("a CSR for a different device than the order's is rejected", () => {
  const identifiers = [{ type: 'permanent-identifier', value: 'C02XK1ABCD' }] as const;
  const other = [{ type: 'permanent-identifier', value: 'C02XK1ABCE' }] as const;
  const csr = toBase64Url(makeCsr({ key: clientKey, names: other }));
  refused(
    issueLeaf(ca, request({ identifiers, csr })),
    'badCSR',
    /unexpected permanent-identifier:C02XK1ABCE/,
  );
});

test("the CN in a device's CSR is ignored unless it is a hostname", () => {
  const identifiers = [{ type: 'permanent-identifier', value: 'C02XK1ABCD' }] as const;
  const issueFor = (commonName: string): IssueResult => {
    const csr = toBase64Url(makeCsr({ key: clientKey, names: [], commonName }));
    return issueLeaf(ca, request({ identifiers, csr }));
  };
  for (const name of ["Ann's phone", 'macbook-7', '9112233']) {
    const { der } = issued(issueFor(name));
    assert.is(new X509Certificate(Buffer.from(der, 'base64')).subject, 'CN=C02XK1ABCD');
  }
  refused(issueFor('www.example.com'), 'badCSR', /unexpected dns:www.example.com/);
  refused(issueFor('10.0.0.1'), 'badCSR', /unexpected ip:10.0.0.1/);
});

test('the common name of a device is its serial number, unless it looks like a host', () => {
  const commonName = (value: string): string => {
    const identifiers = [{ type: 'permanent-identifier', value }] as const;
    const csr = toBase64Url(makeCsr({ key: clientKey, names: [] }));
    const { der } = issued(issueLeaf(ca, request({ identifiers, csr })));
    return new X509Certificate(Buffer.from(der, 'base64')).subject ?? '';
  };
  assert.is(commonName('C02XK1ABCD/1.2.3'), 'CN=C02XK1ABCD');
  assert.is(commonName('www.example.com'), '');
});

test('a signature that the token refuses fails the order, but an outage does not', async () => {
  const failWith = (error: Error) =>
    issueLeafAsync(authority({ ...caKey, signAsync: () => Promise.reject(error) }), request());
  refused(
    await failWith(new SignatureRefused('too long')),
    'serverInternal',
    /too long.*fewer names/,
  );
  const outage = new SignerUnavailable('unplugged');
  assert.is(await failWith(outage).catch((error) => error), outage);
});

test("notAfter may use all of the leeway, but must be after the issuer's start", async () => {
  const notAfterMs = START_MS + 91 * DAY_MS + leewayMs(90 * DAY_MS);
  assert.is(issued(await issueLeafAsync(ca, request({ notAfterMs }))).notAfterMs, notAfterMs);
  const early = request({ notBeforeMs: START_MS - DAY_MS, notAfterMs: START_MS });
  refused(await issueLeafAsync(ca, early), 'serverInternal', /not valid until/);
});

test('every release derives the same serial number from the same inputs', () => {
  const serial = leafSerial(filled(32), 'order', filled(4));
  assert.is(serialText(serial), '6dd632b6e454afbaca815d918d73a41a');
});

test.run();
