// The revocation lists this process holds, by CA: which was ordered last, which is signed, and
// whether something was revoked since. Invariant: a list is replaced only by one ordered later.

interface Ordered {
  readonly number: number;
  readonly thisUpdateMs: number;
  readonly renewAtMs: number;
}

interface List extends Ordered {
  readonly der?: Uint8Array;
  /** A revocation came after this list was ordered. */
  readonly stale: boolean;
}

/** The lists this process holds, by CA. */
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
