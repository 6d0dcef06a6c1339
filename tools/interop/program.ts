// Runs client programs (certbot, lego, openssl, curl) to completion and captures their output.
// Invariant: a program gets only the environment given here, no input, and at most three minutes; a
// proxy or a trust store of the host never decides a test.

import { spawn } from 'node:child_process';
import { accessSync, constants, existsSync } from 'node:fs';
import { delimiter, isAbsolute, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { atExit, killGroup } from '../rig/scope.ts';
import { TransientError } from '../rig/verdict.ts';
import { failedTransiently } from './failures.ts';

export interface ProgramRun {
  /** The exit code; undefined when a signal ended it. */
  readonly code: number | undefined;
  /** Standard output and standard error, interleaved. */
  readonly output: string;
  readonly hitTimeLimit: boolean;
}

export type Environment = Readonly<Record<string, string>>;

/** Generous, for busy machines. */
const TIME_LIMIT_MS = 180_000;
const POLL_MS = 50;
const MAX_OUTPUT_CHARACTERS = 1_000_000;
const SHOWN_CHARACTERS = 3_000;

/** Runs a program that must succeed. Returns its output, or throws with it on failure. */
export async function succeed(
  program: string,
  args: readonly string[],
  environment: Environment = {},
): Promise<string> {
  const result = await run(program, args, environment);
  if (result.code === 0) return result.output;
  throw errorOf(describe(program, args), result);
}

/** Runs a program that must fail and say `why`. Throws when it succeeds or says something else. */
export async function fail(
  why: RegExp,
  program: string,
  args: readonly string[],
  environment: Environment = {},
): Promise<void> {
  const result = await run(program, args, environment);
  const { code, output, hitTimeLimit } = result;
  if (code === 0) throw new Error(`${describe(program, args)} should have failed (${why})`);
  // A timeout is not a refusal, even if its message matches.
  const error = errorOf(describe(program, args), result);
  if (hitTimeLimit || error instanceof TransientError) throw error;
  if (why.test(output)) return;
  throw new Error(`${describe(program, args)} failed without ${why}, saying:\n${tail(output)}`);
}

/** Whether a program is on the search path, or a library is at this absolute path. */
export function isInstalled(program: string): boolean {
  if (isAbsolute(program)) return existsSync(program);
  return (process.env['PATH'] ?? '').split(delimiter).some((folder) => {
    try {
      accessSync(join(folder, program), constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/**
 * Runs a long-lived program, and stops it as soon as `isDone`. Throws if it exits first. Such
 * programs retry after any error, so reaching the time limit is not a transient failure.
 */
export async function runUntil(
  isDone: () => boolean,
  program: string,
  args: readonly string[],
  environment: Environment = {},
): Promise<void> {
  const ending = new AbortController();
  const ended = run(program, args, environment, ending.signal);
  let outcome: ProgramRun | undefined;
  void ended.then((one) => {
    outcome = one;
  });
  while (outcome === undefined && !isDone()) await sleep(POLL_MS);
  ending.abort();
  const { output } = await ended;
  if (!isDone()) throw new Error(`${describe(program, args)} ended, saying:\n${tail(output)}`);
}

function run(
  program: string,
  args: readonly string[],
  environment: Environment,
  ending?: AbortSignal,
): Promise<ProgramRun> {
  const env = { PATH: process.env['PATH'] ?? '', LANG: 'C.UTF-8', ...environment };
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  // Its whole process group, since a server's workers would keep the pipes open.
  const kill = atExit(() => killGroup(child.pid!));
  let hitTimeLimit = false;
  const timer = setTimeout(() => {
    hitTimeLimit = true;
    kill();
  }, TIME_LIMIT_MS);
  ending?.addEventListener('abort', () => child.kill('SIGTERM'));
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8');
    stream.on('data', (text: string) => {
      output = (output + text).slice(-MAX_OUTPUT_CHARACTERS);
    });
  }
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) => {
      clearTimeout(timer);
      kill();
      resolve({ code: code ?? undefined, output, hitTimeLimit });
    });
  });
}

function errorOf(command: string, { code, output, hitTimeLimit }: ProgramRun): Error {
  const end = hitTimeLimit ? `was killed after ${TIME_LIMIT_MS / 1000} s` : `ended with ${code}`;
  const message = `${command} ${end}, saying:\n${tail(output)}`;
  return failedTransiently(output) ? new TransientError(message) : new Error(message);
}

function describe(program: string, args: readonly string[]): string {
  return [program, ...args].join(' ');
}

function tail(output: string): string {
  return output.slice(-SHOWN_CHARACTERS).trim();
}
