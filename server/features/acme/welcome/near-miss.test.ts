// Unknown paths on the admin and ACME listeners, for browsers and for programs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { Member } from '../../../testing/member.ts';

const BROWSER = { Accept: 'text/html,application/xhtml+xml,*/*;q=0.8' };
let node: Member;

test.before(async () => {
  node = await Member.start({ directory: tempDir(), name: 'node' });
});
test.after(() => node.close());

test('a browser is led past a trailing slash, with its query', async () => {
  for (const [origin, path, expected] of [
    [node.url, '/admin/ui/audit/?text=a/', '/admin/ui/audit?text=a/'],
    [node.url, '/login/', '/login'],
    [node.url, '//example.test/', '//example.test'],
    [node.acmeUrl, '/login/staff/', '/login/staff'],
    [node.acmeUrl, '/ca/root/', '/ca/root'],
  ] as const) {
    const response = await fetch(origin + path, { headers: BROWSER, redirect: 'manual' });
    assert.is(new URL(response.headers.get('location')!, response.url).href, origin + expected);
  }
});

test('a browser gets a page that links to the start page, and a program gets JSON', async () => {
  for (const [origin, path] of [
    [node.url, '/admin'],
    [node.url, '/admin/ui/audits?text=a/b/'],
    [node.url, '/admin/ui/certificates/a/b'],
    [node.acmeUrl, '/login'],
    [node.acmeUrl, '/login/unknown'],
    [node.acmeUrl, '/ca/rot'],
  ] as const) {
    const page = await fetch(origin + path, { headers: BROWSER });
    assert.equal(
      [page.status, page.headers.get('content-type')],
      [404, 'text/html; charset=utf-8'],
    );
    const [, link] = /href="([^"]*)">Go to the start page/.exec(await page.text())!;
    assert.is(new URL(link!, `${origin}/base${path}`).pathname, '/base/');
    const error = await fetch(origin + path);
    assert.is(error.status, 404);
    assert.match(error.headers.get('content-type')!, 'json');
  }
});

test.run();
