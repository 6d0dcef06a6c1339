// The OCSP and issuer URLs of a certificate, against what a configuration offers.

import { randomBytes } from 'node:crypto';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import type { AuthorityConfig } from '../../ca/config.ts';
import { parseCertificates } from '../../ca/files/read.ts';
import { leafOf } from '../../ca/testing/leaf.ts';
import { openCa } from '../../ca/testing/open-ca.ts';
import { readConfig } from '../../testing/config.ts';
import { caPolicies } from '../acme/policy.ts';
import { plainConfig } from '../ca/plain-config.ts';
import { plannedOffer } from './offer.ts';
import { verify } from './verify.ts';

const OWN = 'http://ca.test:8080';
const directory = tempDir();
const section = (id: string) =>
  `[[ca]]\nid = "${id}"\nkey_file = "${directory}/${id}/key.pem"\ncert_file = "${directory}/${id}/cert.pem"`;
const text = `base_url = "https://ca.test"\nlisten_addr = "0.0.0.0:443"
ca_listen_addr = "0.0.0.0:8080"\n${section('main')}\nis_default = true\n${section('lab')}`;

type Urls = Pick<AuthorityConfig, 'ocspUrl' | 'issuerUrl'>;

/** Which URL is broken in a certificate from "main" that is stored under the CA ID `ca`. */
async function brokenUrl(urls: Urls, ca = 'main'): Promise<string | undefined> {
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok);
  const { config } = read;
  const nowMs = Date.now();
  const caContext = { nowMs, random: randomBytes };
  const authorities = new Map(
    config.ca.map((each) => [
      each.id,
      openCa({ ...plainConfig(config, each), ...urls }, caContext),
    ]),
  );
  const certificate = parseCertificates(leafOf(authorities.get('main')!))[0]!;
  const sample = { group: '', isRevoked: false, ca, certificate };
  const offer = plannedOffer(config, caPolicies(config, authorities, nowMs), [sample]);
  const verdict = await verify(certificate, false, offer, nowMs);
  assert.ok(verdict.outcome === 'ok', 'the chain and its CRLs must verify');
  return verdict.brokenUrl?.reason;
}

const BROKEN: readonly (readonly [string, Urls, RegExp])[] = [
  ['an OCSP URL with a wrong path', { ocspUrl: `${OWN}/ocsp` }, /no responder/],
  ['an OCSP URL with a former port', { ocspUrl: 'http://ca.test:81/ca/ocsp' }, /no responder/],
  ['the issuer URL of another CA', { issuerUrl: `${OWN}/ca/lab/issuer.cer` }, /another issuer/],
  ['the issuer URL of a removed CA', { issuerUrl: `${OWN}/ca/old/issuer.cer` }, /no DER/],
  ['an issuer URL that serves PEM', { issuerUrl: `${OWN}/ca/chain` }, /no DER/],
];

for (const [title, urls, reason] of BROKEN) {
  test(`${title} is broken`, async () => assert.match((await brokenUrl(urls)) ?? '', reason));
}

test('the responder does not know a certificate that is stored under another CA ID', async () => {
  assert.match((await brokenUrl({ ocspUrl: `${OWN}/ca/ocsp` }, 'old')) ?? '', '"unknown"');
});

test('working URLs, and those of other servers, are not broken', async () => {
  const healthy: readonly Urls[] = [
    { ocspUrl: `${OWN}/ca/ocsp` },
    { ocspUrl: 'https://ca.test/ca/ocsp/', issuerUrl: `${OWN}/ca/issuer.cer` },
    { ocspUrl: 'http://other.test:8080/ocsp', issuerUrl: 'ldap://ca.test:8080/cn=ca' },
    { ocspUrl: 'http://ca.test:8200/v1/pki/ocsp', issuerUrl: 'http://ca.test/ca.crt' },
  ];
  for (const urls of healthy) assert.is(await brokenUrl(urls), undefined);
});

test.run();
