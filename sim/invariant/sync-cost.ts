// Checks that a node sends no more than it has a reason to.
// An idle link carries one empty sync per round, with its vectors as diffs. An idle node retries a
// silent peer no faster than the back-off allows.
// Misses: too many syncs between busy nodes, short of a storm (storms.ts).

import { vectorOf } from '../../core/crdt/replica.ts';
import { coversAll } from '../../core/crdt/version-vector.ts';
import type { Json, JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { nodeFinding } from '../check/explanation.ts';
import { backOffMs, type Judge, perTraffic, type Traffic } from '../check/traffic.ts';
import type { Options } from '../plan/options.ts';
import type { Effect, Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'a node sends no needless syncs';

/** Pushes, barriers and held answers are over this long after their cause. */
const AFTERMATH_MS = 7000;
/** A wall clock that moves this far against the monotonic one ends all back-offs. */
const CLOCK_STEP_MS = 1000;

type Sync = Extract<Effect, { kind: 'send-sync' }>;

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #options: Options;
  /** When, on the stopwatch, it last had something to do besides its rounds. */
  #busyMs = 0;
  /** By peer: when its last sync began, and how many there were, since the node became idle. */
  readonly #rounds = new Map<string, { readonly monoMs: number; readonly count: number }>();
  /** By peer: the failures since it called or the node had work to do, and the time of the last. */
  readonly #silent = new Map<string, { readonly monoMs: number; readonly failures: number }>();
  #clockOffsetMs = 0;

  constructor(traffic: Traffic, { options }: WorldView) {
    this.#traffic = traffic;
    this.#options = options;
  }

  judge(step: Observed<'step'>, world: WorldView): Finding | undefined {
    const { node, input, effects } = step;
    const { stopwatchMs, isExact, context } = this.#traffic;
    if (!isRoutine(input) || !effects.every(isRoutineEffect) || !context.replica.isEstablished) {
      this.#busyMs = stopwatchMs;
      this.#rounds.clear();
    }
    this.#followSilence(step);
    const isIdle = isExact && stopwatchMs > this.#busyMs + AFTERMATH_MS;
    let error: string | undefined;
    for (const effect of effects) {
      if (effect.kind === 'send-handshake' && isIdle && !effect.inquiry)
        error ??= this.#handshakeError(effect.url);
      if (effect.kind !== 'send-sync' || effect.requestMonoMs === undefined) continue;
      world.judged();
      error ??= this.#retryError(effect);
      if (isIdle) error ??= this.#roundError(effect, step);
    }
    return error === undefined ? undefined : nodeFinding(world, INVARIANT, node, error);
  }

  #followSilence({ input, now }: Observed<'step'>): void {
    const { hasNewMembers, gossip, isExact } = this.#traffic;
    const offsetMs = now.wallMs - now.monoMs;
    const isClockSet = Math.abs(offsetMs - this.#clockOffsetMs) >= CLOCK_STEP_MS;
    if (input.kind === 'tick') this.#clockOffsetMs = offsetMs;
    const isLeftAlone = isExact && isRoutine(input) && gossip.source === undefined;
    if (hasNewMembers || isClockSet || !isLeftAlone) this.#silent.clear();
    else if (input.kind === 'unreachable') {
      const failures = (this.#silent.get(input.peer)?.failures ?? 0) + 1;
      this.#silent.set(input.peer, { monoMs: now.monoMs, failures });
    } else if ('from' in input) this.#silent.delete(input.from as string);
  }

  #retryError({ peer, requestMonoMs }: Sync): string | undefined {
    const silent = this.#silent.get(peer);
    if (silent === undefined) return undefined;
    const pauseMs = requestMonoMs! - silent.monoMs;
    const leastMs = Math.floor(0.75 * backOffMs(silent.failures, this.#options));
    if (pauseMs >= leastMs) return undefined;
    return `retries ${peer} ${pauseMs} ms after failure ${silent.failures}; the back-off is at least ${leastMs} ms`;
  }

  #roundError(sync: Sync, { input, effects }: Observed<'step'>): string | undefined {
    const { peer, ask, isBrief } = sync;
    const { fanOut, gossipIntervalMs } = this.#options;
    const last = this.#rounds.get(peer);
    if (!this.#isInSync(peer)) {
      this.#rounds.delete(peer);
      return undefined;
    }
    const monoMs = sync.requestMonoMs!;
    this.#rounds.set(peer, { monoMs, count: (last?.count ?? 0) + 1 });
    if (input.kind !== 'tick') return `syncs with ${peer} outside a round, although both are idle`;
    if (isBrief) return `uses the fast channel for a round with ${peer}`;
    const called = effects.filter((one) => one.kind === 'send-sync' && this.#isInSync(one.peer));
    if (fanOut > 0 && called.length > fanOut) return `syncs with ${called.length} peers in a round`;
    if (last === undefined) return undefined;
    if (monoMs - last.monoMs < 0.8 * gossipIntervalMs)
      return `syncs with ${peer} twice in ${monoMs - last.monoMs} ms, although both are idle`;
    const vector = (ask as JsonObject)['vector'];
    const isWhole = Array.isArray(vector) && vector.length > LIMITS.wholeVectorEntries;
    return isWhole && last.count > 1 ? `keeps sending its whole vector to ${peer}` : undefined;
  }

  #isInSync(peer: string): boolean {
    const { gossip, context } = this.#traffic;
    const link = gossip.links.to(peer);
    if (link.seen === undefined || !link.isUp()) return false;
    const vector = vectorOf(context.replica);
    return coversAll(link.seen, vector) && coversAll(vector, link.seen);
  }

  /** A node also looks for a member at other URLs, but only while it cannot call it. */
  #handshakeError(url: string): string | undefined {
    const { membership, links } = this.#traffic.gossip;
    if (membership.unidentified.includes(url)) return undefined;
    if (![...membership.members.keys()].every((peer) => links.to(peer).canCall())) return undefined;
    return `sends a handshake to ${url}, although it can call every member`;
  }
}

export function syncCost(): Checker {
  const hooks = perTraffic((traffic, world) => new Process(traffic, world));
  return { name: 'sync-cost', assumesHonestPeers: true, ...hooks };
}

/** Whether an input gives no reason to sync with a peer that is up. */
function isRoutine(input: Input): boolean {
  if (input.kind === 'sync-request') return isPlain(input.ask);
  if (input.kind === 'sync-response') return !(input.page as JsonObject)['next'];
  return ['tick', 'loaded', 'unreachable', 'handshake-failed'].includes(input.kind);
}

function isRoutineEffect(effect: Effect): boolean {
  if (effect.kind === 'send-sync') return isPlain(effect.ask);
  return ['wake', 'reply', 'load', 'send-handshake'].includes(effect.kind);
}

/** Whether a sync request belongs to no transfer or repair. */
function isPlain(request: Json): boolean {
  const { chain, repair } = request as JsonObject;
  return chain === '' && repair === undefined;
}
