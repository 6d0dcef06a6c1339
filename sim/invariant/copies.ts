// Checks two processes that run under one node ID: they do not both keep serving while they sync
// with the same peer, the one that the peers were calling stays, and one that has yielded serves
// again once it is alone.
// Misses: which copy stays if a peer has restarted, or has failed to call it.

import { type Checker, type Finding, type Observed, on } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { MS, SECOND } from '../lib/clock.ts';
import type { WorldView } from '../world/world.ts';

const ONE_STOPS = 'exactly one of two copies of a node stops';
const STAYS = 'the copy that the peers sync with stays';
const RESUMES = 'a node that has yielded resumes once it is alone';

interface Process {
  /** The processes that have answered its direct syncs, until a sync with their machine fails. */
  readonly callees: Set<Process>;
  /** By peer ID: the URL of its latest sync request, and when a sync last succeeded. */
  readonly urls: Map<string, string>;
  readonly syncedUs: Map<string, number>;
  /** The peers that were all calling it when its only copy started. */
  callers?: readonly Process[];
  /** Since when it has served next to a copy, or has stayed stopped without one. */
  sharedSinceUs?: number | undefined;
  aloneSinceUs?: number | undefined;
  hasYielded: boolean;
}

export function copies(): Checker {
  const processes: Process[] = [];
  const hooks = on({
    start: ({ node, id }, { nodes }) => {
      processes[node] = {
        callees: new Set(),
        urls: new Map(),
        syncedUs: new Map(),
        hasYielded: false,
      };
      const peers = nodes.filter((each) => each.id !== id).map(({ index }) => processes[index]!);
      // With a third copy, the winner is unknown: a restarted peer may have met the second first.
      const [original, another] = nodes.filter((each) => each.id === id && each.index !== node);
      if (!original?.isUp || another !== undefined) return;
      const at = processes[original.index]!;
      if (peers.length > 0 && peers.every((peer) => peer?.callees.has(at))) at.callers = peers;
    },
    step: (step, world) => {
      noteSyncs(processes, step, world);
      return judgeYield(processes, step, world) ?? judgeService(processes, step, world);
    },
  });
  return { name: 'copies', assumesHonestPeers: true, ...hooks };
}

export function yields({ effects }: Observed<'step'>): boolean {
  return effects.some((each) => each.kind === 'mark' && each.name === 'a duplicate node stopped');
}

function noteSyncs(processes: Process[], step: Observed<'step'>, { nodes }: WorldView): void {
  const { node, input, effects, atUs } = step;
  const at = processes[node]!;
  const machineAt = (url = ''): number => Number(/\d+/.exec(url)?.[0]);
  if (input.kind === 'sync-response') {
    at.syncedUs.set(input.from, atUs);
    const index = machineAt(at.urls.get(input.from));
    if (!input.isReversed && nodes[index]?.id === input.from) at.callees.add(processes[index]!);
  }
  const isFailure =
    input.kind === 'unreachable' || (input.kind === 'sync-response' && input.isReversed);
  if (isFailure) {
    const peer = input.kind === 'unreachable' ? input.peer : input.from;
    at.callees.delete(processes[machineAt(at.urls.get(peer))]!);
  }
  if (input.kind === 'handshake-failed') at.callees.delete(processes[machineAt(input.url)]!);
  for (const effect of effects)
    if (effect.kind === 'send-sync') at.urls.set(effect.peer, effect.url);
}

function judgeYield(
  processes: readonly Process[],
  step: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  if (!yields(step)) return undefined;
  const { node } = step;
  world.judged();
  const at = processes[node]!;
  at.hasYielded = true;
  const isCalled = at.callers?.every((peer) => processes.includes(peer) && peer.callees.has(at));
  if (!isCalled) return undefined;
  return nodeFinding(world, STAYS, node, 'has yielded, although all its peers were calling it');
}

function judgeService(
  processes: readonly Process[],
  { node, atUs }: Observed<'step'>,
  world: WorldView,
): Finding | undefined {
  const at = processes[node]!;
  const { id, isReady } = world.nodes[node]!;
  const { gossipIntervalMs, nodes } = world.options;
  const intervalUs = gossipIntervalMs * MS;
  const copy = world.nodes.find((each) => each.id === id && each.index !== node);
  if (isReady) at.hasYielded = false;
  const isAlone = at.hasYielded && copy === undefined && world.phase === 'liveness';
  at.aloneSinceUs = isAlone ? (at.aloneSinceUs ?? atUs) : undefined;
  if (atUs - (at.aloneSinceUs ?? atUs) > 90 * SECOND + 4 * nodes * intervalUs)
    return nodeFinding(world, RESUMES, node, 'stays stopped, although its copy is gone');
  const syncsWith = ({ syncedUs }: Process, peer: string): boolean =>
    atUs - (syncedUs.get(peer) ?? -Infinity) < 2 * intervalUs;
  const isShared =
    isReady &&
    copy?.isReady &&
    [...at.syncedUs.keys()].some((peer) => {
      return syncsWith(at, peer) && syncsWith(processes[copy.index]!, peer);
    });
  at.sharedSinceUs = isShared ? (at.sharedSinceUs ?? atUs) : undefined;
  if (atUs - (at.sharedSinceUs ?? atUs) <= 30 * SECOND + 2 * intervalUs) return undefined;
  return nodeFinding(world, ONE_STOPS, node, `keeps serving, and so does n${copy!.index}`);
}
