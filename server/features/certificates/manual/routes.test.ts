// Sends odd CSRs through the admin API, and reads the certificates with OpenSSL's parser.

import { X509Certificate } from 'node:crypto';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { toPem } from '../../../../io/pki/pem.ts';
import { type OddCsr, oddCsr } from '../../../../io/pki/x509/testing/odd-csr.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { ApiClient, Coverage } from '../../../api/testing/api-client.ts';
import { withMembers } from '../../../testing/members.ts';

const bare = (pem: string): string => pem.replace(/-----.*\n/g, '');
const cisco = (pem: string): string =>
  `Certificate Request follows:\n\n${bare(pem)}\n---End - This line not part of the certificate request---\n`;

const FORMATS: readonly ((pem: string) => string)[] = [
  (pem) => pem,
  bare,
  cisco,
  (pem) => cisco(pem).replaceAll('\n', ' '),
  (pem) => `yes\n${bare(pem)}quit\nRouter#`.replaceAll('\n', '\r\n'),
  (pem) => Buffer.from(`\ufeff${cisco(pem)}`, 'utf16le').toString('base64'),
];

const options = fc.record({
  names: fc.shuffledSubarray(['www.example.com', 'ilo7.example.com', 'bmc7', '192.0.2.9']),
  replaceNames: fc.boolean(),
});

function expectation(csr: OddCsr, added: readonly string[], replaceNames: boolean) {
  const own = [csr.commonName, ...csr.altNames];
  const kept = replaceNames ? [] : own.filter(({ name }) => name !== undefined);
  const names = new Set([...added, ...kept.map(({ name }) => name)]);
  const commonName = names.has(csr.commonName.name)
    ? csr.commonName.text
    : (added[0] ?? kept[0]?.text);
  const ignored = [...own.filter(({ name }) => !names.has(name)), ...csr.others]
    .flatMap(({ labels }) => labels)
    .filter((label) => !(csr.isRsa && label === 'key usage keyEncipherment'));
  return { names: [...names].sort(), commonName, ignored: ignored.sort() };
}

async function check(
  api: ApiClient,
  csr: OddCsr,
  body: { csr: string; names: string[]; replaceNames: boolean },
) {
  const { names, commonName, ignored } = expectation(csr, body.names, body.replaceNames);
  if (csr.cause !== undefined || names.length === 0) {
    const hasMail = !body.replaceNames && ignored.includes('SAN "admin@example.com"');
    const isForMail = csr.cause === undefined && hasMail;
    const code = isForMail ? 'issuance_denied' : 'invalid_request';
    const { error } = await api.fails(code, 'POST', '/admin/certs/sign', body);
    assert.match(error, csr.cause ?? (isForMail ? /email/ : /would have no names/));
    return;
  }
  const preview = await api.ok('POST', '/admin/certs/preview', body);
  const signed = await api.ok('POST', '/admin/certs/sign', body);
  const { subject, subjectAltName, ca, keyUsage } = new X509Certificate(signed['pem']);
  assert.is(subject, `CN=${commonName}`);
  assert.equal(
    subjectAltName!
      .replace(/DNS:|IP Address:/g, '')
      .split(', ')
      .sort(),
    names,
  );
  assert.equal([ca, keyUsage], [false, ['1.3.6.1.5.5.7.3.1', '1.3.6.1.5.5.7.3.2']]);
  for (const answer of [preview, signed]) {
    assert.equal(answer['ignored'].sort(), ignored);
    assert.equal(answer['subject'], [`CN "${commonName}"`]);
    assert.equal(answer['keyUsages'], [
      'digitalSignature',
      ...(csr.isRsa ? ['keyEncipherment'] : []),
    ]);
    assert.equal(answer['extendedKeyUsages'], ['serverAuth', 'clientAuth']);
  }
}

test('an odd CSR is signed with every difference reported, or refused with its real cause', () =>
  withMembers(async (start) => {
    allowWarnings('issuance failed');
    const node = await start('a');
    const anonymous = new ApiClient(node.url, new Coverage());
    const first = node.first.open(Date.now());
    const api = anonymous.as((await anonymous.ok('POST', '/admin/session', { first }))['token']);
    await fc.assert(
      fc.property(oddCsr, fc.constantFrom(...FORMATS), options, (csr, format, rest) => {
        return check(api, csr, { csr: format(toPem('CERTIFICATE REQUEST', csr.der)), ...rest });
      }),
    );
  }));

test.run();
