// Tells tests and their helpers from the code that they test.

/** `source` is a module's path in the checkout, with forward slashes. */
export function isTestCode(source: string): boolean {
  return /\.(?:test|contract)\.ts$|\/testing\//.test(source);
}
