// Checks that removing a node and rotating the cluster secret shut it out. A rotation gives every
// known node a share or removes it, and skips no listed member whose record was lost. A node confirms
// only a secret that it has saved, and a removed node that keeps running learns of its removal.

import { shareId } from '../../../core/channel/secrets.ts';
import { keyText, type StoredRecord } from '../../../core/crdt/record.ts';
import { SECRET_SHARE } from '../../../core/features/cluster/rekey.ts';
import { NODE } from '../../../core/gossip/members/descriptor.ts';
import { type Checker, type Observed, perProcess } from '../../check/checker.ts';
import { nodeFinding } from '../../check/explanation.ts';
import { mayCall } from '../../world/peer-urls.ts';
import { wasAnyRebuilt } from '../../world/rebuilds.ts';
import type { NodeView, WorldView } from '../../world/world.ts';
import { isRemoved } from './operations.ts';

const INVARIANT = 'a new cluster secret reaches the members, and no other node';

export function exclusion(): Checker {
  return {
    name: 'exclusion',
    skipsIdleSteps: true,
    assumesHonestPeers: true,
    ...perProcess(
      ({ disk }) =>
        new Map(disk.select({ kind: NODE.name, limit: 500 }).map((each) => [each.id, each])),
      (known, seen, world) => {
        const error = errorIn(known, seen, world);
        return error ? nodeFinding(world, INVARIANT, seen.node, error) : undefined;
      },
    ),
    unsettled: (world) => {
      const serving = world.nodes.find((node) => {
        if (!node.isReady || !isRemoved(world, node.id)) return false;
        return !world.excused('displaced-member', mayBeUnrecognized(node, world));
      });
      return (
        serving && {
          reason: `n${serving.index} was removed, but is still ready`,
          records: [`node/${serving.id}`],
        }
      );
    },
  };
}

/** A handshake under an earlier secret is answered only for a limited number of removed IDs. */
function mayBeUnrecognized({ secret }: NodeView, world: WorldView): boolean {
  const ids = world.nodes.flatMap(({ id, formerIds = [] }) => [id, ...formerIds]);
  const removed = new Set(ids.filter((id) => isRemoved(world, id)));
  const missedRekey = world.cluster.every((peer) => peer.secret!.current !== secret!.current);
  return missedRekey && removed.size > world.options.removedMembers;
}

/** The members that a node lists and whose record some disk has lost, unless a URL has changed hands. */
function lostMembers(node: number, world: WorldView): readonly string[] {
  const { cluster, ledger, nodes, options, unlisted } = world;
  const hasNewIds = wasAnyRebuilt(world) || ledger.replacements.has('cloned');
  if (hasNewIds || nodes[node]!.peerList !== 'all') return [];
  return cluster
    .filter(({ index }) => mayCall(node, index, options) && !unlisted.has(index))
    .map(({ id }) => id)
    .filter(
      (id) => ledger.damagedKeys.has(keyText({ kind: NODE.name, id })) && !isRemoved(world, id),
    );
}

/** `known`: the node records that the process has started with or written, by ID. */
function errorIn(
  known: Map<string, StoredRecord>,
  { node, input, effects }: Observed<'step'>,
  world: WorldView,
): string | undefined {
  if (input.kind === 'command' && input.command.kind === 'confirm-secret') {
    world.judged();
    const { fingerprint } = input.command;
    if (!world.nodes[node]!.secret!.saved.includes(fingerprint))
      return `confirms secret ${fingerprint} before saving it`;
  }
  const isRotation = effects.some((each) => each.kind === 'log' && each.event === 'secret-rotated');
  for (const effect of effects) {
    if (effect.kind !== 'persist') continue;
    for (const record of effect.records)
      if (record.kind === NODE.name) known.set(record.id, record);
    const shares = isRotation
      ? effect.records.filter(({ kind }) => kind === SECRET_SHARE.name)
      : [];
    if (shares.length === 0 || shares.some((share) => SECRET_SHARE.read(share, 'confirmed')))
      continue;
    world.judged();
    for (const [id, record] of known) {
      const hasShare = shares.some((share) => share.id.startsWith(shareId(id, '')));
      if (hasShare !== (NODE.read(record, 'status') === 'removed')) continue;
      // Beyond this limit a node forgets replaced IDs, which then need the new secret to return.
      const former = [...known.keys()].filter((each) => world.ledger.wasDisplaced(each));
      const isForgotten = former.includes(id) && former.length > world.options.removedMembers;
      if (world.excused('displaced-member', !hasShare && isForgotten)) continue;
      return hasShare
        ? `gives a share to ${id}, which was removed`
        : `neither removes ${id} nor gives it a share`;
    }
    const skipped = lostMembers(node, world).find((id) => !known.has(id));
    if (skipped !== undefined) return `gives no share to ${skipped}, whose record it has lost`;
  }
  return undefined;
}
