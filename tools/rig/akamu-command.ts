// Runs an `akamu` command in a child process.

import { execFile } from 'node:child_process';
import { ENTRY_POINT } from './akamu-process.ts';

/** Only catches a hang. */
const TIMEOUT_MS = 120_000;

/** Returns the standard output. Rejects with all the output unless the exit code is 0. */
export function runAkamu(
  args: readonly string[],
  cwd: string,
  nodeArguments: readonly string[] = [],
  program: string = ENTRY_POINT,
): Promise<string> {
  const all = [...nodeArguments, program, ...args];
  const options = { cwd, timeout: TIMEOUT_MS, killSignal: 'SIGKILL' } as const;
  return new Promise((resolve, reject) => {
    execFile(process.execPath, all, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const failure = `akamu ${args.join(' ')} ended with ${error.signal ?? error.code}`;
      reject(new Error(`${failure}:\n${stdout}${stderr}`.trim()));
    });
  });
}
