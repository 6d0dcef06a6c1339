// Decides which recalled certificates have been replaced when clients do not say so (RFC 9773 §5).
// A fleet is all certificates with one account and the same names. It can be too large for one
// transaction, so the caller reads it and passes the result to `advance-recalls`.
// Invariant: a fleet counts as replaced only when each recalled certificate has its own successor.

import { storedStatus } from '../../crdt/fields.ts';
import type { Draft, StoredRecord } from '../../crdt/record.ts';
import type { Identifier } from '../../lib/names/identifier.ts';
import { CERTIFICATE } from '../acme/records/kinds.ts';
import { recallOf, recallStartMs } from '../acme/records/recall.ts';
import { certificateSpec, issuedMsOf } from '../acme/records/records.ts';
import { IMPORTED } from '../ca/imported.ts';

/** A certificate, reduced to the fields that decide replacement. */
export interface Candidate {
  readonly id: string;
  readonly fleet: string;
  /** An imported certificate has no account, so any can replace it. This is the fleet that it would have. */
  readonly importedFleet: string;
  readonly issuedMs: number;
  readonly notAfterMs: number;
  readonly recalledMs: number | undefined;
  readonly isValid: boolean;
  readonly hasNamedSuccessor: boolean;
}

export function candidateOf(record: StoredRecord, nowMs: number): Candidate {
  const { account, identifiers, notAfterMs } = certificateSpec(record);
  const recall = recallOf(record);
  return {
    id: record.id,
    fleet: fleetOf(account, identifiers),
    importedFleet: fleetOf(IMPORTED, asImported(identifiers)),
    issuedMs: issuedMsOf(record),
    notAfterMs,
    recalledMs: recall && recallStartMs(recall),
    isValid: isValid(record, nowMs),
    hasNamedSuccessor: hasNamedSuccessor(record),
  };
}

/** The serial numbers of the replaced certificates. `candidates` must contain whole fleets. */
export function findReplaced(candidates: readonly Candidate[]): readonly string[] {
  const fleets = new Map<string, Candidate[]>();
  for (const one of candidates) {
    if (!fleets.has(one.fleet)) fleets.set(one.fleet, []);
    fleets.get(one.fleet)!.push(one);
  }
  for (const one of candidates.filter(({ recalledMs }) => recalledMs === undefined)) {
    if (one.importedFleet !== one.fleet) fleets.get(one.importedFleet)?.push(one);
  }
  return [...fleets.values()].flatMap(replacedInFleet);
}

/** An import changes the case of a common name that it takes for a hostname. */
function fleetOf(account: string, names: readonly Identifier[]): string {
  const values = names.map(({ value }) => (account === IMPORTED ? value.toLowerCase() : value));
  return [account, ...values.sort()].join(' ');
}

/** The names that an import stores (io/pki/x509/leaf-names.ts). */
function asImported(names: readonly Identifier[]): readonly Identifier[] {
  const altNames = names.filter(({ type }) => type !== 'cn' && type !== 'upn');
  const commonNames = names.filter(({ type }) => type === 'cn');
  return [altNames, commonNames].find((each) => each.length > 0) ?? names;
}

function replacedInFleet(fleet: readonly Candidate[]): readonly string[] {
  const firstMs = firstRecallMs(fleet);
  // Old ones count even if they have been revoked or have expired since: they used up a successor.
  const old = fleet.filter((one) => {
    return one.recalledMs !== undefined && (one.isValid || one.notAfterMs > firstMs);
  });
  // A host may have renewed twice; only its last certificate counts.
  const fresh = fleet.filter((one) => {
    return one.recalledMs === undefined && one.isValid && !one.hasNamedSuccessor;
  });
  // A large recall is written in batches, each with its own time, and hosts renew meanwhile.
  const recalled = old.map(({ recalledMs }) => recalledMs!).sort((a, b) => b - a);
  const issued = fresh.map(({ issuedMs }) => issuedMs).sort((a, b) => b - a);
  const isMatched = recalled.every((atMs, at) => at < issued.length && issued[at]! >= atMs);
  return isMatched ? old.map(({ id }) => id) : [];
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
