// This process's CRL cache. For each CA: the latest CRL requested, its DER once it is signed, and
// whether it is stale. Invariant: a CRL is replaced only by one that was requested later.

interface Ordered {
  readonly number: number;
  readonly thisUpdateMs: number;
  readonly renewAtMs: number;
}

interface List extends Ordered {
  readonly der?: Uint8Array;
  /** A certificate was revoked after this CRL was requested. */
  readonly stale: boolean;
}

export class CrlCache {
  readonly #lists = new Map<string, List>();

  current(ca: string): List | undefined {
    return this.#lists.get(ca);
  }

  begin(ca: string, ordered: Ordered): void {
    this.#lists.set(ca, { ...ordered, stale: false });
  }

  finish(ca: string, number: number, der: Uint8Array): void {
    const list = this.#lists.get(ca);
    if (list?.number === number) this.#lists.set(ca, { ...list, der });
  }

  /** A certificate of this CA was revoked. */
  outdate(ca: string): void {
    const list = this.#lists.get(ca);
    if (list !== undefined) this.#lists.set(ca, { ...list, stale: true });
  }
}
