// Classifies failures by their type, for the verdict of a test program.
// Invariant: only a TransientError is transient, and one failure of any other type outweighs it.

import type { ServerProcess } from './server-process.ts';
import { TransientError } from './verdict.ts';

/** Whether there are failures, and all of them are transient. */
export function areTransient(failures: readonly unknown[]): boolean {
  return failures.length > 0 && failures.every((failure) => failure instanceof TransientError);
}

/** A hard failure for each node that has ended by itself. Its clients may only have seen a timeout. */
export function unexpectedExits(nodes: readonly ServerProcess[]): readonly Error[] {
  return nodes.flatMap((node, index) => {
    return node.hasEndedByItself ? [new Error(`node ${index} ended by itself`)] : [];
  });
}

/** Says where a failure happened, and keeps it transient if it is. */
export function withContext(context: string, cause: Error): Error {
  const Failure = cause instanceof TransientError ? TransientError : Error;
  return new Failure(`${context}: ${cause.message}`, { cause });
}
