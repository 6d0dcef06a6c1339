// Checks that each stage of a repair ends. The requests travel in ordinary syncs, which have bounds
// of their own (gossip-waits.ts), so these bounds count syncs. Only a scrub, an unfinished transfer
// or a lagging peer may hold a stage up, and every repair must end after the faults do.
// Misses: a node that repeats a comparison for as long as the digests differ (digests.ts).

import { sameJson } from '../../core/crdt/canonical.ts';
import { fullSyncWith, type ReplicaState, vectorOf } from '../../core/crdt/replica.ts';
import { currentSketch } from '../../core/crdt/scrub.ts';
import { countWritesAhead } from '../../core/crdt/version-vector.ts';
import { isJsonObject, type Json, type JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { isCompleteDelta } from '../check/deltas.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Judge, perTraffic, type Traffic } from '../check/traffic.ts';
import type { Effect } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'every wait of gossip ends within its bound';

/** One response starts the scrub that builds a sketch, and another if the day ends meanwhile. */
const MAX_IDLE_SYNCS = 2;

/** The stage of a repair, as the last sync request to the peer shows it. */
interface Stage {
  readonly request: JsonObject;
  /** Nothing held the stage up when the request was sent. */
  readonly couldAdvance: boolean;
  /** The complete responses in a row that should have ended the stage. */
  idleSyncs: number;
}

class Process implements Judge {
  readonly #traffic: Traffic;
  /** By peer. */
  readonly #stages = new Map<string, Stage>();
  /** By exchange, the repair requests of peers that have no response yet. */
  readonly #requested = new Map<number, JsonObject>();

  constructor(traffic: Traffic) {
    this.#traffic = traffic;
  }

  /** The peers that it is repairing itself from, and will call again. */
  get sources(): readonly string[] {
    const { links, hasRounds, context } = this.#traffic;
    const peers = hasRounds ? links.map(({ peer }) => peer) : [];
    return peers.filter((peer) => this.#stages.has(peer) || fullSyncWith(context.replica, peer));
  }

  judge({ node, input, effects }: Observed<'step'>, world: WorldView): Finding | undefined {
    const { answered, isExact } = this.#traffic;
    if (input.kind === 'sync-request') {
      const request = repairIn(input.ask);
      if (request !== undefined) this.#requested.set(input.exchange, request);
    }
    const stage = answered && this.#stages.get(answered.peer);
    if (stage?.couldAdvance && isExact && isCompleteDelta(input)) stage.idleSyncs++;
    let wrong: string | undefined;
    for (const effect of effects) {
      if (effect.kind === 'send-sync') wrong = this.#judgeRequest(effect, world) ?? wrong;
      else if (effect.kind === 'reply') wrong = this.#judgeResponse(effect, world) ?? wrong;
    }
    return wrong === undefined ? undefined : nodeFinding(world, INVARIANT, node, wrong);
  }

  #judgeRequest(
    { peer, ask }: Extract<Effect, { kind: 'send-sync' }>,
    world: WorldView,
  ): string | undefined {
    const request = repairIn(ask);
    if (request === undefined) {
      this.#stages.delete(peer);
      return undefined;
    }
    world.judged();
    const before = this.#stages.get(peer);
    const couldAdvance = this.#canAdvance(request, peer);
    const isRepeat = couldAdvance && sameJson(before?.request ?? null, request);
    const idleSyncs = isRepeat ? before!.idleSyncs : 0;
    this.#stages.set(peer, { request, couldAdvance, idleSyncs });
    if (idleSyncs <= MAX_IDLE_SYNCS) return undefined;
    return `stays at the stage "${request['kind']}" of its repair from ${peer} after ${idleSyncs} syncs`;
  }

  /** A comparison waits for the peer's sketch, which the peer's own judge checks. */
  #canAdvance({ kind }: JsonObject, peer: string): boolean {
    if (kind !== 'prepare') return kind === 'fetch';
    const { context, gossip } = this.#traffic;
    const { seen } = gossip.links.to(peer);
    const isClose =
      seen !== undefined &&
      countWritesAhead(vectorOf(context.replica), seen) <= LIMITS.sketchLagWrites;
    return isClose && !isBusy(context.replica);
  }

  #judgeResponse(
    { exchange, page }: Extract<Effect, { kind: 'reply' }>,
    world: WorldView,
  ): string | undefined {
    const kind = this.#requested.get(exchange)?.['kind'];
    this.#requested.delete(exchange);
    if (kind === undefined || !isJsonObject(page) || !page['complete']) return undefined;
    world.judged();
    const { context, isExact } = this.#traffic;
    const { replica } = context;
    if (currentSketch(replica) === undefined && replica.scrub === null)
      return 'has no sketch for the repair of a peer, and is not building one';
    // After a read, the response is as old as that read.
    const isDue = kind === 'fetch' || (kind === 'compare' && isExact && !isBusy(replica));
    if (!isDue || repairIn(page) !== undefined) return undefined;
    return `ignores the "${kind}" request of a peer's repair`;
  }
}

export function repairWaits(): Checker {
  const processes: Process[] = [];
  const hooks = perTraffic((traffic, _, node) => (processes[node] = new Process(traffic)));
  const unsettled = ({ cluster }: WorldView): string | undefined => {
    for (const { index } of cluster) {
      const source = cluster.find(({ id }) => processes[index]?.sources.includes(id));
      if (source) return `n${index} has not finished its repair from n${source.index}`;
    }
    return undefined;
  };
  return { name: 'repair-waits', assumesHonestPeers: true, ...hooks, unsettled };
}

/** The part of a sync request or a delta that belongs to a repair. */
function repairIn(message: Json): JsonObject | undefined {
  const repair = isJsonObject(message) ? message['repair'] : undefined;
  return isJsonObject(repair) ? repair : undefined;
}

/** Its sketch is not finished, or has records that its version vector does not cover. */
function isBusy({ scrub, ahead }: ReplicaState): boolean {
  return scrub !== null || ahead.size > 0;
}
