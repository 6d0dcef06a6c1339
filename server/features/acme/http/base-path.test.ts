// Requests under the path of base_url, with and without a proxy that strips it.

import type { IncomingMessage, ServerResponse } from 'node:http';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { underBasePath } from './base-path.ts';

/** The target that the routes see, or the redirect. */
function routed(url: string, path: string, ...former: string[]): string {
  let seen = '';
  const [baseUrl = '', ...formerBaseUrls] = [path, ...former].map((each) => `https://h${each}`);
  const writeHead = (_: number, headers: { Location: string }) => {
    seen = `redirect ${headers.Location}`;
    return { end: () => {} };
  };
  const listener = underBasePath({ baseUrl, formerBaseUrls }, (message) => {
    seen = message.url!;
  });
  listener({ url } as IncomingMessage, { writeHead } as unknown as ServerResponse);
  return seen;
}

test('the path is removed, and only as whole segments', () => {
  assert.is(routed('/pki/acme/directory', '/pki'), '/acme/directory');
  assert.is(routed('/a/b/ca/crl?x', '/a/b'), '/ca/crl?x');
  assert.is(routed('/pki/', '/pki'), '/');
  assert.is(routed('/pkix/acme/directory', '/pki'), '/pkix/acme/directory');
  assert.is(routed('/old/v1/acme/directory', '', '/old', '/old/v1'), '/acme/directory');
});

test('a request that a proxy has stripped works, even if the path is one of our own', () => {
  for (const path of ['/pki', '/acme', '/ca']) {
    for (const target of ['/acme/directory', '/acme/order/1', '/ca/root', '/readyz', '/']) {
      assert.is(routed(target, path), target);
      assert.is(routed(path + target, path), target);
    }
  }
});

test('the start page gets the slash that its relative links need', () => {
  assert.is(routed('/pki', '/pki'), 'redirect /pki/');
  assert.is(routed('/acme?x', '/acme'), 'redirect /acme/?x');
});

test.run();
