// Keeps a node from serving an empty CRL because it has lost both its database and its journal. The
// evidence that it has run before is the cluster secret, which a start writes after the database.
// Invariant: it changes nothing, and runs before the start writes anything, so a refusal repeats.
// Never here: a node with peers, which waits for their data (core/gossip/readiness.ts).

import { existsSync } from 'node:fs';
import { OperatorError, unlessThrown } from '../../../io/operator-error.ts';
import { withoutTokens } from '../../../io/pki/signer/sealed-secret.ts';
import type { Config } from '../../config/config.ts';
import { NO_LINEAGE } from '../../node/journal/lineage.ts';
import { isOfSameCa } from '../../node/journal/lines.ts';
import { chooseSources, scanJournals } from '../../node/journal/sources.ts';
import { databaseName } from '../../node/store.ts';
import { readSecretFile } from '../ca/authority/files/cluster-secret-file.ts';
import { caKeyIdsFor, journalLocation } from '../ca/journal.ts';
import { readMarker } from '../ca/marker.ts';
import { clusterSecretFile } from '../ca/settings/cas.ts';
import { decodeMetadata } from '../ca/stored-format.ts';
import { GENERATED_SECRET } from '../cluster/node-secret.ts';

/** A cluster node only holds a journal from another host name, and must run for that to be applied. */
const APPLY_HELD =
  'Otherwise set [gossip] existing_cluster = true, start the node, and run ' +
  'akamu journal held --apply and akamu node stop-waiting';

/** Why the node must not start on the database with this metadata; undefined if it may. */
export async function emptyStartError(
  config: Config,
  metadata: ReadonlyMap<string, string>,
): Promise<OperatorError | undefined> {
  const location = journalLocation(config);
  const isUsed = decodeMetadata(metadata).keyIds.size > 0 || metadata.has(GENERATED_SECRET);
  if (location === undefined || location.role === 'member' || isUsed) return undefined;
  const file = clusterSecretFile(config);
  const caKeyIds = caKeyIdsFor(config, metadata);
  if (!existsSync(file) || caKeyIds.length === 0) return undefined;
  // A secret that does not open without a token counts as this CA's.
  const saved = unlessThrown(OperatorError, () => readSecretFile(file, withoutTokens(config.ca)));
  if (saved !== undefined && !isOfSameCa(saved.caKeyIds, caKeyIds)) return undefined;
  // A journal that is unreadable, empty or only held brings back no revocations.
  const scan = await scanJournals(location, caKeyIds).catch(() => undefined);
  const { replay = [], hold = [] } = scan ? chooseSources(scan, NO_LINEAGE) : {};
  if (replay.some(({ summary }) => summary.stamp !== undefined)) return undefined;
  if (readMarker(config, caKeyIds, () => {}) !== undefined) return undefined;
  const lastResort =
    config.gossip && hold.length > 0
      ? APPLY_HELD
      : `To start without the data and its revocations, move ${file} away`;
  return new OperatorError({
    problem:
      `this CA has run before, but the database ${databaseName(config.database)} is empty and ` +
      `${location.directories[0]} has no journal to replay, so revoked certificates would be valid again`,
    fix: `mount the node's volumes, restore a backup, or list a node that has the data in [gossip] peers. ${lastResort}`,
  });
}
