// What the system refuses in the folder of the log's key: a right that is missing, a disk that is full or
// mounted read-only. It stops the log alone, and may be mended while the server runs.
// Invariant: what is wrong with the contents of a file is another error.

import { errorCode, errorMessage } from '../../core/lib/errors.ts';
import { OperatorError } from '../../io/operator-error.ts';

export class FolderFault extends OperatorError {
  override readonly name = 'FolderFault';
}

/** Throws a FolderFault, with these words before the reason, for what the system refuses to `act`. */
export function inFolder<T>(what: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw isRefusal(error) ? folderFault(what, error) : error;
  }
}

export function folderFault(what: string, error: unknown): FolderFault {
  if (error instanceof FolderFault) return error;
  return new FolderFault(`${what}: ${errorMessage(error)}`, { cause: error });
}

/** Whether the system has said no, here or in what led to this. */
function isRefusal(error: unknown): boolean {
  if (!(error instanceof Error)) return false;
  return /^(?:ERR_FS_)?E[A-Z]+$/.test(errorCode(error) ?? '') || isRefusal(error.cause);
}
