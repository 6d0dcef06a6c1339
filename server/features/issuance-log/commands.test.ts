import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { suite } from 'uvu';
import * as assert from 'uvu/assert';
import { encodeName } from '../../../io/pki/x509/name.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { runCommandLine } from '../../cli/run.ts';
import { hostProof } from '../../commands.ts';
import { SCHEMA } from '../../testing/config.ts';
import { entryOf } from './certificate-proof.ts';
import { isWatched, MissingCertificates, watchedNames } from './cli/watch.ts';
import { LOG_COMMANDS } from './commands.ts';
import { certificate, certificateFrom, LogNode } from './testing/log-node.ts';
import { ServedLog } from './testing/served-log.ts';

const test = suite<{ node: LogNode }>('log commands');

test.before.each(async (context) => {
  context.node = await LogNode.start();
});
test.after.each(({ node }) => node.stop());

async function run(
  node: LogNode,
  ...args: readonly string[]
): Promise<{ code: number; text: string; line: string }> {
  let text = '';
  const write = (more: string): void => {
    text += more;
  };
  const context = { print: write, stderr: write, env: {}, hostProof, schema: async () => SCHEMA };
  const rest = { hasColors: { print: false, stderr: false }, isRead: () => true };
  const code = await runCommandLine(
    ['log', ...args],
    { ...rest, ...context } as unknown as Parameters<typeof runCommandLine>[1],
    LOG_COMMANDS,
  );
  text = text.replaceAll(node.folder, '');
  // Sentences wrap at 80 columns.
  return { code, text, line: text.replaceAll(/\s+/g, ' ') };
}

function verify(node: LogNode, ...more: readonly string[]): ReturnType<typeof run> {
  return run(node, 'verify', node.url, '--anchor', node.path('anchor.pem'), ...more);
}

function watch(node: LogNode, pattern: string): ReturnType<typeof run> {
  const files = ['--config', node.path('akamu.toml'), '--seen', node.path('seen.json')];
  return run(node, 'watch', pattern, ...files);
}

test('nothing is trusted without the anchor, and the error says where to get it', async ({
  node,
}) => {
  const { code, text } = await run(node, 'verify', node.url, '--anchor', node.path('none.pem'));
  assert.is(code, 1);
  assert.match(text, /none.pem does not exist\.\nGet .* from the CA's operators/);
  const root = node.pem('root.pem', certificate(1, 'a.example.com'));
  const wrong = await run(node, 'verify', node.url, '--anchor', root);
  assert.match(wrong.line, /root.pem: it is not an issuance log certificate/);
});

test('a log that has lost or changed entries is reported, and the evidence is saved', async ({
  node,
}) => {
  await node.issue([certificate(1, 'a.example.com'), certificate(2, 'b.example.com')]);
  assert.match((await verify(node)).text, /has 2 entries \(2 new\)/);
  const { note } = node.served;
  node.served.logged.length = 0;
  node.served.tiles.rows.clear();
  node.served.tiles.size = 0;
  await node.issue([certificate(3, 'c.example.com'), certificate(4, 'd.example.com')]);
  const { code, line } = await verify(node);
  assert.is(code, 1);
  assert.match(
    line,
    /had different entries at size 2; keep both .* was saved to .anchor.pem.contradiction/,
  );
  assert.is(readFileSync(node.path('anchor.pem.contradiction'), 'utf8'), node.served.note);
  assert.ok(JSON.parse(readFileSync(node.path('anchor.pem.seen'), 'utf8')).note === note);
});

test("a certificate signed elsewhere with the CA's key is not in the log", async ({ node }) => {
  const [ours, theirs] = [certificate(1, 'a.example.com'), certificate(2, 'a.example.com')];
  await node.issue([certificate(9, 'b.example.com'), ours]);
  const found = await verify(node, '--certificate', node.pem('ours.pem', ours));
  assert.is(found.code, 0);
  assert.match(found.text, /the certificate is entry 1\n/);
  const lost = await verify(node, '--certificate', node.pem('theirs.pem', theirs));
  assert.is(lost.code, 1);
  assert.match(lost.text, /theirs.pem is not in the log \(2 entries, all verified\)/);
  assert.match(lost.text, /-in \S+theirs.pem\nIf this CA issued it .* the CA key is compromised/);
  const root = await verify(node, '--certificate', node.path('anchor.pem'));
  assert.match(root.line, /anchor.pem starts with a CA certificate/);
});

test('each certificate of the server has to be in the log', async ({ node }) => {
  const many = Array.from({ length: 9 }, (_, at) => certificate(at + 1, `${at}.example.com`));
  await node.issue(many);
  const config = ['--config', node.path('akamu.toml')];
  const all = await verify(node, ...config, '--json');
  assert.equal(JSON.parse(all.text).certificates, { found: 9, tooNew: 0, missing: [] });
  // A certificate issued now is backdated by an hour.
  const text = readFileSync(node.path('akamu.toml'), 'utf8');
  node.write('akamu.toml', `${text}[mtc]\ncheckpoint_interval_secs = 1\n`);
  await node.issue([certificateFrom(Date.now() - 3_600_000, 78, 'y.example.com')], false);
  const fresh = await verify(node, ...config);
  assert.is(fresh.code, 0);
  assert.match(fresh.text, /9 of this node's certificates are in the log\n1 are too recent/);
  await node.issue([certificate(77, 'x.example.com')], false);
  const lacking = await verify(node, ...config);
  assert.is(lacking.code, 1);
  assert.match(lacking.text, /1 of .* missing from the log:\n4d\nThe log is not stalled/);
  node.stopped = 'nobody votes';
  assert.match((await verify(node, ...config)).text, /4d\nThe log is stalled: nobody votes\.\n$/);
});

test('any address of a CA leads to its log', async ({ node }) => {
  await node.issue([certificate(1, 'a.example.com')]);
  const paths = ['', '/', '/acme/directory', '/ca/log/', '/ca/log/anchor', '/ca/log/1/checkpoint'];
  for (const path of paths) {
    const all = ['verify', node.url + path, '--anchor', node.path('anchor.pem')];
    assert.is((await run(node, ...all)).code, 0, path);
  }
});

test('a copy of a log in a directory can be audited', async ({ node }) => {
  allowWarnings('LogError');
  await node.issue([certificate(1, 'a.example.com')]);
  const nowhere = await run(node, 'verify', node.folder, '--anchor', node.path('anchor.pem'));
  assert.match(nowhere.line, /is not a copy of a log: it has no "checkpoint" file/);
  writeFileSync(node.path('checkpoint'), node.served.note);
  const cut = await run(node, 'verify', node.folder, '--anchor', node.path('anchor.pem'));
  assert.match(cut.line, /the log is missing tile\/(?:entries|0)\/000.p\/1/);
  assert.not(existsSync(node.path('anchor.pem.seen')));
});

test('an older copy is not evidence against the log, and may have Windows line endings', async ({
  node,
}) => {
  await node.issue([certificate(1, 'a.example.com')]);
  const copy = async (path: string, name = path): Promise<void> => {
    mkdirSync(dirname(node.path(name)), { recursive: true });
    const answer = await fetch(`${node.url}/ca/log/1/${path}`);
    writeFileSync(node.path(name), Buffer.from(await answer.arrayBuffer()));
  };
  for (const path of ['checkpoint', 'tile/0/000.p/1', 'tile/entries/000.p/1']) await copy(path);
  node.write('checkpoint', readFileSync(node.path('checkpoint'), 'utf8').replaceAll('\n', '\r\n'));
  const inFolder = ['verify', node.folder, '--anchor', node.path('anchor.pem')];
  const first = await run(node, ...inFolder);
  assert.match(first.text, /has 1 entry \(1 new\)\nall entries are signed; later runs/);
  await node.issue([certificate(2, 'b.example.com')]);
  assert.match((await verify(node)).text, /2 entries \(1 new\)\n.* earlier entries are unchanged/);
  const older = await run(node, ...inFolder);
  assert.is(older.code, 1);
  assert.match(older.line, /has 1 entries, but previously had 2; .* a copy can be outdated/);
  assert.not(existsSync(node.path('anchor.pem.contradiction')));
  const nowhere = await run(node, 'verify', 'ca.example.com', ...inFolder.slice(2));
  assert.match(nowhere.line, /directory ca.example.com not found; .* use its URL/);
});

test('the checkpoint of a copy is read as editors and mail programs save it', async ({ node }) => {
  await node.issue([certificate(1, 'a.example.com')]);
  for (const path of ['tile/0/000.p/1', 'tile/entries/000.p/1']) {
    mkdirSync(dirname(node.path(path)), { recursive: true });
    writeFileSync(node.path(path), (await node.served.resource(path))!);
  }
  const { note } = node.served;
  const windows = `\ufeff${note.trim().replaceAll('\n', ' \r\n')}`;
  for (const saved of [note, windows, `${note}\n\n`, Buffer.from(windows, 'utf16le')]) {
    writeFileSync(node.path('checkpoint'), saved);
    const { text } = await run(node, 'verify', node.folder, '--anchor', node.path('anchor.pem'));
    assert.match(text, /has 1 entry/);
  }
});

test('certificates for a name are reported once, starting from the first run', async ({ node }) => {
  await node.issue([certificate(1, 'old.example.com')]);
  const first = await watch(node, '*.example.com');
  assert.match(first.text, /^now watching for \*\.example\.com; run this again/);
  await node.issue([certificate(2, 'a.example.com', 'b.test'), certificate(3, 'c.test')]);
  const second = await watch(node, '*.example.com');
  assert.is(second.code, 0);
  assert.match(second.text, /^02 a\.example\.com b\.test from [\d-]{10} to [\d-]{10}\n$/);
  assert.is((await watch(node, '*.example.com')).text, '');
});

test("entries added during a run are reported once, and a concurrent run's state is kept", async ({
  node,
}) => {
  await node.issue([certificate(1, 'old.example.com')]);
  await watch(node, '*.example.com');
  await node.issue([certificate(2, 'a.example.com')]);
  const late = certificate(3, 'late.example.com');
  await node.issue([late], false);
  const { served } = node;
  let looks = 0;
  Object.defineProperty(served, 'view', {
    get: () => {
      // The log grows between the first request and the next.
      if (++looks === 2) {
        served.appendLogged([{ serial: '03', entry: entryOf(late) }]).sign();
        node.write('seen.json', '{"*.example.com":1,"other.test":2}');
      }
      return Reflect.get(ServedLog.prototype, 'view', served);
    },
  });
  assert.match((await watch(node, '*.example.com')).text, /^02 a.*\n03 late.*\n$/);
  assert.is((await watch(node, '*.example.com')).text, '');
  const seen = readFileSync(node.path('seen.json'), 'utf8');
  assert.equal(JSON.parse(seen), { '*.example.com': 3, 'other.test': 2 });
  node.write('seen.json', '{"*.example.com":"3"}');
  assert.match((await watch(node, '*.example.com')).text, /seen.json is corrupt; delete it/);
});

test('a pattern that can match no certificate is rejected instead of watched', async ({ node }) => {
  await node.issue([certificate(1, 'www.example.com', 'xn--bcher-kva.test')]);
  for (const pattern of ['https://www.example.com', 'a.test,b.test', 'a.test b.test', '.']) {
    const { code, text } = await watch(node, pattern);
    assert.is(code, 2, pattern);
    assert.match(
      text,
      /PATTERN must be a single name, not a URL or a list; use a hostname such as www\.example\.com/,
    );
  }
  for (const pattern of ['WWW.example.com.', ' www.example.com\r', 'bücher.test']) {
    const files = ['--config', node.path('akamu.toml'), '--seen', node.path('seen.json')];
    const { text } = await run(node, 'watch', pattern, '--whole', ...files);
    assert.match(text, /^01 www\.example\.com/, pattern);
  }
  const nowhere = ['--config', node.path('akamu.toml'), '--seen', node.path('none/seen.json')];
  const { text } = await run(node, 'watch', 'a.test', ...nowhere);
  assert.match(text, /the directory for .none.seen.json does not exist; create it first/);
});

test('an asterisk matches anything, and wildcard certificates match the names that they cover', () => {
  const yes: readonly [pattern: string, name: string][] = [
    ['*.example.com', 'a.b.example.com'],
    ['*.example.com', '*.example.com'],
    ['a.example.com', '*.example.com'],
    ['A.example.com', 'a.example.com'],
    ['*db*.test', 'mydb7.test'],
    ['*', 'x'],
  ];
  const no: readonly [pattern: string, name: string][] = [
    ['*.example.com', 'example.com'],
    ['a.b.example.com', '*.example.com'],
    ['example.com', '*.example.com'],
    ['a*a', 'a'],
    ['*db*.test', 'my.test'],
  ];
  for (const [pattern, name] of yes) assert.ok(isWatched(pattern, name), `${pattern} ${name}`);
  for (const [pattern, name] of no) assert.not(isWatched(pattern, name), `${pattern} ${name}`);
});

test('log watch sees a hostname that is only in the common name', () => {
  const subject = encodeName({ commonName: 'WWW.example.com.' });
  assert.equal(watchedNames({ subject, extensions: [] }), ['www.example.com']);
});

test('log watch lists the latest missing certificates, and counts the rest', () => {
  const missing = new MissingCertificates();
  assert.is(missing.report(), '');
  for (let index = 0; index < 1000; index++) missing.add(index, '0a1b');
  assert.match(
    missing.report(),
    /^(entry 99\d: .*\n){10}this node also lacks 990 earlier certificates\n.*\n$/,
  );
});

test.run();
