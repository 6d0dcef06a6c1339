// Runs one test file at a time in an instrumented copy, with some mutants enabled.
// Invariant: a run leaves no process and no temporary file behind, whatever the mutants did.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { atExit, killGroup } from '../../rig/scope.ts';
import type { Result } from '../search.ts';
import { protectHost } from './protect-host.ts';

export interface TestRun extends Result {
  readonly ms: number;
}

export type TestRunner = (
  file: string,
  mutants: readonly number[],
  timeoutMs: number,
) => Promise<TestRun>;

/** Each runner needs its own copy, because the copy holds the switches. */
export function testRunner(copy: string): TestRunner {
  const command = [...protectHost(), process.execPath, 'tools/tests/main.ts'];
  return async (file, mutants, timeoutMs) => {
    const reachedFile = join(copy, 'reached.txt');
    writeFileSync(join(copy, 'enabled.json'), JSON.stringify(mutants));
    writeFileSync(reachedFile, '');
    const startMs = performance.now();
    const failure = await failureOf([...command, `^${file}$`], copy, timeoutMs);
    const reached = new Set(readFileSync(reachedFile, 'utf8').match(/\d+/g)?.map(Number));
    return { failure, reached, ms: performance.now() - startMs };
  };
}

async function failureOf(
  [program, ...args]: readonly string[],
  copy: string,
  timeoutMs: number,
): Promise<string | undefined> {
  const temporary = mkdtempSync(join(tmpdir(), 'm'));
  // Some tests act as another user.
  chmodSync(temporary, 0o755);
  const child = spawn(program!, args, {
    cwd: copy,
    env: { ...process.env, TMPDIR: temporary, NODE_COMPILE_CACHE: join(copy, '.compile-cache') },
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: true,
  });
  const cleanUp = atExit(() => {
    killGroup(child.pid!);
    rmSync(temporary, { recursive: true, force: true, maxRetries: 10 });
  });
  const timer = setTimeout(cleanUp, timeoutMs);
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (chunk) => (output += chunk));
  const [code] = await once(child, 'close');
  clearTimeout(timer);
  cleanUp();
  if (code === 0) return undefined;
  if (code === null) return 'the tests did not end';
  const text = stripVTControlCharacters(output).trimEnd();
  return / FAIL +(.*)/.exec(text)?.[1] ?? text.split('\n').at(-1);
}
