// A disk that hangs, without a compiler or root. A node preloads this module; while a marker file
// exists, each SQLite commit blocks its thread in a system call, as a hung fsync does. Reads work
// until they queue up behind a commit, and `worker.terminate()` cannot interrupt the wait.
// It patches better-sqlite3, because the program's bundle has its own copy of the store.

import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { requirePackage } from '../../io/packages.ts';

/** Node.js arguments that make commits hang while `marker` exists. Workers inherit them. */
export function hungDiskArguments(marker: string): readonly string[] {
  return ['--import', `${import.meta.url}?${new URLSearchParams({ marker })}`];
}

function hangCommits(marker: string): void {
  const { prototype } = requirePackage('better-sqlite3');
  const { prepare } = prototype;
  prototype.prepare = function (sql: string) {
    const statement = prepare.call(this, sql);
    if (sql !== 'COMMIT') return statement;
    const commit = statement.run.bind(statement);
    statement.run = () => {
      if (existsSync(marker)) {
        execFileSync('sh', ['-c', 'while [ -e "$0" ]; do sleep 0.1; done', marker]);
      }
      return commit();
    };
    return statement;
  };
}

const marker = new URL(import.meta.url).searchParams.get('marker');
if (marker !== null) hangCommits(marker);
