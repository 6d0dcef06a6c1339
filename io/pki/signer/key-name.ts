// Names the key that an error is about. Invariant: the name never includes a PIN.

import { withContext } from '../../../core/lib/explanation.ts';
import { OperatorError } from '../../operator-error.ts';
import { isTokenUri } from './token-uri.ts';

/** A path, or a URI without its query, which is long and says nothing about the key. */
export function keyName(location: string): string {
  if (!isTokenUri(location)) return location;
  return location.split('?')[0]!.replace(/pin-value=[^;]*/gi, 'pin-value=[redacted]');
}

/** Runs an action, and starts the message of its OperatorError with the key's name. */
export function withKeyName<T>(location: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof OperatorError)) throw error;
    throw new OperatorError(withContext(keyName(location), error), { cause: error.cause });
  }
}
