// Explains why a file could not be created. The system's error names the file, but the cause is its
// directory, such as one that Docker has created for a mount and left to root.

import { existsSync } from 'node:fs';
import { errorCode } from '../../core/lib/errors.ts';
import { describeDirectoryOf, FileError } from './operator-file.ts';

/** Runs an action that creates `file`. Throws FileError if a directory does not allow that. */
export function creating<T>(file: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    throw directoryError(file, error) ?? error;
  }
}

/** Undefined if the attempt to create `file` has failed for another reason. */
export function directoryError(file: string, error: unknown): FileError | undefined {
  const code = errorCode(error);
  if ((code !== 'EACCES' && code !== 'EROFS') || existsSync(file)) return undefined;
  const remedy =
    code === 'EROFS'
      ? 'its file system is read-only, so mount it read-write'
      : `let Akamu's user (${process.geteuid?.()}) write there, with chown or chmod`;
  const reason = `cannot be created in ${describeDirectoryOf(file)}`;
  return new FileError(file, reason, `${remedy}, or choose another path`, code);
}
