// What the commands do about revoked keys.
// Never here: deciding whether a key is revoked (core/features/ca/hierarchy.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { REVOCATION_REASONS } from '../../../core/lib/x509.ts';
import { type Certificate, formatSubject, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { leadsToOldRoot } from '../chain/chain.ts';
import { CaError } from '../config.ts';
import { keyHash } from './derive.ts';
import { isListedIn, type KeyHistory, latestGeneration } from './key-history.ts';

/** Call before a key is certified, put into a CSR or imported. Throws CaError if it was revoked. */
export function requireUnrevoked(history: KeyHistory, spki: Uint8Array): void {
  const issuer = history.issuers.find(({ key }) => key === keyHash({ spki }));
  if (issuer === undefined || issuer.status === 'trusted') return;
  throw new CaError({
    problem: `this key cannot be certified again, because it was ${issuer.status}`,
    fix: 'replace it with akamu ca renew --new-key, or akamu ca csr --new-key',
  });
}

/** Throws CaError if a certificate in this chain was revoked. */
export function requireUnlisted(history: KeyHistory, chain: readonly Certificate[]): void {
  const revoked = chain.find((each) => isListedIn(history.records.revocations, each, chain));
  if (revoked === undefined) return;
  const advice = isSelfIssued(revoked)
    ? 'replace the root with akamu ca new-root'
    : 'have it reissued';
  const isUnderOldRoot = mustSwitchRoot(history) && hasRetiredRoot(history, chain);
  const fix = isUnderOldRoot ? 'leave the retired root with akamu ca switch-root' : advice;
  throw new CaError({
    problem: `the certificate ${revoked.serial} of ${formatSubject(revoked)} was revoked`,
    fix,
  });
}

/** Whether a restore has undone the switch from a retired root. Only the key's chain is then at fault. */
export function mustSwitchRoot(history: KeyHistory): boolean {
  const current = latestGeneration(history);
  return leadsToOldRoot(current) && hasRetiredRoot(history, current.parents);
}

export function hasRetiredRoot(
  { retiredRoots }: KeyHistory,
  chain: readonly Certificate[],
): boolean {
  return retiredRoots.some((root) => chain.some(({ spki }) => equalBytes(spki, root.spki)));
}

/** That serial number, and those of all `known` certificates for its key, which a thief could use. */
export function serialsToRevoke(
  serial: string,
  reason: number,
  known: readonly Certificate[],
): readonly string[] {
  const named = known.find((each) => each.serial === serial);
  if (named === undefined || reason === REVOCATION_REASONS.superseded) return [serial];
  const sameKey = known.filter(({ spki }) => equalBytes(spki, named.spki));
  return [...new Set(sameKey.map((each) => each.serial))];
}
