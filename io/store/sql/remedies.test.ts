// How the files named in a database URL are read.

import { readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { makeTlsIdentity } from '../../../tools/rig/tls-identity.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { type DatabaseServer, readDatabaseUrl } from '../database-url.ts';
import { StoreError } from '../store.ts';
import { tlsOptions } from './remedies.ts';

const directory = tempDir();
const at = (name: string): string => join(directory, name);
const serverWith = (file: string): DatabaseServer => {
  const server = readDatabaseUrl(`postgres://u:geheim@h/d?sslrootcert=${at(file)}`);
  assert.not('fault' in server);
  return server as DatabaseServer;
};

test('roots that were joined without a newline are all trusted', () => {
  const makeRoot = () =>
    readFileSync(makeTlsIdentity(directory, Date.now()).certificateFile, 'utf8');
  const roots = [makeRoot(), makeRoot()];
  writeFileSync(at('bundle.pem'), roots.map((root) => root.trimEnd()).join(''));
  assert.is(tlsOptions(serverWith('bundle.pem'))?.ca, roots.join(''));
});

test("an unusable file is reported with the database's name, but not its password", () => {
  const errorFor = (file: string): string => {
    try {
      tlsOptions(serverWith(file));
    } catch (error) {
      assert.instance(error, StoreError);
      return (error as Error).message;
    }
    return 'taken';
  };
  assert.match(errorFor('none.pem'), `postgres://u@h:5432/d: ${at('none.pem')}: no such file; `);
  const key = basename(makeTlsIdentity(directory, Date.now()).keyFile);
  assert.match(errorFor(key), 'has a private key, but no certificate; use the file');
  assert.not.match(errorFor(key), 'geheim');
});

test.run();
