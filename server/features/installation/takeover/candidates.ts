// Works out which keys in another CA's folder could be the one that signs its certificates.
// Invariant: a CA with a subordinate that may be the real issuer is never a sure choice, because a
// root key must not go online by accident.

import { createPublicKey } from 'node:crypto';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import { type Certificate, isSelfIssued } from '../../../../io/pki/x509/certificate.ts';
import { readCaKey } from '../../../../io/pki/x509/keys.ts';
import { isSignedBy } from '../../ca/authority/chain/chain.ts';
import type { Folder, KeyFile } from './folder.ts';
import { findOldCa, type OldCa } from './old-ca.ts';

export interface Candidate extends KeyFile {
  readonly wasEncrypted: boolean;
  /** While the key is encrypted, this is a guess, or undefined if there is none. */
  readonly ca: OldCa | undefined;
}

export interface Shortlist {
  readonly keys: readonly Candidate[];
  /** There is one key, and the operator need not confirm it. */
  readonly isSure: boolean;
}

/** Parsing a key takes a millisecond, so of those named like a leaf, only this many are parsed. */
const MAX_LEAF_KEYS = 500;

/** The keys that belong to a CA certificate, and the encrypted ones that might. */
export function findCandidates(folder: Folder, nowMs: number): readonly Candidate[] {
  const publicKeys = folder.cas.map(({ spki }) => Buffer.from(spki));
  let leafKeys = 0;
  return folder.keys.flatMap(({ file, pem }): readonly Candidate[] => {
    const namesake = folder.namesakes.of(file);
    const guess = namesake && publicKeys.find((spki) => namesake.includes(spki));
    const seemsLeaf = namesake !== undefined && guess === undefined;
    if (pem === undefined) {
      const ca = guess && findOldCa(folder, guess, nowMs);
      return seemsLeaf ? [] : [{ file, pem, wasEncrypted: true, ca }];
    }
    if (seemsLeaf && ++leafKeys > MAX_LEAF_KEYS) return [];
    const ca = ownerOf(folder, pem, nowMs);
    return ca === undefined ? [] : [{ file, pem, wasEncrypted: false, ca }];
  });
}

/** The CA whose certificate matches an unencrypted key, even if Akamu cannot sign with its type. */
export function ownerOf(folder: Folder, pem: string, nowMs: number): OldCa | undefined {
  const spki = spkiOf(pem);
  return spki && findOldCa(folder, spki, nowMs);
}

export function shortlist(folder: Folder, candidates: readonly Candidate[]): Shortlist {
  const unknown = candidates.filter(({ ca }) => ca === undefined);
  const owned = withoutCopies(candidates.filter(({ ca }) => ca !== undefined));
  const lowest = preferring(owned, (upper) => {
    const { certificate } = upper.ca!;
    return !owned.some(
      ({ ca }) => isAbove(upper, ca!) && mayIssue(folder, ca!.certificate, certificate),
    );
  });
  const best = preferring(lowest, ({ ca }) => ca!.flaw === undefined);
  if (best.length === 0) return { keys: unknown, isSure: unknown.length === 1 };
  const isDoubtful = best.some(({ ca }) => {
    const upper = ca!.certificate;
    // A skipped file may hold the certificate of its intermediate.
    const isIdleRoot = isSelfIssued(upper) && !folder.leaves.hasAnyOf(upper);
    if (isIdleRoot && folder.skipped.length > 0) return true;
    return folder.cas
      .filter((lower) => !equalBytes(lower.spki, upper.spki) && isSignedBy(lower, upper))
      .some((lower) => unknown.length > 0 || mayIssue(folder, lower, upper));
  });
  if (isDoubtful) return { keys: [...best, ...unknown], isSure: false };
  return { keys: best, isSure: best.length === 1 };
}

/** Whether a key belongs to one of this CA's parents. */
export function isAbove({ ca }: Candidate, { parents }: OldCa): boolean {
  return ca !== undefined && parents.some(({ spki }) => equalBytes(spki, ca.certificate.spki));
}

/** A subordinate counts as the issuing CA, unless only its parent has leaves. */
function mayIssue({ leaves }: Folder, lower: Certificate, upper: Certificate): boolean {
  return leaves.hasAnyOf(lower) || !leaves.hasAnyOf(upper);
}

/** An unencrypted key replaces the other candidates for its CA. Encrypted ones cannot be compared. */
function withoutCopies(owned: readonly Candidate[]): readonly Candidate[] {
  return owned.filter((key) => {
    const open = owned.find(({ pem, ca }) => {
      return pem !== undefined && equalBytes(ca!.certificate.spki, key.ca!.certificate.spki);
    });
    return (open ?? key) === key;
  });
}

/** Those that pass the test, or all if none does. */
function preferring<T>(all: readonly T[], isPreferred: (each: T) => boolean): readonly T[] {
  const preferred = all.filter(isPreferred);
  return preferred.length > 0 ? preferred : all;
}

function spkiOf(pem: string): Uint8Array | undefined {
  const key = readCaKey(pem);
  if (key.ok) return key.value.publicKey.spki;
  try {
    return createPublicKey(pem).export({ type: 'spki', format: 'der' });
  } catch {
    return undefined;
  }
}
