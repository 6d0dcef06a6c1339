// Which configurations need which native module, and the error if it is missing.

import Module from 'node:module';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SQLITE_DRIVERS } from '../../../io/store/sql/sqlite-driver.ts';
import { readConfig } from '../../testing/config.ts';
import { CheckReport } from './check-report.ts';
import { nativeModuleChecks } from './native-modules.ts';

const URI = '"pkcs11:token=ca;object=key?module-path=/lib/module.so"';
const MISSING_CERTIFICATE = '[ca]\ncert_file = "/nonexistent/cert.pem"';
const PRESENT_CERTIFICATE = `[ca]\ncert_file = "${import.meta.filename}"`;
const FIX = `pack Akamu on a host of this system and CPU type (${process.platform} ${process.arch})`;

/** The errors on a host where `require` does not find these modules. */
function errorsWithout(modules: readonly string[], text: string): CheckReport['errors'] {
  const read = readConfig(text, 'akamu.toml');
  assert.ok(read.ok, JSON.stringify(read));
  const report = new CheckReport({ isStartOnly: true });
  const { require } = Module.prototype;
  Module.prototype.require = function (this: Module, name: string) {
    return require.call(this, modules.includes(name) ? `${name}-for-this-host` : name);
  } as typeof require;
  try {
    for (const { settings, run } of nativeModuleChecks(read.config))
      report.attempt(settings, run, undefined);
  } finally {
    Module.prototype.require = require;
  }
  return report.errors;
}

test('SQLite without any driver is an error that names the module and this host', () => {
  const [error, ...others] = errorsWithout(SQLITE_DRIVERS, '');
  assert.match(error!.message, 'better-sqlite3: its native module is missing');
  assert.match(error!.fix!, FIX);
  assert.equal(others, []);
});

test('a key in a token needs koffi', () => {
  for (const [key, value] of [
    ['key_file', URI],
    ['next_key_files', `[${URI}]`],
    ['root_key_file', URI],
  ]) {
    const [error] = errorsWithout(['koffi'], `${MISSING_CERTIFICATE}\n${key} = ${value}`);
    assert.match(error!.message, 'the native module koffi');
    assert.match(error!.fix!, FIX);
    assert.equal(error!.paths[0], ['ca', 0, key]);
  }
});

test('a module that the start does not need may be missing', () => {
  assert.equal(errorsWithout(['better-sqlite3', 'koffi'], ''), []);
  assert.equal(errorsWithout(SQLITE_DRIVERS, '[database]\nurl = "postgres://localhost/akamu"'), []);
  assert.equal(errorsWithout(['koffi'], `${PRESENT_CERTIFICATE}\nroot_key_file = ${URI}`), []);
});

test.run();
