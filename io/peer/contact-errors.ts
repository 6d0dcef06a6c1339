// Keeps the latest reason why each peer URL cannot be contacted, worded so that an operator knows
// what to do. An entry is cleared once the expected node responds.

import { putLatest } from '../bounded-map.ts';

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

export class OtherNodeError extends Error {
  constructor() {
    super(OTHER_NODE);
  }
}

export class ContactErrors {
  readonly #reasons = new Map<string, string>();

  /** Our own URL while another node responds there. Kept apart, as that node may be a peer. */
  #own: string | undefined;

  get reasons(): ReadonlyMap<string, string> {
    return this.#own === undefined
      ? this.#reasons
      : new Map([...this.#reasons, [this.#own, OWN_URL]]);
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

  noteFailure(url: string, reason: string): void {
    putLatest(this.#reasons, url, reason, MAX_URLS);
  }

  clear(url: string): void {
    this.#reasons.delete(url);
  }
}
