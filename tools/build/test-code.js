// Tells tests and their helpers from the code that they test.

/** @param {string} source A module's path in the checkout, with forward slashes. */
export function isTestCode(source) {
  return /\.(?:test|contract)\.ts$|\/testing\//.test(source);
}
