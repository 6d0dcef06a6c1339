// `akamu cert export` against a running server.

import { X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { writeNewFile } from '../../../cli/new-file.ts';
import { runCommand } from '../../../cli/testing/command.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { withMembers } from '../../../testing/members.ts';

test('an archive has the PEM and the revocation, and is selected by expiry', () =>
  withMembers(async (start, _, directory) => {
    const member = await start('a');
    await member.ready();
    const [config, file] = [join(directory, 'akamu.toml'), join(directory, 'all.jsonl.gz')];
    const ca = `[[ca]]\nkey_file = ${JSON.stringify(join(directory, 'ca', 'key.pem'))}`;
    writeFileSync(config, `${ca}\n[admin]\nlisten_addr = "127.0.0.1:${member.port}"\n`);
    const akamu = (...args: string[]) => runCommand([...args, '--config', config]);
    const client = new AcmeClient();
    await client.register(member);
    const leaf = new X509Certificate((await client.certificate([member], 'a.example.com')).pem);
    await akamu('revoke', leaf.serialNumber, '--reason', 'superseded');

    const expiry = new Date(leaf.validTo).toISOString();
    const after = await akamu('cert', 'export', file, '--expires-after', expiry);
    assert.match(after.err, 'wrote 1 certificate to');
    const { pem, state, reason } = JSON.parse(gunzipSync(readFileSync(file)).toString());
    assert.equal([pem, state, reason], [leaf.toString(), 'revoked', 'superseded']);
    const before = await akamu('cert', 'export', `${file}.2`, '--expires-before', expiry);
    assert.match(before.err, 'wrote 0 certificates to');

    assert.match((await akamu('cert', 'export', file)).err, 'already exists');
    for (const date of ['May', '2027-02-30']) {
      const wrong = await akamu('cert', 'export', file, '--expires-before', date);
      assert.match(wrong.err, '--expires-before must be a UTC date');
    }
    const swapped = ['--expires-after', '2027-02-01', '--expires-before', '2027-01-01'];
    assert.match((await akamu('cert', 'export', file, ...swapped)).err, 'must not be later');

    assert.not.match(before.err, 'warning');
    const token = join(directory, 'token');
    await akamu('operator', 'create', 'admin', '--role', 'administrator');
    const limited = await akamu('operator', 'create', 'limited', '--ca', 'default');
    assert.is(limited.code, 0, limited.err);
    writeFileSync(token, limited.out, { mode: 0o600 });
    const partial = await akamu('cert', 'export', `${file}.3`, '--token-file', token);
    assert.match(partial.err, 'warning: you can export only from these CAs: default');
  }));

test('an interrupted export never looks like a complete one', () =>
  withMembers(async (_start, _atEnd, directory) => {
    let meanwhile: readonly string[] = [];
    async function* chunks(): AsyncGenerator<string> {
      yield 'first\n';
      meanwhile = readdirSync(directory);
      throw new Error('the server stopped');
    }
    const error = await writeNewFile(join(directory, 'out'), chunks()).catch(String);
    assert.is(error, 'Error: the server stopped');
    assert.equal([meanwhile, readdirSync(directory)], [[`out.${process.pid}.partial`], []]);
  }));

test.run();
