// Looks up the issuers of a node's CAs, and signs the certificates that the core orders.

import { lacksIssuingKey } from '../../../core/features/ca/hierarchy.ts';
import type { IssueAnswer, IssueRequest, Unavailable } from '../../../core/features/ca/issuance.ts';
import type { IssuerPolicy } from '../../../core/features/ca/policy.ts';
import { activeIssuer, canIssue, withSuccessors } from '../../../core/features/ca/rollover.ts';
import type { Fingerprints } from '../../../core/gossip/contract.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { SignerUnavailable } from '../../../io/pki/x509/signer.ts';
import type { CertificateAuthority, OpenedCa } from '../../ca/ca.ts';
import { isSameIssuer } from '../../ca/chain/chain.ts';

declare module '../../api/route.ts' {
  interface ServerSide {
    readonly authorities: Authorities;
  }
}

/** The opened CAs by id. */
export type Authorities = ReadonlyMap<string, OpenedCa>;

declare module '../../health/check.ts' {
  interface CheckContext {
    readonly authorities: Authorities;
  }
}

/** So that a node's announcement fits its field. */
const MAX_COMPARED_KEYS = 16;

/** For each CA's newest key. Nodes compare these like shared settings, as their tokens may differ. */
export function serialFingerprints(authorities: Authorities): Fingerprints {
  const entries = [...authorities.values()].slice(0, MAX_COMPARED_KEYS).map((ca) => {
    const { issuer, serialFingerprint } = ca.successors.at(-1) ?? ca;
    return [`serial_seed.${ca.id}.${issuer.key.publicKey.spkiHash.slice(0, 6)}`, serialFingerprint];
  });
  return Object.fromEntries(entries);
}

/** Every key that these CAs have had, with its standing, under each of its IDs. */
export function issuerStandings(authorities: Authorities): readonly IssuerPolicy[] {
  const issuers = [...authorities.values()].flatMap(({ history }) => history?.issuers ?? []);
  return issuers.flatMap(({ id: current, formerIds, keyId, status, untrusted, compromise }) => {
    const isWithdrawn = status === 'withdrawn';
    const standing = { keyId, untrusted, isWithdrawn, ...(compromise && { compromise }) };
    return [current, ...formerIds].map((id) => ({ id, ...standing }));
  });
}

/** The configured CAs and their successors. */
export function everyKey(authorities: Authorities): readonly CertificateAuthority[] {
  return [...authorities.values()].flatMap(withSuccessors);
}

/** The certificates of these CAs themselves, with their parents and cross-certificates. */
export function ownCertificates(authorities: Authorities): readonly Certificate[] {
  return [...authorities.values()].flatMap(
    (ca) => ca.history?.certificates ?? [ca.issuer.certificate],
  );
}

/** Looks up a configured CA, or one of its successors, by its ID or a former one. */
export function findAuthority(
  authorities: Authorities,
  id: string,
): CertificateAuthority | undefined {
  return everyKey(authorities).find((each) => each.id === id || each.formerIds.includes(id));
}

/** The other IDs that an issuer has signed under. Clients tell issuers apart only by name and key. */
export function aliasesOf(authorities: Authorities, own: CertificateAuthority): readonly string[] {
  const ids = everyKey(authorities)
    .filter(({ issuer }) => isSameIssuer(issuer.certificate, own.issuer.certificate))
    .flatMap(({ id, formerIds }) => [id, ...formerIds]);
  return [...new Set(ids)].filter((id) => id !== own.id);
}

/** Looks up the issuing CA by a configured ID; undefined if that CA is not open yet. */
export function issuingFrom(
  authorities: Authorities,
  nowMs: number,
): (id: string) => CertificateAuthority | undefined {
  return (id) => {
    const opened = authorities.get(id);
    return opened && activeIssuer(opened, nowMs);
  };
}

/** Why this node cannot sign the orders that its peers create; undefined if it can. */
export function missingKeyError(authorities: Authorities, nowMs: number): string | undefined {
  for (const ca of authorities.values()) {
    if (!ca.history?.missing.length) continue;
    const isStuck = !canIssue(activeIssuer(ca, nowMs), nowMs);
    if (lacksIssuingKey(ca.history.missing, isStuck, nowMs)) {
      return `the current key of CA "${ca.id}" is not in next_key_files`;
    }
  }
  return undefined;
}

export async function issueCertificate(
  authorities: Authorities,
  request: IssueRequest,
): Promise<IssueAnswer | Unavailable> {
  const authority = findAuthority(authorities, request.ca);
  if (authority !== undefined) return authority.issue(request).catch(unavailable);
  const detail = `this order's CA "${request.ca}" is no longer configured`;
  return { ok: false, problem: 'serverInternal', detail };
}

/** Turns a token outage into a result that the core retries, and rethrows other errors. */
export function unavailable(error: unknown): Unavailable {
  if (error instanceof SignerUnavailable) return 'unavailable';
  throw error;
}
