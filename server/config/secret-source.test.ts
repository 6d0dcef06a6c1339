import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { databaseTarget } from '../../io/address.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { joinedConfig } from '../features/cluster/joined-config.ts';
import { sharedSettings } from '../features/cluster/shared-settings.ts';
import { readConfig } from '../testing/config.ts';
import type { Config } from './config.ts';
import { effectiveConfig } from './effective.ts';
import { renderErrors } from './error.ts';
import type { WantedSecrets } from './secret-source.ts';
import { collectWarnings } from './warnings.ts';

const KEY = 'q83vEjRWeJCrze8SNFZ4kKvN7xI0VniQq83vEjRWeJA';
const HOOK = 'https://chat.test/hunter2';
const directory = tempDir();
let files = 0;

test.before(() => {
  process.env['AKAMU_TEST_HOOK'] = HOOK;
});
test.after(() => {
  delete process.env['AKAMU_TEST_HOOK'];
});

function fileWith(content: string | Buffer): string {
  const file = join(directory, String(files++));
  writeFileSync(file, content);
  return `{ file = '${file}' }`;
}

function configOf(text: string, wanted?: WantedSecrets): Config {
  const read = readConfig(text, 'test', wanted);
  if (!read.ok) throw new Error(renderErrors(read.errors));
  return read.config;
}

test('every secret setting can come from a file or an environment variable', () => {
  const config = configOf(`
database.url = ${fileWith('postgres://u:old@h/d')}
database.password = ${fileWith(' hunter2@/%41 \n')}
notices.webhook_url = { env = "AKAMU_TEST_HOOK" }
notices.smtp_url = ${fileWith('smtp://a:hunter2@h')}
email_challenge.smtp_url = ${fileWith('smtp://b:hunter2@h')}
server.eab_keys = { inline = "${KEY}", __proto__ = ${fileWith(KEY)} }`);
  const target = databaseTarget(config.database);
  assert.is(target?.kind === 'postgres' && target.password, ' hunter2@/%41 ');
  assert.is(config.emailChallenge.smtpUrl, 'smtp://b:hunter2@h');
  assert.equal([...config.server.eabKeys.values()], [KEY, KEY]);
  assert.not.match(JSON.stringify(effectiveConfig(config)), /hunter2|q83v/);
});

test('a secret that ends in white space gets a warning, which does not show it', () => {
  const warningsOf = (end: string) => {
    const keyPassword = join(directory, 'key-password');
    writeFileSync(keyPassword, `hunter2${end}`);
    const text = `database.url = 'postgres://u@h/d'
database.password = ${fileWith(`hunter2${end}`)}
ca.key_password_file = '${keyPassword}'`;
    const warnings = collectWarnings({
      ok: true,
      config: configOf(text),
      ignored: [],
      file: 'test',
      text,
    });
    assert.not.match(renderErrors(warnings), 'hunter2');
    return warnings
      .filter(({ message }) => message.includes('white space'))
      .map(({ line }) => line);
  };
  assert.equal(warningsOf(' \n'), [2, 3]);
  assert.equal(warningsOf('\r\n'), []);
});

test('a file works however it was saved', () => {
  const utf16 = Buffer.from(`\ufeff${HOOK}\r\n`, 'utf16le');
  for (const content of [HOOK, `${HOOK}\n`, `${HOOK}\r\n\r\n`, `\ufeff${HOOK}\r`, utf16]) {
    assert.is(
      configOf(`database.url = 'postgres://u@h/d'\ndatabase.password = ${fileWith(content)}`)
        .database.password,
      HOOK,
    );
  }
});

test('an error names the source and the problem, but not the content', () => {
  for (const [value, expected] of [
    ['{ env = "AKAMU_TEST_UNSET" }', 'variable AKAMU_TEST_UNSET, which is not set'],
    ['{ env = "constructor" }', 'which is not set'],
    ['{ env = "$HOOK" }', 'without "$"'],
    [`{ file = '${join(directory, 'absent')}' }`, 'absent": no such file'],
    ['{ file = "-" }', 'must refer to a file path'],
    ['{ file = "a", env = "B" }', 'either "file" or "env"'],
    ['{ path = "a" }', 'either "file" or "env"'],
    [fileWith('\n'), 'which is empty'],
    [fileWith(`${HOOK}\n${HOOK}`), 'which has more than one line'],
    [fileWith('hunter2'), '" is not a URL'],
  ] as const) {
    const read = readConfig(`[notices]\nwebhook_url = ${value}`, 'test');
    const errors = read.ok ? '' : renderErrors(read.errors);
    assert.match(errors, 'test:2:15: error: webhook_url ');
    assert.match(errors, expected);
    assert.not.match(errors, 'hunter2');
  }
});

test('secrets that a command does not need are not read', () => {
  const others = 'server = { shared_eab_keys = ["a"], eab_keys.a.env = "AKAMU_TEST_UNSET" }';
  const missing = `${others}\ndatabase = { url.env = "AKAMU_TEST_UNSET", max_connections = 5 }`;
  assert.is(configOf(missing, 'none').database.url, '', 'it must not fall back to SQLite');
  assert.not(readConfig(missing, 'test', 'database').ok);
  const present = `${others}\ndatabase.url = ${fileWith('sqlite://x.db')}`;
  assert.is(configOf(present, 'database').database.url, 'sqlite://x.db');
});

test('a joining node gets the sources of shared secrets instead of their values', () => {
  const config = configOf(`
database.url = ${fileWith('postgres://u:hunter2@h/d')}
notices.webhook_url = { env = "AKAMU_TEST_HOOK" }
server.eab_keys."a.b" = ${fileWith(KEY)}`);
  const route = { url: 'http://10.0.0.5:8081', ownAddress: '10.0.0.7' };
  const settings = { ...sharedSettings(config), urls: [route.url] };
  assert.not.match(JSON.stringify(settings), /hunter2|q83v/);
  assert.equal(
    configOf(joinedConfig(settings, route), 'none').externalSecrets,
    config.externalSecrets.filter(({ path }) => path[0] !== 'database'),
  );
});

test.run();
