// `akamu cert export` and `akamu cert prune` against a running server.

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommand } from '../../cli/testing/command.ts';
import { openReader } from '../../node/store.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { configOf } from '../../testing/installation.ts';
import { withMembers } from '../../testing/members.ts';
import { mayHavePruned } from './queries.ts';

function commandsFor({ port }: { readonly port: number }, directory: string) {
  const config = join(directory, 'akamu.toml');
  const ca = `[[ca]]\nkey_file = ${JSON.stringify(join(directory, 'ca', 'key.pem'))}`;
  writeFileSync(config, `${ca}\n[admin]\nlisten_addr = "127.0.0.1:${port}"\n`);
  return (...args: string[]) => runCommand([...args, '--config', config]);
}

/** Starts an admin API that answers every request with JSON. */
async function startMock(
  atEnd: (close: () => Promise<void>) => void,
  respond: (url: string) => unknown,
): Promise<AddressInfo> {
  const server = createServer(({ url }, reply) => reply.end(JSON.stringify(respond(url!))));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  atEnd(async () => void server.close());
  return server.address() as AddressInfo;
}

test('a mistyped filter fails an export, but an empty period or a removed CA does not', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('--issued-after is later than', 'list the CAs');
    const member = await start('a');
    const client = new AcmeClient();
    await client.register(member);
    await client.certificate([member], 'a.example.com');
    const database = connectSqlite(join(directory, 'a.db'), 30_000);
    database.exec(`UPDATE records SET fields = json_set(fields, '$.made.value.ca', 'removed')
      WHERE kind = 'certificate'`);
    database.close();
    const akamu = commandsFor(member, directory);
    const file = join(directory, 'archive.jsonl');
    const reversed = '--issued-after 2027-02-01 --issued-before 2027-01-01';
    const typos = ['ca', 'name', 'account', 'key', 'user-agent'].map((name) => `--${name} typo`);
    for (const filter of [...typos, '--ca main.typo', '--serial abcdefabcdef', reversed]) {
      const args = filter.split(' ');
      const { code, err } = await akamu('cert', 'export', file, ...args);
      assert.match(err, args[0]!);
      assert.ok(code !== 0 && !existsSync(file), filter);
    }
    const counts = {
      '--ca removed': 1,
      '--ca removed --expires-before 2020-01-01': 0,
      '--ca main': 0,
    };
    for (const [filter, count] of Object.entries(counts)) {
      assert.match(
        (await akamu('cert', 'export', file, ...filter.split(' '))).err,
        `wrote ${count} cert`,
      );
      rmSync(file);
    }
    for (const command of ['cert list --ca typo', `cert list ${reversed}`]) {
      const { code, err } = await akamu(...command.split(' '));
      assert.is(code, 0);
      assert.match(err, /warning: (unknown CA "typo"|--issued-after is later)/);
    }
    assert.is((await akamu('cert', 'list', '--ca', 'main')).err, 'no results\n');
    assert.is((await akamu('cert', 'list', '--ca', 'removed')).err, '');
  }));

test('errors about pruning name the setting in their fix', () =>
  withMembers(async (start, _, directory) => {
    const member = await start('a');
    for (const args of [[], ['--retention', '30']]) {
      const { err } = await commandsFor(member, directory)('cert', 'prune', ...args);
      assert.match(err, /; .*certificate_retention_days/);
    }
  }));

test('an archive has the PEM and the revocation, and is selected by expiry', () =>
  withMembers(async (start, _, directory) => {
    allowWarnings('you can export only from these CAs');
    const member = await start('a');
    const file = join(directory, 'all.jsonl.gz');
    const akamu = commandsFor(member, directory);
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
    const limited = await akamu('operator', 'create', 'limited', '--ca', 'main');
    assert.is(limited.code, 0, limited.err);
    writeFileSync(token, limited.out, { mode: 0o600 });
    const partial = await akamu('cert', 'export', `${file}.3`, '--token-file', token);
    assert.match(partial.err, 'warning: you can export only from these CAs: main');
  }));

test('an export warns only if pruning may have left a gap, even under a withdrawn cutoff', () =>
  withMembers(async (_start, atEnd, directory) => {
    allowWarnings('any certificates that expired before', 'may have been pruned under a cutoff');
    const response = { items: [], next: null, cas: null, days: 30, mayHavePruned: true };
    const akamu = commandsFor(await startMock(atEnd, () => response), directory);
    const file = join(directory, 'archive.jsonl');
    const cutoffMs = Date.parse('2020-01-01');
    for (const [beforeMs, wasWithdrawn, filter, expected] of [
      [null, true, [], /warning: .* withdrawn/],
      [cutoffMs, true, ['--expires-after', '2020-02-01'], /warning: .* withdrawn/],
      [cutoffMs, false, [], /warning: any certificates that expired before 2020-01-01/],
      [cutoffMs, false, ['--expires-after', '2020-01-01'], /^wrote .*\n$/],
      [cutoffMs, false, ['--within', '7'], /^wrote .*\n$/],
      [cutoffMs, true, ['--state', 'revoked'], /^wrote .*\n$/],
    ] as const) {
      Object.assign(response, { beforeMs, wasWithdrawn });
      assert.match((await akamu('cert', 'export', file, ...filter)).err, expected);
      rmSync(file);
    }
    Object.assign(response, { wasWithdrawn: false, mayHavePruned: false });
    assert.not.match((await akamu('cert', 'export', file)).err, 'warning');
  }));

test('a cutoff from before the first audit entry has pruned nothing', () =>
  withMembers(async (start, atEnd, directory) => {
    const beforeMs = Date.now() - 1_000;
    const member = await start('a');
    const database = `[database]\nurl = "sqlite://${directory}/a.db"`;
    const reader = openReader(configOf(directory, database).database);
    atEnd(() => reader.close());
    await commandsFor(member, directory)('eab', 'create');
    assert.is(await mayHavePruned(reader, beforeMs), false);
    assert.is(await mayHavePruned(reader, Date.now() + 1_000), true);
  }));

test('a dry run explains a cutoff that is ahead of the retention', () =>
  withMembers(async (_start, atEnd, directory) => {
    let cutoff = '2020-01-01';
    const mock = await startMock(atEnd, (url) => {
      const beforeMs = Date.parse(url.includes('preview') ? '2020-01-01' : cutoff);
      return { days: 90, waitsFor: null, count: 0, beforeMs };
    });
    const akamu = commandsFor(mock, directory);
    assert.match((await akamu('cert', 'prune', '--dry-run')).out, /automatic$/m);
    cutoff = '2020-03-01';
    assert.match((await akamu('cert', 'prune', '--dry-run')).out, 'from a shorter retention');
  }));

test.run();
