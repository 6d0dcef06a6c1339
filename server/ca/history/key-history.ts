// The state of a CA after renewals: pairs the core's choice of keys and chains with the actual keys
// and certificates. A new key creates a successor: a separate CA with its own CRLs and chain. The
// first key is kept, because it signs the CRLs for older certificates.
// Never here: making that choice (core/features/ca/hierarchy.ts).

import {
  belongsTo,
  type CaKeys,
  Hierarchy,
  type KeyState,
  type ScheduledIssuer,
} from '../../../core/features/ca/hierarchy.ts';
import type { IssuerPolicy } from '../../../core/features/ca/policy.ts';
import {
  type CaChain,
  type CaRecords,
  type CaRevocation,
  type CertificateRef,
  mergeRecords,
  newRecords,
} from '../../../core/features/ca/records.ts';
import { withSuccessors } from '../../../core/features/ca/rollover.ts';
import { type KeyStanding, keyStandings } from '../../../core/features/ca/standing.ts';
import { toBase64Url, toHex } from '../../../core/lib/bytes.ts';
import { type Certificate, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { makeIssuer, subjectKeyId } from '../../../io/pki/x509/issuer.ts';
import { readPublicKey } from '../../../io/pki/x509/public-key.ts';
import { attempt } from '../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { alternateChain, findParentChains, firstExpiry, rootCrlSigner } from '../chain/chain.ts';
import { servedCrl } from '../chain/parent-crl.ts';
import { chainWarnings } from '../chain/warnings.ts';
import type { CaFiles, Replacement } from '../files/ca-files.ts';
import { checkCa, checkIssuing } from '../files/read.ts';
import type { CaHistory } from './ca-history.ts';
import { certificateId } from './chain-record.ts';
import { certificatesOf, type Derived, deriveRecords, keyHash } from './derive.ts';
import { type SubordinateCa, subordinatesUnder } from './subordinates.ts';

export interface Successor extends ScheduledIssuer {
  /** Distinguishes the successors of one CA. */
  readonly tag: string;
  readonly files: CaFiles;
}

/** A key that the CA has had, whether or not this host has the private key. */
export interface KnownIssuer extends KeyStanding, IssuerPolicy {
  /** Its IDs under the CA's former IDs. */
  readonly formerIds: readonly string[];
  /** Every certificate for the key. */
  readonly certificates: readonly Certificate[];
}

export interface KeyHistory {
  /** What `key_file` and `cert_file` hold. */
  readonly loaded: CaFiles;
  /** The first key. */
  readonly files: CaFiles;
  /** Oldest first. */
  readonly successors: readonly Successor[];
  /** The core's view of the first key, and then of each successor. */
  readonly keys: readonly KeyState[];
  /** The later keys that this host does not have. */
  readonly missing: CaKeys['missing'];
  readonly issuers: readonly KnownIssuer[];
  /** The certificates of each chain, by its ID. */
  readonly chains: Derived['certificates'];
  /** All those certificates, each once. */
  readonly certificates: readonly Certificate[];
  /** The roots among them that have revoked themselves, as `akamu ca retire-root` has them do. */
  readonly retiredRoots: readonly Certificate[];
  /** The CA's records, including those that follow from its files but are not stored yet. */
  readonly records: CaRecords;
  readonly crls: Derived['crls'];
  /** The CAs that its parents have signed for others to run, oldest first. */
  readonly subordinates: readonly SubordinateCa[];
  readonly replacement?: Replacement;
}

/** The files of a CA with everything that was signed for it since. For `own`, see `deriveRecords`. */
export function buildKeyHistory(
  ca: string,
  files: CaFiles,
  history: CaHistory,
  own?: Signer,
): KeyHistory {
  const derived = deriveRecords(ca, files, history, own);
  const { first, chains, crls, installed } = derived;
  const certificates = uniqueCertificates([
    ...certificatesOf(files),
    ...[...derived.certificates.values()].flat(),
  ]);
  const stored = withoutRootRevocations(history.records, certificates);
  // A key that is stored under one of the CA's IDs needs no record under another.
  const storedKeys = stored.issuers.filter((each) => belongsTo(first, each)).map(({ key }) => key);
  const issuers = derived.records.issuers.filter(({ key }) => !storedKeys.includes(key));
  const all = mergeRecords(stored, { ...derived.records, issuers });
  const revocations = [...all.revocations, ...history.planned];
  const hierarchy = new Hierarchy({ ...all, revocations, chains: [...all.chains, ...installed] });
  const isRevoked = (each: Certificate) => isListedIn(revocations, each, certificates);
  // A peer's record may name a chain that is another key's.
  const isHeld = ({ id, key }: CaChain) => chains.get(id)?.issuer.key.publicKey.spkiHash === key;
  const keys = hierarchy.keys(first, isHeld);
  const filesOf = ({ chain, revocation }: KeyState): CaFiles => {
    const found = chains.get(chain.id)!;
    const signer = rootCrlSigner(found);
    const path = [found.issuer.certificate, ...found.parents];
    const isListed = ({ parent, serial }: CertificateRef) =>
      parent === revocation?.parent && serial === revocation.serial;
    const certificate = path[chain.path.findIndex(isListed)] ?? path[0]!;
    const stored = {
      ...found,
      revokedCas: hierarchy.revokedBy(chain.key),
      ...(!revocation && found.alternate?.some(isRevoked) && { alternate: undefined }),
      ...(found !== files && { warnings: (nowMs: number) => chainWarnings(path, nowMs) }),
      ...(revocation && { revocation: { ...revocation, certificate } }),
      ...(signer && {
        rootList: servedCrl(crls.get(keyHash(signer))!, signer, history.nowMs),
        rootRevoked: hierarchy.revokedBy(keyHash(signer)),
      }),
    };
    return { ...stored, fallback: fallbackOf(stored, history.nowMs) };
  };
  const successors = keys.successors.map((successor) => {
    const next = filesOf(successor);
    return { ...successor, tag: tagOf(next.issuer.keyId), files: next };
  });
  const records = {
    issuers: all.issuers.filter((issuer) => belongsTo(first, issuer)),
    chains: all.chains.filter((chain) => belongsTo(first, chain)),
    revocations: all.revocations.filter(({ parent }) => crls.has(parent)),
  };
  return {
    loaded: files,
    files: filesOf(keys),
    successors,
    keys: withSuccessors(keys),
    missing: keys.missing,
    issuers: knownIssuers(hierarchy, keys, derived, certificates, history.nowMs),
    chains: derived.certificates,
    certificates,
    retiredRoots: certificates.filter((each) => isSelfIssued(each) && isRevoked(each)),
    records,
    crls,
    subordinates: subordinatesUnder(certificates, history.subordinates, revocations),
  };
}

/** The files as `akamu ca switch-root` would leave them, if only the alternate chain is still valid. */
function fallbackOf(files: CaFiles, nowMs: number): CaFiles | undefined {
  const { issuer, parents, revocation } = files;
  const expired = [issuer.certificate, ...parents];
  const valid = alternateChain(issuer.certificate, files);
  if (valid === undefined || revocation !== undefined) return undefined;
  if (nowMs < firstExpiry(expired) || firstExpiry(valid) <= nowMs) return undefined;
  const [own, ...others] = new Set([...valid, ...expired]);
  return {
    ...files,
    ...findParentChains(own!, others),
    issuer: makeIssuer(issuer.key, own!.der),
    warnings: (atMs) => chainWarnings(valid, atMs),
  };
}

/** Whether one of the entries names the certificate. Its signer must be one of `parents`. */
export function isListedIn(
  entries: readonly CertificateRef[],
  certificate: Certificate,
  parents: readonly Certificate[],
): boolean {
  return entries.some(({ parent, serial }) => {
    if (serial !== certificate.serial) return false;
    return parents.some((each) => keyHash(each) === parent && isSignedBy(certificate, each));
  });
}

/** The entries that are not among `records`, and that name one of the certificates. */
export function newRevocations(
  revocations: CaRecords['revocations'],
  { certificates, records }: Pick<KeyHistory, 'certificates' | 'records'>,
): readonly (CaRevocation & { readonly certificate: Certificate })[] {
  return newRecords({ ...records, revocations }, records).revocations.flatMap((entry) => {
    const certificate = certificates.find((each) => isListedIn([entry], each, certificates));
    return certificate ? { ...entry, certificate } : [];
  });
}

export function uniqueCertificates(certificates: readonly Certificate[]): readonly Certificate[] {
  return [...new Map(certificates.map((each) => [certificateId(each), each])).values()];
}

function knownIssuers(
  hierarchy: Hierarchy,
  keys: CaKeys,
  { first, installed, chains }: Derived,
  all: readonly Certificate[],
  nowMs: number,
): readonly KnownIssuer[] {
  const { atMs } = installed.find(({ own }) => own[0]?.serial === first.own[0]?.serial) ?? first;
  const standings = keyStandings(
    hierarchy,
    { ...first, atMs },
    keys,
    (chain) => chainExpiry(chain, all),
    ({ id }) => chains.has(id) && fallbackOf(chains.get(id)!, nowMs) !== undefined,
  );
  const issuers = standings.flatMap((standing) => {
    const certificates = all.filter((each) => keyHash(each) === standing.key);
    const keyId = certificates[0] && readKeyId(certificates[0]);
    if (!keyId?.ok) return [];
    const suffix = standing.key === first.key ? '' : `.${tagOf(keyId.value)}`;
    const id = first.ca + suffix;
    const formerIds = first.formerIds?.map((each) => each + suffix) ?? [];
    return [{ ...standing, id, formerIds, keyId: toBase64Url(keyId.value), certificates }];
  });
  // A thief can give a key the identifier of an honest one, which must not share its fate.
  const trusted = issuers.filter(({ status }) => status === 'trusted');
  const others = issuers.filter(({ id }) => trusted.every((each) => each.id !== id));
  return [...trusted, ...others];
}

function chainExpiry({ path, notAfterMs }: CaChain, all: readonly Certificate[]): number {
  const earlier = all.filter((each) => each.notAfterMs < notAfterMs && isListedIn(path, each, all));
  return Math.min(notAfterMs, ...earlier.map((each) => each.notAfterMs));
}

function readKeyId(certificate: Certificate) {
  const key = readPublicKey(certificate.spki);
  return key.ok ? attempt('it', () => subjectKeyId(certificate, key.value.bits)) : key;
}

/**
 * A stolen member can forge a record, and no new intermediate would recover from one that revokes
 * the root. So that takes a signed CRL.
 */
function withoutRootRevocations(
  records: CaRecords,
  certificates: readonly Certificate[],
): CaRecords {
  const roots = certificates.filter(isSelfIssued);
  const revocations = records.revocations.filter(({ parent, serial }) => {
    return !roots.some((root) => root.serial === serial && keyHash(root) === parent);
  });
  return { ...records, revocations };
}

/** Every key of a CA with its certificates, oldest first. */
export function generationsOf(history: KeyHistory): readonly CaFiles[] {
  return withSuccessors(history).map(({ files }) => files);
}

/** Throws CaError if a node cannot start with this CA. Peers may have a renewal of an expired one. */
export function requireUsable(
  history: KeyHistory,
  certFile: string,
  nowMs: number,
  hasPeers: boolean,
): void {
  const latest = latestGeneration(history);
  const { issuer, parents } = latest.fallback ?? latest;
  // A later key is in the database, so it can be renewed only while the server runs.
  if (hasPeers || history.successors.length > 0) checkCa(issuer.certificate, certFile);
  else checkIssuing(issuer.certificate, certFile, nowMs, parents);
}

/** The key in `key_file`, with the chain that it serves; undefined if it was withdrawn. */
export function generationOnDisk(history: KeyHistory): CaFiles | undefined {
  const { spkiHash } = history.loaded.issuer.key.publicKey;
  return generationsOf(history).find(({ issuer }) => issuer.key.publicKey.spkiHash === spkiHash);
}

/** The newest key, which may not issue yet. */
export function latestGeneration(history: KeyHistory): CaFiles {
  return generationsOf(history).at(-1)!;
}

export function tagOf(keyId: Uint8Array): string {
  return toHex(keyId).slice(0, 8);
}
