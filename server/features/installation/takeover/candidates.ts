// Works out which keys in another CA's folder could be the one that signs its certificates.
// Invariant: a CA is never a sure choice while another may be the real issuer. In particular, a root
// key must not go online by accident.

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { type Certificate, isSelfIssued } from '../../../../io/pki/x509/certificate.ts';
import { spkiOfPrivateKey } from '../../../../io/pki/x509/keys.ts';
import { isSameName } from '../../../../io/pki/x509/name.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import type { Folder, KeyFile } from './folder.ts';
import { findOldCa, type OldCa } from './old-ca.ts';

export interface Candidate extends KeyFile {
  readonly wasEncrypted: boolean;
  /** While the key is encrypted, this is a guess, or undefined if there is none. */
  readonly ca: OldCa | undefined;
  /** It is encrypted, and named like a file that is no CA certificate. */
  readonly seemsLeaf?: boolean;
}

/** Parsing a key takes a millisecond, so of those named like a leaf, only this many are parsed. */
const MAX_LEAF_KEYS = 500;

/** The keys that belong to a CA certificate, and all encrypted ones. */
export function findCandidates(folder: Folder, nowMs: number): readonly Candidate[] {
  const publicKeys = folder.cas.map(({ spki }) => Buffer.from(spki));
  let leafKeys = 0;
  return folder.keys.flatMap(({ file, pem }): readonly Candidate[] => {
    const namesake = folder.namesakes.of(file);
    const guess = namesake && publicKeys.find((spki) => namesake.includes(spki));
    const seemsLeaf = namesake !== undefined && guess === undefined;
    if (pem === undefined) {
      const ca = guess && findOldCa(folder, guess, nowMs);
      return [{ file, pem, wasEncrypted: true, ca, seemsLeaf }];
    }
    if (seemsLeaf && ++leafKeys > MAX_LEAF_KEYS) return [];
    const ca = ownerOf(folder, pem, nowMs);
    return ca === undefined ? [] : [{ file, pem, wasEncrypted: false, ca }];
  });
}

/** The CA whose certificate matches an unencrypted key, even if Akamu cannot sign with its type. */
export function ownerOf(folder: Folder, pem: string, nowMs: number): OldCa | undefined {
  const spki = spkiOfPrivateKey(pem);
  return spki && findOldCa(folder, spki, nowMs);
}

/** `isSure`: there is one key, and the operator need not confirm it. */
export function shortlist(folder: Folder, candidates: readonly Candidate[], nowMs: number) {
  const unknown = candidates.filter(({ ca, seemsLeaf }) => ca === undefined && !seemsLeaf);
  const owned = withoutCopies(candidates.filter(({ ca }) => ca !== undefined));
  const lowest = preferring(owned, (upper) => {
    const { certificate } = upper.ca!;
    return !owned.some(
      ({ ca }) => isAbove(upper, ca!) && mayIssue(folder, ca!.certificate, certificate),
    );
  });
  const best = preferring(lowest, ({ ca }) => ca!.flaw === undefined);
  if (best.length === 0) return { keys: unknown, isSure: unknown.length === 1 };
  const rivals = keylessCas(folder, owned, nowMs);
  const encrypted = candidates.filter((each) => each.pem === undefined && !best.includes(each));
  const hasSkipped = folder.skipped.length > 0;
  // The key of a CA in use may have any name, or be in a PKCS#12 file, which is skipped.
  if (rivals.some((ca) => isInUse(folder, ca)) && (encrypted.length > 0 || hasSkipped))
    return { keys: [...new Set([...best, ...unknown, ...encrypted])], isSure: false };
  const mayMissCa = hasSkipped || folder.leaves.hasIssuerBesides(folder.cas);
  const mayHaveRival = unknown.length > 0 && (rivals.length > 0 || mayMissCa);
  const mayHaveSubordinate = best.some(({ ca }) => {
    const upper = ca!.certificate;
    // A skipped file may hold the certificate of its intermediate.
    const isIdleRoot = isSelfIssued(upper) && !folder.leaves.hasAnyOf(upper);
    if (isIdleRoot && hasSkipped) return true;
    return folder.cas
      .filter((lower) => !equalBytes(lower.spki, upper.spki) && isSignedBy(lower, upper))
      .some((lower) => unknown.length > 0 || mayIssue(folder, lower, upper));
  });
  if (mayHaveRival || mayHaveSubordinate) return { keys: [...best, ...unknown], isSure: false };
  return { keys: best, isSure: best.length === 1 };
}

/** Whether a key belongs to one of this CA's parents. */
export function isAbove({ ca }: Candidate, { parents }: OldCa): boolean {
  return ca !== undefined && parents.some(({ spki }) => equalBytes(spki, ca.certificate.spki));
}

/** The unexpired CAs that are not in the chain of any of these keys. */
function keylessCas(
  { cas }: Folder,
  owned: readonly Candidate[],
  nowMs: number,
): readonly Certificate[] {
  const known = owned.flatMap(({ ca }) => [ca!.certificate, ...ca!.parents, ...ca!.alternate]);
  return cas.filter(({ spki, notAfterMs }) => {
    return notAfterMs > nowMs && !known.some((each) => equalBytes(each.spki, spki));
  });
}

function isInUse({ leaves, crls }: Folder, ca: Certificate): boolean {
  return leaves.hasAnyOf(ca) || crls.some(({ issuer }) => isSameName(issuer, ca.subject));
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
