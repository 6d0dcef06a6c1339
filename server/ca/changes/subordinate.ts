// The certificate of a subordinate CA, which the root key signs for others to run.
// Invariant: of the CSR, only the subject and the key count, and the lifetime and the path length
// stay within those of the root's own chain.
// Never here: checking the subject and the key against the cluster's (subordinates/request.ts).

import { equalBytes } from '../../../core/lib/bytes.ts';
import { bytesToIp } from '../../../core/lib/names/ip-address.ts';
import { lastAddress, parseNetwork } from '../../../core/lib/names/ip-network.ts';
import { constraintViolation } from '../../../core/lib/names/name-constraints.ts';
import { CLOCK_GRACE_MS, DAY_MS, pluralize } from '../../../core/lib/time.ts';
import { readSequence, readString } from '../../../io/pki/der-reader.ts';
import {
  type Certificate,
  type CertificatePlan,
  formatSubject,
  isSelfIssued,
} from '../../../io/pki/x509/certificate.ts';
import {
  authorityKeyIdentifier,
  basicConstraintsCa,
  certificatePolicies,
  keyUsage,
  subjectKeyIdentifier,
} from '../../../io/pki/x509/extensions.ts';
import { keyIdOf } from '../../../io/pki/x509/issuer.ts';
import { attributesOf } from '../../../io/pki/x509/name.ts';
import { encodedOid, OID } from '../../../io/pki/x509/oids.ts';
import type { PublicKey } from '../../../io/pki/x509/public-key.ts';
import { formatDate, quote } from '../../../io/printable.ts';
import { findParentChains } from '../chain/chain.ts';
import { type ChainLimits, chainLimits } from '../chain/limits.ts';
import { nameConstraints } from '../chain/name-constraints.ts';
import { chainErrors, pathLengthLimit } from '../chain/warnings.ts';
import { type AuthorityConfig, CaError } from '../config.ts';
import type { CaContext } from '../files/ca-files.ts';
import { requireUnlisted } from '../history/revoked-key.ts';
import { CA_KEY_USAGES, floorToSecond, positiveSerial } from '../profile.ts';
import { type Ceremony, rootUrls } from './renewal.ts';

export interface SubordinateTerms {
  /** A DER name. */
  readonly subject: Uint8Array;
  readonly publicKey: PublicKey;
  /** Undefined for the default, which ends no later than the root. */
  readonly days: number | undefined;
  readonly pathLength: number;
  /** In the form of `name_constraints`. If empty, there is no limit. */
  readonly permittedNames: readonly string[];
  /** Exempts URIs from `permittedNames`. */
  readonly allowsAnyUri: boolean;
}

const DEFAULT_DAYS = 1825;

/** Throws CaError. */
export function planSubordinate(
  ceremony: Ceremony,
  config: AuthorityConfig,
  { nowMs, random }: CaContext,
  terms: SubordinateTerms,
): CertificatePlan {
  const { root } = ceremony;
  const { subject, publicKey, days, pathLength, permittedNames } = terms;
  const parents = signerChain(ceremony);
  const limits = chainLimits(parents);
  requireUsableSigner(ceremony, parents, nowMs);
  requirePathLength(parents, pathLength);
  requirePermitted(limits, terms);
  return {
    serial: positiveSerial(random(16)),
    issuer: root.certificate.subject,
    subject,
    notBeforeMs: floorToSecond(nowMs - CLOCK_GRACE_MS),
    notAfterMs: expiryOf(parents, days, nowMs),
    spki: publicKey.spki,
    extensions: [
      keyUsage(CA_KEY_USAGES),
      basicConstraintsCa(pathLength),
      subjectKeyIdentifier(keyIdOf(publicKey.bits)),
      authorityKeyIdentifier(root.keyId),
      certificatePolicies(...(limits.policies ?? ['anyPolicy' as const])),
      // No OCSP URL, which would stop working once the root key is offline.
      ...rootUrls(ceremony, config),
      // Akamu's policy does not bind it, so by default its URIs are constrained too.
      ...nameConstraints(permittedNames, { includesUris: !terms.allowsAnyUri }),
    ],
  };
}

export function hasCrlUrl({ extensions }: CertificatePlan): boolean {
  const fields = extensions.map((each) => readSequence(each, 'an extension').any('its type'));
  return fields.some(({ bytes }) => equalBytes(bytes, encodedOid('crlDistributionPoints')));
}

/** The certificate of the key that signs, and those above it. */
export function signerChain({ root, files }: Ceremony): readonly Certificate[] {
  const known = [...files.parents, ...(files.alternate ?? [])];
  return [root.certificate, ...findParentChains(root.certificate, known).parents];
}

function requireUsableSigner(
  { history, files }: Ceremony,
  parents: readonly Certificate[],
  nowMs: number,
): void {
  if (isSelfIssued(files.issuer.certificate)) {
    throw new CaError({
      problem: 'this CA is its own root, so it has no root CRL that could revoke a subordinate CA',
      fix: 'first give it an intermediate with akamu ca renew --new-key',
    });
  }
  requireUnlisted(history, parents);
  const [error] = chainErrors(parents, nowMs);
  if (error !== undefined) throw new CaError({ problem: error.message, fix: error.fix });
}

function requirePathLength(parents: readonly Certificate[], pathLength: number): void {
  for (const [between, parent] of parents.entries()) {
    const limit = pathLengthLimit(parent) - between - 1;
    if (pathLength <= limit) continue;
    const fix = limit < 0 ? 'use a CA higher in its chain' : `pass --path-length ${limit} or less`;
    const allowed = pluralize(pathLengthLimit(parent), 'CA');
    throw new CaError({ problem: `${formatSubject(parent)} allows only ${allowed} below it`, fix });
  }
}

function requirePermitted(
  { names }: ChainLimits,
  { subject, permittedNames }: SubordinateTerms,
): void {
  for (const text of permittedNames) {
    const violation = boundsOf(text)
      .map((name) => constraintViolation(names, name))
      .find(Boolean);
    if (violation === undefined) continue;
    throw new CaError({
      problem: `the root's name constraints do not allow ${quote(text)}: ${violation}`,
      fix: 'change --name-constraints',
    });
  }
  // Clients apply constraints on mailboxes to the subject too (RFC 5280 §4.2.1.10).
  for (const { value } of attributesOf(subject).filter(({ oid }) => oid === OID.emailAddress)) {
    const address = readString(value) ?? '';
    const violation = constraintViolation(names, { type: 'email', value: address.toLowerCase() });
    if (violation === undefined) continue;
    throw new CaError({
      problem: `the root's name constraints do not allow the subject's ${quote(address)}: ${violation}`,
      fix: 'create a CSR without it',
    });
  }
}

/** A domain, or the first and last address of a network. */
function boundsOf(text: string) {
  const network = parseNetwork(text);
  if (network === undefined) return [{ type: 'dns', value: text } as const];
  const addresses = [network.prefix, lastAddress(network)];
  return addresses.map((bytes) => ({ type: 'ip', value: bytesToIp(bytes) }) as const);
}

function expiryOf(parents: readonly Certificate[], days: number | undefined, nowMs: number) {
  const first = parents.reduce((a, b) => (b.notAfterMs < a.notAfterMs ? b : a));
  const wantedMs = floorToSecond(nowMs) + (days ?? DEFAULT_DAYS) * DAY_MS;
  if (days === undefined || wantedMs <= first.notAfterMs)
    return Math.min(wantedMs, first.notAfterMs);
  const daysLeft = Math.floor((first.notAfterMs - nowMs) / DAY_MS);
  const fix = daysLeft > 0 ? `pass --days ${daysLeft} or less` : 'renew it first';
  throw new CaError({
    problem: `${formatSubject(first)} is only valid until ${formatDate(first.notAfterMs)}`,
    fix,
  });
}
