// The simulated network: one queue per directed link, FIFO unless a message is reordered, with
// delay, loss, duplication, replay, corruption and partitions. A corrupted message is dropped,
// because the receiver would detect it (TLS, sealed envelopes).
// Invariant: a message's fate is keyed by its link and send time, so removing another message from
// a run does not affect it. A `message` decision sets the fate of one message explicitly.

import { type Draws, stream } from '../lib/prng.ts';
import type { Queue } from '../lib/queue.ts';
import type { Options } from '../plan/options.ts';
import type {
  Firewall,
  LinkDecision,
  MessageDecision,
  MessageFate,
  PartitionDecision,
} from '../plan/plan.ts';
import { CLIENTS, type Endpoint } from '../plan/plan.ts';
import type { ByzantineNodes } from './byzantine.ts';
import { type Content, type Message, refusalOf } from './message.ts';
import { DrawnFaults, PendingFaults } from './message-faults.ts';
import type { Observation } from './observation.ts';

/** What the network needs from the simulation. */
export interface NetworkHost {
  readonly queue: Queue;
  readonly draws: Draws;
  readonly options: Options;
  readonly liars: ByzantineNodes;
  idOf(node: Endpoint): string;
  observe(observation: Observation): void;
  deliver(message: Message): void;
}

interface Link {
  readonly from: Endpoint;
  readonly to: Endpoint;
  readonly entity: number;
  /** One entry for each partition that currently cuts this link. */
  readonly cuts: Firewall[];
  /** Active link faults; the last one applies. */
  readonly faults: LinkDecision[];
  readonly pending: PendingFaults;
  lastArrivalUs: number;
  lastSentUs: number;
  /** The kinds of the messages that were sent at `lastSentUs`. */
  ties: string[];
}

/** A message that is being sent. */
interface Sending {
  readonly link: Link;
  /** The index of its random draws. */
  readonly key: number;
  /** The decisions that match it. */
  readonly due: readonly MessageDecision[];
}

const LOSS = stream('network.loss');
const DUPLICATE = stream('network.duplicate');
const DAMAGE = stream('network.damage');
const OVERTAKE = stream('network.overtake');
const DELAY = stream('network.delay');
const SECOND_DELAY = stream('network.delay.duplicate');
const REPLAY = stream('network.replay');
const REPLAY_DELAY = stream('network.delay.replay');
/** Long enough to outlast a restart, a removal or a rekey. */
const MAX_REPLAY_US = 60_000_000;
const SPAN = 4096;

export class Network {
  /** Reports when a message in flight will arrive, for animation. */
  onTravel: ((message: Message, arrivalUs: number) => void) | undefined;
  readonly #host: NetworkHost;
  readonly #links = new Map<number, Link>();
  readonly #drawn = new DrawnFaults();
  #messages = 0;
  #isHealed = false;

  constructor(host: NetworkHost) {
    this.#host = host;
  }

  /** The faults that rates have caused, as decisions. Undefined if there were too many. */
  get drawnFaults(): readonly MessageDecision[] | undefined {
    return this.#drawn.decisions;
  }

  send(from: Endpoint, to: Endpoint, content: Content): void {
    const { queue, options, liars } = this.#host;
    const link = this.#link(from, to);
    const key = this.#keyOf(link, content, queue.nowUs);
    const sending = { link, key, due: link.pending.due(content.kind, queue.nowUs) };
    const sender = isClient(from) ? { from } : { from, senderId: this.#host.idOf(from) };
    const altered = this.#altered(sending, content);
    const forgery = altered !== content && { original: content };
    const message = { id: ++this.#messages, ...sender, to, content: altered, ...forgery };
    for (const decision of sending.due) {
      if (decision.fate !== 'altered') this.#apply(link, decision);
    }
    this.#host.observe({ kind: 'sent', atUs: queue.nowUs, message });
    const rates = this.#isHealed ? NO_FAULTS : (link.faults.at(-1) ?? options);
    const isShutOut = liars.isShutOut(from, to);
    if (!isShutOut && this.#blocks(link, message)) return;
    if (!this.#isHealed) this.#replayLater(sending, message);
    if (isShutOut || this.#suffers(sending, 'lost', rates.lossPpm, LOSS)) {
      this.#drop(message, isShutOut ? 'shut out' : 'lost');
      return;
    }
    const meanUs = link.faults.at(-1)?.delayUs ?? options.delayUs;
    const isDamaged = this.#suffers(sending, 'corrupted', rates.corruptPpm, DAMAGE);
    this.#travel(link, message, isDamaged, this.#arrivalUs(sending, meanUs));
    if (!this.#suffers(sending, 'duplicated', rates.duplicatePpm, DUPLICATE)) return;
    // The duplicate arrives much later than usual, so that it meets a different state.
    const lateUs = this.#delay(meanUs * 20, SECOND_DELAY, link, key);
    this.#travel(link, message, false, queue.nowUs + lateUs);
  }

  /** Makes a decision wait for its message. */
  plan(decision: MessageDecision): void {
    this.#link(decision.from, decision.to).pending.add(decision);
  }

  /** Starts or ends a partition. */
  cut({ from, to, bothWays, firewall = 'none' }: PartitionDecision, isOver: boolean): void {
    const change = ({ cuts }: Link): void => {
      if (isOver) cuts.splice(cuts.indexOf(firewall), 1);
      else cuts.push(firewall);
    };
    for (const a of from) {
      for (const b of to) {
        change(this.#link(a, b));
        if (bothWays) change(this.#link(b, a));
      }
    }
  }

  /** Starts or ends a link fault. */
  worsen(decision: LinkDecision, isOver: boolean): void {
    const { faults } = this.#link(decision.from, decision.to);
    if (!isOver) faults.push(decision);
    else if (faults.includes(decision)) faults.splice(faults.indexOf(decision), 1);
  }

  /** From now on messages are only delayed. */
  heal(): void {
    this.#isHealed = true;
    for (const link of this.#links.values()) {
      link.cuts.length = 0;
      link.faults.length = 0;
      link.pending.clear();
    }
  }

  /** What a Byzantine sender sends. An `altered` decision waits until its lie fits a message. */
  #altered(sending: Sending, content: Content): Content {
    const { liars, options } = this.#host;
    if (options.liars === 0) return content;
    const { link, key, due } = sending;
    const planned = due.filter(({ fate }) => fate === 'altered');
    const lies = planned.map(({ lie }) => lie);
    const altered = liars.alter(link, content, key, lies);
    if (altered === undefined) return content;
    const decision = planned.find(({ lie }) => lie === altered.lie);
    if (decision !== undefined) this.#apply(link, decision);
    else if (!this.#isHealed) this.#noteDrawn(link, 'altered', altered.lie);
    return altered.content;
  }

  /** Only requests are replayed, because a response needs the connection that waits for it. */
  #replayLater(sending: Sending, message: Message): void {
    const { queue, options, draws } = this.#host;
    const { link, key, due } = sending;
    if (isClient(link.from) || refusalOf(message.content) === undefined) return;
    if (!this.#suffers(sending, 'replayed', options.replayPpm, REPLAY)) return;
    const planned = due.find(({ fate }) => fate === 'replayed');
    const delayUs = planned?.delayUs || draws.below(MAX_REPLAY_US, REPLAY_DELAY, link.entity, key);
    queue.add(queue.nowUs + delayUs, () => {
      if (!this.#isHealed && !this.#blocks(link, message)) this.#arrive(message);
    });
  }

  #apply(link: Link, decision: MessageDecision): void {
    link.pending.remove(decision);
    this.#host.observe({ kind: 'fault', atUs: this.#host.queue.nowUs, decision, isOver: false });
  }

  /** Whether a decision or the rate gives the message this fate. */
  #suffers({ link, key, due }: Sending, fate: MessageFate, ppm: number, of: number): boolean {
    if (due.some((decision) => decision.fate === fate)) return true;
    const isDrawn = this.#host.draws.chance(ppm, of, link.entity, key);
    if (isDrawn) this.#noteDrawn(link, fate, 'none');
    return isDrawn;
  }

  /** Records the decision that would give the link's latest message this fate. */
  #noteDrawn({ from, to, ties, lastSentUs: atUs }: Link, fate: MessageFate, lie: string): void {
    const type = ties.at(-1)!;
    const skip = ties.filter((other) => other === type).length - 1;
    this.#drawn.add({ kind: 'message', atUs, from, to, fate, type, skip, delayUs: 0, lie });
  }

  /** A reordered message leaves the link's queue, so it can overtake others or be overtaken. */
  #arrivalUs(sending: Sending, meanUs: number): number {
    const { queue, options } = this.#host;
    const { link, key, due } = sending;
    const arrivalUs = queue.nowUs + this.#delay(meanUs, DELAY, link, key);
    if (this.#suffers(sending, 'reordered', this.#isHealed ? 0 : options.reorderPpm, OVERTAKE)) {
      return due.reduce((us, { delayUs }) => us + delayUs, arrivalUs);
    }
    link.lastArrivalUs = Math.max(link.lastArrivalUs, arrivalUs);
    return link.lastArrivalUs;
  }

  #travel(link: Link, message: Message, isDamaged: boolean, arrivalUs: number): void {
    this.onTravel?.(message, arrivalUs);
    this.#host.queue.add(arrivalUs, () => {
      if (isDamaged) this.#drop(message, 'damaged');
      else if (!this.#blocks(link, message)) this.#arrive(message);
    });
  }

  /** Drops a message if a partition blocks it. A firewall that rejects a call tells the caller. */
  #blocks({ cuts, from, to }: Link, message: Message): boolean {
    for (const firewall of cuts) {
      // Only calls can be refused.
      const refusal = refusalOf(message.content);
      if (firewall !== 'none' && refusal === undefined) continue;
      this.#drop(message, 'cut');
      if (firewall === 'reject') this.send(to, from, refusal!);
      return true;
    }
    return false;
  }

  #arrive(message: Message): void {
    this.#host.observe({ kind: 'delivered', atUs: this.#host.queue.nowUs, message });
    this.#host.deliver(message);
  }

  #drop(message: Message, why: string): void {
    this.#host.observe({ kind: 'dropped', atUs: this.#host.queue.nowUs, message, why });
  }

  /** A fixed quarter of the mean, plus an exponentially distributed remainder. */
  #delay(meanUs: number, of: number, link: Link, key: number): number {
    const minUs = (meanUs >> 2) + 1;
    return minUs + this.#host.draws.exponential(meanUs - (meanUs >> 2), of, link.entity, key);
  }

  #link(from: Endpoint, to: Endpoint): Link {
    const entity = from * SPAN + to;
    let link = this.#links.get(entity);
    if (link === undefined) {
      link = {
        from,
        to,
        entity,
        cuts: [],
        faults: [],
        pending: new PendingFaults(),
        lastArrivalUs: 0,
        lastSentUs: -1,
        ties: [],
      };
      this.#links.set(entity, link);
    }
    return link;
  }

  /** Identifies a message on a link by its send time, with a counter to break ties. */
  #keyOf(link: Link, { kind }: Content, nowUs: number): number {
    if (nowUs === link.lastSentUs) link.ties.push(kind);
    else link.ties = [kind];
    link.lastSentUs = nowUs;
    return momentKey(nowUs) ^ Math.imul(link.ties.length - 1, 0x9e3779b1);
  }
}

const NO_FAULTS = { lossPpm: 0, duplicatePpm: 0, corruptPpm: 0 };

/** Turns a time into the index of a random draw. */
export function momentKey(atUs: number): number {
  return (atUs | 0) ^ Math.imul(Math.floor(atUs / 0x1_0000_0000), 0x85ebca77);
}

/** Clients are endpoints too, and their links suffer the same faults as any other. */
export function isClient(endpoint: Endpoint): boolean {
  return endpoint >= CLIENTS;
}
