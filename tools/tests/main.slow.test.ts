// Runs the test runner on small made-up projects.

import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';

const MAIN = fileURLToPath(new URL('./main.ts', import.meta.url));
const IMPORTS = `import { suite, test } from 'uvu';
import { skip } from '${import.meta.resolve('../../core/testing/skip.ts')}';`;
const PASSING = `test('passes', () => {});`;
const LAW = `import * as fc from '${import.meta.resolve('fast-check')}';
import { runs } from '${import.meta.resolve('../../core/testing/property-runs.ts')}';
test('draws', async () => console.log('\\ndrew', (await fc.sample(fc.nat(), runs(3))).join(' ')));`;

function runOn(files: Record<string, string>, ...args: string[]) {
  const cwd = tempDir();
  writeFileSync(join(cwd, 'package.json'), '{ "type": "module" }');
  symlinkSync(join(import.meta.dirname, '../../node_modules'), join(cwd, 'node_modules'));
  for (const [file, body] of Object.entries(files)) {
    mkdirSync(dirname(join(cwd, file)), { recursive: true });
    writeFileSync(join(cwd, file), `${IMPORTS}\n${body}\ntest.run();`);
  }
  return spawnSync(process.execPath, [MAIN, ...args], { cwd, encoding: 'utf8' });
}

test('each way for a file to fail is reported, and the other files still run', () => {
  const failing = {
    'io/assertion.test.ts': `test('fails', () => { throw new Error('no'); });`,
    'io/empty.test.ts': '',
    'io/exit.test.ts': 'process.exit(0);',
    'io/hook.test.ts': `test.before(() => { throw new Error('no'); }); ${PASSING}`,
    'io/import.test.ts': `throw new Error('cannot load');`,
    'io/leak.test.ts': `test('leaks', () => { setInterval(() => {}, 1000); throw new Error('no'); });`,
  };
  const { status, stdout } = runOn({ ...failing, 'io/z.test.ts': PASSING });
  assert.is(status, 1);
  assert.match(stdout, 'Error: cannot load');
  const commands = Object.keys(failing).map((file) => `  npm test -- ${file} --seed 1\n`);
  assert.match(stdout, `\nFailed; to run again:\n${commands.join('')}\n`);
  assert.match(stdout, /\n1 passed, 6 failed, 0 skipped\n$/);
});

test('a test fails on a warning of Node.js, and on a failure that the server tolerates', () => {
  const url = (file: string) => import.meta.resolve(`../../server/${file}`);
  const { stdout } = runOn({
    'io/node.test.ts': `test('warns', () => process.emitWarning('it is odd'));`,
    'io/server.test.ts': `import { readBackupTime } from '${url('features/installation/backup-time.ts')}';
const config = { ca: [], server: { clusterSecretFile: 'package.json/secret' } };
const own = suite('own');
own('reads', () => readBackupTime(config, 'keys'));
own.run();`,
  });
  assert.match(stdout, '\nWarning: it is odd\n');
  assert.match(stdout, '\nTOLERATED features/installation/backup-time.ts: Error: ENOTDIR');
  assert.match(stdout, /\n0 passed, 2 failed, 0 skipped\n$/);
});

test('the summary explains skips and counts slow files, which only test:all runs', () => {
  const files = {
    'io/a.test.ts': `${PASSING} skip(test, 'the oracle', 'it is not installed');`,
    'sim/b.slow.test.ts': PASSING,
  };
  const { status, stdout } = runOn(files);
  assert.is(status, 0);
  assert.match(stdout, '\nSkipped:\n  it is not installed: the oracle\n');
  assert.match(stdout, 'test:all runs: 1\n');
  assert.match(stdout, /\n1 passed, 0 failed, 1 skipped\n$/);
  assert.match(runOn(files, '--select', 'all').stdout, /\n2 passed, 0 failed, 1 skipped\n$/);
  const slowOnly = runOn(files, 'sim/');
  assert.is(slowOnly.status, 2);
  assert.match(slowOnly.stderr, /^no test file matches .*; use npm run test:all\n/);
});

test('a file that passes prints one mark, and skips share a line, unless --verbose is given', () => {
  const files = {
    'io/a.test.ts': `test('talks', () => console.log('chatter'));`,
    'io/b.test.ts': `skip(test, 'one', 'no tool (v2)'); skip(test, 'two', 'no tool (v2)');`,
  };
  const [beforeTotals] = runOn(files).stdout.split('\nfiles: ');
  assert.is(beforeTotals, '.. 2/2\n\nSkipped:\n  no tool (v2): one, and 1 more\n');
  const { stdout } = runOn(files, '--verbose');
  assert.match(stdout, 'chatter');
  assert.match(stdout, 'skipped: two');
});

test('a pattern that matches nothing is an error, even next to one that matches', () => {
  const { status, stderr } = runOn({ 'io/a.test.ts': PASSING }, './io/a.test.ts', 'renamed');
  assert.is(status, 2);
  assert.match(stderr, /^no test file matches "renamed"\n/);
});

test('properties try the same cases in every run, unless --seed or --runs is given', () => {
  const files = { 'core/crdt/law.test.ts': LAW, 'io/other.test.ts': `throw new Error('ran');` };
  const draw = (...args: string[]) => {
    const { status, stdout } = runOn(files, '--select', 'laws', ...args);
    assert.is(status, 0, stdout);
    return /^drew (.*)/m.exec(stdout)![1]!.split(' ');
  };
  const usual = draw();
  assert.is(usual.length, 3);
  assert.equal(draw(), usual);
  const other = draw('--seed', '7', '--runs', '20');
  assert.is(other.length, 20);
  assert.not.equal(other.slice(0, 3), usual);
});

test('the laws are listed with the number of cases that each ran', () => {
  const law = `${LAW}\ntest('max commutes', () => fc.assert(fc.property(fc.nat(), () => true), runs(12)));`;
  const { stdout } = runOn({ 'core/crdt/law.test.ts': law }, '--select', 'laws');
  assert.equal(stdout.match(/\d+ cases .*/g), ['3 cases  draws', '12 cases  max commutes']);
});

function assertOneScreen(stdout: string): void {
  assert.ok(stdout.split('\n').length <= 24, stdout);
  assert.not.match(stdout, /.{81}/);
}

test('dozens of failed laws print the smallest counterexample, and a command that repeats it', () => {
  const name = `--join: a node's "join" costs $0 ${'and commutes '.repeat(6)}`;
  const laws = (from: number) => `${LAW}
    const laws = suite('laws');
    for (let max = ${from + 20}; max >= ${from}; max--) {
      laws(${JSON.stringify(name)} + max, () => fc.assert(fc.property(fc.nat(), (n) => n < max)));
    }
    laws.run();`;
  const files = {
    'core/crdt/a.test.ts': laws(1000),
    'core/gossip/b.slow.test.ts': laws(9),
    'core/lease/c.test.ts': laws(99),
    'io/example.test.ts': `test('fails', () => { throw new Error('a consequence'); });`,
  };
  const { status, stdout } = runOn(files, '--select', 'laws', '--seed', '7');
  assert.is(status, 1);
  assertOneScreen(stdout);
  assert.match(stdout, /^Input 1 +9\n.*^Also +62 other failures/ms);
  const [failure, typed] = /^FAIL.*^Repeat +npm run test:laws --(.*)\n(?=Also)/ms.exec(stdout)!;
  const args = spawnSync('sh', ['-c', `printf '%s|' ${typed}`], { encoding: 'utf8' }).stdout;
  const repeated = runOn(files, '--select', 'laws', ...args.split('|').slice(0, -1)).stdout;
  assert.match(repeated, failure);
  assert.match(repeated, '0 passed, 1 failed');
  const quick = runOn(files).stdout;
  assertOneScreen(quick);
  assert.match(quick, /^Input 1 +99\n.*^Repeat +npm test --/ms);
  const all = runOn(files, '--select', 'all').stdout;
  for (const text of ['a consequence', 'Input 1   1020']) assert.match(all, text);
});

test('a long counterexample is cut to one screen, unless --verbose is given', () => {
  const law = `${LAW}\nimport * as assert from 'uvu/assert';
    const long = fc.constant([...Array(1000).keys()]);
    test('long', () => fc.assert(fc.property(long, async (list) => assert.equal(list, []))));`;
  const files = { 'core/crdt/law.test.ts': law };
  const { stdout } = runOn(files);
  assertOneScreen(stdout);
  assert.match(stdout, /more lines with --verbose\nExpected +\[\]\nAt +\S+law\.test\.ts:8\n/);
  assert.match(runOn(files, '--verbose').stdout, '999]');
});

test('--only fails if no test has the whole name', () => {
  const { status, stdout } = runOn({ 'io/a.test.ts': PASSING }, '--only', 'pass');
  assert.is(status, 1);
  assert.match(stdout, 'No test ran with the name "pass"');
});

test.run();
