// Counts passed and failed validations by node and challenge type.

import { OFFERED_TYPES } from '../../../../core/features/acme/contract/validation.ts';
import { putLatest } from '../../../../core/lib/bounded-map.ts';
import { type ClientFailure, ClientTally, type FailingRun, type Threshold } from './tally.ts';

interface Validation {
  readonly account: string;
  readonly type: string;
  readonly atMs: number;
  /** Undefined if this node validated. */
  readonly peer: string | undefined;
}

export interface FailingValidations extends FailingRun {
  /** Undefined if no single challenge type has enough failures. */
  readonly type: string | undefined;
  /** `compared`: on this node, while they pass on a peer. */
  readonly evidence: 'compared' | 'node' | 'cluster';
}

/** By challenge type, and for all types together. */
type Tallies = Map<string, ClientTally>;

const ALL_TYPES = '*';
const COMPARED: Threshold = { clients: 3, share: 2 / 3 };
/** Without a peer that does better, the clients may be at fault, so it takes more of them. */
const ALONE: Threshold = { clients: 5, share: 0.9 };
/** A failure is final only after its retries, so a success of the same moment is older. */
const RETRIES_MS = 5 * 60_000;
const MAX_PEERS = 64;

export class ValidationOutcomes {
  readonly #own: Tallies = new Map();
  readonly #cluster: Tallies = new Map();
  /** By node ID, the least recently active first. */
  readonly #peers = new Map<string, Tallies>();

  note({ account, type, atMs, peer }: Validation, failure?: ClientFailure): void {
    for (const tallies of [peer === undefined ? this.#own : this.#talliesOf(peer), this.#cluster]) {
      for (const key of [type, ALL_TYPES]) {
        const tally = tallies.getOrInsertComputed(key, () => new ClientTally());
        // A host with a wrong setup retries far more often than a working one renews.
        if (failure) tally.failOnce(account, failure);
        else tally.pass(account, atMs);
      }
    }
  }

  /** The type that fails the most clients comes first. */
  failing(nowMs: number): readonly FailingValidations[] {
    for (const tally of [...this.#own.values(), ...this.#cluster.values()]) tally.settle(nowMs);
    const found = OFFERED_TYPES.flatMap((type) => this.#judge(type, nowMs) ?? []);
    if (found.length > 0) return found.sort((a, b) => b.failures.length - a.failures.length);
    const overall = this.#judge(ALL_TYPES, nowMs);
    return overall === undefined ? [] : [overall];
  }

  #judge(key: string, nowMs: number): FailingValidations | undefined {
    const own = this.#own.get(key);
    if (own?.failingSinceMs === undefined) return undefined;
    const type = key === ALL_TYPES ? undefined : key;
    const compared = own.failingRun(COMPARED, nowMs);
    if (compared && this.#passesOnPeer(key, compared.firstMs - RETRIES_MS))
      return { type, evidence: 'compared', ...compared };
    const alone = own.failingRun(ALONE, nowMs);
    if (alone) return { type, evidence: 'node', ...alone };
    const everywhere = this.#cluster.get(key)!.failingRun(ALONE, nowMs);
    return everywhere && { type, evidence: 'cluster', ...everywhere };
  }

  #passesOnPeer(key: string, sinceMs: number): boolean {
    return [...this.#peers.values()].some((tallies) => {
      const { passed = 0, failed = 0 } = tallies.get(key)?.countSince(sinceMs) ?? {};
      return passed >= COMPARED.clients && passed >= COMPARED.share * (passed + failed);
    });
  }

  #talliesOf(peer: string): Tallies {
    const tallies = this.#peers.get(peer) ?? new Map();
    putLatest(this.#peers, peer, tallies, MAX_PEERS);
    return tallies;
  }
}
