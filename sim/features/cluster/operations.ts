// What operators do with the cluster: they read its status, rotate node keys, remove nodes, and
// overrule a node that waits for lost data or doubts a correct clock.

import { registerValue } from '../../../core/crdt/lattice.ts';
import { NODE, readDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { readField } from '../../check/read-field.ts';
import { EPOCH_MS, MS, SECOND } from '../../lib/clock.ts';
import { stream } from '../../lib/prng.ts';
import { isByzantine } from '../../plan/members.ts';
import type { Planner } from '../../plan/plan.ts';
import { ESTABLISHED, hasAheadKey } from '../../world/disk.ts';
import { areRebuildsAmbiguous } from '../../world/rebuilds.ts';
import type { World, WorldView } from '../../world/world.ts';
import { type Operator, type OperatorActions, statusIn } from '../operator.ts';
import { planActs } from '../operators/plan.ts';

const ROTATION = stream('operator.rotation');
const CONFIRMATION = stream('operator.confirmation');
const RECHECK_US = 60 * SECOND;

/** Plans key rotations for the safety phase. */
export const planRotations: Planner = planActs(
  ({ rotationsPerHour, nodes }) => (nodes < 2 ? 0 : rotationsPerHour),
  ROTATION,
  (draws, { nodes }, count) => {
    return { node: draws.below(nodes, ROTATION, 1, count), operation: 'rotate', with: {} };
  },
);

/** Plans confirmations of the time, in runs with operators in which clocks jump. */
export const planConfirmations: Planner = planActs(
  ({ operatorsPerHour, clockJumpsPerHour }) => Math.min(operatorsPerHour, clockJumpsPerHour) / 2,
  CONFIRMATION,
  (draws, { nodes }, count) => {
    const node = draws.below(nodes, CONFIRMATION, 1, count);
    return { node, operation: 'confirm-clock', with: {} };
  },
);

export const CLUSTER_OPERATIONS: NonNullable<OperatorActions['operations']> = {
  status: (operator, { node }) => operator.command(node, { kind: 'status' }),
  sync: (operator, { node }) => operator.command(node, { kind: 'sync' }),
  'stop-waiting': (operator, { node }) => operator.command(node, { kind: 'stop-waiting' }),
  'confirm-clock': (operator, { node }) => {
    const timeMs = EPOCH_MS + Math.floor(operator.world.nowUs / MS);
    operator.command(node, { kind: 'confirm-clock', timeMs });
  },
  rotate: (operator, { node }) => rotate(operator, node),
  remove: (operator, { node, with: what }) => remove(operator, node, what['node'] as number),
  misregister: (operator, { node, with: what }) =>
    misregister(operator, node, Number(what['of'] ?? 0)),
};

/**
 * Removes Byzantine nodes: while one is a member, a request for a record that only it may hold
 * never gets a final error. Also repeats removals that were lost to a restored disk.
 * `isStuck`: nodes may wait for any former ID, because all are new or none can tell that it is gone.
 */
export function removeLostNodes(operator: Operator, isStuck = false): void {
  const { world } = operator;
  retireRemoved(world);
  for (const { index, id, formerIds = [] } of world.nodes) {
    const isLost = isOut(world, index);
    if (isLost && !isRemoved(world, id)) remove(operator, 0, index);
    // A rebuilt machine may be lost before its peers have met its new node.
    for (const former of isLost || isStuck ? formerIds : [])
      if (!isRemoved(world, former)) removeFormerId(operator, 0, former);
  }
  world.schedule(world.nowUs + RECHECK_US, () => {
    const hasData = world.cluster.some(({ isReady, startedEmpty }) => isReady || !startedEmpty);
    if (!hasData) world.unlistRetired();
    for (const { index, disk } of world.cluster) {
      const isDataLost = !hasData || hasAheadKey(disk.metadata);
      if (isDataLost && !disk.metadata.has(ESTABLISHED))
        operator.command(index, { kind: 'stop-waiting' });
    }
    removeLostNodes(operator, !hasData || areRebuildsAmbiguous(world));
  });
}

/** Switches off machines that still run under a former ID, once a rekey has removed that. */
export function retireRemoved(world: World): void {
  for (const { index, id, ownId } of world.cluster) {
    if (world.cluster.length > 1 && isRemoved(world, ownId ?? id)) world.retire(index);
  }
}

export function isRemoved({ cluster }: WorldView, id: string): boolean {
  return cluster.some(({ disk }) => readField(NODE, disk.get('node', id), 'status') === 'removed');
}

/** Removes the node of a machine, trying the other nodes in turn, and then retires the machine. */
function remove(operator: Operator, at: number, removed: number): void {
  const { world } = operator;
  const others = world.cluster.filter(({ index }) => index !== removed);
  const by = others[at % others.length];
  const { id, ownId = world.nodeName(removed) } = world.nodes[removed]!;
  // The last node cannot be removed: no other node could run the command.
  if (by === undefined || (isOut(world, removed) && !isKnown(others, id))) return;
  if (id !== ownId) {
    // It runs on a clone of another node's disk, so that node would be removed instead.
    operator.later(() => remove(operator, at, removed));
    return;
  }
  // A Byzantine node is cut off, and so gets no notice.
  const keepsRunning = world.options.removedKeepRunning === 1 && !isOut(world, removed);
  operator.command(by.index, { kind: 'remove', node: id }, (reply) => {
    if (statusIn(reply) !== 200) operator.later(() => remove(operator, at + 1, removed));
    else if (!world.isRetired(removed)) world.retire(removed, { keepsRunning });
  });
}

/** Removes an ID that a machine had before it was rebuilt, trying the nodes in turn. */
function removeFormerId(operator: Operator, at: number, id: string): void {
  const { cluster } = operator.world;
  if (!isKnown(cluster, id)) return;
  operator.command(cluster[at % cluster.length]!.index, { kind: 'remove', node: id }, (reply) => {
    if (statusIn(reply) !== 200) operator.later(() => removeFormerId(operator, at + 1, id));
  });
}

/** Whether any of these disks still has the node's record. */
function isKnown(nodes: WorldView['cluster'], id: string): boolean {
  return nodes.some(({ disk }) => disk.get('node', id) !== undefined);
}

/** Whether the node is cut off for the liveness phase: retired or Byzantine. */
function isOut(world: World, node: number): boolean {
  return world.isRetired(node) || isByzantine(node, world.options);
}

/** Registers a wrong key for a node. */
function misregister(operator: Operator, at: number, of: number): void {
  const { nodes } = operator.world;
  const known = nodes[at]!.disk.get('node', nodes[of]!.id);
  const descriptor = readDescriptor(registerValue(known?.fields['descriptor']));
  if (descriptor === undefined) return;
  const wrong = { ...descriptor, certificate: 'd3Jvbmc' };
  operator.command(at, { kind: 'register', descriptor: wrong }, (reply) => {
    const status = statusIn(reply);
    if (status === 200) operator.world.mark('a member record got a wrong key', at);
  });
}

/** Tries only once: a periodic rotation can wait for its next turn. */
function rotate(operator: Operator, node: number): void {
  const { world } = operator;
  operator.send(
    (replied) => world.rotate(world.options.clients, node, replied),
    (reply) => {
      const status = statusIn(reply);
      if (status === 200) world.mark('a KEM key was rotated', node);
      if (status === 409) world.mark('a KEM key rotation was postponed', node);
    },
  );
}
