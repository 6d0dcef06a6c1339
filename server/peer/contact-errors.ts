// Why nodes are not found where they should be, in words that say what to do: for operators who look
// at a node that waits, or at its cluster.
// Invariant: the latest reason for each URL, and none for one at which the right node answers.

/** More URLs than a configuration can name. */
const MAX_URLS = 512;

export const OTHER_CA: string =
  'the peer has a different CA; give both nodes the same key.pem, or remove it from [gossip] peers';
export const OTHER_NODE =
  'a different node responds at this URL; give each node its own advertise_url';

export const OWN_URL: string =
  "another node responds at this node's URL; " +
  "set [gossip] advertise_url to this node's own address";

export class Unmet {
  readonly #reasons = new Map<string, string>();

  /** The URL of this very node, while another one answers there: that one may well be a peer. */
  #own: string | undefined;

  get reasons(): ReadonlyMap<string, string> {
    return this.#own === undefined
      ? this.#reasons
      : new Map([...this.#reasons, [this.#own, OWN_URL]]);
  }

  /** Another node answers at this URL of ours, or (undefined) at none. True when that is bad news. */
  taken(own: string | undefined): boolean {
    const isNews = own !== undefined && own !== this.#own;
    this.#own = own;
    return isNews;
  }

  missed(url: string, reason: string): void {
    this.#reasons.delete(url);
    this.#reasons.set(url, reason);
    if (this.#reasons.size > MAX_URLS) this.#reasons.delete(this.#reasons.keys().next().value!);
  }

  found(url: string): void {
    this.#reasons.delete(url);
  }
}
