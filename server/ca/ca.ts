// An opened certificate authority: issues leaf certificates and signs CRLs.
// Invariant: once open, it needs no file or clock, only its signer.

import type { IssueRequest, IssueResult } from '../../core/features/ca/issuance.ts';
import { assert } from '../../core/lib/assert.ts';
import { chainConstraintError } from '../../core/lib/names/name-constraints.ts';
import type { ClusterSecret } from '../../io/peer/identity/cluster-secret.ts';
import { hkdfExpand } from '../../io/pki/crypto/hkdf.ts';
import { toPem } from '../../io/pki/pem.ts';
import { hasStableSeed } from '../../io/pki/signer/token-key.ts';
import { type Certificate, isSelfIssued } from '../../io/pki/x509/certificate.ts';
import { buildCrlAsync, type CrlContent, type RevokedEntry } from '../../io/pki/x509/crl.ts';
import type { RevocationList } from '../../io/pki/x509/crl-reader.ts';
import type { Issuer } from '../../io/pki/x509/issuer.ts';
import type { CaKeyType } from '../../io/pki/x509/keys.ts';
import { deriveSecret } from '../../io/pki/x509/signer.ts';
import { alternateChain, firstExpiry, rootCrlSigner } from './chain/chain.ts';
import { type ChainLimits, chainLimits } from './chain/limits.ts';
import type { ChainWarning } from './chain/warnings.ts';
import type { AuthorityConfig } from './config.ts';
import type { CaFiles, Revocation } from './files/ca-files.ts';
import { firstSecret } from './files/cluster-secret-file.ts';
import { keyIdsOf } from './files/database-match.ts';
import type { CaHistory } from './history/ca-history.ts';
import { keyHash } from './history/derive.ts';
import type { KeyHistory } from './history/key-history.ts';
import { issueLeaf, issueLeafAsync } from './leaves/issue.ts';
import { LEAF_PURPOSES, type LeafPolicy } from './leaves/leaf-policy.ts';

export interface CertificateAuthority {
  readonly id: string;
  /** The IDs that it issued under before the CA's `id` was edited. */
  readonly formerIds: readonly string[];
  /** The type of the actual key, which may differ from the configured one. */
  readonly keyType: CaKeyType;
  /** Signs OCSP responses and everything else that needs the issuing key. */
  readonly issuer: Issuer;
  /** The parents in the chains that it serves. */
  readonly chains: Pick<CaFiles, 'parents' | 'alternate'>;
  /** Equal on nodes that choose the same serial number for an order. */
  readonly serialFingerprint: string;
  /** The PEM chain served after the leaf: the issuing certificate and other intermediates. */
  readonly chainPem: string;
  /** The trust anchor in PEM; undefined if this node has only the intermediates. */
  readonly rootPem: string | undefined;
  /** A second chain, to another root, and when its first certificate expires. */
  readonly alternate:
    | { readonly chainPem: string; readonly rootPem: string; readonly expiresMs: number }
    | undefined;
  /** The trust anchor's CRL, if any. */
  readonly rootList: RevocationList | undefined;
  /** All that it has revoked, which after a partition may be more than `rootList` has. */
  readonly rootRevoked: readonly RevokedEntry[];
  /** The hash of the key that signs `rootList`. */
  readonly rootCrlKey: string | undefined;
  /** The intermediates that this key has revoked: a self-signed CA is the parent of its new keys. */
  readonly revokedCas: readonly RevokedEntry[];
  /** SHA-256 of the SubjectPublicKeyInfo of every key of this CA, unpadded base64url. */
  readonly spkiHashes: ReadonlySet<string>;
  /** Identifiers of those keys and of their parent's key, used to recognize the CA later. */
  readonly keyIds: ReadonlySet<string>;
  /** Unix milliseconds at which the issuing certificate expires. */
  readonly expiresMs: number;
  /** The issuing certificate's notBefore, and the expiry of the top of its chain. */
  readonly startsMs: number;
  readonly rootExpiresMs: number;
  /** When its last chain stops verifying. A cross-certificate ends only one of two chains. */
  readonly chainExpiresMs: number;
  /** The parent's CRL entry, if this key was revoked. */
  readonly revocation: Revocation | undefined;
  /** The name and purpose constraints of its chain. */
  readonly limits: ChainLimits;
  /** The contents of its leaves, unless a profile overrides them. */
  readonly leafPolicy: LeafPolicy;
  /** Reasons why clients may reject certificates issued at this time. */
  warnings(nowMs: number): readonly ChainWarning[];
  /** Issues a certificate for an order. Rejects only with SignerUnavailable. */
  issue(request: IssueRequest): Promise<IssueResult>;
  /** For our own listeners, which need a certificate even if it violates `limits`. */
  issueOwn(request: IssueRequest): IssueResult;
  /** A signed CRL, DER. Rejects with SignerUnavailable. */
  crl(content: CrlContent): Promise<Uint8Array>;
}

/** The successor of a re-keyed CA. Its id is the original id, a dot and a tag. */
export interface SuccessorCa extends CertificateAuthority {
  /** When it starts to take new orders. */
  readonly sinceMs: number;
}

export interface OpenedCa extends CertificateAuthority {
  /** Oldest first. */
  readonly successors: readonly SuccessorCa[];
  /** What it was built from. A built-in CA has none. */
  readonly history?: KeyHistory;
  /** The keys that were added to the CA, as the database stores them (history/sealed-key.ts). */
  readonly sealedKeys?: readonly string[];
  /** For a built-in CA, which has no section in the config file: the profiles that select it. */
  readonly profiles?: readonly string[];
}

/** Builds a CA and its successors. */
export function buildCa(
  config: AuthorityConfig,
  history: KeyHistory,
  inputs: Pick<CaHistory, 'secret' | 'later'>,
): OpenedCa {
  const { successors } = history;
  const files = history.files.fallback ?? history.files;
  const secret = inputs.secret ?? firstSecret(files.issuer.key);
  return {
    ...buildAuthority(config, files, hasStableSeed(files.issuer.key) ? undefined : secret),
    history,
    sealedKeys: inputs.later.flatMap(({ key }) => key ?? []),
    successors: successors.map(({ tag, sinceMs, local, files: own }) => {
      const id = `${config.id}.${tag}`;
      const formerIds = config.formerIds?.map((each) => `${each}.${tag}`) ?? [];
      const addresses = config.successorAddresses?.(id);
      const { crlUrl: _, issuerUrl: __, ...same } = config;
      // Each node may keep a local key in a file or in a token of its own, so their seeds can differ.
      const seed = local === undefined && hasStableSeed(own.issuer.key) ? undefined : secret;
      const settings = { ...same, id, formerIds, ...addresses };
      return { ...buildAuthority(settings, own.fallback ?? own, seed), sinceMs };
    }),
  };
}

/** Builds a CA from its loaded files. `secret` seeds the serial numbers in place of the key. */
export function buildAuthority(
  config: AuthorityConfig,
  files: CaFiles,
  secret?: ClusterSecret,
): CertificateAuthority {
  const { id, formerIds = [] } = config;
  const { issuer, parents, rootList } = files;
  const alternate = alternateChain(issuer.certificate, files);
  const all = [issuer.certificate, ...parents];
  const top = all.at(-1)!;
  const crlSigner = rootCrlSigner(files);
  const spkiHashes = new Set([...all, ...(alternate ?? [])].map(keyHash));
  const serialSecret =
    secret?.key('serial numbers') ?? deriveSecret(issuer.key, 'certificate serial numbers');
  const limits = chainLimits(all);
  const policy = leafPolicy(config, limits);
  const authority = { issuer, policy, serialSecret, ownKeys: spkiHashes };
  return {
    id,
    formerIds,
    keyType: issuer.key.type,
    issuer,
    chains: { parents, alternate: files.alternate },
    chainPem: chainOf(all).map(certificatePem).join(''),
    rootPem: isSelfIssued(top) ? certificatePem(top) : undefined,
    alternate: alternate && {
      chainPem: chainOf(alternate).map(certificatePem).join(''),
      rootPem: certificatePem(alternate.at(-1)!),
      expiresMs: firstExpiry(alternate),
    },
    rootList,
    rootRevoked: files.rootRevoked ?? [],
    rootCrlKey: crlSigner && keyHash(crlSigner),
    revokedCas: files.revokedCas ?? [],
    spkiHashes,
    serialFingerprint: Buffer.from(hkdfExpand(serialSecret, 'fingerprint')).toString('hex', 0, 8),
    keyIds: keyIdsOf(all),
    expiresMs: issuer.certificate.notAfterMs,
    startsMs: issuer.certificate.notBeforeMs,
    rootExpiresMs: top.notAfterMs,
    chainExpiresMs: Math.max(firstExpiry(all), firstExpiry(alternate ?? all)),
    revocation: files.revocation,
    limits,
    leafPolicy: policy,
    warnings: files.warnings ?? (() => []),
    issue: async (request) => {
      assert(
        [id, ...formerIds].includes(request.ca),
        `CA ${id} must not issue for CA ${request.ca}`,
      );
      const detail = beyondLimits(limits, request);
      if (detail !== undefined) return { ok: false, problem: 'rejectedIdentifier', detail };
      return issueLeafAsync(authority, request);
    },
    issueOwn: (request) => issueLeaf(authority, request),
    crl: (content) => buildCrlAsync({ ...content, issuer }),
  };
}

/** Orders are checked at creation, but the CA certificate may have changed since. */
function beyondLimits({ names }: ChainLimits, request: IssueRequest): string | undefined {
  const reasons = request.identifiers.map((name) => chainConstraintError(names, name));
  return reasons.find((reason) => reason !== undefined);
}

export function leafPolicy(config: AuthorityConfig, limits: ChainLimits): LeafPolicy {
  const { validityDays, crlUrl, ocspUrl, issuerUrl } = config;
  const purposes = LEAF_PURPOSES.filter(limits.allowsPurpose);
  return {
    validityDays,
    ...(purposes.length > 0 && { purposes }),
    needsEmptySubject: !limits.hasFreeSubject,
    policies: limits.policies,
    ...(crlUrl !== undefined && { crlUrl }),
    ...(ocspUrl !== undefined && { ocspUrl }),
    ...(issuerUrl !== undefined && { issuerUrl }),
  };
}

/** Omits roots, which clients have, except that some clients need at least two certificates. */
function chainOf(all: readonly Certificate[]): readonly Certificate[] {
  const below = all.filter((certificate) => !isSelfIssued(certificate));
  return below.length === 0 ? all.slice(0, 1) : below;
}

function certificatePem({ der }: Certificate): string {
  return toPem('CERTIFICATE', der);
}
