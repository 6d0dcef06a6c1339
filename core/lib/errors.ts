// Text and codes of caught values, which need not be errors.

/** Undefined if `action` throws anything. For library calls that reject bad input by throwing. */
export function orUndefined<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}

export function errorMessage(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  // If a `using` block and its cleanup both fail, the message says only that.
  return 'suppressed' in error ? errorMessage(error.suppressed) : error.message;
}

/** The `code` of a system error, such as `ENOENT`. */
export function errorCode(error: unknown): string | undefined {
  const code = error instanceof Error && 'code' in error ? error.code : undefined;
  return typeof code === 'string' ? code : undefined;
}
