// Runs the build scripts on a tiny checkout, as on Windows: no Unix tools, no executable scripts.

import { isAscii } from 'node:buffer';
import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { packageVersion } from '../../io/package-version.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { BROWSER, SERVER, SIMULATOR } from '../build/entry-points.ts';
import { ROOT } from './testing/sources.ts';

const MANIFEST = JSON.parse(fs.readFileSync(join(ROOT, 'package.json'), 'utf8'));
const SCRIPTS: Record<string, string> = MANIFEST.scripts;
const PROGRAM = {
  ...Object.fromEntries([...SERVER, ...SIMULATOR, ...BROWSER].map((entry) => [entry, ''])),
  'package.json': manifest(),
  'core/word.ts': `export const word: string = 'one';`,
  'server/program.ts': `import { word } from '../core/word.ts'; console.log(word);`,
};

function manifest(changes: object = {}): string {
  return JSON.stringify({
    type: 'module',
    version: '1.0.0',
    engines: MANIFEST.engines,
    ...changes,
  });
}

class Checkout {
  readonly #root = tempDir();

  constructor(files: Record<string, string> = {}) {
    for (const path of ['tools/build.js', 'tools/build', 'tsconfig.base.json']) {
      fs.cpSync(join(ROOT, path), this.path(path), { recursive: true });
    }
    fs.symlinkSync(join(ROOT, 'node_modules'), this.path('node_modules'));
    fs.symlinkSync(process.execPath, this.path('node'));
    this.write({ ...PROGRAM, ...files });
  }

  path(file: string): string {
    return join(this.#root, file);
  }

  write(files: Record<string, string>): void {
    for (const [file, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(this.path(file)), { recursive: true });
      fs.writeFileSync(this.path(file), text);
    }
  }

  list(folder: string): string[] {
    return fs.readdirSync(this.path(folder)).sort();
  }

  run(command: string, variables: Record<string, string> = {}) {
    const env = { PATH: this.#root, ...variables };
    return spawnSync(command, { cwd: this.#root, env, shell: true, encoding: 'utf8' });
  }

  /** The output of a command that must succeed. */
  output(command: string): string {
    const { status, stdout, stderr } = this.run(command);
    assert.is(status, 0, stderr);
    return stdout.trim();
  }

  build(): this {
    this.output(SCRIPTS['build']!);
    return this;
  }
}

test('a syntax error or a missing module fails every build, and keeps the last good one', () => {
  const checkout = new Checkout().build();
  checkout.write({ 'core/word.ts': '\nexport const word = ;' });
  for (const { status, stderr } of [1, 2].map(() => checkout.run(SCRIPTS['build']!))) {
    assert.is(status, 1);
    assert.match(stderr, 'core/word.ts:2:');
  }
  fs.rmSync(checkout.path('core/word.ts'));
  assert.match(checkout.run(SCRIPTS['build']!).stderr, 'Could not resolve "../core/word.ts"');
  assert.is(checkout.output('node dist/server/program.js'), 'one');
});

test('a Node.js that is too old keeps the earlier build', () => {
  const checkout = new Checkout().build();
  checkout.write({ 'package.json': manifest({ engines: { node: '>=999' } }), 'core/word.ts': '' });
  const { status, stderr } = checkout.run('node tools/build.js');
  assert.is(status, 1);
  assert.match(stderr, 'needs Node.js 999 or later');
  assert.is(checkout.output('node dist/server/program.js'), 'one');
});

test('a build follows a renamed source, deletes stale code, and keeps other files in dist/', () => {
  const checkout = new Checkout({ 'core/older.ts': `export const word: string = 'two';` }).build();
  checkout.write({ 'dist/core/notes.txt': '', 'dist/core/word.js': '' });
  // This file has the same size as the one that it replaces, and is older than the build.
  fs.renameSync(checkout.path('core/older.ts'), checkout.path('core/word.ts'));
  assert.equal(checkout.build().list('dist/core'), ['notes.txt']);
  assert.is(checkout.output('node dist/server/program.js'), 'two');
});

test('a build restores missing or overwritten output, and leaves current output alone', () => {
  const checkout = new Checkout().build();
  const command = checkout.path('dist/server/main.js');
  fs.utimesSync(command, 1, 1);
  fs.rmSync(checkout.path('dist/sim'), { recursive: true });
  checkout.write({ 'dist/server/program.js': '' });
  assert.is(checkout.build().output('node dist/server/program.js'), 'one');
  assert.ok(checkout.list('dist/sim').includes('cli-main.js'));
  assert.is(fs.statSync(command).mtimeMs, 1000);
});

test('a bundle finds files and other bundles where its sources do, and stack traces name them', () => {
  const checkout = new Checkout({
    'server/main.ts': `await import('./program.ts');`,
    'server/program.ts': `import '../io/store/sql/start.ts'; console.log(new Error().stack);`,
    'io/store/sql/start.ts': `import { readFileSync } from 'node:fs';
      import { Worker } from 'node:worker_threads';
      console.log(readFileSync(new URL('../../../LICENSE', import.meta.url), 'utf8'));
      new Worker(new URL('./sqlite-worker.ts', import.meta.url));`,
    'io/store/sql/sqlite-worker.ts': `console.log('in a thread');`,
    LICENSE: 'the license',
  });
  const expected = /^the license\n.*\/server\/program\.ts:1:.*in a thread$/s;
  assert.match(checkout.output('node server/main.ts'), expected);
  checkout.build();
  for (const folder of ['io', 'server']) fs.rmSync(checkout.path(folder), { recursive: true });
  assert.match(checkout.output('node --enable-source-maps dist/server/main.js'), expected);
});

test('a bundle is ASCII, and its texts keep their other characters', () => {
  const program = "const tag = ([text]) => text; console.log(tag`é…😀`, /^—😀$/u.test('—😀'));";
  const checkout = new Checkout({ 'server/program.ts': program }).build();
  assert.ok(isAscii(fs.readFileSync(checkout.path('dist/server/program.js'))));
  assert.is(checkout.output('node dist/server/program.js'), 'é…😀 true');
});

test("a thread's module that is not an entry point fails the build", () => {
  const checkout = new Checkout({ 'server/program.ts': `new URL('./new.ts', import.meta.url);` });
  const { status, stderr } = checkout.run(SCRIPTS['build']!);
  assert.is(status, 1);
  assert.match(stderr, 'add server/new.ts to tools/build/entry-points.ts');
});

test('installing a checkout builds it', () => {
  const checkout = new Checkout();
  checkout.output(SCRIPTS['prepare']!);
  assert.is(checkout.output('node dist/server/program.js'), 'one');
});

test('without esbuild, an earlier build is kept for running but is not packed', () => {
  const checkout = new Checkout({ 'dist/server/main.js': '' });
  fs.unlinkSync(checkout.path('node_modules'));
  assert.equal(checkout.build().list('dist/server'), ['main.js']);
  for (const { status, stderr } of [
    checkout.run(SCRIPTS['prepare']!, { npm_command: 'pack' }),
    checkout.run(SCRIPTS['build']!, { npm_lifecycle_event: 'build' }),
  ]) {
    assert.is(status, 1);
    assert.match(stderr, 'npm ci --include=dev');
  }
});

test('a build reports the version that it was built from, until the next build succeeds', () => {
  const checkout = new Checkout().build();
  const version = () => packageVersion(checkout.path('.'));
  checkout.write({ 'package.json': manifest({ version: '2.0.0' }), 'core/word.ts': 'export =' });
  assert.is(checkout.run(SCRIPTS['build']!).status, 1);
  assert.match(version(), /^1\.0\.0\b/);
  checkout.write({ 'core/word.ts': PROGRAM['core/word.ts'] });
  checkout.run(SCRIPTS['build']!, { AKAMU_COMMIT: '1a2b3c4d' });
  assert.is(version(), '2.0.0+1a2b3c4');
});

test('npm start and npm test build by themselves, since ignore-scripts skips pre scripts', () => {
  const program = 'console.log(process.argv.slice(2).join());';
  const files = { 'server/main.ts': program, 'tools/tests/main.ts': program };
  assert.is(new Checkout(files).output(`${SCRIPTS['start']} --option`), 'serve,--option');
  assert.is(new Checkout(files).output(`${SCRIPTS['test']} pattern`), 'pattern');
});

test("npm start's server replaces the shell, and so gets the signals that npm passes on", () => {
  const checkout = new Checkout({ 'server/main.ts': 'console.log(process.pid);' });
  const { pid, stdout } = checkout.run(SCRIPTS['start']!);
  assert.is(Number(stdout), pid);
});

test('installing a package keeps its compiled files, and npm run clean deletes them', () => {
  const checkout = new Checkout({ 'dist/old.js': '' });
  fs.rmSync(checkout.path('tools'), { recursive: true });
  checkout.output(SCRIPTS['prepare']!);
  assert.equal(checkout.list('dist'), ['old.js']);
  checkout.output(SCRIPTS['clean']!);
  assert.not.ok(fs.existsSync(checkout.path('dist')));
});

test('npm scripts use only programs and syntax that cmd.exe also knows', () => {
  // On Windows, the server needs WSL anyway.
  const portable = { ...SCRIPTS, start: SCRIPTS['start']!.replace('exec ', '') };
  const commands = Object.values(portable).flatMap((script) =>
    script.replace(/"[^"$%`]*"/g, 'quoted').split(' && '),
  );
  assert.equal(
    commands.filter((command) => !/^(?:node|tsc|biome|c8) [\w ./:=-]+$/.test(command)),
    [],
  );
});

test.run();
