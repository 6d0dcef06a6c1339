// Adds remedies for the operator to SQLite's errors, which name neither the file nor the cause.
// Invariant: every message begins with the file's path.

import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { errorMessage } from '../../../core/lib/errors.ts';
import { StoreError } from '../store.ts';

const REMEDIES: readonly (readonly [said: RegExp, remedy: (path: string) => string])[] = [
  [/is full|ENOSPC/, () => 'free up disk space'],
  [/unable to open|cannot open database|readonly database|EACCES|EPERM/i, ownerOf],
  [/EROFS/, () => 'the file system is read-only: point [database] url at a writable path'],
  [/disk I\/O error|EIO/, () => 'the disk may be failing: check the kernel log'],
  [/malformed|not a database/, () => 'the file is corrupted: move it away and run akamu restore'],
];

/** The error to raise: which file, what happened, and the remedy where there is one. */
export function explainSqlite(path: string, error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  const detail = errorMessage(error);
  const remedy = REMEDIES.find(([pattern]) => pattern.test(detail))?.[1](path);
  return new StoreError('failed', { problem: `${path}: ${detail}`, fix: remedy });
}

/** Names the file's owner and the current user. The usual cause is a command run as root. */
function ownerOf(path: string): string {
  const user = process.getuid?.();
  const foreign = [path, `${path}-wal`, `${path}-shm`].filter((each) => {
    return statSync(each, { throwIfNoEntry: false })?.uid !== user;
  });
  const found = [...foreign, path, dirname(path)].flatMap((each) => {
    const stat = statSync(each, { throwIfNoEntry: false });
    return stat === undefined ? [] : [`${each} belongs to user ${stat.uid}`];
  });
  return (
    `${found[0] ?? 'its directory is missing'}, but Akamu runs as user ${user}: ` +
    'make it writable for that user'
  );
}
