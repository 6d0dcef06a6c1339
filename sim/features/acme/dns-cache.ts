// The caching resolver that all nodes ask for TXT records, and orders that depend on its TTL.
// Invariant: an answer stays the same until its TTL ends, whatever clients publish meanwhile.

import type { TxtAnswer } from '../../../core/features/acme/contract/validation.ts';
import { SECOND } from '../../lib/clock.ts';
import type { Planner } from '../../plan/plan.ts';
import type { World } from '../../world/world.ts';

const DOMAIN = 'pair.example';

/** The last client orders a domain with its wildcard, and responds to their challenges in turn. */
export const planWildcardPair: Planner = (_, { dnsTtlSecs, clients, safetySecs }) => {
  if (dnsTtlSecs === 0 || clients === 0 || safetySecs <= 1) return [];
  const identifiers = [`*.${DOMAIN}`, DOMAIN].map((value) => ({ type: 'dns', value }));
  const flow = { operation: 'certificate', with: { identifiers } };
  return [{ kind: 'client', atUs: SECOND, client: clients - 1, ...flow }];
};

export class DnsCache {
  readonly #world: World;
  readonly #answers = new Map<string, { digests: readonly string[]; expiresUs: number }>();

  constructor(world: World) {
    this.#world = world;
  }

  /** `published` is what the zone has now. */
  lookUp(name: string, published: readonly string[]): TxtAnswer | undefined {
    const { nowUs, options, phase } = this.#world;
    let answer = this.#answers.get(name);
    if (answer === undefined || answer.expiresUs <= nowUs) {
      // Caching is a fault and ends with the others, but these may have delayed the pair's order.
      const caches = phase === 'safety' || name.endsWith(DOMAIN);
      if (published.length === 0 || !caches) return undefined;
      answer = { digests: published, expiresUs: nowUs + options.dnsTtlSecs * SECOND };
      this.#answers.set(name, answer);
    }
    const ttlSecs = Math.floor((answer.expiresUs - nowUs) / SECOND);
    return { digests: answer.digests, ttlMs: ttlSecs * 1000 };
  }
}
