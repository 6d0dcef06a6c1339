// Finds out which imported and manual certificates have been renewed. The rules are in the core's
// same-holder.ts and successors.ts.
// Invariant: it reads each successor at most once, however many holders share a name. A certificate
// without successor terms is found by its names, so no search has to wait for the index.

import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { CERTIFICATE } from '../../../../core/features/acme/records/kinds.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import {
  acceptedKeys,
  type HolderIdentity,
  identifyHolder,
  offeredKeys,
  predecessorsOf,
  serialKey,
} from '../../../../core/features/acme/records/same-holder.ts';
import {
  successorTerm,
  TERMS,
  termOf,
} from '../../../../core/features/acme/records/search-terms.ts';
import { type Issued, Successors } from '../../../../core/features/acme/records/successors.ts';
import { IMPORTED } from '../../../../core/features/ca/imported.ts';
import { CLOCK_GRACE_MS, DAY_MS } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { hasTerm, loadRecords, paddedChunks } from '../../../api/find.ts';
import { allWithTerms, type Hit, type HitCache, latestWithTerms } from './hits.ts';

/** One name of a certificate, which needs a successor. */
interface Need {
  readonly hit: Hit;
  readonly issued: Issued;
  readonly accepted: readonly string[];
  /** The terms under which the index has its successors. */
  readonly terms: readonly string[];
}

/** Filters hits to those whose certificate may count as a successor. */
type Eligible = (hits: readonly Hit[]) => Promise<readonly Hit[]>;

/** Selects ACME certificates, and others that an earlier release has indexed. */
export const LACKS_SUCCESSOR_TERMS = `NOT ${hasTerm(`'${TERMS.holder}'`)}`;

/** The certificate that expires last usually renews all others, which spares reading them. */
const LOOKUPS = [latestWithTerms, allWithTerms].flatMap((select) => [
  { select, condition: 'TRUE', termsOf: ({ terms }: Need) => terms },
  { select, condition: LACKS_SUCCESSOR_TERMS, termsOf: ({ hit }: Need) => [hit.term] },
]);
/** Lookups start at a multiple of this, so that batches and pages can share them. */
const LOOKUP_STEP_MS = 7 * DAY_MS;

export class HolderRenewals {
  readonly #reader: Reader;
  readonly #nowMs: number;
  readonly #eligible: Eligible;
  readonly #successors: Successors;
  readonly #seen = new Set<string>();
  readonly #cache: HitCache;

  constructor(reader: Reader, nowMs: number, eligible: Eligible, cache: HitCache) {
    this.#reader = reader;
    this.#nowMs = nowMs;
    this.#eligible = eligible;
    this.#cache = cache;
    this.#successors = new Successors(nowMs);
  }

  /** Filters hits on name terms to those whose name has not been renewed. */
  async notRenewed(hits: readonly Hit[], loaded: readonly StoredRecord[]): Promise<readonly Hit[]> {
    const bySerial = Map.groupBy(hits, ({ id }) => id);
    const known = new Map(loaded.map((record) => [record.id, record]));
    const left: Hit[] = [];
    for (const serials of paddedChunks([...bySerial.keys()])) {
      const missing = serials.filter((serial) => bySerial.has(serial) && !known.has(serial));
      const fetched = await loadRecords(this.#reader, CERTIFICATE.name, missing);
      const records = serials.flatMap((serial) => known.get(serial) ?? fetched.get(serial) ?? []);
      // The lookups would find these too, and load them again.
      const unread = await this.#takeUnread(
        serials.flatMap((serial) => bySerial.get(serial) ?? []),
      );
      const needs = records.flatMap((record) => {
        const holder = identifyHolder(certificateSpec(record));
        if (unread.has(record.id)) this.#add(record, holder);
        return needsOf(record, holder, bySerial.get(record.id)!);
      });
      for (const { hit } of await this.#unmet(needs)) left.push(hit);
    }
    return left;
  }

  async #unmet(needs: readonly Need[]): Promise<readonly Need[]> {
    let left = needs;
    for (const lookup of LOOKUPS) {
      const firstMs = left.reduce((min, { hit }) => Math.min(min, hit.atMs), this.#nowMs);
      const sinceMs = firstMs === this.#nowMs ? firstMs : firstMs - (firstMs % LOOKUP_STEP_MS);
      const terms = [...new Set(left.flatMap(lookup.termsOf))];
      await this.#load(await this.#cache.read(this.#reader, lookup, terms, sinceMs));
      left = left.filter(({ issued, accepted }) => !this.#successors.hasRenewed(issued, accepted));
    }
    return left;
  }

  async #load(hits: readonly Hit[]): Promise<void> {
    for (const serials of paddedChunks([...(await this.#takeUnread(hits))])) {
      const records = await loadRecords(this.#reader, CERTIFICATE.name, serials);
      for (const record of records.values())
        this.#add(record, identifyHolder(certificateSpec(record)));
    }
  }

  /** The serial numbers of the eligible successors that no earlier call has returned. */
  async #takeUnread(hits: readonly Hit[]): Promise<ReadonlySet<string>> {
    const unseen = hits.filter(({ id }) => !this.#seen.has(id));
    for (const { id } of unseen) this.#seen.add(id);
    return new Set((await this.#eligible(unseen)).map(({ id }) => id));
  }

  #add(record: StoredRecord, holder: HolderIdentity): void {
    const offered = holder.names.flatMap((name) => offeredKeys(holder, [name]));
    this.#successors.add(issuedOf(record), offered);
  }
}

function needsOf(
  record: StoredRecord,
  holder: HolderIdentity,
  hits: readonly Hit[],
): readonly Need[] {
  const issued = issuedOf(record);
  // Names that differ only in their type or case share a term.
  const byTerm = Map.groupBy(holder.names, ({ value }) => termOf(TERMS.name, value));
  return hits.flatMap((hit) => {
    const keysByName = byTerm.get(hit.term)?.map((name) => acceptedKeys(holder, [name])) ?? [[]];
    return keysByName.map((accepted) => {
      const terms = [...accepted, serialKey(record.id)].map(successorTerm);
      return { hit, issued, accepted, terms };
    });
  });
}

function issuedOf(record: StoredRecord): Issued {
  const spec = certificateSpec(record);
  return {
    serial: record.id,
    // Other CAs backdate less than we do.
    notBeforeMs: spec.notBeforeMs - (spec.account === IMPORTED ? CLOCK_GRACE_MS : 0),
    notAfterMs: spec.notAfterMs,
    predecessors: predecessorsOf(spec),
  };
}
