// Keeps a node from serving an empty CRL because it has lost both its database and its journal. The
// evidence that it has run before is the cluster secret, which a start writes after the database.
// Invariant: only data lifts the guard, and neither a refused start nor one that has waited for peers.
// Never here: that wait (core/gossip/readiness.ts).

import { existsSync } from 'node:fs';
import { isEstablishedIn } from '../../../core/crdt/metadata.ts';
import type { Draft } from '../../../core/crdt/record.ts';
import { OperatorError, unlessThrown } from '../../../io/operator-error.ts';
import { withoutTokens } from '../../../io/pki/signer/sealed-secret.ts';
import type { Store } from '../../../io/store/store.ts';
import { readSecretFile } from '../../ca/files/cluster-secret-file.ts';
import type { Config } from '../../config/config.ts';
import { NO_LINEAGE } from '../../node/journal/lineage.ts';
import { isOfSameCa } from '../../node/journal/lines.ts';
import { chooseSources, scanJournals } from '../../node/journal/sources.ts';
import { databaseName } from '../../node/store.ts';
import { caKeyIdsFor, journalLocation } from '../ca/journal.ts';
import { readMarker } from '../ca/marker.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { decodeMetadata } from '../ca/stored-format.ts';
import { GENERATED_SECRET } from '../cluster/node-secret.ts';

/** A cluster node only holds a journal from another host name, and must run for that to be applied. */
const APPLY_HELD =
  'Otherwise set [gossip] existing_cluster = true, start the node, and run ' +
  'akamu journal held --apply and akamu node stop-waiting';

/** The metadata entry of a database on which a node that had run before has waited for its peers' data. */
const HAS_WAITED = 'waited-for-data';

type Metadata = ReadonlyMap<string, string>;

/** Rejects with an OperatorError if the node must not start. Call it before anything is stored. */
export async function guardEmptyStart(config: Config, store: Store): Promise<void> {
  const metadata = await store.meta();
  const error = await emptyStartError(config, metadata);
  if (error !== undefined) throw error;
  if (journalLocation(config)?.role === 'member' && hasLostData(config, metadata))
    await store.commit({ records: [], forget: [], meta: new Map([[HAS_WAITED, '1']]) });
}

/** Why the node must not start on the database with this metadata; undefined if it may. */
export async function emptyStartError(
  config: Config,
  metadata: Metadata,
): Promise<OperatorError | undefined> {
  const location = journalLocation(config);
  if (!location || location.role === 'member' || !hasLostData(config, metadata)) return undefined;
  const caKeyIds = caKeyIdsFor(config, metadata);
  // A journal that is unreadable, empty or only held brings back no revocations.
  const scan = await scanJournals(location, caKeyIds).catch(() => undefined);
  const { replay = [], hold = [] } = scan ? chooseSources(scan, NO_LINEAGE) : {};
  // Nor does the one that a waiting node has started.
  if (replay.some(({ summary }) => summary.stamp) && !metadata.has(HAS_WAITED)) return undefined;
  if (readMarker(config, caKeyIds, () => {}) !== undefined) return undefined;
  const lastResort =
    config.gossip && hold.length > 0
      ? APPLY_HELD
      : `To start without the data and its revocations, move ${clusterSecretFile(config)} away, and then import a saved CRL`;
  return new OperatorError({
    problem:
      `this CA has run before, but the database ${databaseName(config.database)} is empty and ` +
      `${location.directories[0]} has no journal to replay, so revoked certificates would be valid again`,
    fix: `mount the node's volumes, restore a backup, or list a node that has the data in [gossip] peers. ${lastResort}`,
  });
}

/** The entries of a held journal show that the cluster has had data, as `existing_cluster` does. */
export function withEvidence(gossip: Config['gossip'], held: readonly Draft[]): Config['gossip'] {
  return gossip?.peers.length && held.length > 0 ? { ...gossip, existingCluster: true } : gossip;
}

function hasLostData(config: Config, metadata: Metadata): boolean {
  const isUsed = metadata.has(HAS_WAITED)
    ? isEstablishedIn(metadata)
    : decodeMetadata(metadata).keyIds.size > 0 || metadata.has(GENERATED_SECRET);
  const file = clusterSecretFile(config);
  if (isUsed || !existsSync(file)) return false;
  const caKeyIds = caKeyIdsFor(config, metadata);
  // A secret that does not open without a token counts as this CA's.
  const saved = unlessThrown(OperatorError, () => readSecretFile(file, withoutTokens(config.ca)));
  return caKeyIds.length > 0 && (saved === undefined || isOfSameCa(saved.caKeyIds, caKeyIds));
}
