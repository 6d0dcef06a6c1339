// `akamu audit …` on a cluster: every node has all nodes' logs, and a modified line is detected.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { acmeEvent } from '../../../core/features/acme/events.ts';
import { caEvent } from '../../../core/features/ca/events.ts';
import { connectSqlite } from '../../../io/store/sql/sqlite-driver.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { type CommandRun, runCommand } from '../../cli/testing/command.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { Member } from '../../testing/member.ts';

const directory = tempDir();
let a: Member;
let b: Member;
let file = '';

test.before(async () => {
  file = join(directory, 'audit.jsonl');
  a = await Member.start({ directory, name: 'a', gossip: {}, auditFile: file });
  b = await Member.start({ directory, name: 'b', gossip: { peers: [a.url] } });
});
test.after(async () => {
  await Promise.all([a.close(), b.close()]);
});

function akamu(member: Member, ...args: readonly string[]): Promise<CommandRun> {
  const config = join(directory, `${member.port}.toml`);
  const [key, cert] = ['key', 'cert'].map((name) => join(directory, 'ca', `${name}.pem`));
  const ca = `[[ca]]\nkey_file = "${key}"\ncert_file = "${cert}"\n`;
  writeFileSync(config, `${ca}[admin]\nlisten_addr = "127.0.0.1:${member.port}"\n`);
  return runCommand([...args, '--config', config]);
}

test('actions on one node can be read on another, filtered by actor and event', async () => {
  const client = new AcmeClient();
  await client.register(a);
  const { url } = await client.certificate([a], 'a.example.com');
  const serial = url.split(/[/?]/)[5]!;
  const { out: token } = await akamu(a, 'operator', 'create', 'jane\u202e', '--role', 'ca_ra');
  assert.is(token, '', 'no such name');
  const created = await akamu(a, 'operator', 'create', 'jane', '--role', 'ca_ra');
  const env = { AKAMU_SERVER: a.url, AKAMU_TOKEN: created.out };
  assert.is((await runCommand(['revoke', serial], { env })).code, 0);

  const find = async (...args: string[]): Promise<readonly string[]> => {
    return (await akamu(b, 'audit', 'list', ...args)).out.split('\n').slice(0, -1);
  };
  const isKnown = async (): Promise<boolean> =>
    (await find('--text', `REVOKED ${serial}`)).length > 0;
  await until(isKnown, () => 'the other node never heard of it');
  const [revoked, issued] = await find('--text', serial);
  assert.match(
    revoked!,
    ` jane revoked certificate ${serial} for a.example.com  reason=unspecified  from=127.0.0.1`,
  );
  assert.match(issued!, ` obtained certificate ${serial} for a.example.com`);
  assert.equal(
    await find('--text', `obtained ${serial}`),
    [issued],
    'the sentence must be searched',
  );
  assert.match((await find('--text', 'operator created'))[0]!, 'operator jane with the role ca_ra');
  assert.equal(await find('--actor', 'jane'), [revoked]);
  assert.equal(await find('--type', 'certificate', '--chain', 'clients', '--text', serial), [
    issued,
  ]);
  assert.equal(await find('--type', 'login'), []);
  assert.equal(await find('--since', '2999-01-01'), []);
  assert.is((await find('--limit', '2')).length, 2);
  assert.match(
    (await akamu(b, 'audit', 'list', '--limit', '2')).err,
    'showing the first 2 entries',
  );
  assert.is((await akamu(b, 'audit', 'list', '--limit', '999')).err, '');
  assert.is(
    (await find('--node', a.node)).some((line) => line.includes(' registered')),
    true,
  );
  const shown = (await find('--node', a.node))[0]!.split(' ')[1]!;
  assert.equal(await find('--node', shown), await find('--node', a.node));
  const unknownNode = await akamu(b, 'audit', 'list', '--node', 'nobody');
  assert.equal([unknownNode.code, unknownNode.out], [0, '']);
  assert.match(unknownNode.err, 'no results for this node');
});

test("text output and search use a reason's name, and JSON output its code", async () => {
  const serial = 'of-an-older-version';
  a.audit.report(
    acmeEvent({ kind: 'certificate-revoked', serial, reason: 4, by: 'jane', why: 'superseded' }),
  );
  await a.audit.settled();
  const line = /^\S+ \S+ jane revoked certificate of-an-older-version {2}reason=superseded\n$/;
  assert.match((await akamu(a, 'audit', 'list', '--text', `Superseded ${serial}`)).out, line);
  const { out } = await akamu(a, 'audit', 'list', '--text', serial, '--json');
  assert.is(JSON.parse(out).event.reason, 4);
  const { out: others } = await akamu(a, 'audit', 'list', '--text', 'unspecified', '--json');
  assert.equal([JSON.parse(others).event.reason, JSON.parse(others).event.why], [0, 'unspecified']);
});

test('a stored CA file reads as a sentence, and keeps its event name in JSON', async () => {
  const added = { id: 'web', file: 'web/kJ3', contents: 'CRL', by: 'joe' };
  a.audit.report(caEvent({ kind: 'ca-file-added', ...added }));
  await a.audit.settled();
  const list = ['audit', 'list', '--text', 'web/kJ3'];
  assert.match((await akamu(a, ...list)).out, ' joe installed a root or parent CRL for CA web ');
  assert.match((await akamu(a, ...list, '--json')).out, 'ca: took over what was signed for a CA');
});

test('on a terminal, lines wrap at 80 columns with a hanging indent', async () => {
  const { out } = await akamu(a, 'audit', 'list', '--text', 'of-an-older-version');
  assert.match(out, /^.{81,}\n$/, 'programs get one line for one thing');
  const config = join(directory, `${a.port}.toml`);
  for (const [args, expected] of [
    [['list'], out.replace('  ', ' ')],
    [['verify'], /^\S+ {2}lines 1 to \d+ are intact; final hash [\w-]{43}$/m],
  ] as const) {
    const command = ['audit', ...args, '--config', config];
    const { out: seen } = await runCommand(command, { isTerminal: true });
    assert.match(seen.replace(/\n +/g, ' '), expected);
    for (const line of seen.split('\n')) {
      assert.ok(line.length <= 80, line);
      assert.is(line.split('"').length % 2, 1, `wrapped inside a value: ${line}`);
    }
  }
});

test('entries are listed in time order, even if they were stored out of order', async () => {
  const lines = [2, 3, 1].map((second) => {
    return JSON.stringify({ at: `2026-01-01T00:00:0${second}.000Z`, event: 'test: stored late' });
  });
  await a.audit.settled();
  const view = a.audit.view();
  assert.ok(
    view !== 'stopped' && (await view.command({ kind: 'audit', chain: 'clients', lines }))?.ok,
  );
  const { out } = await akamu(a, 'audit', 'list', '--text', 'test: stored late');
  assert.equal(out.match(/\dZ/g), ['3Z', '2Z', '1Z']);
});

test('verification shows progress on a terminal only', async () => {
  for (const source of [
    ['--config', join(directory, `${a.port}.toml`)],
    ['--file', file],
  ]) {
    const command = ['audit', 'verify', ...source];
    assert.match((await runCommand(command, { canRedraw: true })).err, /verifying: \d+%/);
    assert.is((await runCommand(command)).err, '');
  }
});

test('chains are intact on every node, and in the file', async () => {
  const { names } = JSON.parse((await akamu(a, 'cluster', 'status', '--json')).out);
  assert.is.not(names[a.node], a.node);
  for (const [member, ...more] of [[a], [b], [a, '--file', file]] as [Member, ...string[]][]) {
    const { code, out } = await akamu(member, 'audit', 'verify', ...more);
    assert.is(code, 0, out);
    const name = more.length === 0 ? names[a.node] : a.node;
    assert.match(out, `${name}-clients  lines 1 to`);
    assert.match(
      out,
      new RegExp(`^${name}  lines 1 to \\d+ are intact; final hash [\\w-]{43}$`, 'm'),
    );
  }
});

test('after a crash the file continues, and verifies despite duplicate lines', async () => {
  const { port } = a;
  // The line reaches the file, but the node dies before it has recorded that.
  a.audit.view = () => 'stopped';
  assert.is((await akamu(a, 'operator', 'token', 'jane')).code, 0);
  await a.kill();
  a = await Member.start({ directory, name: 'a', gossip: {}, port, auditFile: file });
  const before = readFileSync(file, 'utf8').split('\n').length;
  assert.is((await akamu(a, 'operator', 'token', 'jane')).code, 0);
  const rows = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  assert.ok(rows.length > before && new Set(rows).size < rows.length);
  const { code, out } = await akamu(a, 'audit', 'verify', '--file', file);
  assert.is(code, 0, out);
  const repeated = rows.findIndex((row, index) => rows.indexOf(row) < index);
  const changed = rows.with(repeated, rows[repeated]!.replace('"event":"', '"event":"x'));
  writeFileSync(join(directory, 'twice.jsonl'), changed.join('\n'));
  const twice = await akamu(a, 'audit', 'verify', '--file', join(directory, 'twice.jsonl'));
  assert.equal([twice.code, /line \d+ was changed/.test(twice.out)], [1, true]);
});

test('a modified or removed line is detected', async () => {
  allowWarnings(
    'audit log forked after a restore',
    'database records are missing or corrupted',
    'replicas have diverged',
  );
  assert.is((await akamu(a, 'operator', 'disable', 'jane')).code, 0);
  const text = readFileSync(file, 'utf8');
  const rows = text.split('\n');
  const trial = join(directory, 'trial.jsonl');
  const verify = async (content: string): Promise<string> => {
    writeFileSync(trial, content);
    const { code, out } = await akamu(a, 'audit', 'verify', '--file', trial);
    assert.is(code, 1);
    return out;
  };
  assert.match(await verify(text.replace('"by":"jane"', '"by":"jill"')), /line \d+ was changed/);
  const second = rows.find((row) => row.startsWith(`{"node":"${a.node}","line":2,`));
  const without = rows.filter((row) => row !== second).join('\n');
  assert.match(await verify(without), /line 1 is followed by line 3/);
  assert.match(await verify(`${text}x\n`), /^line \d+ of the file is not an audit log entry$/m);
  assert.match(await verify('a\nb\n\nc\n'), /^line 1 of .* an audit log entry \(and 2 more\)\n$/);
  assert.match(await verify(''), 'the file has no audit log entries');
  const absent = await runCommand(['audit', 'verify', '--file', join(directory, 'absent')]);
  assert.equal([absent.code, /no such file; check/.test(absent.err)], [1, true]);

  const { port } = a;
  await a.close();
  const database = connectSqlite(join(directory, 'a.db'));
  const change = `UPDATE records SET fields = replace(fields, 'jane', 'jill') WHERE kind = 'audit'`;
  database.exec(change);
  database.close();
  a = await Member.start({ directory, name: 'a', gossip: {}, port });
  const { code, out } = await akamu(a, 'audit', 'verify');
  assert.is(code, 1, out);
  assert.match(out, /one of lines 1 to \d+ was changed/);
  assert.is((await akamu(a, 'audit', 'export', join(directory, 'changed.jsonl'))).code, 1);
});

test('an export has every entry, verifies, and overwrites no file', async () => {
  const single = await Member.start({ directory, name: 'single' });
  try {
    // The start has audited a file of each CA.
    for (let n = 1; n <= 12_000; n++) {
      single.audit.report(acmeEvent({ kind: 'eab-listed', kid: String(n) }));
      if (n % 4_000 === 0) await single.audit.settled();
    }
    const copy = join(directory, 'export.jsonl.gz');
    assert.match((await akamu(single, 'audit', 'export', copy)).err, 'wrote 12002 entries');
    assert.match((await akamu(single, 'audit', 'export', copy)).err, 'already exists');
    const unknown = await akamu(single, 'audit', 'export', `${copy}.2`, '--node', 'nobody');
    assert.match(unknown.err, 'node "nobody" has no audit log');
    const { out } = await akamu(single, 'audit', 'verify');
    assert.match(out, 'lines 1 to 12002 are intact');
    assert.is((await akamu(single, 'audit', 'verify', '--file', copy)).out, out);
    const since = (date: string) => akamu(single, 'audit', 'export', `${copy}.2`, '--since', date);
    assert.is((await since('soon')).code, 2);
    assert.match((await since('2999-01-01')).err, 'wrote 0 entries');
  } finally {
    await single.close();
  }
});

test.run();
