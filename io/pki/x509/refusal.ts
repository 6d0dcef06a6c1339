// Error handling for parsers of untrusted X.509 data: they throw an X509Refusal with a one-sentence
// reason, and the public entry point converts it into a Reading.
// Invariant: an entry point returns a Reading for any input; only our own bugs escape as
// exceptions.

import {
  type Explained,
  ExplainedError,
  type Explanation,
  toExplanation,
} from '../../../core/lib/explanation.ts';
import type { FailedReading, Reading } from '../../../core/lib/json.ts';
import { DerError } from '../der-reader.ts';

/** Bytes that parse but that we do not accept. The message is the sentence a client sees. */
class X509Refusal extends ExplainedError {
  override readonly name = 'X509Refusal';
}

/** Throws an X509Refusal. The reason should name the error and the fix. */
export function refuse(reason: Explained): never {
  throw new X509Refusal(reason);
}

/** Unwraps a Reading, or throws an X509Refusal with its reason. */
export function unwrapOrRefuse<T>(reading: Reading<T>): T {
  return reading.ok ? reading.value : refuse(explainReading(reading));
}

export function explainReading({ reason, explanation }: FailedReading): Explanation {
  return explanation ?? { problem: reason };
}

/** Runs a parser. `what` names the input in errors about malformed DER, such as "the CSR". */
export function attempt<T>(what: string, read: () => T): Reading<T> {
  try {
    return { ok: true, value: read() };
  } catch (error) {
    if (error instanceof X509Refusal) {
      return {
        ok: false,
        reason: error.message,
        ...(error.fix && { explanation: toExplanation(error) }),
      };
    }
    if (error instanceof DerError) {
      return { ok: false, reason: `${what} is not valid DER: ${error.message}` };
    }
    throw error;
  }
}

/** Runs a parser on input that may be ignored; undefined if it is malformed. */
export function unlessMalformed<T>(read: () => T): T | undefined {
  const reading = attempt('it', read);
  return reading.ok ? reading.value : undefined;
}
