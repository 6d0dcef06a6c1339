// Checks that nothing passes between two nodes that speak different protocols, and that each reports
// the other. Convergence checks that nothing is lost once they speak the same one again.
// Detects: a merged record, a delta, a vote or a served request across protocols; a silent refusal.
// Misses: a record that is merged after a read; handshakes, which pass between any protocols.

import { nodeOf } from '../../core/crdt/record.ts';
import { isJsonObject, type Json } from '../../core/lib/json.ts';
import { type Checker, type Finding, type Observed, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { trafficOf } from '../check/traffic.ts';
import type { Effect } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const NOTHING_PASSES = 'nothing passes between nodes that speak different protocols';
const IS_REPORTED = 'a node reports a peer that speaks another protocol';

export function protocols(): Checker {
  /** By the body of each call or response, the protocol of the process that sent it. */
  const senders = new WeakMap<object, number>();
  return {
    name: 'protocols',
    assumesHonestPeers: true,
    ...on({
      sent: ({ message: { from, content } }, { nodes }) => {
        const protocol = nodes[from]?.protocol;
        if (protocol === undefined) return;
        for (const part of Object.values(content))
          if (typeof part === 'object' && part !== null) senders.set(part, protocol);
      },
      step: (step, world) => {
        const body = bodyOf(step);
        const protocol = isJsonObject(body) ? senders.get(body) : undefined;
        if (protocol === undefined || protocol === world.nodes[step.node]!.protocol)
          return undefined;
        return trafficOf(step, world)?.isExact ? judge(step, protocol, world) : undefined;
      },
    }),
  };
}

function bodyOf({ input }: Observed<'step'>): Json | undefined {
  if (input.kind === 'sync-request') return input.ask;
  if (input.kind === 'sync-response') return input.page;
  if (input.kind === 'incoming-call') return (input.body as { question?: Json }).question;
  return input.kind === 'request' && input.via ? (input.web as unknown as Json) : undefined;
}

function judge(step: Observed<'step'>, protocol: number, world: WorldView): Finding | undefined {
  const { node, input, effects } = step;
  const { id, node: running } = world.nodes[node]!;
  const { membership, links } = running!.context.gossip!;
  const peer = 'from' in input ? (input.from as string) : undefined;
  // A removal notice is the exception.
  if (membership.isOffline) return undefined;
  world.judged();
  const passed = effects.map((effect) => whatPasses(effect, id)).find((what) => what !== undefined);
  if (passed !== undefined)
    return nodeFinding(world, NOTHING_PASSES, node, `${passed} a peer of protocol ${protocol}`);
  if (!input.kind.startsWith('sync-') || !membership.peers.includes(peer!)) return undefined;
  const link = links.to(peer!);
  if (link.otherProtocol === protocol && !link.canCall()) return undefined;
  return nodeFinding(
    world,
    IS_REPORTED,
    node,
    `does not report that ${peer} speaks protocol ${protocol}`,
  );
}

function whatPasses(effect: Effect, id: string): string | undefined {
  if (effect.kind === 'persist' && effect.records.some(({ dot }) => nodeOf(dot.origin) !== id))
    return 'merges records of';
  if (effect.kind === 'reply' && Object.keys(effect.page ?? {}).join() !== 'protocol')
    return 'sends data to';
  if (
    effect.kind === 'respond' &&
    (effect.response as { handedBack?: string }).handedBack === undefined
  )
    return 'serves a request from';
  return undefined;
}
