// Runs the command in a small repository, whose .ci/run prints its arguments and fails.

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { skipIf } from '../../core/testing/skip.ts';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { NO_GIT } from '../rig/requirements.ts';

const MAIN = join(import.meta.dirname, 'main.ts');
const gitTest = skipIf(test, NO_GIT);

function createRepository() {
  const cwd = tempDir();
  const options = { cwd, env: { PATH: process.env['PATH'] }, encoding: 'utf8' } as const;
  const git = (...args: string[]) =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], options);
  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  };
  const commit = () => {
    git('add', '.');
    git('commit', '-qm', 'Change');
  };
  git('init', '-q');
  write('.ci/run', 'echo "ran $*"; exit 7');
  write('docs/topics/vpn.md', 'VPN');
  commit();
  const run = (...args: string[]) => spawnSync(process.execPath, [MAIN, ...args], options);
  return { git, write, commit, run };
}

gitTest(
  'an unknown base and uncommitted changes are refused, but the changes can be listed',
  () => {
    const { write, run } = createRepository();
    const unknown = run('typo');
    assert.is(unknown.status, 2);
    assert.match(unknown.stderr, 'typo');
    write('io/new.slow.test.ts', '');
    const uncommitted = run('HEAD');
    assert.is(uncommitted.status, 2);
    assert.match(uncommitted.stderr, 'git stash -u:\n  io/new.slow.test.ts');
    const listed = run('HEAD', '--list');
    assert.is(listed.status, 0);
    assert.match(listed.stdout, '  io/new.slow.test.ts\n');
  },
);

gitTest('CI runs what was touched, also by a rename, and decides the exit code', () => {
  const { git, write, commit, run } = createRepository();
  git('mv', 'docs/topics/vpn.md', 'notes.md');
  write('io/new.slow.test.ts', '');
  commit();
  write('.DS_Store', '');
  const { status, stdout } = run('HEAD~');
  assert.is(status, 7);
  assert.match(stdout, 'ran pages vpn io/new.slow.test.ts\n');
  assert.is(run('HEAD').status, 0, 'CI must not run if nothing changed');
});

test.run();
