// Follows the syncs of one process, for the checkers that judge the timing and the status of gossip.
// Its stopwatch stops while the process waits for a read or for an overdue timer. So a pause, a slow
// disk or a clock jump never makes the process late, but failing to set a timer does.
// Invariant: it learns from inputs and effects only, except for the list of peers.

import type { Gossip } from '../../core/gossip/gossip.ts';
import { protocolOfRequest, protocolOfResponse } from '../../core/gossip/versions/protocol.ts';
import type { Json, JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Context } from '../../core/runtime/context.ts';
import type { Options } from '../plan/options.ts';
import type { Effect, Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';
import { type Finding, type Hooks, type Observed, on } from './checker.ts';

/** Marks a response that carries no delta, because a base vector was missing on one side. */
export const RESENT = 'a version vector was resent in full';
export const REJECTED = 'rejected invalid data from peer';
export const REJECTIONS: readonly string[] = [REJECTED, 'unexpected sync message from peer'];

export class PeerTraffic {
  readonly peer: string;
  inFlight = 0;
  /** Identifies the last sync, until any sync ends. Syncs overlap after a long pause. */
  awaitedMonoMs: number | undefined;
  /** Failed syncs since the last response that ended one. */
  failures = 0;
  /** A message of the peer was invalid, and no sync has succeeded since. */
  isRejected = false;
  /** Its last sync message named this protocol, which is not ours. */
  otherProtocol: number | undefined;
  /** Its last sync message was a complete delta without records, outside any transfer. */
  isExhausted = false;

  constructor(peer: string) {
    this.peer = peer;
  }
}

export class Traffic {
  readonly context: Context;
  readonly gossip: Gossip;
  stopwatchMs = 0;
  /** The peers that it gossips with. */
  links: readonly PeerTraffic[] = [];
  /** No load was pending before or after this step, so its effects are those of its input. */
  isExact = true;
  hasNewMembers = false;
  /** The link whose current sync this step's input has ended with a delta. */
  answered: PeerTraffic | undefined;
  readonly #peers = new Map<string, PeerTraffic>();
  #step: Observed<'step'> | undefined;
  #loads = 0;
  #alarmMonoMs = Infinity;

  constructor(context: Context, gossip: Gossip) {
    this.context = context;
    this.gossip = gossip;
  }

  /** Some input may not have been handled yet. */
  get isLoading(): boolean {
    return this.#loads > 0;
  }

  get hasRounds(): boolean {
    return hasRounds(this.gossip);
  }

  to(peer: string): PeerTraffic {
    if (!this.#peers.has(peer)) this.#peers.set(peer, new PeerTraffic(peer));
    return this.#peers.get(peer)!;
  }

  /** Records a step, unless another checker has already done so. */
  see(step: Observed<'step'>): void {
    if (step === this.#step) return;
    const { now, input, effects } = step;
    const wasLoading = this.isLoading;
    if (this.#step !== undefined && !wasLoading) {
      const dueMonoMs = Math.min(now.monoMs, this.#alarmMonoMs);
      this.stopwatchMs += Math.max(0, dueMonoMs - this.#step.now.monoMs);
    }
    this.#step = step;
    this.hasNewMembers = false;
    this.answered = undefined;
    this.#receive(input);
    for (const effect of effects) this.#follow(effect);
    this.isExact = !wasLoading && !this.isLoading;
    this.#noteOutcome(input);
    if (this.hasNewMembers) this.links = this.gossip.membership.peers.map((peer) => this.to(peer));
  }

  #noteOutcome(input: Input): void {
    if (this.hasNewMembers) for (const link of this.links) link.isExhausted = false;
    if (input.kind !== 'sync-request' && input.kind !== 'sync-response') return;
    const link = this.to(input.from);
    link.isExhausted = false;
    if (input.kind === 'sync-request' || link !== this.answered || !this.isExact) return;
    const { records, chain, next, complete } = input.page as JsonObject;
    link.failures = 0;
    link.isRejected = false;
    link.isExhausted = (records as Json[]).length === 0 && chain === '' && !next && !!complete;
  }

  #receive(input: Input): void {
    if (input.kind === 'tick') this.#alarmMonoMs = Infinity;
    if (input.kind === 'loaded') this.#loads--;
    this.#noteProtocol(input);
    if (input.kind !== 'sync-response' && input.kind !== 'unreachable') return;
    const link = this.to(input.kind === 'unreachable' ? input.peer : input.from);
    link.inFlight--;
    if (input.kind === 'unreachable' || link.otherProtocol !== undefined) link.failures++;
    else if (link.awaitedMonoMs !== undefined && input.requestMonoMs === link.awaitedMonoMs)
      this.answered = link;
    link.awaitedMonoMs = undefined;
  }

  #noteProtocol(input: Input): void {
    const own = this.gossip.membership.announcements.own.protocol;
    const protocol = protocolIn(input, own);
    if (protocol === undefined || !('from' in input)) return;
    this.to(input.from as string).otherProtocol = protocol === own ? undefined : protocol;
  }

  #follow(effect: Effect): void {
    if (effect.kind === 'wake') this.#alarmMonoMs = effect.monoMs;
    else if (effect.kind === 'load') this.#loads++;
    else if (effect.kind === 'members') this.hasNewMembers = true;
    else if (effect.kind === 'mark' && effect.name === RESENT) this.answered = undefined;
    else if (effect.kind === 'send-sync') {
      const link = this.to(effect.peer);
      // The failure of an earlier sync also ends a later one, which may be waiting for a read.
      link.awaitedMonoMs = link.inFlight++ === 0 ? effect.requestMonoMs : undefined;
    } else if (effect.kind === 'log' && REJECTIONS.includes(effect.message)) {
      this.to(effect.fields['peer'] as string).isRejected = true;
      this.answered = undefined;
    }
  }
}

/** The protocol of a sync message. One that names none, such as a removal notice, counts as `own`. */
export function protocolIn(input: Input, own: number): number | undefined {
  if (input.kind === 'sync-request') return protocolOfRequest(input.ask) || own;
  return input.kind === 'sync-response' ? protocolOfResponse(input.page) || own : undefined;
}

/** A checker's view of one process in a cluster. */
export interface Judge {
  /** Returns what the node does wrong in this step, if anything. */
  judge(step: Observed<'step'>, world: WorldView): Finding | undefined;
}

const TRAFFIC = new WeakMap<Context, Traffic>();

/** The traffic of a step's process, which all checkers share. Call it for every step. */
export function trafficOf(step: Observed<'step'>, world: WorldView): Traffic | undefined {
  const context: Context | undefined = world.nodes[step.node]!.node?.context;
  if (context?.gossip === undefined) return undefined;
  if (!TRAFFIC.has(context)) TRAFFIC.set(context, new Traffic(context, context.gossip));
  const traffic = TRAFFIC.get(context)!;
  traffic.see(step);
  return traffic;
}

/** The hooks of a checker that has a judge for each process. */
export function perTraffic(
  create: (traffic: Traffic, world: WorldView, node: number) => Judge,
): Hooks {
  const judges: (Judge | undefined)[] = [];
  return on({
    start: ({ node }) => void (judges[node] = undefined),
    step: (step, world) => {
      const traffic = trafficOf(step, world);
      if (traffic === undefined) return undefined;
      return (judges[step.node] ??= create(traffic, world, step.node)).judge(step, world);
    },
  });
}

/** Whether a node may sync with all its peers of its own accord. */
export function hasRounds({ membership, source }: Gossip): boolean {
  return !membership.isPassive && !membership.isOffline && source === undefined;
}

/** The back-off after so many failures in a row, before jitter takes up to a quarter off. */
export function backOffMs(failures: number, { gossipIntervalMs }: Options): number {
  return Math.min(LIMITS.firstBackOffMs * 2 ** (failures - 1), gossipIntervalMs);
}

/** The rounds that it takes to reach every peer. */
export function roundsPerRotation({ links }: Traffic, { fanOut }: Options): number {
  return fanOut === 0 ? 1 : Math.ceil(links.length / fanOut);
}
