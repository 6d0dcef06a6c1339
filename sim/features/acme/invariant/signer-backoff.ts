// Follows the results of one process's signers, to tell for how long it may avoid each of them. The
// back-off starts at a second, doubles with each failure after it has ended, and ends with a signature.
// Invariant: it learns from inputs and effects only, and never ends a back-off before the node does.

import { caOf, orderSpec } from '../../../../core/features/acme/records/records.ts';
import type { Observed } from '../../../check/checker.ts';
import { storedBy } from '../../../check/writes.ts';

const FIRST_MS = 1000;
const LONGEST_MS = 16_000;

/** The failures of one CA's signer since its last signature. */
interface Outage {
  readonly sinceMonoMs: number;
  failures: number;
  untilMonoMs: number;
  /** The latest failure may be waiting for a read. */
  isPending: boolean;
}

export class SignerBackoff {
  readonly #outages = new Map<string, Outage>();
  /** By order, the CA that was asked to sign it. */
  readonly #cas = new Map<string, string>();

  /** Whether the node may be avoiding the signer of this CA, or else of any. */
  isActive(monoMs: number, ca?: string): boolean {
    for (const [id, { untilMonoMs, isPending }] of this.#outages)
      if (id === (ca ?? id) && (isPending || monoMs < untilMonoMs)) return true;
    return false;
  }

  /** `isLoading`: a read is pending after this step. */
  see(step: Observed<'step'>, isLoading: boolean): void {
    const { input, effects, now } = step;
    if (input.kind === 'unsigned') this.#noteFailure(this.#cas.get(input.order), now.monoMs);
    if (input.kind === 'crl-unsigned') this.#noteFailure(input.ca, now.monoMs);
    const signer = isLoading ? undefined : successfulCa(step);
    if (signer !== undefined) this.#outages.delete(signer);
    for (const outage of this.#outages.values()) {
      if (!outage.isPending) continue;
      // Failures during a back-off count as one, so it is at most as long as all earlier ones plus a second.
      const boundMs = Math.min(LONGEST_MS, FIRST_MS + now.monoMs - outage.sinceMonoMs);
      let lengthMs = FIRST_MS;
      for (let i = 1; i < outage.failures && 2 * lengthMs <= boundMs; i++) lengthMs *= 2;
      outage.untilMonoMs = now.monoMs + lengthMs;
      outage.isPending = isLoading;
    }
    for (const effect of effects)
      if (effect.kind === 'issue') this.#cas.set(effect.request.order, effect.request.ca);
  }

  #noteFailure(ca: string | undefined, monoMs: number): void {
    if (ca === undefined) return;
    const { sinceMonoMs = monoMs, failures = 0 } = this.#outages.get(ca) ?? {};
    const outage = { sinceMonoMs, failures: failures + 1, untilMonoMs: monoMs, isPending: true };
    this.#outages.set(ca, outage);
  }
}

/** The CA whose CRL, or whose certificate for an order, the node accepts in this step. */
function successfulCa(step: Observed<'step'>): string | undefined {
  const { input } = step;
  if (input.kind === 'crl-built') return input.ca;
  if (input.kind !== 'issued') return undefined;
  const order = storedBy(step).find(({ kind, id }) => kind === 'order' && id === input.order);
  return order?.fields['status'] === 'valid' ? caOf(orderSpec(order)) : undefined;
}
