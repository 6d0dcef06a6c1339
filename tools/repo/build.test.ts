// Runs the build scripts with a fake compiler, as on Windows: no Unix tools, no executable scripts.

import { spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';

const read = (path: string) =>
  fs.readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');
const SCRIPTS: Record<string, string> = JSON.parse(read('package.json')).scripts;
const COMPILER = 'node_modules/typescript/bin/tsc';
const CHECKOUT = {
  'package.json': '{ "type": "module" }',
  'dist/old.js': '',
  'tools/build.js': read('tools/build.js'),
  'tools/bundle.js': `console.log('bundled');`,
  [COMPILER]: `console.log('compiled');`,
};

function run(script: string, files: Record<string, string>) {
  const cwd = fs.mkdtempSync(join(tmpdir(), 'akamu-build-'));
  try {
    for (const [file, text] of Object.entries(files)) {
      fs.mkdirSync(dirname(join(cwd, file)), { recursive: true });
      fs.writeFileSync(join(cwd, file), text);
    }
    fs.symlinkSync(process.execPath, join(cwd, 'node'));
    const env = { PATH: cwd };
    const result = spawnSync(SCRIPTS[script]!, { cwd, env, shell: true, encoding: 'utf8' });
    return { ...result, keepsOutput: fs.existsSync(join(cwd, 'dist/old.js')) };
  } finally {
    fs.rmSync(cwd, { recursive: true });
  }
}

test('the build says so when the compiler is killed', () => {
  const killed = `process.kill(process.pid, 'SIGKILL');`;
  const { status, stderr } = run('prepare', { ...CHECKOUT, [COMPILER]: killed });
  assert.is(status, 1);
  assert.match(stderr, 'compiler did not finish: SIGKILL');
});

test('installing a checkout builds it from scratch', () => {
  const { status, stdout, keepsOutput } = run('prepare', CHECKOUT);
  assert.equal([status, stdout, keepsOutput], [0, 'compiled\nbundled\n', false]);
});

test('installing a package keeps its compiled files, and npm run clean deletes them', () => {
  const { status, keepsOutput } = run('prepare', { 'dist/old.js': '' });
  assert.equal([status, keepsOutput], [0, true]);
  assert.not.ok(run('clean', CHECKOUT).keepsOutput);
});

test('npm scripts use only programs and syntax that cmd.exe also knows', () => {
  const commands = Object.values(SCRIPTS).flatMap((script) =>
    script.replace(/"[^"$%`]*"/g, 'quoted').split(' && '),
  );
  assert.equal(
    commands.filter((command) => !/^(?:node|biome|c8) [\w ./:=-]+$/.test(command)),
    [],
  );
});

test.run();
