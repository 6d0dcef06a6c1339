// Works out what new files, revocations and withdrawals would do to a node's CAs, by building the
// CAs with them.
// Invariant: nothing is stored, and the running CAs stay as they are.

import type { CaFile } from '../../../core/features/ca/files.ts';
import { type CaRevocation, issuerId } from '../../../core/features/ca/records.ts';
import { activeIssuer, canIssue } from '../../../core/features/ca/rollover.ts';
import type { Certificate } from '../../../io/pki/x509/certificate.ts';
import { isSignedBy } from '../../../io/pki/x509/signed-by.ts';
import { fileId, keyHash } from '../../ca/history/derive.ts';
import type { KeyHistory } from '../../ca/history/key-history.ts';
import type { Config } from '../../config/config.ts';
import { type CaSource, rebuildAuthority } from './authorities.ts';
import type { Authorities } from './issuers.ts';
import { sharedCopy } from './key-copies.ts';
import { isRetired } from './settings/profiles.ts';

interface Change {
  readonly files: readonly CaFile[];
  readonly revocations: readonly CaRevocation[];
  /** The IDs of keys, chains and files. */
  readonly withdrawals: readonly string[];
}

export function forecast(
  config: Config,
  before: Authorities,
  source: CaSource,
  change: Change,
  nowMs: number,
) {
  const changed = withChange(source, change, nowMs);
  const after = new Map(
    config.ca.map(({ id }) => [id, rebuildAuthority(config, before, id, changed)]),
  );
  const issues = (cas: Authorities, id: string) =>
    canIssue(activeIssuer(cas.get(id)!, nowMs), nowMs);
  const stopped = config.ca.filter((ca) => {
    return !isRetired(config, ca) && issues(before, ca.id) && !issues(after, ca.id);
  });
  const certified = config.ca.flatMap(({ id }) => {
    const { formerIds, history } = before.get(id)!;
    // New nodes need the copy of the first key once the CA's files have been replaced.
    const ids = history!.replacement ? [id, ...formerIds] : [];
    const copies = ids.flatMap((each) => sharedCopy(each, source.files) ?? []);
    return [...certifiedIds(id, history!, change), ...copies.map(({ ca, pem }) => fileId(ca, pem))];
  });
  return {
    after,
    /** The CAs that would be left without a key that can issue. */
    stoppedCas: stopped.map(({ id }) => id),
    /** The withdrawals of something that the CA's own root has certified. */
    certified: change.withdrawals.filter((id) => certified.includes(id)),
  };
}

function withChange(
  source: CaSource,
  { files, revocations, withdrawals }: Change,
  nowMs: number,
): CaSource {
  const issuers = source.records.issuers.map((issuer) => {
    return withdrawals.includes(issuerId(issuer)) ? { ...issuer, isWithdrawn: true } : issuer;
  });
  const chains = source.records.chains.map((chain) => {
    return withdrawals.includes(chain.id)
      ? { ...chain, isWithdrawn: true, withdrawnMs: nowMs }
      : chain;
  });
  return {
    ...source,
    files: [...source.files, ...files],
    planned: revocations,
    records: { ...source.records, issuers, chains },
  };
}

/**
 * The IDs of the keys and chains that have only the CA's own parents. Those are the parents in the
 * chains that stay, and any that arrived with a new key that one of them certified, as a new root does.
 */
function certifiedIds(
  ca: string,
  { chains, records }: KeyHistory,
  { withdrawals }: Change,
): string[] {
  const [first, ...firstParents] = chains.get(ca)!;
  const parents = firstParents.length > 0 ? firstParents : [first!];
  const isOwn = (certificate: Certificate) =>
    parents.some((each) => keyHash(each) === keyHash(certificate));
  const isCertified = (certificate: Certificate) =>
    parents.some((each) => isSignedBy(certificate, each));
  const keys = new Set([keyHash(first!)]);
  const ids: string[] = [];
  for (const { id, ca: storedAs, isWithdrawn } of records.chains.toSorted(
    (a, b) => a.number - b.number || a.atMs - b.atMs,
  )) {
    const [own, ...others] = chains.get(id) ?? [];
    if (own === undefined || isWithdrawn) continue;
    const key = keyHash(own);
    const above = others.filter((each) => keyHash(each) !== key);
    const isNewKey = !keys.has(key) && [own, ...others].some(isCertified);
    if (!isNewKey && withdrawals.includes(id) && !(isCertified(own) && above.every(isOwn)))
      continue;
    parents.push(...above);
    keys.add(key);
    ids.push(id, issuerId({ ca: storedAs, key }));
  }
  return ids;
}
