// Checks that every node publishes the EAB keys of its config file, and their removal.
// Detects: a key that still works on other nodes after an operator has removed it or changed its
// secret, or that stays disabled after it was put back. answers.ts trusts these records.

import { type Checker, on } from '../../../check/checker.ts';
import type { Wait } from '../../../world/wait.ts';
import type { NodeView, WorldView } from '../../../world/world.ts';
import { fingerprintOf, isRetired, listedSecrets } from '../model/eab.ts';
import { TEAM_KID } from '../team-key.ts';

export function configuredKeys(): Checker {
  return {
    name: 'configured-keys',
    assumesHonestPeers: true,
    ...on({}),
    unsettled: (world) => {
      // A single node goes by its file alone.
      const members = world.nodes.length === 1 ? [] : world.cluster;
      return members.map((node) => unpublishedKey(node, world)).find(Boolean);
    },
  };
}

function unpublishedKey(node: NodeView, world: WorldView): Wait | undefined {
  const { id, index, policy, disk, isReady } = node;
  if (!isReady) return undefined;
  world.judged();
  const outdated = [...policy.eabKeys.keys(), TEAM_KID].find((kid) => {
    const key = disk.get('eab', kid);
    const secret = policy.eabKeys.get(kid);
    const expected = secret === undefined ? '' : fingerprintOf(world.crypto, kid, secret);
    return !isRetired(key) && listedSecrets(key, id).join() !== expected;
  });
  if (outdated === undefined) return undefined;
  // Entries from the node's earlier disk, or from its clone, count until its next reload.
  const { ledger } = world;
  const record = `eab/${outdated}`;
  const mayHaveLostEntries =
    ledger.volume(index).past.some((how) => how !== 'damaged') || ledger.damagedKeys.has(record);
  if (world.excused('lost-disk', mayHaveLostEntries || ledger.wasDisplaced(id))) return undefined;
  const reason = `n${index} has not published its config file's change to the EAB key ${outdated}`;
  return { reason, records: [record] };
}
