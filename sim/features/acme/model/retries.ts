// The reference model for retrying a failed validation (RFC 8555 §8.2).
// Misses: whose record a cached answer is. The node reads its database for that, in a later step.

import type {
  TxtAnswer,
  ValidationRequest,
} from '../../../../core/features/acme/contract/validation.ts';
import { ACME_LIMITS } from '../../../../core/features/acme/limits.ts';
import type { Scene } from '../../outcome.ts';
import { retryDelayMs } from './documents.ts';

const AFTER_TTL_MS = 22_000;
const AFTER_RESTART_MS = 60_000;

/** The attempt that must follow this many failures, if any. */
export function expectedRetry(
  attempt: ValidationRequest,
  txt: TxtAnswer | undefined,
  failures: number,
  { policy, step: { now } }: Scene,
): object | undefined {
  const afterMs = retryDelayMs(failures);
  let delaysMs = 0;
  for (let count = 1; count <= failures; count++) delaysMs += retryDelayMs(count);
  const runningMs = now.monoMs + afterMs - attempt.sinceMonoMs;
  const takenMs = Math.max(delaysMs, runningMs);
  const seen = txt && { digests: txt.digests.toSorted(), expiresMonoMs: now.monoMs + txt.ttlMs };
  const isNew = seen && seen.digests.join() !== attempt.cached?.digests.join();
  const cached = isNew ? seen : attempt.cached;
  const retry = { ...attempt, afterMs, cached };
  if (takenMs < policy.validationRetryMs) return retry;
  if (policy.validationRetryMs === 0 || !/^dns-(account-)?01$/.test(attempt.type)) return undefined;
  const isResumed = delaysMs - afterMs >= policy.validationRetryMs && runningMs < AFTER_RESTART_MS;
  if (cached === undefined && !isResumed) return undefined;
  const leftMs = cached ? cached.expiresMonoMs - now.monoMs - afterMs : 0;
  const fits = takenMs + Math.max(leftMs, 0) <= ACME_LIMITS.dnsCacheMs + AFTER_TTL_MS;
  return fits && leftMs + AFTER_TTL_MS > 0 ? retry : undefined;
}
