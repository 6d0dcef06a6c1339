// Parses and verifies the files that were added to a CA, and derives the records that the core
// decides from (core/features/ca/records.ts).
// Invariant: only what a parent signed, or a chain record names (chain-record.ts), becomes a record.
// A new key does so only if this node has the private key. Malformed files are skipped.

import { hash } from 'node:crypto';
import { caFileId } from '../../../core/features/ca/files.ts';
import type { FirstChain } from '../../../core/features/ca/hierarchy.ts';
import type {
  CaChain,
  CaIssuer,
  CaRecords,
  CaRevocation,
} from '../../../core/features/ca/records.ts';
import { PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import { toPem } from '../../../io/pki/pem.ts';
import { type Certificate, isSelfIssued } from '../../../io/pki/x509/certificate.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { unlessMalformed } from '../../../io/pki/x509/refusal.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { findParentChains } from '../chain/chain.ts';
import { type ParentCrl, readParentCrls, withoutReleasedHolds } from '../chain/parent-crl.ts';
import { CRL_LABEL } from '../chain/root-crl.ts';
import type { CaFiles, LaterFile } from '../files/ca-files.ts';
import { firstSecret } from '../files/cluster-secret-file.ts';
import type { CaHistory } from './ca-history.ts';
import {
  certificateId,
  parseChainRecord,
  readableCertificates,
  readChainRecords,
} from './chain-record.ts';
import { crlsInFiles } from './crl-files.ts';
import { unsealKey } from './sealed-key.ts';

export interface Derived {
  readonly records: CaRecords;
  /** The chain in `cert_file`. */
  readonly first: FirstChain;
  /** The chains that this node can sign with, by ID. */
  readonly chains: ReadonlyMap<string, CaFiles>;
  /** The certificates of every chain by its ID, the key's own first, even without the private key. */
  readonly certificates: ReadonlyMap<string, readonly Certificate[]>;
  /** The chains that have been in some node's `cert_file`. They are neither served nor stored. */
  readonly installed: readonly CaChain[];
  /** The CRLs of each parent, by the hash of its key. */
  readonly crls: ReadonlyMap<string, readonly ParentCrl[]>;
}

/** A verified chain, and the file that defines it. */
interface Candidate extends LaterFile, Pick<CaFiles, 'parents' | 'alternate'> {
  readonly certificate: Certificate;
  /** That of its chain record, or 0 for a bare certificate. */
  readonly number: number;
  readonly delayMs: number;
}

/** Hex digits. RFC 5280 §4.1.2.2 allows 40, and a much longer serial would not fit a record ID. */
const MAX_SERIAL_LENGTH = 128;

/** `own`: the key in `key_file`, if that is no longer the one in `files`. */
export function deriveRecords(
  ca: string,
  files: CaFiles,
  history: CaHistory,
  own?: Signer,
): Derived {
  const later = history.later.toSorted((a, b) => a.atMs - b.atMs || (a.pem < b.pem ? -1 : 1));
  const base = withRenewedRoot(files, later);
  const candidates = findCandidates(base, later);
  const first = {
    ca,
    id: ca,
    number: 0,
    atMs: 0,
    isRenewal: false,
    ...describe(base.issuer.certificate, base),
  };
  const signers = new Map([[first.key, base.issuer.key]]);
  const issuers = candidates.flatMap((candidate): CaIssuer[] => {
    const { certificate, atMs, delayMs } = candidate;
    const key = keyHash(certificate);
    if (signers.has(key)) return [];
    const shared = own?.publicKey.spkiHash === key ? own : unseal(candidate, base, history);
    const signer = shared ?? history.nextKeys.find(({ publicKey }) => publicKey.spkiHash === key);
    if (signer === undefined) return [];
    signers.set(key, signer);
    // Only replaced files add a bare certificate after a chain record.
    const number =
      candidate.number || (candidates.findLast((each) => each.atMs < atMs)?.number ?? 0);
    const local = { secretGeneration: history.secret?.generation ?? 0 };
    return [
      {
        ca: candidate.ca ?? ca,
        key,
        number,
        atMs,
        delayMs,
        ...(shared === undefined && { local }),
      },
    ];
  });
  const chains = new Map([[first.id, base]]);
  const seen = new Set([certificateId(base.issuer.certificate)]);
  const described = readable(
    candidates,
    ({ ca: storedAs = ca, certificate, parents, alternate, pem, number, atMs }) => {
      const signer = signers.get(keyHash(certificate));
      if (signer === undefined) return [];
      const chain = { issuer: makeIssuer(signer, certificate.der), parents, alternate };
      const id = fileId(storedAs, pem);
      const isRenewal = !seen.has(certificateId(certificate));
      const record = { ca: storedAs, id, number, atMs, isRenewal, ...describe(certificate, chain) };
      for (const each of certificatesOf(chain)) seen.add(certificateId(each));
      chains.set(id, chain);
      return [record];
    },
  );
  const installed = findCandidates(base, history.installed);
  const certificates = new Map([[first.id, certificatesOf(base)]]);
  for (const each of [...installed.map((one) => ({ ...one, ca })), ...candidates]) {
    const { pem, certificate, parents, alternate = [] } = each;
    certificates.set(fileId(each.ca ?? ca, pem), [certificate, ...parents, ...alternate]);
  }
  const crls = findCrls(
    [certificatesOf(files), ...certificates.values()],
    [...crlsIn(files, history.nowMs), ...later, ...history.crls],
  );
  return {
    first: { ...first, formerIds: history.formerIds },
    chains,
    certificates,
    installed: installed.map((each) => ({
      ...first,
      ...describe(each.certificate, each),
      id: `installed/${certificateId(each.certificate)}`,
      atMs: each.atMs,
    })),
    crls,
    records: {
      issuers,
      chains: described,
      revocations: [...crls.values()].flat().flatMap(revocationsOf),
    },
  };
}

/** How the records name a key. */
export function keyHash({ spki }: Pick<Certificate, 'spki'>): string {
  return hash('sha256', spki, 'base64url');
}

/** The CRLs in `cert_file`, each as a file of its own. */
export function crlsIn({ crls = [] }: CaFiles, nowMs: number): readonly LaterFile[] {
  return crls.map((der) => ({ pem: toPem(CRL_LABEL, der), atMs: nowMs }));
}

/** The entries of a CRL as records. */
export function revocationsOf({ signer, revoked }: ParentCrl): readonly CaRevocation[] {
  const parent = keyHash(signer);
  return revoked
    .filter(({ serial }) => serial.length <= MAX_SERIAL_LENGTH)
    .map(({ serial, atMs, reason }) => ({ parent, serial, atMs: Math.max(0, atMs), reason }));
}

/** A root certificate for the same key that expires later takes the place of the configured one. */
function withRenewedRoot(files: CaFiles, later: readonly LaterFile[]): CaFiles {
  const top = files.parents.at(-1);
  if (top === undefined || !isSelfIssued(top)) return files;
  const renewals = readable(later, (file) => {
    return leadingCertificate(file).filter((each) => isSelfIssued(each) && isSignedBy(each, top));
  });
  const root = renewals.reduce((a, b) => (b.notAfterMs > a.notAfterMs ? b : a), top);
  return root === top ? files : { ...files, parents: files.parents.with(-1, root) };
}

/** Bare certificates under the configured parent, and then chain records, each oldest first. */
function findCandidates(base: CaFiles, later: readonly LaterFile[]): readonly Candidate[] {
  const { parents } = base;
  const announced = new Set<string>();
  const bare = readable(later, (file): Candidate[] => {
    for (const id of parseChainRecord(file.pem)?.certificates ?? []) announced.add(id);
    const [certificate] = leadingCertificate(file);
    if (certificate === undefined || parents[0] === undefined) return [];
    if (isSelfIssued(certificate) || !isSignedBy(certificate, parents[0])) return [];
    if (file.key === undefined && announced.has(certificateId(certificate))) return [];
    const isFirstKey = keyHash(certificate) === keyHash(base.issuer.certificate);
    const alternate = isFirstKey ? base.alternate : undefined;
    return [{ ...file, certificate, parents, alternate, number: 0, delayMs: PROPAGATION_MS }];
  });
  const recorded = readable(readChainRecords(later), (record): Candidate[] => {
    const [certificate, ...others] = record.certificates;
    return [{ ...record, certificate, ...findParentChains(certificate, others) }];
  });
  return [...bare, ...recorded];
}

/** Also the ID of the chain that the file defines. */
export function fileId(ca: string, pem: string): string {
  return caFileId(ca, hash('sha256', pem, 'buffer'));
}

function describe(
  certificate: Certificate,
  { parents, alternate = [] }: Pick<CaFiles, 'parents' | 'alternate'>,
): Pick<CaChain, 'key' | 'notAfterMs' | 'path' | 'own'> {
  const key = keyHash(certificate);
  const all = [certificate, ...parents, ...alternate];
  const references = (certificates: readonly Certificate[]) =>
    certificates.flatMap((each) => {
      const parent = all.find((upper) => isSignedBy(each, upper));
      return parent === undefined ? [] : [{ parent: keyHash(parent), serial: each.serial }];
    });
  return {
    key,
    notAfterMs: Math.max(0, certificate.notAfterMs),
    path: references([certificate, ...parents]),
    own: references(all.filter((each) => keyHash(each) === key)),
  };
}

function unseal(
  { certificate, key }: Candidate,
  base: CaFiles,
  { secret }: CaHistory,
): Signer | undefined {
  if (key === undefined) return undefined;
  // Earlier releases sealed under the CA's own first key, even if it was not the default CA.
  const found = secret && unsealKey(secret, certificate, key);
  return found ?? unsealKey(firstSecret(base.issuer.key), certificate, key);
}

function findCrls(
  chains: readonly (readonly Certificate[])[],
  files: readonly LaterFile[],
): Derived['crls'] {
  const read = readParentCrls(crlsInFiles(files), chains.flat());
  const crls = read.map((crl) => withoutReleasedHolds(crl, read));
  const parents = chains.flatMap((chain) => chain.slice(1)).map(keyHash);
  return new Map(parents.map((key) => [key, crls.filter(({ signer }) => keyHash(signer) === key)]));
}

export function certificatesOf({
  issuer,
  parents,
  alternate = [],
}: CaFiles): readonly Certificate[] {
  return [issuer.certificate, ...parents, ...alternate];
}

function leadingCertificate(file: LaterFile): readonly Certificate[] {
  return readableCertificates(file).slice(0, 1);
}

/** A `flatMap` that skips an item if part of it turns out to be malformed. */
function readable<T, U>(items: readonly T[], read: (item: T) => readonly U[]): readonly U[] {
  return items.flatMap((item) => unlessMalformed(() => read(item)) ?? []);
}
