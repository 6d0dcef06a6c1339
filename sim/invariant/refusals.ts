// Checks that a node asks its peers before it returns 404, since a client may ask one node for an
// object that it has just created on another.
// Detects: a 404 for an object that a member had on disk when the request arrived, if that member
// has not been asked since. Misses: whether its response came in time; errors caused by a stale
// version of an object. Allows: members whose last sync failed; nodes unknown to each other.

import { factsOf, problemOf } from '../actor/exchange-facts.ts';
import { type Checker, type Finding, type Observed, perProcess } from '../check/checker.ts';
import { about } from '../check/explanation.ts';
import type { WorldView } from '../world/world.ts';

const PROMISE = 'nobody is refused for want of what a peer would have told';

/** The record kind that each route's path refers to. */
const KIND_OF: { readonly [route: string]: string } = {
  order: 'order',
  finalize: 'order',
  authz: 'authorization',
  challenge: 'authorization',
  cert: 'certificate',
};

/** A request for an object that its node lacks and other members hold. */
interface Lacking {
  readonly id: string;
  /** Ids of the nodes that hold it and have not been asked yet. */
  readonly holders: Set<string>;
}

/** Per-process state. */
interface Asking {
  readonly open: Map<number, Lacking>;
  /** Peers that did not respond to the last call. */
  readonly silent: Set<string>;
  /** Peers with a sync request in flight. */
  readonly asked: Set<string>;
}

export function refusals(): Checker {
  return {
    name: 'refusals',
    believesPeers: true,
    ...perProcess((): Asking => ({ open: new Map(), silent: new Set(), asked: new Set() }), follow),
  };
}

function follow(
  asking: Asking,
  { node, input, effects }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const { open, silent, asked } = asking;
  if (input.kind === 'abandon') open.delete(input.request);
  if (input.kind === 'unreachable') {
    silent.add(input.peer);
    asked.delete(input.peer);
  }
  if (input.kind === 'sync-response' || input.kind === 'sync-request') silent.delete(input.from);
  if (input.kind === 'sync-response') asked.delete(input.from);
  if (input.kind === 'request') {
    const lacking = lackingOf(asking, input.web, node, world);
    if (lacking !== undefined) open.set(input.request, lacking);
  }
  let finding: Finding | undefined;
  for (const effect of effects) {
    if (effect.kind === 'send-sync') asked.add(effect.peer);
    const peer = effect.kind === 'send-sync' || effect.kind === 'redeem' ? effect.peer : undefined;
    if (peer !== undefined) for (const { holders } of open.values()) holders.delete(peer);
    if (effect.kind !== 'respond') continue;
    const lacking = open.get(effect.request);
    open.delete(effect.request);
    // A forwarded response was checked on the node that produced it.
    if (lacking === undefined || effect.response.from !== undefined) continue;
    const isRefused = effect.response.status === 404 && problemOf(effect.response) === 'malformed';
    const [holder] = [...lacking.holders].filter((name) => !silent.has(name));
    if (!isRefused || holder === undefined) continue;
    const end = `n${node} says that there is no ${lacking.id}, and did not ask ${holder}, who has it`;
    finding ??= { promise: PROMISE, nodes: [node], ...about(world, lacking.id, end) };
  }
  return finding;
}

/** For a request whose object is missing locally, finds the holders that could be asked. */
function lackingOf(
  { silent, asked }: Asking,
  web: Parameters<typeof factsOf>[0],
  node: number,
  world: WorldView,
): Lacking | undefined {
  const { route, ids, bend } = factsOf(web);
  const [kind, id] = [KIND_OF[route], ids[0]];
  const { disk, id: ownId } = world.nodes[node]!;
  if (kind === undefined || id === undefined || bend !== undefined) return undefined;
  if (disk.get(kind, id) !== undefined) return undefined;
  const holders = world.cluster.filter((other) => {
    const isKnown = disk.get('node', other.id)?.fields['status'] === 'member';
    const mayBeAsked = isKnown && !silent.has(other.id) && !asked.has(other.id);
    // A clone shares its original's id: neither can call the other, and callers may reach either.
    const isOne = world.nodes.filter((node) => node.id === other.id).length === 1;
    return other.id !== ownId && isOne && mayBeAsked && other.disk.get(kind, id) !== undefined;
  });
  return { id, holders: new Set(holders.map((other) => other.id)) };
}
