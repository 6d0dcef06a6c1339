// Checks that each published checkpoint is consistent with every later one, as an auditor would:
// with a consistency proof built from the tiles on a disk.
// Detects: a signed checkpoint that differs from the stored tree; a log that changes.

import { keyText } from '../../../../core/crdt/record.ts';
import { consistencyProof, isConsistent } from '../../../../core/features/issuance-log/proof.ts';
import { checkpointKey } from '../../../../core/features/issuance-log/rows.ts';
import { equalBytes } from '../../../../core/lib/bytes.ts';
import type { Checker, Finding } from '../../../check/checker.ts';
import { nodeHistory } from '../../../check/explanation.ts';
import type { WorldView } from '../../../world/world.ts';
import { LOG, tilesOn, votesOn } from '../state.ts';

interface Published {
  readonly size: number;
  readonly hash: Uint8Array;
}

export function logConsistency(): Checker {
  /** Root hashes by tree size. */
  const published = new Map<number, Uint8Array>();
  let longest: Published | undefined;
  return {
    name: 'log-consistency',
    assumesHonestPeers: true,
    watches: ['visible'],
    observe: (observation, world): Finding | undefined => {
      if (observation.kind !== 'visible' || observation.effect.kind !== 'sign-log')
        return undefined;
      const { size, hash } = observation.effect.order;
      const { node } = observation;
      const before = published.get(size);
      published.set(size, hash);
      const last = longest;
      if (last === undefined || size > last.size) longest = { size, hash };
      const isSame = before === undefined || equalBytes(before, hash);
      if (isSame && (last === undefined || agree(world, last, { size, hash }))) return undefined;
      const end = `n${node} signs a checkpoint of size ${size} that is inconsistent with the one of size ${last?.size}`;
      const invariant = 'a checkpoint is consistent with every later one';
      const record = keyText(checkpointKey(LOG));
      return { invariant, nodes: [node], record, explanation: nodeHistory(world, node, end) };
    },
  };
}

function agree(world: WorldView, a: Published, b: Published): boolean {
  const [less, more] = a.size < b.size ? [a, b] : [b, a];
  const holder = world.nodes.find(({ disk }) => (votesOn(disk)?.place ?? 0) >= more.size);
  // Every disk that held the larger tree has been lost.
  if (holder === undefined) return true;
  world.judged();
  const { sha256 } = world.crypto.primitives;
  const part = { start: 0, end: less.size };
  const proof = consistencyProof(tilesOn(holder.disk, sha256), part, more.size);
  return isConsistent(sha256, { ...part, hash: less.hash }, more, proof);
}
