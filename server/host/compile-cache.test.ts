import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skip } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';

const MAIN = `import { useCompileCache } from './compile-cache.ts';
process.umask(Number(process.env.UMASK ?? 0o022));
if (process.env.EUID) process.seteuid(Number(process.env.EUID));
useCompileCache(import.meta.dirname);
await import('./program.js');
console.log(process.umask(0));`;
const OTHER = { EUID: '1' };
let program: string;
let cache: string;

test.before.each(() => {
  program = join(tempDir(), 'program');
  cache = join(program, '.compile-cache');
  fs.mkdirSync(program);
  fs.copyFileSync(join(import.meta.dirname, 'compile-cache.ts'), join(program, 'compile-cache.ts'));
  fs.writeFileSync(join(program, 'package.json'), '{"type":"module"}');
  fs.writeFileSync(join(program, 'main.js'), MAIN);
  fs.writeFileSync(join(program, 'program.js'), 'export {};');
  spawnSync('chmod', ['-R', 'a+rX', dirname(program)]);
});

/** Runs the program, and returns what Node.js reports about its cache. */
function run(variables: Record<string, string> = {}): 'hit' | 'miss' | 'off' {
  // Node.js passes NODE_V8_COVERAGE on even to a child with its own `env`, and then uses no cache.
  const env = { NODE_DEBUG_NATIVE: 'COMPILE_CACHE', NODE_V8_COVERAGE: '', ...variables };
  const options = { env, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync(process.execPath, [`${program}/main.js`], options);
  assert.is(status, 0, stderr);
  assert.is(Number(stdout), Number(variables['UMASK'] ?? 0o022), 'the umask must be restored');
  if (stderr.includes('program.js was accepted')) return 'hit';
  return stderr.includes('reading cache') ? 'miss' : 'off';
}

/** Of the cache, its subdirectories and their files. */
function modes(): readonly number[] {
  const paths = ['', ...fs.readdirSync(cache, { recursive: true, encoding: 'utf8' })];
  return paths.map((path) => fs.statSync(join(cache, path)).mode & 0o777);
}

function testAsRoot(title: string, body: () => void): void {
  if (process.geteuid!() === 0) test(title, body);
  else skip(test, title, 'only root can act as another user');
}

test('a cache that others can write is not used', () => {
  run();
  for (const mode of [0o775, 0o757]) {
    fs.chmodSync(cache, mode);
    assert.is(run(), 'off');
  }
});

test('a link or a file in place of the cache is not used', () => {
  fs.symlinkSync(program, cache);
  assert.is(run(), 'off');
  fs.unlinkSync(cache);
  fs.writeFileSync(cache, '');
  assert.is(run(), 'off');
});

test('the owner writes nothing if the cache is disabled or read-only', () => {
  assert.is(run({ NODE_DISABLE_COMPILE_CACHE: '1' }), 'off');
  assert.is(run({ NODE_COMPILE_CACHE_READONLY: '1' }), 'off');
  assert.not.ok(fs.existsSync(cache));
});

for (const UMASK of ['0o000', '0o077']) {
  test(`with the umask ${UMASK}, all can read the cache and only its owner can write`, () => {
    assert.equal([run({ UMASK }), run({ UMASK })], ['miss', 'hit']);
    assert.equal(modes(), [0o755, 0o755, 0o644]);
  });
}

testAsRoot('a cache that belongs to another user than the program is not used', () => {
  run();
  fs.chownSync(cache, 1, 0);
  assert.equal([run(), run(OTHER)], ['off', 'off']);
});

testAsRoot("root writes nothing into another user's installation", () => {
  fs.chownSync(program, 1, 0);
  assert.equal([run(OTHER), run()], ['miss', 'off']);
});

testAsRoot("another user reads the owner's cache, even after the installation has moved", () => {
  assert.is(run(OTHER), 'off');
  run();
  fs.renameSync(program, `${program}-moved`);
  program += '-moved';
  assert.equal([run(OTHER), run({ ...OTHER, NODE_COMPILE_CACHE_READONLY: '1' })], ['hit', 'hit']);
});

test.run();
