// This process's CRL cache. For each CA: the latest CRL requested, its DER once it is signed, and
// whether it is stale. Invariant: a signed CRL is replaced only by one that was requested later.

import { toBase64 } from '../../../lib/bytes.ts';
import { CRL_LABEL, pemBlock } from '../../../lib/pem.ts';

interface Ordered {
  /** The IDs whose revocations it lists. */
  readonly ids: readonly string[];
  readonly number: number;
  readonly thisUpdateMs: number;
  readonly revokedCaCount: number | undefined;
  readonly renewAtMs: number;
  readonly nextUpdateMs: number;
}

interface List extends Ordered {
  readonly der?: Uint8Array;
  readonly pem?: string;
  /** A certificate was revoked after this CRL was requested. */
  readonly stale: boolean;
}

export class CrlCache {
  readonly #lists = new Map<string, List>();
  readonly #signed = new Map<string, List>();

  current(ca: string): List | undefined {
    return this.#lists.get(ca);
  }

  /** The latest CRL that was signed, which may be stale. */
  lastSigned(ca: string): List | undefined {
    return this.#signed.get(ca);
  }

  begin(ca: string, ordered: Ordered): void {
    this.#lists.set(ca, { ...ordered, stale: false });
  }

  finish(ca: string, number: number, der: Uint8Array): void {
    const list = this.#lists.get(ca);
    if (list?.number !== number) return;
    this.#lists.set(ca, { ...list, der });
    this.#signed.set(ca, { ...list, der });
  }

  /** The CRL could not be signed, so the previous one is the current one again, as a stale one. */
  abandon(ca: string, number: number): void {
    if (this.#lists.get(ca)?.number !== number) return;
    const before = this.#signed.get(ca);
    if (before === undefined) this.#lists.delete(ca);
    else this.#lists.set(ca, { ...before, stale: true });
  }

  /** `lastSigned` in PEM. It is encoded once, on first use, because it can be megabytes. */
  pem(ca: string): string {
    const list = this.#signed.get(ca)!;
    const pem = list.pem ?? pemBlock(CRL_LABEL, toBase64(list.der!));
    this.#signed.set(ca, { ...list, pem });
    return pem;
  }

  /** A certificate that is stored under this ID was revoked. */
  outdate(id: string): void {
    for (const [ca, list] of this.#lists) {
      if (list.ids.includes(id)) this.#lists.set(ca, { ...list, stale: true });
    }
  }
}
