// Separates the failures that a busy machine can cause from all others.
// Invariant: a failure is transient only if it is recognized here or is a `TransientError`. A wait
// for data that runs out is not transient, because the data may be lost.

import { areTransient } from '../rig/failures.ts';
import { TransientError } from '../rig/verdict.ts';

export type Verdict = 'passed' | 'transient' | 'failed' | 'skipped';

/** What clients print when a request times out, or when they give up on a rejected nonce. */
const TRANSIENT_MESSAGES = [
  // Go
  'Client.Timeout exceeded',
  'net/http: TLS handshake timeout',
  'net/http: timeout awaiting response headers',
  // Python
  'Read timed out. (read timeout=',
  // Ruby
  'Net::OpenTimeout',
  'Net::ReadTimeout',
  'Acme::Client::Error::Timeout',
  'Acme::Client::Error::BadNonce',
  // curl
  'curl: (28)',
  // Any client
  'acme:error:badNonce',
];

/** Any other problem is a response from the server, whatever else went wrong. */
const OTHER_PROBLEM = /acme:error:(?!badNonce)/;
/** Not part of a program's final error: blank lines, Ruby's backtrace, and lego's log of retries. */
const NOISE = /^\s*$|^\tfrom |\[(?:INFO|WARN)\]/;
const FINAL_ERROR_LINES = 5;

/** Whether a program gave up because of a timeout or a rejected nonce, and saw no other problem. */
export function failedTransiently(output: string): boolean {
  if (OTHER_PROBLEM.test(output)) return false;
  const lines = output.split('\n').filter((line) => !NOISE.test(line));
  const finalError = lines.slice(-FINAL_ERROR_LINES).join('\n');
  return TRANSIENT_MESSAGES.some((message) => finalError.includes(message));
}

/** One error for several, which is transient only if all of them are. */
export function combine(errors: readonly unknown[], message: string): Error {
  return areTransient(errors) ? new TransientError(message) : new Error(message);
}

/** A cluster's `badNonces` are transient: a node rejects the nonces of a peer that is too slow. */
export function verdictOf(errors: readonly unknown[], badNonces: number): Verdict {
  if (errors.length === 0) return badNonces === 0 ? 'passed' : 'transient';
  return areTransient(errors) ? 'transient' : 'failed';
}
