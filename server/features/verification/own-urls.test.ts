import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Config } from '../../config/config.ts';
import { destinationOf } from './own-urls.ts';

const CONFIG = {
  listenAddr: '0.0.0.0:8443',
  caListenAddr: '0.0.0.0:8080',
  tls: { enabled: true },
  server: { trustedProxies: [] },
  baseUrl: 'https://ca.example.com/pki',
  formerBaseUrls: ['https://old.example.com'],
  ca: [
    { crlUrl: 'http://crl.example.com/ca/crl' },
    { crlUrl: 'http://cdn.example.com/lab.crl' },
    {},
  ],
};

const at = (url: string, changes = {}) =>
  destinationOf(url, { ...CONFIG, ...changes } as unknown as Config);

test('a URL under a base URL, crl_url or a listener leads to its route', () => {
  assert.equal(at('https://ca.example.com/pki/ca/lab/crl'), { path: '/ca/lab/crl' });
  assert.equal(at('HTTPS://Old.Example.com:443/ca/root.crl'), { path: '/ca/root.crl' });
  assert.equal(at('http://crl.example.com/ca/default.0a1b/crl'), { path: '/ca/default.0a1b/crl' });
  assert.equal(at('http://old.example.com:8080/ca/crl'), { path: '/ca/crl' });
  assert.equal(at('http://ca.example.com:8080/old.crl'), { path: '/old.crl' });
});

test('a URL that another server may answer is foreign', () => {
  const urls = [
    'http://other.example.com:8080/ca/crl',
    'http://cdn.example.com/lab.crl',
    'http://ca.example.com:8200/v1/pki/crl',
    'https://ca.example.com/1.0/crl',
    'ldap://ca.example.com:8080/ca/crl',
    'http://',
  ];
  for (const url of urls) assert.is(at(url), 'foreign', url);
});

test('a port that was given up is unserved, unless another node may have it', () => {
  const url = 'http://ca.example.com:8080/ca/crl';
  assert.is(at(url, { caListenAddr: undefined }), 'unserved');
  assert.equal(at(url, { caListenAddr: undefined, gossip: {} }), { path: '/ca/crl' });
});

test('a listener that clients reach directly serves only its own scheme and base path', () => {
  const direct = { baseUrl: 'https://ca.example.com:8443/pki' };
  assert.equal(at('http://ca.example.com:8080/pki/ca/ocsp', direct), { path: '/ca/ocsp' });
  assert.equal(at('http://ca.example.com:8080/x/ca/ocsp', direct), { path: '/x/ca/ocsp' });
  for (const url of ['https://ca.example.com:8080/ca/ocsp', 'http://ca.example.com:8443/ca/ocsp']) {
    assert.is(at(url, direct), 'unserved', url);
    assert.equal(at(url), { path: '/ca/ocsp' }, url);
  }
});

test('a proxy on the same ports as the node may strip the path of crl_url', () => {
  const crlUrl = 'http://ca.example.com:8080/x/ca/crl';
  const direct = { baseUrl: 'https://ca.example.com:8443', ca: [{ crlUrl }] };
  assert.equal(at(crlUrl, direct), { path: '/x/ca/crl' });
  for (const proxied of [
    { server: { trustedProxies: ['10.0.0.1'] } },
    { caListenAddr: '127.0.0.1:8080' },
  ]) {
    assert.equal(at(crlUrl, { ...direct, ...proxied }), { path: '/ca/crl' });
  }
});

test('a proxy may forward ocsp_url, which says nothing about other URLs on its port', () => {
  const ocspUrl = 'http://ca.example.com/ca/ocsp';
  assert.is(at(ocspUrl), 'unserved');
  assert.equal(at(ocspUrl, { ca: [{ ocspUrl }] }), { path: '/ca/ocsp' });
  assert.is(at('http://ca.example.com/ca/issuer.cer', { ca: [{ ocspUrl }] }), 'unserved');
});

test('without a sign of a proxy, an ocsp_url on a port that has no listener is unserved', () => {
  const ocspUrl = 'http://ca.example.com:8000/ca/ocsp';
  const baseUrl = 'https://ca.example.com:8443';
  assert.is(at(ocspUrl, { baseUrl, ca: [{ ocspUrl }] }), 'unserved');
  const crlUrl = 'http://ca.example.com:8000/ca/crl';
  assert.equal(at(ocspUrl, { baseUrl, ca: [{ ocspUrl, crlUrl }] }), { path: '/ca/ocsp' });
  assert.equal(at(ocspUrl, { ca: [{ ocspUrl }] }), { path: '/ca/ocsp' });
});

test.run();
