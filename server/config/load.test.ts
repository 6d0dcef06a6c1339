import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { loadConfig } from '../testing/config.ts';
import { renderErrors } from './error.ts';
import type { LoadResult } from './load.ts';

const test = suite<{ before: string }>('load');

test.before((context) => {
  context.before = process.cwd();
  process.chdir(tempDir());
});
test.after((context) => process.chdir(context.before));

function rendered(result: LoadResult): string {
  return result.ok ? '' : renderErrors(result.errors);
}

test('a named pipe is refused at once, not waited for', () => {
  assert.is(spawnSync('mkfifo', ['pipe']).status, 0);
  assert.match(rendered(loadConfig('pipe')), 'is not a regular file');
});

test('an explicitly given file must exist', () => {
  assert.is(
    rendered(loadConfig('nowhere.toml')),
    'nowhere.toml: error: no such file; create it with: akamu init --config FILE\n',
  );
});

test('anything but a small UTF-8 file is rejected', () => {
  mkdirSync('directory');
  writeFileSync('latin1.toml', Buffer.from('# a\n# é\n', 'latin1'));
  writeFileSync('large.toml', Buffer.alloc((1 << 20) + 1, 0x0a));
  assert.match(rendered(loadConfig('directory')), /is a directory/);
  assert.match(rendered(loadConfig('latin1.toml')), /line 2 is not UTF-8/);
  assert.match(rendered(loadConfig('large.toml')), /is larger than 1048576 bytes/);
});

test('lines that end in a bare CR are named as the cause', () => {
  for (const text of ['# a\r[log]\r', '[log]\rlevel = "debug"\r']) {
    writeFileSync('mac.toml', text);
    assert.match(rendered(loadConfig('mac.toml')), /LF or CRLF line endings, not a bare CR/);
  }
});

test('a file is read however it was saved', () => {
  const text = '# é\n[log]\nlevel = "debug"\n';
  const utf16 = Buffer.from(`\ufeff${text}`, 'utf16le');
  const encodings = [text, `\ufeff${text}`, text.replaceAll('\n', '\r\n')];
  for (const encoding of [...encodings, utf16, Buffer.from(utf16).swap16()]) {
    writeFileSync('saved.toml', encoding);
    const result = loadConfig('saved.toml');
    assert.is(result.ok && result.config.log.level, 'debug', rendered(result));
  }
});

test('without a path, akamu.toml is used if it exists, and the defaults otherwise', () => {
  const defaults = loadConfig();
  assert.ok(defaults.ok);
  assert.is(defaults.file, undefined);
  const { server, listenAddr } = defaults.config;
  assert.equal(
    [listenAddr, server.httpValidationPort, server.validationNetworks],
    ['127.0.0.1:8443', 5002, ['127.0.0.0/8', '::1']],
  );
  writeFileSync('akamu.toml', '[log]\nlevel = "debug"\n');
  const found = loadConfig();
  assert.ok(found.ok);
  assert.equal([found.file, found.config.log.level], ['akamu.toml', 'debug']);
  const { httpValidationPort, validationNetworks } = found.config.server;
  assert.equal([httpValidationPort, validationNetworks], [80, []], 'a file is taken at its word');
  writeFileSync('akamu.toml', '[log]\nlevel = "loud"\n');
  assert.match(rendered(loadConfig()), /^akamu\.toml:2:9: error: /);
});

test.run();
