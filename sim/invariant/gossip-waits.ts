// Checks that every wait of gossip ends within its bound. The next round makes up for most mistakes,
// so without this a node that forgets a push, a retry or an alarm would only be slower.
// Times are on the stopwatch of check/traffic.ts, so no fault excuses a delay.
// Misses: syncs of a node that is passive or downloading; the initial sync (readiness.ts), repairs
// (repair-waits.ts) and inquiries (inquiry-waits.ts).

import { sameJson } from '../../core/crdt/canonical.ts';
import type { Dot } from '../../core/crdt/record.ts';
import { covers, EMPTY_VECTOR } from '../../core/crdt/version-vector.ts';
import { CALL_GRACE_MS } from '../../core/gossip/links/rounds.ts';
import { readAnnouncement } from '../../core/gossip/versions/announcements.ts';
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

/** What a node can be late for. A peer, a URL or a request follows in the report. */
type Duty =
  | 'started a round with'
  | 'retried its failed sync with'
  | 'called back'
  | 'requested the rest of a delta from'
  | 'pushed its write to'
  | 'synced for a barrier with'
  | 'pushed a held write to'
  | 'pushed a held write to any peer'
  | 'sent a removal notice to'
  | 'sent a handshake to'
  | 'released its answer to request'
  | 'given up its stalled download'
  | 'stored its announcement'
  | 'continued its scrub';

/** The handshakes at one URL since it was last confirmed. */
interface Handshakes {
  inFlight: number;
  failures: number;
  /** A node has answered. That confirms the URL only if it is listed, and the node is admitted. */
  answer?: 'listed' | 'unlisted';
}

class Process implements Judge {
  readonly #traffic: Traffic;
  readonly #options: Options;
  /** By peer, URL or request. */
  readonly #waits = new Map<string | number, Deadlines<Duty>>();
  /** By peer, the last own write since the two last synced. */
  readonly #unpushed = new Map<string, Dot>();
  readonly #handshakes = new Map<string, Handshakes>();
  #unidentified: readonly string[] = [];
  #peers: readonly string[] = [];
  #leaving: readonly string[] = [];
  #held = 0;
  /** The requests whose answers were held since its last sync began. */
  readonly #newlyHeld = new Set<number>();
  /** When its last barrier began, and the ID of the next. Commands also start barriers. */
  #barrierMs = -Infinity;
  #nextBarrier: string;
  /** The peers that have not responded since it yielded to a copy, which dropped their responses. */
  readonly #unheard = new Set<string>();
  #source: string | undefined;
  #scrub: unknown;
  /** The announcement in its own record, and the revision at which that was last compared. */
  #announced: Json | undefined;
  #revision = -1;
  #isStale = false;

  constructor(traffic: Traffic, { options, nodes }: WorldView, node: number) {
    this.#traffic = traffic;
    this.#options = options;
    this.#nextBarrier = traffic.gossip.nextBarrier.id;
    this.#announced = nodes[node]!.disk.get('node', nodes[node]!.id)?.fields['announcement'];
  }

  judge({ node, input, effects }: Observed<'step'>, world: WorldView): Finding | undefined {
    let overdue: string | undefined;
    for (const [subject, waits] of this.#waits) overdue ??= waits.takeOverdue(subject);
    this.#receive(input);
    for (let at = 0; at < effects.length; at++) this.#follow(effects, at);
    this.#noteState();
    for (const link of this.#traffic.links) this.#expectSync(link);
    this.#expectHandshakes();
    this.#expectUpkeep();
    world.judged();
    return overdue === undefined ? undefined : nodeFinding(world, INVARIANT, node, overdue);
  }

  #of(subject: string | number): Deadlines<Duty> {
    if (!this.#waits.has(subject)) this.#waits.set(subject, new Deadlines(this.#traffic));
    return this.#waits.get(subject)!;
  }

  #receive(input: Input): void {
    const traffic = this.#traffic;
    if (input.kind === 'sync-request') {
      const link = traffic.to(input.from);
      this.#unpushed.delete(link.peer);
      const wasDown = traffic.isExact && !traffic.gossip.links.to(link.peer).isUp();
      if (wasDown && !link.isRejected) this.#expectNow(link, 'called back');
    } else if (input.kind === 'sync-response') {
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
      else handshakes.answer = this.#unidentified.includes(input.url) ? 'listed' : 'unlisted';
    }
  }

  /** Whether a partial delta has moved the cursor. One from an earlier transfer does not. */
  #hasAccepted({ from }: Extract<Input, { kind: 'sync-response' }>): boolean {
    return Boolean(this.#traffic.context.replica.pulls.get(from)?.cursor);
  }

  #follow(effects: readonly Effect[], at: number): void {
    const effect = effects[at]!;
    const { links, gossip, stopwatchMs } = this.#traffic;
    if (effect.kind === 'send-sync') {
      this.#of(effect.peer).clear();
      this.#unpushed.delete(effect.peer);
      this.#newlyHeld.clear();
    } else if (effect.kind === 'send-handshake') this.#handshakesAt(effect.url).inFlight++;
    else if (effect.kind === 'persist') this.#noteCommit(effect, isMergeAt(effects, at));
    else if (effect.kind === 'members') {
      // A peer may have left and returned, and a new one changes the rotation.
      for (const peer of [...this.#leaving, ...this.#peers]) this.#waits.delete(peer);
      this.#peers = links.map(({ peer }) => peer);
      this.#unpushed.clear();
      this.#leaving = effect.leaving;
    } else if (effect.kind === 'mark' && effect.name.startsWith('a sync barrier ran')) {
      const turnMs = Math.max(LIMITS.barrierMs, LIMITS.barrierPauseMs);
      const limitMs = stopwatchMs > this.#barrierMs + turnMs ? 0 : turnMs;
      for (const { peer } of links) {
        if (gossip.links.to(peer).isUp())
          this.#of(peer).set('synced for a barrier with', true, limitMs);
      }
    } else if (effect.kind === 'release') {
      this.#waits.delete(effect.request);
      this.#held--;
      this.#newlyHeld.delete(effect.request);
      // The next push is timed from the oldest answer that is still held.
      for (const { peer } of links) this.#of(peer).end('pushed a held write to');
    } else if ('isHeld' in effect && effect.isHeld) {
      this.#of(effect.request).set('released its answer to request', true, LIMITS.acknowledgeMs);
      this.#held++;
      this.#newlyHeld.add(effect.request);
    }
  }

  #noteCommit({ records, forget }: Extract<Effect, { kind: 'persist' }>, isMerge: boolean): void {
    const { links, context } = this.#traffic;
    const { node } = context.options;
    for (const { kind, id, fields } of records)
      if (kind === 'node' && id === node) {
        this.#announced = fields['announcement'];
        // Two copies of a node overwrite each other's.
        this.#of(ITSELF).end('stored its announcement');
      }
    if (forget.some(({ kind, id }) => kind === 'node' && id === node)) this.#announced = undefined;
    if (records.length === 0) return;
    // The scrub reads its rows again if records have arrived meanwhile.
    this.#scrub = undefined;
    if (!isMerge) for (const { peer } of links) this.#unpushed.set(peer, records.at(-1)!.dot);
  }

  #noteState(): void {
    const { gossip, stopwatchMs, links, answered, isExact } = this.#traffic;
    const { id } = gossip.nextBarrier;
    if (id !== this.#nextBarrier) this.#barrierMs = stopwatchMs;
    this.#nextBarrier = id;
    if (gossip.membership.isOffline) for (const { peer } of links) this.#unheard.add(peer);
    else if (answered && isExact) this.#unheard.delete(answered.peer);
  }

  #expectNow(link: PeerTraffic, duty: Duty): void {
    if (this.#traffic.links.includes(link)) this.#of(link.peer).set(duty, true, 0);
  }

  #expectSync({ peer, inFlight, failures, isRejected }: PeerTraffic): void {
    const traffic = this.#traffic;
    const options = this.#options;
    const waits = this.#of(peer);
    if (inFlight > 0 || !traffic.hasRounds) {
      waits.clear();
      return;
    }
    const link = traffic.gossip.links.to(peer);
    const isUp = link.isUp();
    // A peer may come first in one rotation and last in the next.
    const rounds = options.fanOut === 0 ? 1 : 2 * (roundsPerRotation(traffic, options) + 1);
    waits.set('started a round with', isUp, rounds * options.gossipIntervalMs);
    // A node that resumes counts a failure for each peer.
    const isCounted = !isRejected && !this.#unheard.has(peer);
    const retryMs = backOffMs(isCounted ? failures : Infinity, options);
    waits.set('retried its failed sync with', !isUp, retryMs);
    waits.set('pushed a held write to', isUp && this.#held > 0, LIMITS.acknowledgeRetryMs);
    if (!isUp) waits.end('synced for a barrier with');
    // A push goes to as many peers as a round does.
    const reachesAll = options.fanOut === 0 || options.fanOut >= traffic.links.length;
    const write = reachesAll && isUp ? this.#unpushed.get(peer) : undefined;
    const isBehind = write !== undefined && !covers(link.seen ?? EMPTY_VECTOR, write);
    const pushMs = Math.max(LIMITS.pushDelayMs, LIMITS.pushPaceMs + CALL_GRACE_MS);
    waits.set('pushed its write to', isBehind, pushMs);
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
    for (const url of before) {
      if (this.#unidentified.includes(url)) continue;
      this.#waits.delete(url);
      const { inFlight, answer } = this.#handshakesAt(url);
      if (answer === 'listed') this.#handshakes.set(url, { inFlight, failures: 0 });
    }
    for (const url of this.#unidentified) {
      const { inFlight, failures, answer } = this.#handshakesAt(url);
      const longestMs = backOffMs(Infinity, options) + ABANDON_MS;
      const limitMs = answer ? longestMs : failures && backOffMs(failures, options);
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
    const hasTicks = hasRounds && links.length > 0;
    const { scrub } = context.replica;
    const isStuck = scrub !== null && scrub === this.#scrub && hasTicks;
    own.set(
      'continued its scrub',
      isStuck,
      gossipIntervalMs + LIMITS.jobPauseMs + LIMITS.waitCheckMs,
    );
    this.#scrub = scrub;
    const { announcements } = gossip.membership;
    if (announcements.revision !== this.#revision) {
      this.#revision = announcements.revision;
      this.#isStale = !sameJson(readAnnouncement(this.#announced), announcements.own);
    }
    // A correction has no alarm of its own, so it may wait for the round after it is due.
    const mayPublish = hasTicks && this.#announced !== undefined && announcements.own.protocol > 0;
    own.set('stored its announcement', this.#isStale && mayPublish, 2 * gossipIntervalMs);
  }
}

export function gossipWaits(): Checker {
  const hooks = perTraffic((traffic, world, node) => new Process(traffic, world, node));
  return { name: 'gossip-waits', assumesHonestPeers: true, ...hooks };
}
