import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { labelOf, readDatabaseUrl } from '../../io/store/database-url.ts';
import { readConfig } from '../testing/config.ts';
import { effectiveConfig } from './effective.ts';
import { renderErrors } from './error.ts';
import { redact } from './secrets.ts';

/** What a user would see of this file: its errors, or else the effective configuration. */
function shown(text: string): string {
  const read = readConfig(text, 'akamu.toml');
  return read.ok ? JSON.stringify(effectiveConfig(read.config)) : renderErrors(read.errors);
}

test('a URL keeps the parts that identify the server', () => {
  for (const [format, url, expected] of [
    ['smtp-url', 'smtp://a@b.test:p@ss@h:25', 'smtp://a%40b.test:[redacted]@h:25'],
    ['smtp-url', 'smtp://token:token@h', 'smtp://[redacted]:[redacted]@h'],
    ['smtp-url', 'smtp://h?auth.pass=x&y#z', 'smtp://h?[redacted]&[redacted]#[redacted]'],
    ['smtp-url', 'smtp://user:12/34@h', '[redacted]'],
    ['smtp-url', 'smtps://token@h', 'smtps://[redacted]@h'],
    ['smtp-url', 'user:pass', '[redacted]'],
    ['database-url', 'postgres://u@h/d?sslmode=require', 'postgres://u@h/d?sslmode=require'],
    ['database-url', 'postgres://u:p#@h/d', '[redacted]'],
    ['database-url', 'sqlite://data/my ca.db', 'sqlite://data/my ca.db'],
    ['webhook-url', 'https://h/hooks/x?y', 'https://h/[redacted]'],
    ['webhook-url', 'hooks/x', '[redacted]'],
  ] as const) {
    assert.is(redact(format, url), expected);
  }
});

test('no user name or password makes the password visible', async () => {
  const unit = fc.constantFrom(...'@:/?#%&=[]{},.\\"\' \n1a', '%40', '://', 'ü');
  const awkward = fc.string({ unit, maxLength: 4 });
  const setting = fc.constantFrom(
    ['[database]\nurl', 'postgres'],
    ['[database]\nuri', 'mariadb'],
    ['[notices]\nsmtp_url', 'smtp'],
    ['[email_challenge]\nsmtp_url', 'smtps'],
    ['[notices]\nwebhook_url', 'https'],
    ['[server]\nvalidation_proxy', 'http'],
  );
  const path = fc.constantFrom('', '/db');
  await fc.assert(
    fc.property(setting, awkward, awkward, awkward, path, ([key, scheme], user, a, b, end) => {
      const url = `${scheme}://u${user}:${a}hunter2${b}@host${end}`;
      // A user name with one of these ends the authority: what follows is not a password.
      fc.pre(!/[/?#\\]/.test(user));
      // A quote followed by "#" would turn the rest of the URL into a comment.
      for (const value of [JSON.stringify(url), `"${url.replaceAll('#', '')}"`, url]) {
        assert.not.match(shown(`${key} = ${value}\n`), 'hunter2');
      }
      const server = readDatabaseUrl(url);
      if ('host' in server) assert.not.match(labelOf(server), 'hunter2');
    }),
    { numRuns: 300 },
  );
});

test('an error excerpt shows no secret, whatever is wrong around it', () => {
  for (const text of [
    '[server.eab_keys]\nkid = "hunter2hunter2"',
    '[server.eab_keys]\nkid = "hunter2',
    '[server.eab_keys]\nkid = "abc"\nhunter2',
    '[server.eab_keys]\nkid = "abc"\nhunter2==',
    '[server.eab_keys]\nkid "hunter2"',
    '[server.eab_keys]\nlisten_addr = "hunter2',
    '[server]\neab_keys = {\nlisten_addr = "hunter2',
    '[notices]\nmail_to = ["a@b.test"]\n"hunter2"',
    '[notices]\nmail_to = ["a@b.test" # "hunter2"',
    '[notices]\nmail_from = "a" hunter2',
    '[server.eab_key]\nkid = "hunter2" x',
    '[server]\neab_keys = { "a b" = "hunter2", c = "hunter2" }',
    '[server]\neab_keys = "hunter2"',
    '[server]\nclient-1 = "hunter2"',
    'eab_keyz = { kid = "hunter2" }',
    'password = "hunter2"',
    'base_url = "https://u:hunter2@h"',
    '[database]\nurl = "postgres://u:hunter2@h/d" x',
    '[database]\nurl = "postgres://h/d?password=hunter2"',
    '[database]\nurl = "host=h password=hunter2"',
    '[database]\nurl = { env = "postgres://u:hunter2@h/d" }',
    '[database]\nurl = { file = "postgres://u:hunter2@h/d" }',
    '[database]\nmax_connections = 0 # the password is hunter2',
    '[notices]\nhook = "https://h/hunter2"',
    '[notices]\nwebhook_url: https://h/hunter2',
    '[notices]\nwebhook_url = """\nhttps://h/\\qhunter2"""',
    '[notices]\nmail_to = ["a@b.test",\nwebhook_url = "https://h/hunter2"',
    '[notices]\nmail_from = {\nwebhook_url = "https://h/hunter2" x',
    '[tokens.a]\nclaims = { a = "b"\n[oidc]\nclient_secret = "hunter2" }',
    '[tokens.a]\nclaims = { a = "b",\nclient_secret = "hunter2" x',
    '[notices]\nmail_from = "a" webhook_url = "https://h/hunter2"',
    '[notices]\n\u00a0webhook_url = "https://h/hunter2"',
  ]) {
    assert.match(shown(text), ': error: ', text);
    assert.not.match(shown(text), 'hunter2', text);
  }
  assert.not.match(shown('[database]\npasword = 123456'), '123456');
});

test('the excerpt of a syntax error shows a public setting', () => {
  for (const [above, line] of [
    ['[log]', 'level = "debug'],
    ['[log]\nlevel = "info"', 'level = "debug"'],
    ['[[ca]]', 'common_name = My CA'],
    ['[gossip]\npeers = [\n  "https://a.test" # The comma is missing.', '  "https://b.test",'],
  ]) {
    assert.match(shown(`${above}\n${line}\n`), `| ${line}\n`);
  }
});

test('an error excerpt shows a template or a pattern for addresses', () => {
  for (const name of ['email:{email:user}@a.test', '{upn:user}@a.test', 'email:.+@a']) {
    assert.match(shown(`[tokens.a]\nnames = ["${name}"] x`), name);
  }
  assert.not.match(shown('base_url = "email://u:{hunter2}@h"'), 'hunter2');
});

test.run();
