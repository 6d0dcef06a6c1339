// All limits on validation: timeouts, retries, sizes and concurrency.
// Invariant: every limit is finite, and inconsistent limits prevent startup.
// Never here: ports and policy, which the operator configures.

import { assert } from '../../../../core/lib/assert.ts';
import { DNS_LIMITS } from '../../../../io/dns/limits.ts';

export type ValidationLimits = Readonly<typeof VALIDATION_LIMITS>;

const VALIDATION_LIMITS = {
  ...DNS_LIMITS,
  /** The timeout for one validation, including its time in the queue. */
  overallMs: 30_000,
  /** The timeout for one attempt: DNS, connections, redirects, the response and CAA. */
  attemptMs: 10_000,
  /** The timeout for connecting to one address before trying the next. */
  connectMs: 3_000,
  /** The delays between CAA retries while a client waits for its certificate. */
  retryDelaysMs: [500, 1_000, 2_000] as readonly number[],
  /** The maximum number of concurrent attempts. */
  concurrent: 256,
  /** The maximum number of queued attempts; more are rejected. */
  queued: 4_096,
  /** The maximum number of validations waiting to retry; more are rejected. */
  paused: 16_384,
  /** RFC 8555 §8.3 sets no limit; the large public CAs follow ten. */
  redirects: 10,
  addressesPerHost: 4,
  /** The size of a response without its content: headers, interim responses and chunk sizes. */
  headBytes: 16_384,
  /** A key authorization is about 90 bytes, so a longer body than this cannot be one. */
  bodyBytes: 4_096,
  urlCharacters: 2_048,
  /** CAA lookups sent at the same time while climbing the tree. */
  caaLookups: 4,
};

/** The default limits with overrides. Throws if they are inconsistent. */
export function validationLimits(changes: Partial<ValidationLimits> = {}): ValidationLimits {
  const limits = { ...VALIDATION_LIMITS, ...changes };
  const { retryDelaysMs, ...single } = limits;
  for (const [name, value] of Object.entries(single)) {
    assert(
      Number.isSafeInteger(value) && value > 0,
      `the validation limit ${name} must be a positive integer`,
    );
  }
  assert(
    retryDelaysMs.every((delay) => Number.isSafeInteger(delay) && delay >= 0),
    'validation retry delays must be non-negative integers',
  );
  assert(
    limits.attemptMs <= limits.overallMs,
    "an attempt's timeout must not exceed the validation's timeout",
  );
  assert(
    limits.connectMs <= limits.attemptMs,
    "the connection timeout must not exceed an attempt's timeout",
  );
  return limits;
}
