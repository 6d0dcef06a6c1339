// A CA in another CA's folder: the best certificate for one key, its chain and its parents' CRLs.
// Invariant: a CA without a flaw passes `akamu config check`, because the same functions judge it.

import { equalBytes } from '../../../../core/lib/bytes.ts';
import { type Certificate, isSelfIssued } from '../../../../io/pki/x509/certificate.ts';
import {
  type AnyCrl,
  isCrlSignedBy,
  isDelta,
  listsSerial,
} from '../../../../io/pki/x509/crl-reader.ts';
import { attempt } from '../../../../io/pki/x509/refusal.ts';
import { findParentChains, isSignedBy, refuseBroken } from '../../ca/authority/chain/chain.ts';
import { chainLimits } from '../../ca/authority/chain/limits.ts';
import { validFirst } from '../../ca/authority/chain/valid-first.ts';
import { chainErrors } from '../../ca/authority/chain/warnings.ts';
import { CaError } from '../../ca/authority/config.ts';
import { checkCa } from '../../ca/authority/files/read.ts';
import type { Folder } from './folder.ts';

export interface OldCa {
  readonly certificate: Certificate;
  /** Nearest first. */
  readonly parents: readonly Certificate[];
  /** A second path, through a cross-certificate. Empty if there is none. */
  readonly alternate: readonly Certificate[];
  readonly parentCrls: readonly AnyCrl[];
  /** Why Akamu cannot issue with it, and the fix. */
  readonly flaw: string | undefined;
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

export function hasRoot(ca: OldCa): boolean {
  return isSelfIssued(topOf(ca));
}

export function crlsOf({ crls }: Folder, issuer: Certificate): readonly AnyCrl[] {
  return crls.filter((crl) => {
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
  const reading = attempt('a certificate', () => flawOf(folder, chain, nowMs));
  return {
    certificate,
    parents,
    alternate: alternate.every(({ notAfterMs }) => notAfterMs > nowMs) ? alternate : [],
    parentCrls: parents.flatMap((parent) => newest(crlsOf(folder, parent))),
    flaw: reading.ok ? reading.value : reading.reason,
  };
}

/** The newest complete CRL, and a delta CRL that came after it. */
function newest(crls: readonly AnyCrl[]): readonly AnyCrl[] {
  const sorted = crls.toSorted((a, b) => {
    return b.thisUpdateMs - a.thisUpdateMs || Number(b.number - a.number);
  });
  const complete = sorted.find((crl) => !isDelta(crl));
  return complete === undefined ? [] : [...new Set([complete, sorted[0]!])];
}

/** Throws Refusal or DerError. */
function flawOf(folder: Folder, chain: readonly Certificate[], nowMs: number): string | undefined {
  try {
    checkCa(chain[0]!, 'its certificate');
    for (const each of chain) refuseBroken(each, 'its chain');
  } catch (error) {
    if (error instanceof CaError) return error.message;
    throw error;
  }
  const [error] = chainErrors(chain, nowMs);
  if (error !== undefined) return `${error.message}; ${error.fix}`;
  const isRevoked = chain.slice(1).some((parent, below) => {
    return crlsOf(folder, parent).some((crl) => listsSerial(crl, chain[below]!.serial));
  });
  if (isRevoked) return 'a parent CA has revoked it; take over the CA that replaced it';
  if (chainLimits(chain).allowsPurpose('serverAuth')) return undefined;
  return 'its chain does not allow TLS server certificates; reissue it with serverAuth';
}
