// Checks that a node accepts calls only from recorded members, and merges nothing from removed
// nodes. The member record's commit may still be pending: admission changes at once, and the reply
// waits for that commit (durable-before-visible.ts).
// Detects: a call from an unknown peer that reaches the core; data merged from, or a reply sent to,
// a removed node. Misses: forged descriptors.

import { NODE } from '../../core/gossip/descriptor.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { nodeHistory, originOf } from '../check/explanation.ts';
import { readField } from '../check/read-field.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'nobody listens to a node that is not a member';

export function members(): Checker {
  /** For each node, the members that its current process has recorded. */
  const recorded = new Map<number, Set<string>>();
  return {
    name: 'members',
    watches: ['start', 'step'],
    observe: (observation, world) => {
      if (observation.kind === 'start') recorded.set(observation.node, new Set());
      if (observation.kind !== 'step') return undefined;
      const known = recorded.get(observation.node)!;
      const finding = judge(observation, known, world);
      for (const effect of observation.effects) {
        if (effect.kind !== 'persist') continue;
        for (const { kind, id } of effect.records) if (kind === 'node') known.add(id);
      }
      return finding;
    },
  };
}

function judge(
  { node, input, effects }: Observed<'step'>,
  recorded: ReadonlySet<string>,
  world: WorldView,
): Finding | undefined {
  const from = input.kind === 'request' ? input.via?.from : 'from' in input && input.from;
  if (!from) return undefined;
  world.judged();
  const { disk } = world.nodes[node]!;
  const status = readField(NODE, disk.get('node', from), 'status');
  const isRequest = input.kind === 'request';
  const isRedemption = input.kind === 'incoming-call' && input.method === 'redeem';
  const isCall = isRequest || input.kind === 'sync-request' || isRedemption;
  if (status === undefined && !recorded.has(from) && isCall) {
    return found(world, node, from, `accepts a call from ${from}, which never sent a handshake`);
  }
  const own = originOf(disk);
  const isAccepted = effects.some((effect) => {
    if (effect.kind === 'persist') return effect.records.some(({ dot }) => dot.origin !== own);
    return isCall && (effect.kind === 'reply' || effect.kind === 'load');
  });
  if (status !== 'removed' || !isAccepted) return undefined;
  return found(world, node, from, `accepts a message from ${from}, which was removed`);
}

function found(world: WorldView, node: number, peer: string, what: string): Finding {
  return {
    invariant: INVARIANT,
    nodes: [node],
    record: `node/${peer}`,
    explanation: nodeHistory(world, node, `n${node} ${what}`),
  };
}
