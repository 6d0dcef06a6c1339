// The advice about the CRL and OCSP URLs of new certificates.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseConfig } from '../../config/testing/settings.ts';
import { codesOf } from '../../testing/checks.ts';
import { verificationChecks } from './checks.ts';

const PUBLIC = 'base_url = "https://ca.example.com"';

function codesWith(text: string): Promise<readonly string[]> {
  return codesOf(verificationChecks(), { config: parseConfig(text) });
}

test('a CA without a CRL URL gets advice, unless it serves only this host', async () => {
  assert.equal(await codesWith(PUBLIC), ['no-crl-url']);
  assert.equal(await codesWith(`${PUBLIC}\nca_listen_addr = "0.0.0.0:8080"`), []);
  assert.equal(await codesWith(`${PUBLIC}\n[[ca]]\ncrl_url = "http://pki.example.com/a.crl"`), []);
  assert.equal(await codesWith('base_url = "https://localhost"'), []);
});

test('a crl_url on this host that no listener serves gets advice', async () => {
  const listener = 'listen_addr = "0.0.0.0:443"';
  const ca = '[[ca]]\ncrl_url = "http://ca.example.com:8080/ca/crl"';
  assert.equal(await codesWith(`${PUBLIC}\n${listener}\n${ca}`), ['crl-url-unserved']);
  const plain = 'ca_listen_addr = "0.0.0.0:8080"';
  assert.equal(await codesWith(`${PUBLIC}\n${listener}\n${plain}\n${ca}`), []);
});

test('an ocsp_url on this host with a wrong path gets advice', async () => {
  const ca = `${PUBLIC}\nca_listen_addr = "0.0.0.0:80"\n[[ca]]\nocsp_url =`;
  assert.equal(await codesWith(`${ca} "http://ca.example.com/ocsp"`), ['ocsp-url-unserved']);
  assert.equal(await codesWith(`${ca} "http://ca.example.com/ca/ocsp"`), []);
});

test.run();
