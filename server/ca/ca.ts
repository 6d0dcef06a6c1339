// One certificate authority, opened: it issues leaves, signs revocation lists and derives secrets.
// Invariant: nothing it does after opening needs a file, a clock or the network.

import { hash } from 'node:crypto';
import type { IssueRequest, IssueResult } from '../../core/contract/issuance.ts';
import { constraintAgainst } from '../../core/contract/name-constraints.ts';
import { assert } from '../../core/lib/assert.ts';
import { toPem } from '../../io/files/pem.ts';
import type { Certificate } from '../x509/certificate.ts';
import { buildCrl, type CrlContent } from '../x509/crl.ts';
import type { RevocationList } from '../x509/crl-reader.ts';
import type { Issuer } from '../x509/issuer.ts';
import { type CaKeyType, deriveSecret } from '../x509/keys.ts';
import { isSelfIssued } from './chain.ts';
import type { Doubt } from './chain-doubts.ts';
import { type ChainLimits, chainLimits } from './chain-limits.ts';
import type { CaConfig } from './config.ts';
import { openCaFiles } from './files.ts';
import { issueLeaf } from './issue.ts';
import { LEAF_PURPOSES, type LeafPolicy } from './leaf-policy.ts';
import { keyIdsOf } from './lineage.ts';
import type { CaDoor, CaFiles } from './maker.ts';

export interface CertificateAuthority {
  readonly id: string;
  /** Of the key that is really there, which need not be the configured type. */
  readonly keyType: CaKeyType;
  /** For OCSP answers and everything else the issuing key signs. */
  readonly issuer: Issuer;
  /** What follows the leaf in a download: issuing certificate and intermediates, PEM. */
  readonly chainPem: string;
  /** The trust anchor, PEM; undefined when only certificates below it are known here. */
  readonly rootPem: string | undefined;
  /** Of the trust anchor, if there is one. */
  readonly rootList: RevocationList | undefined;
  /** SHA-256 of the SubjectPublicKeyInfo of every key of this CA, unpadded base64url. */
  readonly spkiHashes: ReadonlySet<string>;
  /** Identifiers of those keys, and of the key above them, by which the CA is known again. */
  readonly keyIds: ReadonlySet<string>;
  /** What of it was made just now, in words; undefined when all was there. */
  readonly made: string | undefined;
  /** Unix milliseconds at which the issuing certificate expires. */
  readonly expiresMs: number;
  /** When it began, and when the highest certificate above it ends. */
  readonly startsMs: number;
  readonly rootExpiresMs: number;
  /** What its certificate and those above it let it certify. */
  readonly limits: ChainLimits;
  /** Why clients may refuse what is issued at this moment. */
  doubts(nowMs: number): readonly Doubt[];
  /** Issues for an order; a mistake is a result, not an exception. */
  issue(request: IssueRequest): IssueResult;
  /** For our own listeners, which need a certificate even where `limits` make it worthless. */
  issueOwn(request: IssueRequest): IssueResult;
  /** A signed revocation list, DER. */
  crl(content: CrlContent): Uint8Array;
  /** 32 bytes for one purpose, the same wherever this CA key is. */
  deriveSecret(label: string): Uint8Array;
}

/** A CA that an operator gave another key; its id is that of the first one, a dot and a tag. */
export interface HeirCa extends CertificateAuthority {
  /** From when on orders are for it. */
  readonly sinceMs: number;
}

export interface OpenedCa extends CertificateAuthority {
  /** Oldest first. */
  readonly heirs: readonly HeirCa[];
}

/** Opens a CA, making its keys and certificates on the first start. Throws CaError. */
export function openCa(config: CaConfig, door: CaDoor): OpenedCa {
  const { files, heirs } = openCaFiles(config, door);
  return {
    ...authorityOf(config, files),
    heirs: heirs.map(({ tag, sinceMs, files: own }) => {
      const id = `${config.id}.${tag}`;
      const addresses = config.heirAddresses?.(id);
      const { crlUrl: _, issuerUrl: __, ...same } = config;
      return { ...authorityOf({ ...same, id, ...addresses }, own), sinceMs };
    }),
  };
}

/** A CA out of what its files have. */
export function authorityOf(config: CaConfig, files: CaFiles): CertificateAuthority {
  const { issuer, above, rootList, made } = files;
  const all = [issuer.certificate, ...above];
  const top = all.at(-1)!;
  const spkiHashes = new Set(all.map(({ spki }) => hash('sha256', spki, 'base64url')));
  const serialSecret = deriveSecret(issuer.key, 'certificate serial numbers');
  const limits = chainLimits(all);
  const policy = leafPolicy(config, limits);
  const authority = { issuer, policy, serialSecret, ownKeys: spkiHashes };
  return {
    id: config.id,
    keyType: issuer.key.type,
    issuer,
    chainPem: chainOf(all).map(certificatePem).join(''),
    rootPem: isSelfIssued(top) ? certificatePem(top) : undefined,
    rootList,
    spkiHashes,
    keyIds: keyIdsOf(all),
    made,
    expiresMs: issuer.certificate.notAfterMs,
    startsMs: issuer.certificate.notBeforeMs,
    rootExpiresMs: top.notAfterMs,
    limits,
    doubts: files.doubts ?? (() => []),
    issue: (request) => {
      assert(request.ca === config.id, `CA ${config.id} was asked to issue for CA ${request.ca}`);
      const detail = beyondLimits(limits, request);
      if (detail !== undefined) return { ok: false, problem: 'rejectedIdentifier', detail };
      return issueLeaf(authority, request);
    },
    issueOwn: (request) => issueLeaf(authority, request),
    crl: (content) => buildCrl({ ...content, issuer }),
    deriveSecret: (label) => deriveSecret(issuer.key, label),
  };
}

/** Orders are refused when they are made; the certificate of the CA may be another one since. */
function beyondLimits({ names }: ChainLimits, request: IssueRequest): string | undefined {
  const reasons = request.identifiers.map((name) => constraintAgainst(names, name));
  return reasons.find((reason) => reason !== undefined);
}

export function leafPolicy(config: CaConfig, limits: ChainLimits): LeafPolicy {
  const { validityDays, crlUrl, ocspUrl, issuerUrl } = config;
  const purposes = LEAF_PURPOSES.filter(limits.allowsPurpose);
  return {
    validityDays,
    ...(purposes.length > 0 && { purposes }),
    needsEmptySubject: !limits.hasFreeSubject,
    ...(crlUrl !== undefined && { crlUrl }),
    ...(ocspUrl !== undefined && { ocspUrl }),
    ...(issuerUrl !== undefined && { issuerUrl }),
  };
}

/** Roots stay out, since clients have them; but some clients want two certificates at least. */
function chainOf(all: readonly Certificate[]): readonly Certificate[] {
  const below = all.filter((certificate) => !isSelfIssued(certificate));
  return below.length === 0 ? all.slice(0, 1) : below;
}

function certificatePem({ der }: Certificate): string {
  return toPem('CERTIFICATE', der);
}
