// Keeps the latest reason why each peer URL cannot be contacted, worded so that an operator knows
// what to do. An entry is cleared once the expected node responds.

import { putLatest } from '../../core/lib/bounded-map.ts';
import { ExplainedError } from '../../core/lib/explanation.ts';

/** More than a configuration can list. */
const MAX_URLS = 512;

export const OTHER_CA: string =
  'the peer has a different CA or cluster secret; give both nodes the same key.pem and ' +
  'cluster-secret.pem, or remove it from [gossip] peers. A node whose invitation is from before ' +
  'akamu cluster rekey must join again with a new invitation';
const OTHER_NODE: string =
  'a different node responds at this URL; unless it was just rebuilt, ' +
  'give each node its own advertise_url';

export const OWN_URL: string =
  "another node responds at this node's URL; " +
  "set [gossip] advertise_url to this node's own address";

export const OUTDATED_SECRET = {
  problem: 'this node has an outdated cluster secret, so its peers refuse it',
  fix: 'keep clients away, copy cluster-secret.pem from a current node, and restart this one',
} as const;
export const OUTDATED_PEER = {
  problem: 'has an outdated cluster secret',
  fix: 'if it is yours, give it the current cluster-secret.pem and restart it',
} as const;

/** A peer has refused our secret. That response is unauthenticated, so it only leads to advice. */
export class OutdatedSecretError extends ExplainedError {
  constructor() {
    super(OUTDATED_SECRET);
  }
}

export class OtherNodeError extends Error {
  constructor() {
    super(OTHER_NODE);
  }
}

export class ContactErrors {
  readonly #errors = new Map<string, Error>();

  /** Our own URL while another node responds there. Kept apart, as that node may be a peer. */
  #own: string | undefined;

  get reasons(): ReadonlyMap<string, string> {
    const reasons = new Map([...this.#errors].map(([url, { message }]) => [url, message]));
    return this.#own === undefined ? reasons : reasons.set(this.#own, OWN_URL);
  }

  refusesSecret(url: string): boolean {
    return this.#errors.get(url) instanceof OutdatedSecretError;
  }

  get isOwnUrlTaken(): boolean {
    return this.#own !== undefined;
  }

  /** Sets our URL if another node responds there, or clears it. True if the conflict is new. */
  taken(own: string | undefined): boolean {
    const isNew = own !== undefined && own !== this.#own;
    this.#own = own;
    return isNew;
  }

  noteFailure(url: string, error: Error): void {
    putLatest(this.#errors, url, error, MAX_URLS);
  }

  clear(url: string): void {
    this.#errors.delete(url);
  }
}
