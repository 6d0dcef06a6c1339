// Checks that nothing passes between two nodes that speak different protocols, and that each reports
// the other. Convergence checks that nothing is lost once they speak the same one again.
// Detects: a merged record, a delta, a vote or a served request across protocols; a silent refusal.
// Misses: a message that waits for a read or a pause; handshakes, which pass between any protocols.

import { nodeOf } from '../../core/crdt/record.ts';
import { type Checker, type Finding, type Observed, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { trafficOf } from '../check/traffic.ts';
import type { Message } from '../world/message.ts';
import type { Effect, Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const NOTHING_PASSES = 'nothing passes between nodes that speak different protocols';
const IS_REPORTED = 'a node reports a peer that speaks another protocol';

export function protocols(): Checker {
  /** The protocol of the process that sent each message. */
  const sentIn = new WeakMap<Message, number | undefined>();
  let delivered: Observed<'delivered'> | undefined;
  return {
    name: 'protocols',
    assumesHonestPeers: true,
    ...on({
      sent: ({ message }, { nodes }) => void sentIn.set(message, nodes[message.from]?.protocol),
      delivered: (seen) => void (delivered = seen),
      step: (step, world) => {
        const peer = senderOf(step.input);
        if (delivered?.atUs !== step.atUs || peer === undefined) return undefined;
        const { message } = delivered;
        const protocol =
          message.to === step.node && message.senderId === peer && sentIn.get(message);
        if (!protocol || protocol === world.nodes[step.node]!.protocol) return undefined;
        return trafficOf(step, world)?.isExact ? judge(step, peer, protocol, world) : undefined;
      },
    }),
  };
}

function senderOf(input: Input): string | undefined {
  if (input.kind === 'request') return input.via?.from;
  return 'from' in input ? (input.from as string) : undefined;
}

function judge(
  step: Observed<'step'>,
  peer: string,
  protocol: number,
  world: WorldView,
): Finding | undefined {
  const { node, input, effects } = step;
  const { id, node: running } = world.nodes[node]!;
  const { membership, links } = running!.context.gossip!;
  // A removal notice is the exception.
  if (membership.isOffline) return undefined;
  world.judged();
  if (input.kind === 'call-ended')
    return nodeFinding(
      world,
      NOTHING_PASSES,
      node,
      `gets a response from a peer of protocol ${protocol}`,
    );
  const passed = effects
    .map((effect) => whatPasses(effect, input, id))
    .find((what) => what !== undefined);
  if (passed !== undefined)
    return nodeFinding(world, NOTHING_PASSES, node, `${passed} a peer of protocol ${protocol}`);
  if (!input.kind.startsWith('sync-') || !membership.peers.includes(peer)) return undefined;
  const link = links.to(peer);
  if (link.otherProtocol === protocol && !link.canCall()) return undefined;
  return nodeFinding(
    world,
    IS_REPORTED,
    node,
    `does not report that ${peer} speaks protocol ${protocol}`,
  );
}

/** Other replies and responses of the step belong to tasks that it has woken. */
function whatPasses(effect: Effect, input: Input, id: string): string | undefined {
  if (effect.kind === 'persist' && effect.records.some(({ dot }) => nodeOf(dot.origin) !== id))
    return 'merges records of';
  if (effect.kind === 'reply' && 'exchange' in input && effect.exchange === input.exchange)
    return Object.keys(effect.page ?? {}).join() === 'protocol' ? undefined : 'sends data to';
  if (effect.kind === 'respond' && input.kind === 'request' && effect.request === input.request)
    return effect.response.handedBack === undefined ? 'serves a request from' : undefined;
  return undefined;
}
