// The state of a CA after renewals: pairs the core's choice of keys and chains with the actual keys
// and certificates. A new key creates a successor: a separate CA with its own CRLs and chain. The
// first key is kept, because it signs the CRLs for older certificates.
// Never here: making that choice (core/features/ca/hierarchy.ts).

import {
  type CaKeys,
  Hierarchy,
  type KeyState,
  type ScheduledIssuer,
} from '../../../../core/features/ca/hierarchy.ts';
import {
  type CaRecords,
  type CertificateRef,
  mergeRecords,
  NO_CA_RECORDS,
} from '../../../../core/features/ca/records.ts';
import { toHex } from '../../../../core/lib/bytes.ts';
import { isSelfIssued } from '../../../../io/pki/x509/certificate.ts';
import type { Signer } from '../../../../io/pki/x509/signer.ts';
import { rootCrlSigner } from './chain.ts';
import { chainWarnings } from './chain-warnings.ts';
import type { CaFiles, CaHistory, Replacement } from './create.ts';
import { certificatesOf, type Derived, deriveRecords, keyHash } from './derive.ts';

export interface Successor extends ScheduledIssuer {
  /** Distinguishes the successors of one CA. */
  readonly tag: string;
  readonly files: CaFiles;
}

export interface KeyHistory {
  /** What `key_file` and `cert_file` hold. */
  readonly loaded: CaFiles;
  /** The first key. */
  readonly files: CaFiles;
  /** Oldest first. */
  readonly successors: readonly Successor[];
  /** The later keys that this host does not have. */
  readonly missing: CaKeys['missing'];
  /** The CA's records, including those that follow from its files but are not stored yet. */
  readonly records: CaRecords;
  readonly crls: Derived['crls'];
  readonly replacement?: Replacement;
}

/** The files of a CA with everything that was signed for it since. For `own`, see `deriveRecords`. */
export function buildKeyHistory(
  ca: string,
  files: CaFiles,
  history: CaHistory,
  own?: Signer,
): KeyHistory {
  const { first, chains, crls, records: derived } = deriveRecords(ca, files, history, own);
  const stored = withoutRootRevocations(history.records ?? NO_CA_RECORDS, [...chains.values()]);
  const all = mergeRecords(stored, derived);
  const hierarchy = new Hierarchy(all);
  const keys = hierarchy.keys(first, ({ id }) => chains.has(id));
  const filesOf = ({ chain, revocation }: KeyState): CaFiles => {
    const found = chains.get(chain.id)!;
    const signer = rootCrlSigner(found);
    const path = [found.issuer.certificate, ...found.parents];
    const isListed = ({ parent, serial }: CertificateRef) =>
      parent === revocation?.parent && serial === revocation.serial;
    const certificate = path[chain.path.findIndex(isListed)] ?? path[0]!;
    return {
      ...found,
      ...(found !== files && { warnings: (nowMs) => chainWarnings(path, nowMs) }),
      ...(revocation && { revocation: { ...revocation, certificate } }),
      ...(signer && {
        rootList: hierarchy.preferredCrl(crls.get(keyHash(signer))!),
        rootRevoked: hierarchy.revokedBy(keyHash(signer)),
      }),
    };
  };
  const successors = keys.successors.map((successor) => {
    const next = filesOf(successor);
    return { ...successor, tag: tagOf(next.issuer.keyId), files: next };
  });
  const records = {
    issuers: all.issuers.filter((issuer) => issuer.ca === ca),
    chains: all.chains.filter((chain) => chain.ca === ca),
    revocations: all.revocations.filter(({ parent }) => crls.has(parent)),
  };
  return { loaded: files, files: filesOf(keys), successors, missing: keys.missing, records, crls };
}

/**
 * A stolen member can forge a record, and no new intermediate would recover from one that revokes
 * the root. So that takes a signed CRL.
 */
function withoutRootRevocations(records: CaRecords, chains: readonly CaFiles[]): CaRecords {
  const roots = chains.flatMap(certificatesOf).filter(isSelfIssued);
  const revocations = records.revocations.filter(({ parent, serial }) => {
    return !roots.some((root) => root.serial === serial && keyHash(root) === parent);
  });
  return { ...records, revocations };
}

/** Every key of a CA with its certificates, oldest first. */
export function generationsOf({ files, successors }: KeyHistory): readonly CaFiles[] {
  return [files, ...successors.map((successor) => successor.files)];
}

/** The newest key, which may not issue yet. */
export function latestGeneration(history: KeyHistory): CaFiles {
  return generationsOf(history).at(-1)!;
}

export function tagOf(keyId: Uint8Array): string {
  return toHex(keyId).slice(0, 8);
}
