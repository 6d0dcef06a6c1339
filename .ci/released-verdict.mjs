// Ends .ci/released-check: `released-verdict.mjs PASSED OUTPUT...`, with the output of each failure.
// Invariant: output that is not recognized is a hard failure.

import { conclude } from '../dist/tools/rig/verdict.js';

/** A request that timed out, or that a client would retry. A long error is cut before its status. */
const TRANSIENT =
  /^timeout http|^socket hang up$|^\w+ ECONNRESET$|:badNonce"|"status":503|may or may not/;

const [passed, ...failures] = process.argv.slice(2);
conclude({
  passed: Number(passed),
  failed: failures.length,
  skipped: 0,
  transient: failures.filter(isTransient).length,
});

/** If only flows failed, rolling.sh prints nothing but a line of JSON, with their errors in `why`. */
function isTransient(output) {
  try {
    const errors = Object.keys(JSON.parse(output).why);
    return errors.length > 0 && errors.every((error) => TRANSIENT.test(error));
  } catch {
    return false;
  }
}
