// A CA in another CA's folder: the best certificate for one key, its chain and its parents' CRLs.
// Invariant: a CA without a flaw passes `akamu config check`, because the same functions judge it.

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { type Explanation, toExplanation } from '../../../../core/lib/explanation.ts';
import { type Certificate, isSelfIssued } from '../../../../io/pki/x509/certificate.ts';
import { isCrlSignedBy } from '../../../../io/pki/x509/crl-reader.ts';
import { isSameName } from '../../../../io/pki/x509/name.ts';
import { attempt, explainReading } from '../../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../../io/pki/x509/signed-by.ts';
import { findParentChains, isSameIssuer, refuseBroken } from '../../../ca/chain/chain.ts';
import { chainLimits } from '../../../ca/chain/limits.ts';
import {
  type ParentCrl,
  readParentCrls,
  receivedAt,
  withoutSuperseded,
} from '../../../ca/chain/parent-crl.ts';
import { validFirst } from '../../../ca/chain/valid-first.ts';
import { chainErrors } from '../../../ca/chain/warnings.ts';
import { CaError } from '../../../ca/config.ts';
import { checkCa } from '../../../ca/files/read.ts';
import { fitsCertFile } from '../../../ca/history/crl-files.ts';
import { revocationsOf } from '../../../ca/history/derive.ts';
import { isListedIn } from '../../../ca/history/key-history.ts';
import type { Folder } from './folder.ts';

export interface OldCa {
  readonly certificate: Certificate;
  /** Nearest first. */
  readonly parents: readonly Certificate[];
  /** A second path, through a cross-certificate. Empty if there is none. */
  readonly alternate: readonly Certificate[];
  /** All that are usable, except those that a later one makes redundant. */
  readonly parentCrls: readonly ParentCrl[];
  /** Why Akamu cannot issue with it, and the fix. */
  readonly flaw: Explanation | undefined;
}

/** Undefined if no CA certificate in the folder has this public key. */
export function findOldCa(folder: Folder, spki: Uint8Array, nowMs: number): OldCa | undefined {
  const related = new Set(folder.cas.filter((each) => equalBytes(each.spki, spki)));
  for (const lower of related) {
    for (const upper of folder.cas) if (isSignedBy(lower, upper)) related.add(upper);
  }
  const known = validFirst([...related], nowMs);
  const versions = known
    .filter((each) => equalBytes(each.spki, spki))
    .map((certificate) => withChain(folder, certificate, known, nowMs));
  return versions.find(({ flaw }) => flaw === undefined) ?? versions[0];
}

/** The topmost certificate, which is the root unless that is missing. */
export function topOf({ certificate, parents }: OldCa): Certificate {
  return parents.at(-1) ?? certificate;
}

/** The CRLs that go into `cert_file`. All or none, because a subset would pass for complete. */
export function keptCrls({ parentCrls }: OldCa): readonly ParentCrl[] {
  return fitsCertFile(parentCrls.map(({ der }) => der)) ? parentCrls : [];
}

export function hasRoot(ca: OldCa): boolean {
  return isSelfIssued(topOf(ca));
}

export function hasCrlOf({ crls }: Folder, issuer: Certificate): boolean {
  return crls.some((crl) => {
    const reading = attempt('the CRL', () => isCrlSignedBy(crl, issuer));
    return reading.ok && reading.value;
  });
}

function withChain(
  folder: Folder,
  certificate: Certificate,
  known: readonly Certificate[],
  nowMs: number,
): OldCa {
  const others = known.filter((each) => each !== certificate);
  const { parents, alternate = [] } = findParentChains(certificate, others);
  const chain = [certificate, ...parents];
  const parentCrls = parentCrlsOf(folder, [...chain, ...alternate], nowMs);
  const reading = attempt('a certificate', () => flawOf(chain, parentCrls, nowMs));
  return {
    certificate,
    parents,
    alternate: alternate.every(({ notAfterMs }) => notAfterMs > nowMs) ? alternate : [],
    parentCrls,
    flaw: reading.ok ? reading.value : explainReading(reading),
  };
}

function parentCrlsOf(
  { crls }: Folder,
  chain: readonly Certificate[],
  nowMs: number,
): readonly ParentCrl[] {
  const [own, ...parents] = chain;
  // The CA's own CRLs can be long, and are left to the import.
  const ders = crls
    .filter(({ issuer }) => parents.some(({ subject }) => isSameName(issuer, subject)))
    .map(({ der }) => der);
  const read = readParentCrls(receivedAt(nowMs, ders), chain);
  return withoutSuperseded(read.filter(({ signer }) => !isSameIssuer(signer, own!)));
}

/** Throws X509Refusal or DerError. */
function flawOf(
  chain: readonly Certificate[],
  crls: readonly ParentCrl[],
  nowMs: number,
): Explanation | undefined {
  try {
    checkCa(chain[0]!, 'its certificate');
    for (const each of chain) refuseBroken(each, 'its chain');
  } catch (error) {
    if (error instanceof CaError) return toExplanation(error);
    throw error;
  }
  const [error] = chainErrors(chain, nowMs);
  if (error !== undefined) return { problem: error.message, fix: error.fix };
  const revocations = crls.flatMap(revocationsOf);
  const isRevoked = chain.some(
    (each) => !isSelfIssued(each) && isListedIn(revocations, each, chain),
  );
  if (isRevoked)
    return { problem: 'a parent CA has revoked it', fix: 'take over the CA that replaced it' };
  if (chainLimits(chain).allowsPurpose('serverAuth')) return undefined;
  return {
    problem: 'its chain does not allow TLS server certificates',
    fix: 'reissue it with serverAuth',
  };
}
