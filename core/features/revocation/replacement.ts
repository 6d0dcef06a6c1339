// Decides which recalled certificates have been replaced when clients do not say so (RFC 9773 §5).
// A fleet is all certificates with one holder and the same names. It can be too large for one
// transaction, so the caller reads it and passes the result to `advance-recalls`.
// Invariant: a fleet counts as replaced only when each recalled certificate has its own successor.

import { storedStatus } from '../../crdt/fields.ts';
import type { Draft, StoredRecord } from '../../crdt/record.ts';
import { CERTIFICATE } from '../acme/records/kinds.ts';
import { recallOf, recallStartMs } from '../acme/records/recall.ts';
import { certificateSpec, issuedMsOf } from '../acme/records/records.ts';
import {
  acceptedKeys,
  identifyHolder,
  offeredKeys,
  predecessorsOf,
} from '../acme/records/same-holder.ts';
import { isImported } from '../ca/imported.ts';

/** A certificate, reduced to the fields that decide replacement. */
export interface Candidate {
  readonly id: string;
  /** The keys that it accepts if it is recalled, or else those that it offers (same-holder.ts). */
  readonly keys: readonly string[];
  readonly isImported: boolean;
  readonly predecessors: readonly string[];
  readonly issuedMs: number;
  readonly notAfterMs: number;
  readonly recalledMs: number | undefined;
  readonly isValid: boolean;
  readonly hasNamedSuccessor: boolean;
}

/** Recalled certificates, and the keys by which successors count for them. */
interface Fleet {
  readonly members: readonly Candidate[];
  readonly keys: readonly string[];
}

export function candidateOf(record: StoredRecord, nowMs: number): Candidate {
  const spec = certificateSpec(record);
  const holder = identifyHolder(spec);
  const recall = recallOf(record);
  return {
    id: record.id,
    keys: recall ? acceptedKeys(holder, holder.names) : offeredKeys(holder, holder.names),
    isImported: isImported(record),
    predecessors: predecessorsOf(spec),
    issuedMs: issuedMsOf(record),
    notAfterMs: spec.notAfterMs,
    recalledMs: recall && recallStartMs(recall),
    isValid: isValid(record, nowMs),
    hasNamedSuccessor: hasNamedSuccessor(record),
  };
}

/** The serial numbers of the replaced certificates. `candidates` must contain whole fleets. */
export function findReplaced(candidates: readonly Candidate[]): readonly string[] {
  // A host may have renewed twice; only its last certificate counts.
  const fresh = candidates.filter((one) => {
    return one.recalledMs === undefined && one.isValid && !one.hasNamedSuccessor;
  });
  const recalled = candidates.filter(({ recalledMs }) => recalledMs !== undefined);
  // What `akamu cert renew` has issued replaces its own predecessors, and nothing else.
  const replaced = new Set(fresh.flatMap(({ predecessors }) => predecessors));
  const unused = new Set(fresh.filter(({ predecessors }) => predecessors.length === 0));
  const sinceMs = firstRecallMs(recalled);
  const offers = byKey([...unused]);
  for (const { members, keys } of fleetsOf(recalled.filter(({ id }) => !replaced.has(id)))) {
    const successors = new Set(keys.flatMap((key) => offers.get(key) ?? []));
    const { old, used } = matchFleet(
      members.filter(({ id }) => !replaced.has(id)),
      [...successors].filter((one) => unused.has(one)),
      sinceMs,
    );
    for (const one of used) unused.delete(one);
    if (used.length === old.length) for (const { id } of old) replaced.add(id);
  }
  return recalled.map(({ id }) => id).filter((id) => replaced.has(id));
}

/**
 * The fleets, in the order in which they take successors. If several holders accept a key, a successor
 * with that key could belong to any of them, so together they form one more fleet.
 */
function fleetsOf(recalled: readonly Candidate[]): readonly Fleet[] {
  const accepting = byKey(recalled);
  const shared = new Set<string>();
  const fleets = [...byKey(recalled, ({ keys }) => [keys.join()]).values()].map((members) => {
    const { keys } = members[0]!;
    for (const key of keys) if (accepting.get(key)!.length > members.length) shared.add(key);
    return { members, keys: keys.filter((key) => !shared.has(key)) };
  });
  const joint = [...shared].map((key) => ({ members: accepting.get(key)!, keys: [key] }));
  // A new certificate more likely replaces one of its own account than an imported one.
  const rank = ({ members }: Fleet): number => Number(members.every((one) => one.isImported));
  return [...fleets, ...joint].sort((a, b) => rank(a) - rank(b));
}

/** The certificates that need a successor, and the successors that they use up. */
function matchFleet(
  members: readonly Candidate[],
  successors: readonly Candidate[],
  sinceMs: number,
) {
  // A fleet without a valid member must still keep its successors from the other fleets.
  const firstMs = members.some((one) => one.isValid) ? firstRecallMs(members) : sinceMs;
  // Old ones count even if they have been revoked or have expired since: they used up a successor.
  const old = members.filter((one) => one.isValid || one.notAfterMs > firstMs);
  // A large recall is written in batches, each with its own time, and hosts renew meanwhile.
  const recalled = old.map(({ recalledMs }) => recalledMs!).sort((a, b) => a - b);
  const used: Candidate[] = [];
  for (const next of successors.toSorted((a, b) => a.issuedMs - b.issuedMs)) {
    if (next.issuedMs >= (recalled[used.length] ?? Infinity)) used.push(next);
  }
  return { old, used };
}

function byKey(
  candidates: readonly Candidate[],
  keysOf = ({ keys }: Candidate) => keys,
): ReadonlyMap<string, readonly Candidate[]> {
  const found = new Map<string, Candidate[]>();
  for (const one of candidates) {
    for (const key of keysOf(one)) found.getOrInsert(key, []).push(one);
  }
  return found;
}

/** When the first of the valid certificates was recalled; infinity if none was. */
export function firstRecallMs(candidates: readonly Candidate[]): number {
  const valid = candidates.filter((one) => one.isValid);
  return valid.reduce((min, { recalledMs }) => Math.min(min, recalledMs ?? min), Infinity);
}

export function hasNamedSuccessor({ fields }: Draft): boolean {
  return CERTIFICATE.read({ fields }, 'replaced') !== undefined;
}

/** Whether there is anything left to renew or revoke. */
export function isValid(record: Draft, nowMs: number): boolean {
  return storedStatus(record, 'status') !== 'revoked' && certificateSpec(record).notAfterMs > nowMs;
}
