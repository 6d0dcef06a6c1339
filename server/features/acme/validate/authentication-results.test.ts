// Authentication-Results headers as mail servers write them, and as senders try to shape them.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { reportsDkimPass } from './authentication-results.ts';
import { type Entity, readMail } from './mail-message.ts';

function isSigned(...values: readonly string[]): boolean {
  const header = values.map((value) => `Authentication-Results: ${value}\r\n`).join('');
  return reportsDkimPass(
    readMail(Buffer.from(`${header}\r\n`)) as Entity,
    'MX.test',
    'example.com',
  );
}

test('§2.2: quotes and comments hide separators, so a sender cannot add a result', () => {
  for (const value of [
    'mx.test; spf=pass smtp.mailfrom="a; dkim=pass header.d=example.com b"@evil.test',
    'mx.test; spf=pass smtp.mailfrom="a\\"; dkim=pass header.d=example.com b="@evil.test',
    'mx.test; spf=pass (a \\) (b) ; dkim=pass header.d=example.com x=y )',
    'mx.test; dkim=pass header.i="a@example.com"@evil.test',
    'mx.test; dkim=pass header.i=header.d=example.com',
    'mx.test; dkim=pass reason="header.d=example.com"',
    '"mx.test; dkim=pass header.d=example.com"',
  ]) {
    assert.not.ok(isSigned(value), value);
  }
});

test('a signature by another domain, and an ambiguous or unfinished result, do not count', () => {
  for (const value of [
    'mx.test; dkim=pass header.d=com header.i=@example.com',
    'mx.test; dkim=pass header.i=@sub.example.com',
    'mx.test; dkim=pass header.i=example.com',
    'mx.test; dkim=pass header.d=evil.test; dkim=fail header.d=example.com',
    'mx.test; dkim=pass header.d=evil.test header.d=example.com',
    'mx.test; dkim=pass header.i=@example.com @evil.test',
    'mx.test; dkim=pass header.i=@example.com @evil.test header.s=one',
    'mx.test; dkim=pass header.d=example.com reason="cut',
    'mx.test; dkim=pass header.d=example.com (cut',
    'mx.test; dkim=passed header.d=example.com',
    'mx.test; dkim/2=pass header.d=example.com',
    'mx.test 2; dkim=pass header.d=example.com',
  ]) {
    assert.not.ok(isSigned(value), value);
  }
});

test('§2.2: every spelling that the grammar allows is understood', () => {
  for (const value of [
    'mx.test;\r\n\tdkim=pass (2048-bit key; unprotected) header.d=example.com header.b="a/b=";',
    'mx.test; dkim=pass reason="2048-bit key; unprotected key" header.d=example.com',
    'mx.test; dkim=pass header.i=@example.com header.s=one header.b=ab/c+d==',
    'mx.test; dkim=pass header.i="jane doe"@example.com',
    'mx.test; spf=none smtp.mailfrom=; dkim=fail header.d=a.test; dkim=pass header.d=example.com',
    '(a) "MX.test" (b) 1 (c) ; DKIM (d) / 1 (e) = (f) Pass header (g) . (h) d = "Example.COM" (i)',
  ]) {
    assert.ok(isSigned(value), value);
  }
});

test('§5: a malformed field of the trusted server still hides the fields below it', () => {
  const signed = 'mx.test; dkim=pass header.d=example.com';
  assert.not.ok(isSigned('mx.test; spf=pass smtp.mailfrom="cut', signed));
  assert.not.ok(isSigned('mx.test;', signed));
  assert.ok(isSigned('other.test; none', 'mx.test; spf=pass smtp.helo=a.test;', signed));
});

test.run();
