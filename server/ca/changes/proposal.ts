// A change to a CA that a command has prepared: checks it as clients would, then turns it into the
// files that replicate. Renewal, import and a new root all end here.
// Invariant: nothing is published unless the chain verifies against the root that clients already
// trust, or the operator has asked for another root.
// Never here: verifying actual leaves (trial-leaves.ts).

import type { CaRevocation } from '../../../core/features/ca/records.ts';
import { PROPAGATION_MS } from '../../../core/features/ca/rollover.ts';
import { equalBytes } from '../../../core/lib/bytes.ts';
import type { ClusterSecret } from '../../../io/peer/identity/cluster-secret.ts';
import { toPem } from '../../../io/pki/pem.ts';
import {
  type Certificate,
  formatIssuer,
  formatSubject,
  isSelfIssued,
} from '../../../io/pki/x509/certificate.ts';
import { makeIssuer } from '../../../io/pki/x509/issuer.ts';
import { isInMemory } from '../../../io/pki/x509/keys.ts';
import { isSameName } from '../../../io/pki/x509/name.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import type { Signer } from '../../../io/pki/x509/signer.ts';
import { formatDate } from '../../../io/printable.ts';
import { findParentChains, refuseBroken } from '../chain/chain.ts';
import { readParentCrls, receivedAt } from '../chain/parent-crl.ts';
import { CRL_LABEL } from '../chain/root-crl.ts';
import { chainErrors } from '../chain/warnings.ts';
import { CaError } from '../config.ts';
import type { CaFiles, LaterFile } from '../files/ca-files.ts';
import { checkIssuing } from '../files/read.ts';
import { readChainRecords, signChainRecord } from '../history/chain-record.ts';
import { revocationsOf } from '../history/derive.ts';
import { generationsOf, type KeyHistory, latestGeneration } from '../history/key-history.ts';
import { mustSwitchRoot, requireUnlisted, requireUnrevoked } from '../history/revoked-key.ts';
import { sealKey } from '../history/sealed-key.ts';

export interface Proposal {
  /** The intermediate's key. */
  readonly key: Signer;
  /** Where a certificate has several parents, the first one continues the default chain. */
  readonly certificates: readonly [issuing: Certificate, ...parents: Certificate[]];
  /** CRLs of the parents, DER. */
  readonly lists: readonly Uint8Array[];
  /** The operator has asked for a default chain that clients may not trust yet. */
  readonly changesRoot?: boolean;
}

/** A CA as a command finds it. */
export interface CaState {
  readonly history: KeyHistory;
  readonly secret: ClusterSecret;
  /** The keys in `next_key_files`, which are never replicated. */
  readonly nextKeys?: readonly Signer[];
  /** What was added since its files were created; undefined if no server is running. */
  readonly later: readonly LaterFile[] | undefined;
}

export type NewFile = Omit<LaterFile, 'atMs'>;

/** Returns the proposed intermediate with its chains. `history`: the CA so far. Throws CaError. */
export function verify(
  proposal: Proposal,
  history: KeyHistory | undefined,
  nowMs: number,
): CaFiles {
  const [issuing, ...parents] = proposal.certificates;
  const next = {
    issuer: makeIssuer(proposal.key, issuing.der),
    ...findParentChains(issuing, parents),
  };
  const chain = [issuing, ...next.parents];
  const [error] = chainErrors(chain, nowMs);
  if (error !== undefined) throw new CaError({ problem: error.message, fix: error.fix });
  checkIssuing(issuing, `the certificate of ${formatSubject(issuing)}`, nowMs);
  for (const each of chain) refuseBroken(each, 'the new chain');
  if (history === undefined) return next;
  const isSwitch = proposal.changesRoot && isKnown(issuing, history) && mustSwitchRoot(history);
  if (!isSwitch) requireUnrevoked(history, issuing.spki);
  requireUnlisted(history, chain);
  const current = latestGeneration(history);
  if (!isNewKey(proposal, history)) requireSameIssuer(current, next);
  if (!proposal.changesRoot) requireTrusted(current, chain, nowMs);
  return next;
}

/**
 * The files to publish, in order. A certificate under the first parent takes effect by itself. Anything
 * else takes a chain record, which goes first so that no certificate takes effect without it.
 */
export function filesToPublish(
  proposal: Proposal,
  state: CaState,
  delayMs: number = PROPAGATION_MS,
): readonly NewFile[] {
  const { history, later = [], secret } = state;
  const { key, certificates, lists } = proposal;
  const [issuing, ...parents] = certificates;
  const sealed =
    isNewKey(proposal, history) && !isLocalKey(key, state) && isInMemory(key)
      ? { key: sealKey(secret, key) }
      : {};
  const crls = lists.map((der) => ({ pem: toPem(CRL_LABEL, der) }));
  const records = readChainRecords(later);
  const changed = parents.filter(({ der }) =>
    history.files.parents.every((old) => !equalBytes(old.der, der)),
  );
  const isPlain =
    records.length === 0 && delayMs === PROPAGATION_MS && needsNoRecord(proposal, history, changed);
  if (isPlain) return [...changed.map(fileOf), { ...fileOf(issuing), ...sealed }, ...crls];
  const current = history.records.chains.filter(({ isWithdrawn }) => !isWithdrawn);
  const number = Math.max(0, ...current.map((chain) => chain.number)) + 1;
  const pem = signChainRecord({ number, certificates, delayMs }, key);
  return [{ pem, ...sealed }, ...parents.map(fileOf), ...crls, fileOf(issuing)];
}

/** The entries of the CRLs that come with a chain. */
export function revocationsIn({ lists, certificates }: Proposal): readonly CaRevocation[] {
  return readParentCrls(receivedAt(0, lists), certificates).flatMap(revocationsOf);
}

export function isLocalKey({ publicKey }: Signer, { nextKeys = [] }: CaState): boolean {
  return nextKeys.some((key) => key.publicKey.spkiHash === publicKey.spkiHash);
}

export function isNewKey({ key }: Pick<Proposal, 'key'>, history: KeyHistory): boolean {
  const { spkiHash } = key.publicKey;
  return generationsOf(history).every(({ issuer }) => issuer.key.publicKey.spkiHash !== spkiHash);
}

export function isKnown({ der }: Certificate, { certificates }: KeyHistory): boolean {
  return certificates.some((each) => equalBytes(each.der, der));
}

/** Whether the certificates alone have the intended effect. */
function needsNoRecord(
  proposal: Proposal,
  history: KeyHistory,
  changed: readonly Certificate[],
): boolean {
  const [issuing] = proposal.certificates;
  const { issuer, parents, alternate } = history.files;
  const top = parents.at(-1);
  if (top === undefined || alternate !== undefined || !isSignedBy(issuing, parents[0]!))
    return false;
  const renewsRoot = (each: Certificate): boolean =>
    [each, top].every(isSelfIssued) && isSignedBy(each, top) && each.notAfterMs > top.notAfterMs;
  const renewsFirstKey =
    history.successors.length === 0 && issuing.notAfterMs > issuer.certificate.notAfterMs;
  return changed.every(renewsRoot) && (renewsFirstKey || isNewKey(proposal, history));
}

/** Issued certificates refer to their issuer by its name, key identifier and key. */
function requireSameIssuer({ issuer: old }: CaFiles, { issuer: next }: CaFiles): void {
  const fix = 'or start over with akamu ca csr --new-key';
  if (!equalBytes(old.certificate.spki, next.certificate.spki)) {
    throw new CaError({
      problem: 'the certificate is for a key that this CA has replaced',
      fix: 'run akamu ca csr',
    });
  }
  const parts = [
    ['subject', old.certificate.subject, next.certificate.subject],
    ['subjectKeyIdentifier', old.keyId, next.keyId],
  ] as const;
  const [changed] = parts.find(([, before, after]) => !equalBytes(before, after)) ?? [];
  if (changed !== undefined) {
    throw new CaError({
      problem:
        `the new certificate has the current key but another ${changed}, so certificates ` +
        'already issued would not match it',
      fix: `have it reissued with the ${changed} in the request, ${fix}`,
    });
  }
  if (next.certificate.notAfterMs >= old.certificate.notAfterMs) return;
  throw new CaError({
    problem: `the new certificate expires before the current one (${formatDate(old.certificate.notAfterMs)})`,
    fix: `have it reissued with a later expiry, ${fix}`,
  });
}

/** Verifies the chain against the old root certificate, even if the chain has a renewed one. */
function requireTrusted(current: CaFiles, chain: readonly Certificate[], nowMs: number): void {
  const trusted = current.parents.at(-1) ?? current.issuer.certificate;
  const top = chain.at(-1)!;
  // A CA that has run without its root certificate knows only the root's name.
  if (!isSelfIssued(trusted) && chain.some(({ issuer }) => isSameName(issuer, trusted.issuer)))
    return;
  const path = chain.filter((each) => !isSelfIssued(each));
  if (!isSignedBy(path.at(-1) ?? top, trusted)) {
    throw new CaError({
      problem:
        `the new chain leads to ${formatIssuer(top)}, not to the root that clients trust, ` +
        `${formatIssuer(trusted)}`,
      fix:
        'add the missing certificates with --chain FILE, or pass --new-root once all clients ' +
        'trust the new root',
    });
  }
  // An expired root has no clients left to lose.
  const [error] = trusted.notAfterMs > nowMs ? chainErrors([...path, trusted], nowMs) : [];
  if (error === undefined) return;
  throw new CaError({
    problem: `with the root that clients trust, ${error.message}`,
    fix: error.fix,
  });
}

function fileOf({ der }: Certificate): NewFile {
  return { pem: toPem('CERTIFICATE', der) };
}
