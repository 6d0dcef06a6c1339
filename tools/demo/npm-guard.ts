// Ends the demo when npm has died. npm does not pass on SIGHUP or SIGKILL, and on Debian its shell
// stays between the two processes, so orphan-guard.ts sees no change of parent.

import { spawnSync } from 'node:child_process';

const POLL_MS = 200;

/** Does nothing if there is no such shell, or no `ps`. */
export function exitWithNpm(): void {
  const args = ['-o', 'ppid=', '-o', 'args=', '-p', `${process.ppid}`];
  const { stdout } = spawnSync('ps', args, { encoding: 'utf8' });
  const npm = /^ *(\d+) +\S*sh -c node /.exec(stdout ?? '')?.[1];
  if (npm === undefined) return;
  setInterval(() => {
    try {
      process.kill(Number(npm), 0);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ESRCH') process.exit(1);
    }
  }, POLL_MS).unref();
}
