// With `listenOnlyWhenReady`, checks that a strict node refuses clients' connections once its syncs
// with all of two or more peers have failed, and that no other node refuses them for that reason.
// Misses: `/readyz` and the CRL port, which the simulator does not have, and a node without that port.

import { type Checker, type Finding, on } from '../../../check/checker.ts';
import { nodeFinding } from '../../../check/explanation.ts';
import { type Syncs, syncsOf } from '../../../check/syncs.ts';
import { isDisplaced } from '../../../invariant/history.ts';
import { durabilityOf } from '../../../world/build.ts';
import { CUT_OFF } from '../../../world/shell.ts';
import type { WorldView } from '../../../world/world.ts';

const INVARIANT = 'a strict node refuses clients exactly while it is cut off';

export function cutOff(): Checker {
  const syncs: Syncs[] = [];
  const hooks = on({
    start: (start) => void (syncs[start.node] = syncsOf(start)),
    step: (step, world) => {
      if (world.options.listenOnlyWhenReady === 0) return undefined;
      const { node, input } = step;
      syncs[node]!.see(step);
      const isClient = input.kind === 'request' && input.via === undefined;
      return isClient ? judgeAccepted(syncs[node]!, node, world) : undefined;
    },
    mark: ({ name, node }, world) =>
      name === CUT_OFF ? judgeRefused(syncs[node]!, node, world) : undefined,
  });
  return { name: 'cut-off', assumesHonestPeers: true, ...hooks };
}

function judgeAccepted({ links }: Syncs, node: number, world: WorldView): Finding | undefined {
  const view = world.nodes[node]!;
  if (durabilityOf(world.options) !== 'strict') return;
  world.judged();
  const peers = view.node?.context.gossip?.membership.peers ?? [];
  const isDown = (peer: string) => links.some((link) => link.peer === peer && link.isDown);
  if (peers.length < 2 || !peers.every(isDown)) return undefined;
  return nodeFinding(world, INVARIANT, node, 'accepts a client, although it reaches no peer');
}

function judgeRefused({ links }: Syncs, node: number, world: WorldView): Finding | undefined {
  world.judged();
  const refusal = (why: string) =>
    nodeFinding(world, INVARIANT, node, `refuses a client as cut off, although ${why}`);
  if (durabilityOf(world.options) !== 'strict') return refusal('its durability is not strict');
  if (links.length < 2) return refusal('its peers cannot form a pair');
  const reachable = links.find(({ isSteady, peer }) => isSteady && !isDisplaced(peer, world));
  return reachable && refusal(`it reaches ${reachable.peer}`);
}
