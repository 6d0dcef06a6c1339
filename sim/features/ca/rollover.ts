// CA rollover in a simulated cluster, with the option `rekeySecs`. Every node has the successor from
// the start, and switches to it by its own clock, as server/features/ca/watch.ts does.

import type { Policy } from '../../../core/features/acme/policy.ts';
import type { CaPolicy } from '../../../core/features/ca/policy.ts';
import { defaultCa } from '../../../core/features/ca/policy.ts';
import { activationMs, issuingFirst } from '../../../core/features/ca/rollover.ts';
import { EPOCH_MS } from '../../lib/clock.ts';
import type { Options } from '../../plan/options.ts';

export const SUCCESSOR = 'default.next';
export const ROLLOVER_CHECK_MS = 5000;

/** The policy at `wallMs`, with the issuing CA first and in every profile that uses this CA. */
export function withRollover(policy: Policy, { rekeySecs }: Options, wallMs: number): Policy {
  if (rekeySecs === 0) return policy;
  const old = defaultCa(policy);
  const next = { ...old, id: SUCCESSOR, successorOf: old.id };
  const successors = [{ ca: next, sinceMs: activationMs(EPOCH_MS + rekeySecs * 1000) }];
  const family = issuingFirst({ ca: old, successors }, wallMs).map(({ ca }) => ca);
  const isOther = (id: string): boolean => id !== old.id && id !== SUCCESSOR;
  const cas = [...family, ...policy.cas.filter(({ id }) => isOther(id))] as [
    CaPolicy,
    ...CaPolicy[],
  ];
  const profiles = new Map(policy.profiles);
  for (const [name, profile] of profiles) {
    const { terms } = profile;
    if (!isOther(terms.ca)) profiles.set(name, { ...profile, terms: { ...terms, ca: cas[0].id } });
  }
  return { ...policy, cas, profiles };
}
