// File system errors in the log key's folder, such as a missing permission or a full or read-only
// disk. They stop only the log, and can be fixed while the server runs.
// Invariant: invalid file contents are reported as a different error.

import { errorCode } from '../../../core/lib/errors.ts';
import { explainError, withContext } from '../../../core/lib/explanation.ts';
import { OperatorError } from '../../../io/operator-error.ts';

export class FolderError extends OperatorError {
  override readonly name = 'FolderError';
}

/** Runs `act`, turning a system error into a FolderError whose message starts with `what`. */
export function inFolder<T>(what: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw isRefusal(error) ? folderError(what, error) : error;
  }
}

export function folderError(what: string, error: unknown): FolderError {
  if (error instanceof FolderError) return error;
  return new FolderError(withContext(what, explainError(error)), { cause: error });
}

/** Whether this error, or one of its causes, came from the operating system. */
function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return /^(?:ERR_FS_)?E[A-Z]+$/.test(errorCode(error) ?? '') || isRefusal(error.cause);
}
