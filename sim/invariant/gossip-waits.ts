// Checks that every wait of gossip ends within its bound. The next round makes up for most mistakes,
// so without this a node that forgets a push, a retry or an alarm would only be slower.
// Times are on the stopwatch of check/traffic.ts, so no fault excuses a delay.
// Misses: syncs of a passive node; with a fan-out, every push but the first, and any while a peer is
// busy or down; the initial sync (readiness.ts), barriers and held answers (waits.ts), and inquiries
// (inquiry-waits.ts).

import type { Dot } from '../../core/crdt/record.ts';
import { vectorOf } from '../../core/crdt/replica.ts';
import { covers, coversAll, EMPTY_VECTOR } from '../../core/crdt/version-vector.ts';
import { CALL_GRACE_MS } from '../../core/gossip/links/rounds.ts';
import type { Json, JsonObject } from '../../core/lib/json.ts';
import { LIMITS } from '../../core/lib/limits.ts';
import type { Checker, Finding, Observed } from '../check/checker.ts';
import { Deadlines } from '../check/deadlines.ts';
import { nodeFinding } from '../check/explanation.ts';
import {
  backOffMs,
  type Judge,
  type PeerTraffic,
  perTraffic,
  roundsPerRotation,
  type Traffic,
} from '../check/traffic.ts';
import { isMergeAt } from '../check/writes.ts';
import type { Options } from '../plan/options.ts';
import type { Effect, Input } from '../world/types.ts';
import type { WorldView } from '../world/world.ts';

const INVARIANT = 'every wait of gossip ends within its bound';

/** A call whose end the node has not noted blocks the next one for this long. */
const ABANDON_MS = 30_000;

/** The subject of the waits that concern no peer. */
const ITSELF = '';

/** What a node can be late for. A peer or a URL follows in the report. */
type Duty =
  | 'started a round with'
  | 'retried its failed sync with'
  | 'called back'
  | 'requested the rest of a delta from'
  | 'pushed its write to'
  | 'pushed new records to any peer'
  | 'pushed a held write to'
  | 'pushed a held write to any peer'
  | 'sent a removal notice to'
  | 'sent a handshake to'
  | 'given up its stalled download'
  | 'continued its scrub';

/** The handshakes at one URL. */
interface Handshakes {
  inFlight: number;
  failures: number;
  wasAnswered?: true;
}

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #options: Options;
  /** By peer or URL. */
  readonly #waits = new Map<string, Deadlines<Duty>>();
  /** By peer, the last own write since the two last synced. */
  readonly #unpushed = new Map<string, Dot>();
  /** With a fan-out, the peers that were behind at the last commit, until any sync begins. */
  #behind: readonly PeerTraffic[] = [];
  /** When a commit or a response may last have scheduled a push. */
  #scheduledMs = -Infinity;
  /** The bound of a push that falls due in this step. */
  #pushMs = 0;
  /** By peer, the syncs that have failed since its last message. Each message ends the back-off. */
  readonly #failures = new Map<string, number>();
  readonly #handshakes = new Map<string, Handshakes>();
  #unidentified: readonly string[] = [];
  #peers: readonly string[] = [];
  #leaving: readonly string[] = [];
  #held = 0;
  /** The requests whose answers were held since its last sync began. */
  readonly #newlyHeld = new Set<number>();
  #source: string | undefined;
  #scrub: unknown;

  constructor(traffic: Traffic, { options }: WorldView) {
    this.#traffic = traffic;
    this.#options = options;
  }

  judge({ node, input, effects }: Observed<'step'>, world: WorldView): Finding | undefined {
    let overdue: string | undefined;
    for (const [subject, waits] of this.#waits) overdue ??= waits.takeOverdue(subject);
    this.#pushMs = Math.max(LIMITS.pushDelayMs, LIMITS.pushPaceMs + CALL_GRACE_MS);
    this.#receive(input);
    for (let at = 0; at < effects.length; at++) this.#follow(effects, at);
    for (const link of this.#traffic.links) this.#expectSync(link);
    this.#expectFanOut();
    this.#expectHandshakes();
    this.#expectUpkeep();
    world.judged();
    return overdue === undefined ? undefined : nodeFinding(world, INVARIANT, node, overdue);
  }

  #of(subject: string): Deadlines<Duty> {
    if (!this.#waits.has(subject)) this.#waits.set(subject, new Deadlines(this.#traffic));
    return this.#waits.get(subject)!;
  }

  #receive(input: Input): void {
    const traffic = this.#traffic;
    const peer = input.kind === 'unreachable' ? input.peer : 'from' in input && String(input.from);
    const isRefused = !!peer && traffic.to(peer).otherProtocol !== undefined;
    if (peer && (input.kind === 'unreachable' || (isRefused && input.kind === 'sync-response')))
      this.#failures.set(peer, (this.#failures.get(peer) ?? 0) + 1);
    // A response that is of no use counts as a failure, and one that waits for a read may be such.
    else if (input.kind === 'sync-response')
      this.#failures.set(input.from, traffic.answered && traffic.isExact ? 0 : 1);
    else if (input.kind === 'sync-request' && !isRefused)
      this.#failures.set(input.from, traffic.isExact ? 0 : 1);
    if (input.kind === 'sync-request') {
      const link = traffic.to(input.from);
      this.#unpushed.delete(link.peer);
      this.#behind = [];
      const wasDown = traffic.isExact && !traffic.gossip.links.to(link.peer).isUp();
      if (wasDown && !link.isRejected && !isRefused) this.#expectNow(link, 'called back');
    } else if (input.kind === 'sync-response') {
      this.#scheduledMs = traffic.stopwatchMs;
      if (input.from === this.#source) this.#of(ITSELF).end('given up its stalled download');
      const { records, next, isEstablished } = input.page as JsonObject;
      const hasMore = next && isEstablished && (records as Json[]).length > 0;
      if (hasMore && traffic.answered && traffic.isExact && this.#hasAccepted(input))
        this.#expectNow(traffic.answered, 'requested the rest of a delta from');
    } else if (input.kind === 'handshake-failed' || input.kind === 'handshake') {
      if (input.url === null) return;
      const handshakes = this.#handshakesAt(input.url);
      handshakes.inFlight--;
      if (input.kind === 'handshake-failed') handshakes.failures++;
      else handshakes.wasAnswered = true;
    }
  }

  /** Whether a partial delta has moved the cursor. One from an earlier transfer does not. */
  #hasAccepted({ from }: Extract<Input, { kind: 'sync-response' }>): boolean {
    return Boolean(this.#traffic.context.replica.pulls.get(from)?.cursor);
  }

  #follow(effects: readonly Effect[], at: number): void {
    const effect = effects[at]!;
    const { links } = this.#traffic;
    if (effect.kind === 'send-sync') {
      this.#of(effect.peer).clear();
      this.#unpushed.delete(effect.peer);
      this.#behind = [];
      this.#newlyHeld.clear();
    } else if (effect.kind === 'send-handshake') this.#handshakesAt(effect.url).inFlight++;
    else if (effect.kind === 'persist') this.#noteCommit(effect, isMergeAt(effects, at));
    else if (effect.kind === 'members') {
      // A peer may have left and returned, and a new one changes the rotation.
      for (const peer of [...this.#leaving, ...this.#peers]) this.#waits.delete(peer);
      this.#peers = links.map(({ peer }) => peer);
      this.#unpushed.clear();
      this.#behind = [];
      this.#leaving = effect.leaving;
    } else if (effect.kind === 'release') {
      this.#held--;
      this.#newlyHeld.delete(effect.request);
      // The next push is timed from the oldest answer that is still held.
      for (const { peer } of links) this.#of(peer).end('pushed a held write to');
    } else if ('isHeld' in effect && effect.isHeld) {
      this.#held++;
      this.#newlyHeld.add(effect.request);
    }
  }

  #noteCommit({ records }: Extract<Effect, { kind: 'persist' }>, isMerge: boolean): void {
    // The scrub reads its rows again if any have changed meanwhile.
    this.#scrub = undefined;
    if (records.length === 0) return;
    const { links, stopwatchMs } = this.#traffic;
    // Only a node under steady load paces its pushes, or waits for the peer to call.
    const quietMs = LIMITS.pushDelayMs + 3 * LIMITS.pushPaceMs;
    if (stopwatchMs > this.#scheduledMs + quietMs) this.#pushMs = LIMITS.pushDelayMs;
    this.#scheduledMs = stopwatchMs;
    if (this.#options.fanOut > 0 && this.#behind.length === 0) {
      this.#behind = links;
      this.#of(ITSELF).end('pushed new records to any peer');
    }
    if (isMerge) return;
    for (const { peer } of links) this.#unpushed.set(peer, records.at(-1)!.dot);
  }

  #expectNow(link: PeerTraffic, duty: Duty): void {
    if (this.#traffic.links.includes(link)) this.#of(link.peer).set(duty, true, 0);
  }

  #expectSync({ peer, inFlight, isRejected }: PeerTraffic): void {
    const traffic = this.#traffic;
    const options = this.#options;
    const waits = this.#of(peer);
    const { source, membership } = traffic.gossip;
    // A new node calls only the source of its download.
    const isSource = peer === source && !membership.isPassive && !membership.isOffline;
    if (inFlight > 0 || !(traffic.hasRounds || isSource)) {
      waits.clear();
      return;
    }
    const link = traffic.gossip.links.to(peer);
    const isUp = link.isUp();
    // A peer may come first in one rotation and last in the next.
    const rounds = options.fanOut === 0 ? 1 : 2 * (roundsPerRotation(traffic, options) + 1);
    waits.set('started a round with', isUp, rounds * options.gossipIntervalMs);
    const failures = Math.max(1, this.#failures.get(peer) ?? 0);
    const quarantineMs = LIMITS.backOffIntervals * options.gossipIntervalMs;
    const retryMs = isRejected ? quarantineMs : backOffMs(failures, options);
    waits.set('retried its failed sync with', !isUp, retryMs);
    waits.set('pushed a held write to', isUp && this.#held > 0, LIMITS.acknowledgeRetryMs);
    const write = options.fanOut === 0 && isUp ? this.#unpushed.get(peer) : undefined;
    const isBehind = write !== undefined && !covers(link.seen ?? EMPTY_VECTOR, write);
    waits.set('pushed its write to', isBehind, this.#pushMs);
  }

  /** With a fan-out, a node also passes on what it has merged. It may pick any peer that is behind. */
  #expectFanOut(): void {
    const { gossip, context, hasRounds, links } = this.#traffic;
    this.#behind = this.#behind.filter(({ peer }) => {
      return !coversAll(gossip.links.to(peer).seen ?? EMPTY_VECTOR, vectorOf(context.replica));
    });
    const isBusy = ({ peer, inFlight }: PeerTraffic) =>
      inFlight > 0 || !gossip.links.to(peer).isUp();
    if (this.#behind.length > 0 && (!hasRounds || links.some(isBusy))) this.#behind = [];
    this.#of(ITSELF).set('pushed new records to any peer', this.#behind.length > 0, this.#pushMs);
  }

  #handshakesAt(url: string): Handshakes {
    if (!this.#handshakes.has(url)) this.#handshakes.set(url, { inFlight: 0, failures: 0 });
    return this.#handshakes.get(url)!;
  }

  #expectHandshakes(): void {
    const { membership } = this.#traffic.gossip;
    const options = this.#options;
    const before = this.#unidentified;
    this.#unidentified = membership.isOffline ? [] : membership.unidentified;
    for (const url of before) if (!this.#unidentified.includes(url)) this.#waits.delete(url);
    for (const url of this.#unidentified) {
      const { inFlight, failures, wasAnswered } = this.#handshakesAt(url);
      const longestMs = backOffMs(Infinity, options) + ABANDON_MS;
      const limitMs = wasAnswered ? longestMs : failures && backOffMs(failures, options);
      this.#of(url).set('sent a handshake to', inFlight === 0, limitMs);
    }
  }

  /** The waits that concern no single peer. */
  #expectUpkeep(): void {
    const { gossip, context, hasRounds, links } = this.#traffic;
    const { gossipIntervalMs } = this.#options;
    const own = this.#of(ITSELF);
    for (const peer of this.#leaving)
      this.#of(peer).set('sent a removal notice to', this.#traffic.to(peer).inFlight === 0, 0);
    // The first push may only wait for a sync in flight.
    const mustPush = this.#newlyHeld.size > 0 && links.every(({ inFlight }) => inFlight === 0);
    own.set('pushed a held write to any peer', mustPush && hasRounds, 0);
    this.#source = gossip.source;
    own.set('given up its stalled download', this.#source !== undefined, LIMITS.downloadStallMs);
    const { scrub } = context.replica;
    const isStuck = scrub !== null && scrub === this.#scrub && hasRounds && links.length > 0;
    own.set(
      'continued its scrub',
      isStuck,
      gossipIntervalMs + LIMITS.jobPauseMs + LIMITS.waitCheckMs,
    );
    this.#scrub = scrub;
  }
}

export function gossipWaits(): Checker {
  const hooks = perTraffic((traffic, world) => new Process(traffic, world));
  return { name: 'gossip-waits', assumesHonestPeers: true, ...hooks };
}
