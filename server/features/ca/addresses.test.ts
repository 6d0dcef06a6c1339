import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { parseConfig } from '../../config/testing/settings.ts';
import { readConfig } from '../../testing/config.ts';
import { caAddresses, certifiedUrl } from './addresses.ts';

function addresses(text: string): ReturnType<typeof caAddresses> {
  const config = parseConfig(`base_url = "https://ca.test:8443"\n${text}`);
  return caAddresses(config, config.ca[0]!);
}

const all = (base: string, crlUrl = `${base}/ca/default/crl`) => ({
  crlUrl,
  issuerUrl: `${base}/ca/default/issuer.cer`,
  rootCrlUrl: `${base}/ca/default/root.crl`,
  rootUrl: `${base}/ca/default/root.cer`,
});

test('RFC 5280 §4.2.1.13: certificates refer to the listener for plain HTTP, if there is one', () => {
  assert.equal(addresses(''), {});
  assert.equal(addresses('ca_listen_addr = "0.0.0.0:80"\n'), all('http://ca.test'));
  assert.equal(addresses('ca_listen_addr = "[::]:8080"\n'), all('http://ca.test:8080'));
  assert.equal(addresses('ca_listen_addr = "unix:/run/ca.sock"\n'), {});
});

test('crl_url takes precedence, and determines the other URLs if it follows our layout', () => {
  const own = 'http://pki.test/ca/crl';
  const text = `ca_listen_addr = "0.0.0.0:80"\n[ca]\ncrl_url = "${own}"\n`;
  assert.equal(addresses(text), all('http://pki.test', own));
  assert.equal(addresses('[ca]\ncrl_url = "http://cdn.test/a.crl"\n'), {
    crlUrl: 'http://cdn.test/a.crl',
  });
  const secure = 'https://ca.test:8443/ca/crl';
  assert.equal(addresses(`[ca]\ncrl_url = "${secure}"\n`), { crlUrl: secure });
});

test("with EST, the default CA certifies the server even if ACME's TLS is off", () => {
  const urlWith = (listener: string) => {
    const read = readConfig(
      `${listener}\nbase_url = "https://ca.test"\n[tls]\nenabled = false`,
      'test',
    );
    assert.ok(read.ok);
    return certifiedUrl(read.config, 'default');
  };
  assert.equal(
    [urlWith(''), urlWith('est_listen_addr = "0.0.0.0:9443"')],
    [undefined, 'https://ca.test'],
  );
});

test.run();
