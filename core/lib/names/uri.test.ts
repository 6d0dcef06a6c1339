import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { hostOfUri, readUri } from './uri.ts';

function read(text: string): string {
  const reading = readUri(text);
  return reading.ok ? reading.value.value : `refused: ${reading.reason}`;
}

test('RFC 5280 §4.2.1.6: a URI is absolute and ASCII, and its authority has a host', () => {
  for (const text of ['', 'web', '/web', 'urn:', '1x://a.test'])
    assert.match(read(text), /not a URI/);
  for (const text of ['https://a.test/ü', 'https://a.test/a b', 'urn:a\n', 'urn:%zz', 'urn:a\\b']) {
    assert.match(read(text), /must percent-encode/, text);
  }
  assert.match(read('file:///etc/hosts'), /must have a host/);
  assert.match(read(`urn:${'a'.repeat(237)}`), /longer than 240/);
});

test('a URI cannot match a pattern and mean something else', () => {
  assert.match(read('https://good.test@evil.test/'), /no user name/);
  for (const path of ['a/../b', 'a/..', 'a/./b', 'a/%2E%2e/b', 'a%2f..%2fb', 'a/..;/b']) {
    assert.match(read(`https://a.test/${path}`), /has \. or \.\. in its path/, path);
  }
});

test('a SPIFFE ID has a plain path, and no port, query or fragment', () => {
  for (const rest of ['', '/', '/a/', '//a', ':80/a', '/a?b', '/a#b', '/a%20b']) {
    assert.match(read(`spiffe://a.test${rest}`), /not a SPIFFE ID/, rest);
  }
  assert.match(read('spiffe:a'), /not a SPIFFE ID/);
});

test('only the scheme and the host are lower-cased', () => {
  assert.is(read('SPIFFE://Mesh.Test/ns/Web'), 'spiffe://mesh.test/ns/Web');
  for (const text of [
    'urn:uuid:F81D4FAE-7dec-11d0-a765-00a0c91e6bf6',
    'tag:microsoft.com,2022-09-14:sid:S-1-5-21-1',
    'https://[2001:db8::1]:8443/a..b?c=d#e',
  ]) {
    assert.is(read(text), text);
  }
});

test('only a DNS name counts as the host', () => {
  assert.is(hostOfUri('https://a.test:8443/b'), 'a.test');
  for (const uri of ['urn:a.test', 'https://192.0.2.1/', 'https://[::1]/', 'https://a.test./']) {
    assert.is(hostOfUri(uri), undefined, uri);
  }
});

test.run();
