// All limits on validation: timeouts, retries, sizes and concurrency.
// Invariant: every limit is finite, and inconsistent limits prevent startup.
// Never here: ports and policy, which the operator configures.

import { assert } from '../../../../core/lib/assert.ts';
import { DNS_LIMITS, type DnsLimits } from '../../../../io/dns/limits.ts';

export interface ValidationLimits extends DnsLimits {
  /** The timeout for one validation, including its time in the queue. */
  readonly overallMs: number;
  /** The timeout for one attempt: DNS, connections, redirects, the response and CAA. */
  readonly attemptMs: number;
  /** The timeout for connecting to one address before trying the next. */
  readonly connectMs: number;
  /** The delays between CAA retries while a client waits for its certificate. */
  readonly retryDelaysMs: readonly number[];
  /** The maximum number of concurrent attempts. */
  readonly concurrent: number;
  /** The maximum number of queued attempts; more are rejected. */
  readonly queued: number;
  /** The maximum number of validations waiting to retry; more are rejected. */
  readonly paused: number;
  /** RFC 8555 §8.3 sets no limit; the large public CAs follow ten. */
  readonly redirects: number;
  readonly addressesPerHost: number;
  /** The size of a response without its content: headers, interim responses and chunk sizes. */
  readonly headBytes: number;
  /** A key authorization is about 90 bytes, so a longer body than this cannot be one. */
  readonly bodyBytes: number;
  readonly urlCharacters: number;
  /** CAA lookups sent at the same time while climbing the tree. */
  readonly caaLookups: number;
}

const VALIDATION_LIMITS: ValidationLimits = {
  ...DNS_LIMITS,
  overallMs: 30_000,
  attemptMs: 10_000,
  connectMs: 3_000,
  retryDelaysMs: [500, 1_000, 2_000],
  concurrent: 256,
  queued: 4_096,
  paused: 16_384,
  redirects: 10,
  addressesPerHost: 4,
  headBytes: 16_384,
  bodyBytes: 4_096,
  urlCharacters: 2_048,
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
