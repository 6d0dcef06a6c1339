// Each verdict on a valid certificate is compared with OpenSSL's.

import { readFileSync, writeFileSync } from 'node:fs';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../core/lib/time.ts';
import { fromPem } from '../../../io/pki/pem.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { OpensslPki } from '../../../tools/rig/openssl-pki.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import { crlFrom } from './offer.ts';
import { type Offer, verify } from './verify.ts';

const pki = new OpensslPki(tempDir());

const read = (name: string) => readFileSync(pki.path(name), 'utf8');
const pemOf = (names: readonly string[]) => names.map((name) => read(`${name}.pem`)).join('');
const parse = (...names: string[]) => parseCertificates(pemOf(names));
const urlOf = (name: string) =>
  `crlDistributionPoints=URI:ldap://elsewhere,URI:http://ca.test/${name}`;
const LEAF = [
  'basicConstraints=CA:FALSE',
  'keyUsage=digitalSignature',
  'subjectAltName=DNS:a.test',
];

function signCrl(file: string, by: string, days: number, revoked: readonly string[] = []): void {
  writeFileSync(pki.path('index'), '');
  writeFileSync(
    pki.path('ca.cnf'),
    '[ca]\ndefault_ca=x\n[x]\ndatabase=index\ndefault_md=sha256\ncrl_extensions=e\n[e]\nauthorityKeyIdentifier=keyid\n',
  );
  const ca = ['ca', '-config', 'ca.cnf', '-cert', `${by}.pem`, '-keyfile', `${by}.key`];
  for (const name of revoked) pki.run(...ca, '-revoke', `${name}.pem`);
  pki.run(...ca, '-gencrl', '-crldays', `${days}`, '-out', `${file}.pem`);
}

pki.certify('root');
pki.certify('other');
const intermediate = { by: 'root', extensions: [urlOf('root')] };
pki.certify('int', intermediate);
pki.certify('renewed', { ...intermediate, csr: 'int.csr' });
pki.certify('brief', { ...intermediate, csr: 'int.csr', days: 20 });
pki.certify('cross', { by: 'other', csr: 'root.csr' });
pki.certify('leaf', { by: 'int', extensions: [...LEAF, urlOf('int')] });
pki.certify('plain', { by: 'int', extensions: LEAF });
pki.certify('pinned', {
  by: 'int',
  extensions: [...LEAF, 'authorityKeyIdentifier=keyid,issuer:always'],
});
signCrl('int-crl', 'int', 500);
signCrl('int-revokes', 'int', 500, ['leaf', 'plain']);
signCrl('root-crl', 'root', 500);
signCrl('root-brief', 'root', 10);
signCrl('root-revokes', 'root', 500, ['int']);
signCrl('other-crl', 'other', 500);

const HEALTHY = {
  leaf: 'leaf',
  roots: ['root'],
  intermediates: ['int'],
  crls: { int: 'int-crl', root: 'root-crl', other: 'other-crl' } as Record<
    string,
    string | undefined
  >,
  days: 0,
};

function judge(changes: Partial<typeof HEALTHY>, isRevoked = false) {
  const { leaf, roots, intermediates, days, ...given } = { ...HEALTHY, ...changes };
  const crls = { ...HEALTHY.crls, ...given.crls };
  const crlNamed = async (name: string) => {
    const file = crls[name];
    return file === undefined ? undefined : crlFrom(fromPem(pemOf([file]))[0]!.der, name === 'int');
  };
  const offer: Offer = {
    roots: parse(...roots),
    intermediates: parse(...intermediates),
    isOwn: (url) => url.startsWith('http://ca.test/'),
    crlAt: (url) => crlNamed(new URL(url).pathname.slice(1)),
    certificateAt: () => undefined,
    responderAt: () => undefined,
    crlOf: ({ subject }) => crlNamed(/int$|root$|other$/.exec(Buffer.from(subject).toString())![0]),
  };
  const nowMs = Date.now() + days * DAY_MS;
  writeFileSync(pki.path('crls.pem'), pemOf(Object.values(crls).flatMap((file) => file ?? [])));
  const flags = ['-crl_check_all', '-CRLfile', 'crls.pem', '-attime', `${Math.ceil(nowMs / 1000)}`];
  const rejection = pki.rejection(pemOf([leaf, ...intermediates]), pemOf(roots), ...flags);
  return { verdict: verify(parse(leaf)[0]!, isRevoked, offer, nowMs), rejection };
}

const REJECTED: readonly (readonly [string, Partial<typeof HEALTHY>, RegExp])[] = [
  ['another root is offered', { roots: ['other'] }, /no chain leads/],
  ['its intermediate is not offered', { intermediates: [] }, /no chain leads/],
  [
    'it pins a certificate that was renewed',
    { leaf: 'pinned', intermediates: ['renewed'] },
    /serial number/,
  ],
  ['its intermediate has expired', { intermediates: ['brief'], days: 21 }, /CN=int" expired/],
  ['its CRL URL serves nothing', { crls: { int: undefined } }, /ca.test\/int serves no CRL/],
  ["its CRL URL serves another CA's", { crls: { int: 'other-crl' } }, /has not signed/],
  ["the root's CRL is missing", { crls: { root: undefined } }, /ca.test\/root serves no CRL/],
  ["the root's CRL has expired", { crls: { root: 'root-brief' }, days: 11 }, /CN=root" expired/],
  ['the root revokes its intermediate', { crls: { root: 'root-revokes' } }, /revokes/],
  ['it has no URL, and our CRL has expired', { leaf: 'plain', days: 501 }, /CN=int" expired/],
];

for (const [title, changes, reason] of REJECTED) {
  test(`a certificate is rejected if ${title}`, async () => {
    const { verdict, rejection } = judge(changes);
    assert.ok(rejection, 'OpenSSL must reject it too');
    const found = await verdict;
    assert.match(found.outcome === 'rejected' ? found.reason : found.outcome, reason);
  });
}

test("a root's CRL that is missing has another next step than one that has moved", async () => {
  pki.certify('moved', { by: 'root', csr: 'int.csr', extensions: [urlOf('gone')] });
  const fix = async (changes: Partial<typeof HEALTHY>) => {
    const verdict = await judge(changes).verdict;
    return verdict.outcome === 'rejected' ? verdict.fix : verdict.outcome;
  };
  const missing = await fix({ crls: { root: undefined } });
  assert.match(missing, 'CRL of the root');
  assert.not.match(missing, 'crl_url');
  const moved = await fix({ intermediates: ['moved'] });
  assert.match(moved, /crl_url.* replace that CA certificate/);
  assert.not.match(moved, 'CRL of the root');
});

const ACCEPTED: readonly (readonly [string, Partial<typeof HEALTHY>])[] = [
  ['as it was issued', {}],
  ['with a renewed intermediate', { intermediates: ['renewed'] }],
  ['with the certificate that it pins', { leaf: 'pinned' }],
  ['through a cross-certificate', { roots: ['other'], intermediates: ['int', 'cross'] }],
  ['if one of two chains has expired', { intermediates: ['brief', 'int'], days: 21 }],
];

for (const [title, changes] of ACCEPTED) {
  test(`a certificate verifies ${title}`, async () => {
    const { verdict, rejection } = judge(changes);
    assert.equal([(await verdict).outcome, rejection], ['ok', undefined]);
  });
}

test("the expiries are those of the longest-lasting chain, and of the root's CRL", async () => {
  const verdict = await judge({ intermediates: ['brief', 'int'] }).verdict;
  const expiries = verdict.outcome === 'ok' ? verdict.expiries : [];
  const days = expiries.map(({ untilMs }) => Math.round((untilMs - Date.now()) / DAY_MS));
  assert.equal(days, [999, 1000, 500]);
});

test('a revoked certificate must be on its CRL, with or without a URL or a valid chain', async () => {
  for (const leaf of ['leaf', 'plain']) {
    const outcome = async (changes: Partial<typeof HEALTHY>) =>
      (await judge({ leaf, ...changes }, true).verdict).outcome;
    assert.is(await outcome({ crls: { int: 'int-revokes' } }), 'ok');
    assert.is(await outcome({ crls: { int: 'int-revokes' }, roots: ['other'] }), 'ok');
    assert.is(await outcome({}), 'unlisted');
    assert.is(await outcome({ crls: { int: undefined } }), 'unpublished');
    assert.is(await outcome({ intermediates: [] }), 'unpublished');
  }
});

test('a certificate with malformed CRL URLs is rejected, and does not fail the check', async () => {
  pki.certify('odd', { by: 'int', extensions: [...LEAF, 'crlDistributionPoints=DER:05:00'] });
  const { verdict, rejection } = judge({ leaf: 'odd' });
  assert.ok(rejection);
  assert.is((await verdict).outcome, 'rejected');
});

test.run();
