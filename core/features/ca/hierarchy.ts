// Decides from the CA records which keys a CA has, which chain each one serves, and what is revoked.
// Invariant: the result does not depend on the order of the records. Revocation sticks to the key:
// no new certificate or CRL undoes it, unless a certificate was revoked as `superseded`.
// Never here: which of the keys issues at a given time (rollover.ts).

import { REVOCATION_REASONS } from '../../lib/x509.ts';
import type { CaChain, CaIssuer, CaRecords, CaRevocation, CertificateRef } from './records.ts';

/** The chain in `cert_file`, which is not a record. */
export interface FirstChain extends CaChain {
  /** The IDs that the CA had before its `id` was edited. Their records are its own. */
  readonly formerIds?: readonly string[];
}

export interface KeyState {
  readonly chain: CaChain;
  /** Every chain that the key ever had. */
  readonly allChains: readonly CaChain[];
  readonly revocation: CaRevocation | undefined;
}

/** `sinceMs`: when it takes over new orders. It is infinite while a member lacks a local key. */
export type ScheduledIssuer = CaIssuer & { readonly sinceMs: number };

/** A CA's first key, and the later ones that this node can sign with, oldest first. */
export interface CaKeys extends KeyState {
  readonly successors: readonly (KeyState & ScheduledIssuer)[];
  /** The later keys that it cannot sign with. `untilMs`: when the next key takes over. */
  readonly missing: readonly (ScheduledIssuer & { readonly untilMs: number })[];
}

export interface RootCrl {
  readonly number: bigint;
  readonly revoked: readonly { readonly serial: string }[];
}

export class Hierarchy {
  readonly records: CaRecords;

  constructor(records: CaRecords) {
    this.records = records;
  }

  /** `isHeld` says whether this node has a chain's certificates and its private key. */
  keys(first: FirstChain, isHeld: (chain: CaChain) => boolean): CaKeys {
    const stateOf = (key: string): KeyState | undefined => {
      const all = [first, ...this.records.chains].filter((chain) => chain.key === key);
      const usable = all.filter((chain) => {
        return chain === first || (belongsTo(first, chain) && !chain.isWithdrawn && isHeld(chain));
      });
      const chain = this.preferredChain(usable);
      return (
        chain && {
          chain,
          allChains: all.toSorted(byPreference),
          revocation: this.revocation(chain, all),
        }
      );
    };
    const issuers = this.laterIssuers(first)
      .filter(({ isWithdrawn }) => !isWithdrawn)
      .sort((a, b) => a.number - b.number || a.atMs - b.atMs || (a.key < b.key ? -1 : 1))
      .map((issuer) => ({ ...issuer, sinceMs: this.activationMs(issuer) }));
    const successors = issuers.flatMap((issuer) => {
      const state = stateOf(issuer.key);
      return state === undefined ? [] : [{ ...issuer, ...state }];
    });
    const missing = issuers.flatMap((issuer, at) => {
      if (successors.some(({ key }) => key === issuer.key)) return [];
      const untilMs = Math.min(...issuers.slice(at + 1).map(({ sinceMs }) => sinceMs));
      // A local key that was replaced before it reached every node is no longer needed.
      const isAbandoned = !Number.isFinite(issuer.sinceMs) && Number.isFinite(untilMs);
      return isAbandoned ? [] : [{ ...issuer, untilMs }];
    });
    return { ...stateOf(first.key)!, successors, missing };
  }

  /** A CA's later keys, each once. Of a key's records under several IDs, a withdrawn one wins. */
  laterIssuers(first: FirstChain): CaIssuer[] {
    const all = this.records.issuers.filter(
      (each) => belongsTo(first, each) && each.key !== first.key,
    );
    const ranked = all.toSorted(
      (a, b) =>
        Number(!a.isWithdrawn) - Number(!b.isWithdrawn) ||
        a.atMs - b.atMs ||
        (a.ca < b.ca ? -1 : 1),
    );
    return all.filter((each) => each === ranked.find(({ key }) => key === each.key));
  }

  activationMs({ atMs, delayMs, local, isDistributed }: CaIssuer): number {
    return local !== undefined && !isDistributed ? Number.POSITIVE_INFINITY : atMs + delayMs;
  }

  /** The chain that expires last, and among those the latest. */
  preferredChain(chains: readonly CaChain[]): CaChain | undefined {
    return chains.toSorted(byPreference).at(-1);
  }

  /** Why a key must not sign. `all`: every chain that it ever had. */
  revocation(inUse: CaChain, all: readonly CaChain[]): CaRevocation | undefined {
    const earlier = this.#entriesFor(all.flatMap(({ own }) => own));
    return this.#entriesFor(inUse.path)[0] ?? earlier.find((entry) => !isSuperseded(entry));
  }

  /** The earliest entry that disowns all that the key has signed. `superseded` never does. */
  compromise(inUse: CaChain, all: readonly CaChain[]): CaRevocation | undefined {
    const certificates = [...inUse.path, ...all.flatMap(({ own }) => own)];
    return this.#entriesFor(certificates).find((entry) => !isSuperseded(entry));
  }

  /** The entries that the next CRL of this key must have, one for each serial number. */
  revokedBy(parent: string, added: readonly CaRevocation[] = []): readonly CaRevocation[] {
    const entries = new Map<string, CaRevocation>();
    const all = [...this.records.revocations, ...added].filter((entry) => entry.parent === parent);
    for (const entry of all.sort(byPrecedence)) entries.getOrInsert(entry.serial, entry);
    return [...entries.values()];
  }

  /**
   * Which of one root's CRLs to serve: the most complete, and then the newest. One with fewer entries
   * was signed without knowledge of the other, for example during a partition.
   */
  preferredCrl<Crl extends RootCrl>(crls: readonly Crl[]): Crl | undefined {
    return crls
      .toSorted((a, b) => a.revoked.length - b.revoked.length || Number(a.number - b.number))
      .at(-1);
  }

  #entriesFor(certificates: readonly CertificateRef[]): readonly CaRevocation[] {
    const entries = this.records.revocations.filter(({ parent, serial }) => {
      return certificates.some((each) => each.parent === parent && each.serial === serial);
    });
    return entries.sort(byPrecedence);
  }
}

/** Whether a record is stored under the CA's ID, or under a former one. */
export function belongsTo(first: FirstChain, { ca }: { readonly ca: string }): boolean {
  return ca === first.ca || first.formerIds?.includes(ca) === true;
}

/** The serial numbers that a root has revoked, but that are not in this CRL. */
export function unlistedSerials(
  revoked: RootCrl['revoked'],
  crl: Pick<RootCrl, 'revoked'> | undefined,
): string[] {
  const listed = new Set(crl?.revoked.map(({ serial }) => serial));
  return revoked.map(({ serial }) => serial).filter((serial) => !listed.has(serial));
}

/** Whether the other nodes issue with a local key that this one lacks. `isStuck`: its own cannot issue. */
export function lacksIssuingKey(
  missing: CaKeys['missing'],
  isStuck: boolean,
  nowMs: number,
): boolean {
  return missing.some(({ local, sinceMs, untilMs }) => {
    return local !== undefined && (isStuck || sinceMs <= nowMs) && nowMs < untilMs;
  });
}

/** Sorts the chains of one key in the order in which they replace each other. */
export function byPreference(a: CaChain, b: CaChain): number {
  // Number 0 is a bare certificate, which replaces only one that expires earlier.
  const byTime = (a.atMs - b.atMs) * (a.number === 0 ? -1 : 1);
  return a.notAfterMs - b.notAfterMs || a.number - b.number || byTime || (a.id < b.id ? -1 : 1);
}

export function isSuperseded({ reason }: CaRevocation): boolean {
  return reason === REVOCATION_REASONS.superseded;
}

export function isHold({ reason }: { readonly reason: number }): boolean {
  return reason === REVOCATION_REASONS.certificateHold;
}

/** A hold ranks below the revocation that follows it, although it is older. */
function byPrecedence(a: CaRevocation, b: CaRevocation): number {
  const byReason =
    Number(isSuperseded(a)) - Number(isSuperseded(b)) || Number(isHold(a)) - Number(isHold(b));
  return byReason || a.atMs - b.atMs || a.reason - b.reason || (a.serial < b.serial ? -1 : 1);
}
