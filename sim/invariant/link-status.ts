// Checks what a node reports about a peer just after a message from it, or a failed sync: whether
// the peer is up, live or blocked, when it last responded, and its origin, vector and clock.
// Operators read these in `cluster status` and the metrics, and barriers and leases rely on them.
// Misses: a message that waits for a read, and a status that changes between two messages.

import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { isJsonObject, type Json, type JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { difference } from '../check/difference.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Judge, perTraffic, roundsPerRotation, type Traffic } from '../check/traffic.ts';
import type { Options } from '../plan/options.ts';
import type { Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'the status of a peer matches its messages';

type Mismatch = string | undefined;

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #options: Options;
  /** By peer, the last step in which the node may have handled a message from it. */
  readonly #heardMonoMs = new Map<string, number>();
  /** The last step that may have handled an earlier input, from any peer. */
  #deferredMonoMs = -Infinity;

  constructor(traffic: Traffic, { options }: WorldView) {
    this.#traffic = traffic;
    this.#options = options;
  }

  judge(step: Observed<'step'>, world: WorldView): Finding | undefined {
    const { node, input, now } = step;
    const { hasNewMembers, isExact, links, gossip } = this.#traffic;
    if (!isExact) this.#deferredMonoMs = now.monoMs;
    const peer = peerOf(input);
    if (peer === undefined) return undefined;
    if (input.kind !== 'unreachable') this.#heardMonoMs.set(peer, now.monoMs);
    if (!isExact || hasNewMembers || gossip.membership.isOffline) return undefined;
    if (!links.includes(this.#traffic.to(peer))) return undefined;
    world.judged();
    const mismatch =
      this.#contactError(peer, step) ??
      this.#responseError(peer, step) ??
      this.#messageError(peer, step);
    return mismatch
      ? nodeFinding(world, INVARIANT, node, `misreports ${peer}: ${mismatch}`)
      : undefined;
  }

  /** A peer is live when it calls in our protocol, and not after a long silence. Only a live one can be blocked. */
  #contactError(peer: string, { input, now: { monoMs } }: Observed<'step'>): Mismatch {
    const { links } = this.#traffic.gossip;
    const isLive = links.live(monoMs).includes(peer);
    if (this.#traffic.to(peer).otherProtocol !== undefined)
      return difference('live', isLive, false);
    if ('from' in input) return difference('live', isLive, true);
    const heardMonoMs = Math.max(this.#heardMonoMs.get(peer) ?? -Infinity, this.#deferredMonoMs);
    const rounds = LIMITS.liveTurns * roundsPerRotation(this.#traffic, this.#options);
    if (monoMs <= heardMonoMs + rounds * this.#options.gossipIntervalMs) return undefined;
    return (
      difference('live', isLive, false) ??
      difference('blocked', links.blocked(peer, monoMs), undefined)
    );
  }

  /** A response shows that the peer is up, and in which direction calls work. */
  #responseError(peer: string, { input, now: { monoMs } }: Observed<'step'>): Mismatch {
    const { answered, gossip } = this.#traffic;
    if (input.kind !== 'sync-response' || answered === undefined) return undefined;
    const link = gossip.links.to(peer);
    const { responseMonoMs, directResponseMonoMs, isIncomingReversed } = link.history;
    const isDirect = input.isReversed !== true;
    const incoming = isIncomingReversed ? 'incoming' : undefined;
    return (
      difference('up', link.isUp(), true) ??
      difference('the last response', responseMonoMs, monoMs) ??
      (isDirect
        ? difference('the last direct response', directResponseMonoMs, monoMs)
        : undefined) ??
      difference('reachable', link.canCall(), isDirect) ??
      difference('blocked', gossip.links.blocked(peer, monoMs), isDirect ? incoming : 'outgoing')
    );
  }

  /** What the message of this step must have changed. */
  #messageError(peer: string, { input, effects, now }: Observed<'step'>): Mismatch {
    const { gossip, answered } = this.#traffic;
    const link = gossip.links.to(peer);
    if (input.kind === 'unreachable') return difference('possibly up', link.mayBeUp(), false);
    if (effects.some((one) => one.kind === 'mark' && one.name === 'a divergence was noticed'))
      return difference('in agreement', link.history.agrees, false);
    if (input.kind === 'sync-request') {
      const reply = effects.find((one) => one.kind === 'reply');
      if (!isJsonObject(reply?.page) || reply.page['records'] === undefined) return undefined;
      const { origin, vector } = input.ask as JsonObject;
      return (
        difference('the origin', link.history.origin, origin ?? link.history.origin) ??
        difference(
          'called in reverse',
          link.history.isIncomingReversed,
          input.isReversed === true,
        ) ??
        this.#vectorError(peer, vector) ??
        lastWriteError(origin, reply.page)
      );
    }
    if (input.kind !== 'sync-response' || answered === undefined) return undefined;
    const { complete, now: wallMs } = input.page as JsonObject;
    const clockMs = gossip.clockOf(peer, now.monoMs);
    const isSettled = answered.isExhausted && this.#traffic.context.replica.isEstablished;
    return (
      difference('the last sync', gossip.syncedMonoMs, now.monoMs) ??
      (isJsonObject(complete) ? this.#vectorError(peer, complete['vector']) : undefined) ??
      (isSettled
        ? (difference('the clock', clockMs, wallMs) ?? this.#backlogError())
        : undefined) ??
      (clockMs
        ? difference('the skew', gossip.skewMsOf(peer, now), clockMs - now.wallMs)
        : undefined)
    );
  }

  /** A node misses nothing of a peer that has just had nothing for it. */
  #backlogError(): Mismatch {
    const { gossip, context, links } = this.#traffic;
    if (!links.every(({ isExhausted }) => isExhausted)) return undefined;
    return (
      difference('synced', gossip.isSynced, true) ??
      difference('backlogged', gossip.servesIncompleteData(context), false)
    );
  }

  #vectorError(peer: string, json: Json | undefined): Mismatch {
    const { seen } = this.#traffic.gossip.links.to(peer);
    for (const [origin, seq] of shownEntries(json)) {
      const mismatch = difference(`the position of ${origin}`, seen?.get(origin) ?? 0, seq);
      if (mismatch !== undefined) return mismatch;
    }
    return undefined;
  }
}

export function linkStatus(): Checker {
  const hooks = perTraffic((traffic, world) => new Process(traffic, world));
  return { name: 'link-status', assumesHonestPeers: true, ...hooks };
}

/** A delta names the requester's last write, which confirms it or reveals a restored backup. */
function lastWriteError(origin: Json | undefined, { complete, known }: JsonObject): Mismatch {
  if (!isJsonObject(complete)) return undefined;
  const seq = new Map(shownEntries(complete['vector'])).get(origin as string);
  return seq ? difference('the last write', String(known), `${origin},${seq}`) : undefined;
}

/** A diff shows only the entries that differ from its base. A full sync hides the vector. */
function shownEntries(json: Json | undefined): Iterable<[origin: string, seq: number]> {
  return (isJsonObject(json) ? (json['but'] as [string, number][]) : originalVector(json!)) ?? [];
}

function peerOf(input: Input): string | undefined {
  if (input.kind === 'request') return input.via?.from;
  return 'from' in input ? (input.from as string) : 'peer' in input ? input.peer : undefined;
}
