// An expected error. It tells the operator what is wrong and what to do, so it is shown
// without a stack trace, which would only bury it.
// Invariant: the message is complete on its own.

import { type Explained, ExplainedError } from '../core/lib/explanation.ts';

export class OperatorError extends ExplainedError {
  override readonly name: string = 'OperatorError';
  /** The file that is at fault, if that is known. */
  readonly file: string | undefined;

  constructor(explanation: Explained, options?: ErrorOptions & { readonly file?: string }) {
    super(explanation, options);
    this.file = options?.file;
  }
}

/** Whether the message is enough. Includes system errors, which name the call and the path. */
export function isExpectedError(error: unknown): boolean {
  if (error instanceof OperatorError) return true;
  return error instanceof Error && 'syscall' in error && typeof error.syscall === 'string';
}

/** Describes an error: the message if it was expected, otherwise the stack trace. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return isExpectedError(error) ? error.message : (error.stack ?? error.message);
}

/** Undefined if `read` throws an error of the class `expected`. Any other error is rethrown. */
export function unlessThrown<T>(expected: new (...args: never[]) => Error, read: () => T) {
  try {
    return read();
  } catch (error) {
    if (error instanceof expected) return undefined;
    throw error;
  }
}
