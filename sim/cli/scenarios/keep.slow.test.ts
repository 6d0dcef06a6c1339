import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { readScenario } from '../../scenario/scenario.ts';
import { ROOT } from '../revision.ts';

const FILE = 'scenarios/bug.toml';
const KEPT = readFileSync(join(ROOT, 'scenarios/bugs/the-logs-ca-counts-as-retired.toml'), 'utf8');
const { undo } = readScenario(KEPT, FILE);
const folder = tempDir();

test.before(() => void mkdirSync(join(folder, 'scenarios')));

/** Runs a program on a scenario, and returns the file's text afterwards too. */
function runOn(scenario: string, program: string, ...args: readonly string[]) {
  writeFileSync(join(folder, FILE), scenario);
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [join(import.meta.dirname, program), ...args],
    // A broken copy of the core must not count toward coverage.
    { cwd: folder, encoding: 'utf8', env: { ...process.env, NODE_V8_COVERAGE: '' } },
  );
  return { status, out: stdout + stderr, text: readFileSync(join(folder, FILE), 'utf8') };
}

test('a kept bug that no longer reproduces fails, and the output says how to find it again', () => {
  const { status, out } = runOn(KEPT.slice(0, KEPT.indexOf('[[decisions]]')), 'main.ts');
  assert.is(status, 3, out);
  assert.match(out, `npm run sim -- --keep ${FILE}`);
});

test('--keep does not overwrite a scenario that has no undo', () => {
  const plain = 'why = "w"\nexpect = "pass"\n';
  const { status, text } = runOn(plain, '../main.ts', '--keep', FILE, '--seed', '1');
  assert.equal([status, text], [1, plain]);
});

test('--keep saves a shrunk run, and --undo shows its bug', () => {
  const padded = `${KEPT}\n[[decisions]]\nat = "1s"\ndo = "pause"\nnode = 0\nfor = "1ms"\n`;
  const kept = runOn(padded, '../main.ts', '--keep', FILE, '--shrink');
  assert.is(kept.status, 0, kept.out);
  assert.not.match(kept.text, '"pause"');
  assert.equal(readScenario(kept.text, FILE).undo?.edits, undo!.edits);
  const { status, out } = runOn(kept.text, '../main.ts', '--replay', FILE, '--undo');
  assert.is(status, 0, out);
  assert.match(out, 'verdict safety');
  assert.match(out, /^Checked .* found a violation in/m);
});

test.run();
