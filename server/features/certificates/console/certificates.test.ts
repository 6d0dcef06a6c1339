// The list of certificates and the page of one, rendered from API responses.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Viewer } from '../../../console/frame.ts';
import { ROUTES } from '../../../routes.ts';
import type { CertificateDetails } from '../queries/certificates.ts';
import { certificatePage } from './certificate.ts';
import { certificatesPage } from './certificates.ts';

const NOON = Date.UTC(2027, 0, 31, 12);
const CERTIFICATE: CertificateDetails = {
  ...{ serial: '0a', names: ['a.test'], state: 'valid', account: 'ann', ca: 'default' },
  ...{ issuedMs: 1, notBeforeMs: 1, notAfterMs: 2 * NOON, revokedMs: null, reason: null },
  ...{ renewed: false, order: 'o', key: 'k', pem: 'leaf\n', x509: null },
};

function viewerOf(query = ''): Viewer {
  const caller = { name: 'me', role: 'auditor' } as const;
  const place = { path: '/certificates', query: new URLSearchParams(query) };
  return { caller, caName: 'CA', baseUrl: 'https://ca.test', routes: ROUTES, nowMs: 1, ...place };
}

function list(item: CertificateDetails, query?: string): string {
  return certificatesPage({ items: [item], next: null }, viewerOf(query)).markup;
}

test('the Expires header shows the order, and reverses it from the first result on', () => {
  const header = (markup: string) =>
    /aria-sort="(\w+)"><a href=".*?\?(.*?)"/.exec(markup)?.slice(1);
  const latest = list(CERTIFICATE, 'name=a&after=1.0a');
  assert.equal(header(latest), ['descending', 'name=a&amp;soonest=true']);
  assert.not.match(latest, 'name="soonest"');
  const soonest = list(CERTIFICATE, 'name=a&soonest=true&after=1.0a');
  assert.equal(header(soonest), ['ascending', 'name=a']);
  assert.match(soonest, '<input type="hidden" name="soonest" value="true">');
});

test('a recalled certificate says so, and when it will be revoked', () => {
  for (const [revokeMs, awaitsReplacement, text] of [
    [null, false, 'no revocation scheduled'],
    [null, true, 'to be revoked once replaced'],
    [NOON, false, 'to be revoked on 2027-01-31'],
    [NOON, true, 'to be revoked once replaced or on 2027-01-31'],
  ] as const) {
    const item = { ...CERTIFICATE, recall: { id: '<r>', revokeMs, awaitsReplacement } };
    for (const markup of [list(item), certificatePage(item, viewerOf()).markup]) {
      assert.match(markup, '>recalled<');
      assert.match(markup, text);
      assert.not.match(markup, '<r>');
    }
  }
  assert.not.match(list(CERTIFICATE), 'recalled');
});

test('the chain can be downloaded if the node has it', () => {
  const chainIn = (certificate: CertificateDetails) => {
    const { markup } = certificatePage(certificate, viewerOf());
    return /download="0a-chain.pem" href=".*?,(.*?)"/.exec(markup)?.[1];
  };
  assert.is(chainIn(CERTIFICATE), undefined);
  assert.is(chainIn({ ...CERTIFICATE, chainPem: 'leaf\uFFFDca\uFFFD' }), btoa('leaf\nca\n'));
});

test('every certificate can be revoked, until its key is reported as compromised', () => {
  const viewer: Viewer = { ...viewerOf(), caller: { name: 'me', role: 'ca_ra' } };
  const reasonsFor = (changes: Partial<CertificateDetails>) => {
    const { markup } = certificatePage({ ...CERTIFICATE, ...changes }, viewer);
    const dialog = /<dialog id="revoke".*?<\/dialog>/s.exec(markup)?.[0] ?? '';
    return [...dialog.matchAll(/<option value="(\d)"/g)].map(([, code]) => code).join('');
  };
  const revoked = { state: 'revoked', revokedMs: NOON } as const;
  assert.is(reasonsFor({}), '014539');
  assert.is(reasonsFor({ state: 'expired' }), '014539');
  assert.is(reasonsFor({ ...revoked, reason: 'superseded' }), '1');
  assert.is(reasonsFor({ ...revoked, reason: 'keyCompromise' }), '');
});

test.run();
