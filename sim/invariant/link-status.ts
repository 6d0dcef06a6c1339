// Checks what a node reports about each peer against the messages that it has really had: whether
// the peer is up, live or blocked, when it last responded, and its origin, vector and clock.
// Operators read these in `cluster status` and the metrics, and barriers and leases rely on them.
// Misses: a message that waits for a read, whose effect on the status is taken on trust.

import { originalVector } from '../../core/gossip/sync/vector-codec.ts';
import { isJsonObject, type Json, type JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Now } from '../../core/lib/time.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { difference } from '../check/difference.ts';
import { nodeFinding } from '../check/explanation.ts';
import { type Judge, perTraffic, roundsPerRotation, type Traffic } from '../check/traffic.ts';
import type { Options } from '../plan/options.ts';
import type { Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'the status of a peer matches its messages';

/** The part of a link's status that only our own syncs change. */
interface Status {
  readonly isUp: boolean;
  readonly responseMonoMs: number | undefined;
  readonly directResponseMonoMs: number | undefined;
  readonly isOutgoingReversed: boolean | undefined;
}

interface Expected {
  /** Undefined while a response may still be waiting for a read. */
  status: Status | undefined;
  /** The last contact was between these times. */
  earliestMonoMs: number;
  latestMonoMs: number;
}

type Mismatch = string | undefined;

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #options: Options;
  #peers = new Map<string, Expected>();

  constructor(traffic: Traffic, { options }: WorldView) {
    this.#traffic = traffic;
    this.#options = options;
  }

  judge(step: Observed<'step'>, world: WorldView): Finding | undefined {
    const { node, input, now } = step;
    const { hasNewMembers, isExact, isLoading, links, gossip } = this.#traffic;
    if (hasNewMembers) this.#peers = new Map(links.map(({ peer }) => [peer, unknownAt(now)]));
    const peer = peerOf(input);
    const expected = peer === undefined ? undefined : this.#peers.get(peer);
    if (expected && !hasNewMembers) this.#follow(expected, step);
    if (isLoading || gossip.membership.isOffline) return undefined;
    let error: Mismatch;
    for (const [each, known] of this.#peers) {
      if (!isExact) known.latestMonoMs = now.monoMs;
      known.status ??= this.#statusOf(each);
      if (each !== peer && input.kind !== 'tick') continue;
      world.judged();
      const mismatch =
        this.#statusError(each, known, now) ??
        (each === peer && isExact && !hasNewMembers ? this.#messageError(each, step) : undefined);
      if (mismatch === undefined) continue;
      error ??= `misreports ${each}: ${mismatch}`;
      known.status = undefined;
    }
    return error === undefined ? undefined : nodeFinding(world, INVARIANT, node, error);
  }

  #follow(expected: Expected, { input, now: { monoMs } }: Observed<'step'>): void {
    const { answered, isExact } = this.#traffic;
    const { status } = expected;
    if (input.kind === 'unreachable') {
      expected.status = status && { ...status, isUp: false };
      return;
    }
    expected.latestMonoMs = monoMs;
    if ('from' in input) expected.earliestMonoMs = monoMs;
    if (input.kind !== 'sync-response') return;
    const isReversed = input.isReversed === true;
    expected.status =
      status && answered && isExact
        ? {
            isUp: true,
            responseMonoMs: monoMs,
            directResponseMonoMs: isReversed ? status.directResponseMonoMs : monoMs,
            isOutgoingReversed: isReversed,
          }
        : undefined;
  }

  #statusOf(peer: string): Status {
    const link = this.#traffic.gossip.links.to(peer);
    const { responseMonoMs, directResponseMonoMs, isOutgoingReversed } = link.history;
    return { isUp: link.isUp(), responseMonoMs, directResponseMonoMs, isOutgoingReversed };
  }

  #statusError(peer: string, expected: Expected, { monoMs }: Now): Mismatch {
    const { links } = this.#traffic.gossip;
    const link = links.to(peer);
    const { isUp, responseMonoMs, directResponseMonoMs, isOutgoingReversed } = expected.status!;
    const { history } = link;
    const rounds = LIMITS.liveTurns * roundsPerRotation(this.#traffic, this.#options);
    const sinceMonoMs = monoMs - rounds * this.#options.gossipIntervalMs;
    const isLive = links.live(monoMs).includes(peer);
    const mayBeLive = expected.latestMonoMs >= sinceMonoMs;
    const blocked = links.blocked(peer, monoMs);
    const incoming = history.isIncomingReversed ? 'incoming' : undefined;
    const whileUp = isOutgoingReversed ? 'outgoing' : incoming;
    return (
      difference('up', link.isUp(), isUp) ??
      difference('the last response', history.responseMonoMs, responseMonoMs) ??
      difference('the last direct response', history.directResponseMonoMs, directResponseMonoMs) ??
      difference('reachable', link.canCall(), isUp && !isOutgoingReversed) ??
      difference('live', isLive, expected.earliestMonoMs >= sinceMonoMs || (isLive && mayBeLive)) ??
      difference('blocked', blocked, isUp ? whileUp : blocked && isLive ? 'outgoing' : undefined)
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
        ? (difference('the clock', clockMs, wallMs) ?? this.#backlogError(peer))
        : undefined) ??
      (clockMs
        ? difference('the skew', gossip.skewMsOf(peer, now), clockMs - now.wallMs)
        : undefined)
    );
  }

  /** A node misses nothing of a peer that has just had nothing for it. */
  #backlogError(peer: string): Mismatch {
    const { gossip, context, links } = this.#traffic;
    const isMissing = gossip.missingPeers.includes(gossip.membership.urlOf(peer));
    if (isMissing || !links.every(({ isExhausted }) => isExhausted))
      return difference('missing', isMissing, false);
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

function unknownAt({ monoMs }: Now): Expected {
  return { status: undefined, earliestMonoMs: -Infinity, latestMonoMs: monoMs };
}

function peerOf(input: Input): string | undefined {
  if (input.kind === 'request') return input.via?.from;
  return 'from' in input ? (input.from as string) : 'peer' in input ? input.peer : undefined;
}
