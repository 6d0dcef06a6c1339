// Runs a batch of test files in a child process and turns its output into one result per file.
// Invariant: a file passes only if uvu printed its totals and they add up. A crash, a hang or a
// file without tests is a failure.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { getPriority } from 'node:os';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { stripVTControlCharacters } from 'node:util';
import { atExit } from '../rig/scope.ts';
import type { Counts } from '../rig/verdict.ts';
import type { WorkerOptions } from './options.ts';

export interface FileResult extends Counts {
  readonly file: string;
  readonly output: string;
  readonly secs: number;
}

const WORKER = fileURLToPath(new URL('./worker.ts', import.meta.url));
/** Saves each process and thread from stripping types again. Cached code would make coverage imprecise. */
const COMPILE_CACHE = process.env['NODE_V8_COVERAGE']
  ? undefined
  : (process.env['NODE_COMPILE_CACHE'] ?? resolve('node_modules/.cache/akamu'));
const TOTALS = /\n {2}Total: [^\n]*\n {2}Passed: [^\n]*\n {2}Skipped: [^\n]*\n {2}Duration: .*\n\n/;
/** uvu prints a mark after every test, so this limits a single test. At low priority, one can starve. */
const SILENCE_LIMIT_MS = getPriority() > 0 ? 1_800_000 : 600_000;

/** Calls `report` as each file ends. After a crash, the remaining files run in a new process. */
export async function runBatch(
  files: readonly string[],
  options: WorkerOptions,
  report: (result: FileResult) => void,
): Promise<void> {
  const pending = [...files];
  while (pending.length > 0) await runWorker(pending, options, report);
}

/** Removes from `pending` each file that it reports: at least one. */
async function runWorker(
  pending: string[],
  { seed, runs, listsLaws, only }: WorkerOptions,
  report: (result: FileResult) => void,
): Promise<void> {
  const last = pending.at(-1)!;
  const child = spawn(
    process.execPath,
    [WORKER, JSON.stringify({ seed, runs, listsLaws, only }), ...pending],
    {
      env: {
        ...process.env,
        // No test needs these certificates, and Node.js would read them in every child process.
        NODE_EXTRA_CA_CERTS: undefined,
        NODE_COMPILE_CACHE: COMPILE_CACHE,
        ...(process.stdout.hasColors?.() && { FORCE_COLOR: '1' }),
      },
      stdio: ['ignore', 'pipe', 'pipe'],
    },
  );
  const stop = atExit(() => child.kill());
  let output = '';
  let errors = '';
  let startMs = performance.now();
  const watchdog = setTimeout(() => {
    errors += `\nno output for ${SILENCE_LIMIT_MS / 1000} s: a test hangs or left a handle open\n`;
    child.kill('SIGKILL');
    // Processes that it started may still hold the pipes open.
    for (const pipe of child.stdio) pipe?.destroy();
  }, SILENCE_LIMIT_MS);
  const finish = (file: string, text: string, counts: Counts): void => {
    report({ file, output: text + errors, secs: (performance.now() - startMs) / 1000, ...counts });
    [errors, startMs] = ['', performance.now()];
  };
  child.stderr.setEncoding('utf8').on('data', (chunk) => (errors += chunk));
  child.stdout.setEncoding('utf8').on('data', (chunk) => {
    watchdog.refresh();
    output += chunk;
    for (let end = TOTALS.exec(output); end && pending.length > 0; end = TOTALS.exec(output)) {
      finish(pending.shift()!, ...judge(output.slice(0, end.index), end[0]));
      output = output.slice(end.index + end[0].length);
    }
  });
  const [code, signal] = await once(child, 'close');
  clearTimeout(watchdog);
  stop();
  if (code === 0 && pending.length === 0) return;
  const file = pending.shift() ?? last;
  const reason = `the test process ended with ${signal ?? `exit code ${code}`}`;
  finish(file, `${output}\n FAIL  ${file}: ${reason}\n`, { passed: 0, failed: 1, skipped: 0 });
}

/** uvu reports no error when a `before` hook throws, but then its totals do not add up. */
function judge(text: string, totals: string): [text: string, counts: Counts] {
  const numbers = stripVTControlCharacters(totals).match(/\d+/g)!.map(Number);
  const [total, passed, skipped] = numbers as [number, number, number];
  if (total + skipped === 0) {
    return [`${text} FAIL  this file ran no test\n`, { passed, failed: 1, skipped }];
  }
  const failed = total - passed;
  const isUnexplained = failed > 0 && !text.includes(' FAIL ');
  const hint = isUnexplained ? ' FAIL  tests did not run: a before hook threw\n' : '';
  return [text + hint, { passed, failed, skipped }];
}
