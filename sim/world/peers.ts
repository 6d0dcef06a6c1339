// The gossip exchanges of one simulated process: an ask goes out and comes back as a page, as
// silence that a timeout ends, or as a refusal; asks of others are answered.
// Invariant: every ask of the node ends once, with `told` or `unreachable`.

import type { Effect, WebResponse } from '../../core/contract/effect.ts';
import type { Input, Unanswered } from '../../core/contract/input.ts';
import type { NodeDescriptor } from '../../core/gossip/descriptor.ts';
import type { Json } from '../../core/lib/json.ts';
import type { Timer } from '../lib/queue.ts';
import type { Endpoint } from '../plan/plan.ts';
import { Admission } from './admission.ts';
import type { Connections } from './connections.ts';
import type { Environment } from './environment.ts';
import type { Content } from './message.ts';
import { type NodeKeys, opens } from './node-keys.ts';

/** The process that talks. */
export interface Talker {
  readonly descriptor: NodeDescriptor;
  readonly keys: NodeKeys;
  /** Its wall clock, Unix ms. */
  wallMs(): number;
  submit(input: Input): void;
  /** Somebody knows a key of this node that was made at this time, later than its own. */
  outdated(knownMs: number): void;
  whenAwake(boot: number, action: () => void): void;
}

/** What an ask of somebody else is to be answered with. */
interface Owed {
  readonly kind: 'ask' | 'redeem' | 'poll';
  readonly to: Endpoint;
  readonly exchange: number;
  readonly boot: number;
}

/** Asks of others that may wait for their answer; the oldest is forgotten. */
const MAX_OWED = 1000;
/** What is handed on is given up sooner than an exchange. */
const RELAY_MS = 5000;
const MS = 1000;
const URL_PREFIX = 'http://';

export class Peers {
  readonly #env: Environment;
  readonly #index: number;
  readonly #boot: number;
  readonly #talker: Talker;
  readonly #connections: Connections;
  /** What is under way, with what the core hears when nothing comes of it. */
  readonly #asked = new Map<number, { readonly failure: Input; readonly timer: Timer }>();
  readonly #owed = new Map<number, Owed>();
  /** Requests that others have handed on: each is taken once, however often it arrives. */
  readonly #taken = new Set<string>();
  readonly #door = new Admission();
  #exchanges = 0;
  #asks = 0;

  constructor(
    env: Environment,
    index: number,
    boot: number,
    talker: Talker,
    connections: Connections,
  ) {
    this.#env = env;
    this.#index = index;
    this.#boot = boot;
    this.#talker = talker;
    this.#connections = connections;
  }

  perform(
    effect: Extract<
      Effect,
      { kind: 'send-sync' | 'send-handshake' | 'relay' | 'redeem' | 'poll' | 'reply' | 'members' }
    >,
  ): void {
    if (effect.kind === 'send-sync') this.#ask(effect.peer, effect.url, effect.ask, effect.push);
    else if (effect.kind === 'send-handshake') this.#introduce(effect.url);
    else if (effect.kind === 'relay') this.#relay(effect);
    else if (effect.kind === 'redeem') this.#redeem(effect);
    else if (effect.kind === 'poll') this.#poll(effect);
    else if (effect.kind === 'members') this.#door.admit(effect);
    else this.#tell(effect.exchange, effect.page);
  }

  #ask(peer: string, url: string, ask: Json, push: Json | null): void {
    const exchange = this.#open({ kind: 'unreachable', peer, reason: 'no answer' });
    this.#send(url, {
      kind: 'ask',
      exchange,
      boot: this.#boot,
      ask,
      push,
      issuedMs: this.#talker.wallMs(),
      sealedTo: this.#door.keyOf(peer),
    });
  }

  #introduce(url: string): void {
    const exchange = this.#open({ kind: 'handshake-failed', url, reason: 'no answer' });
    const { descriptor } = this.#talker;
    const knownMs = this.#door.keyMadeMs(this.#env.idOf(this.#at(url)));
    this.#send(url, { kind: 'introduce', exchange, boot: this.#boot, descriptor, knownMs });
  }

  #relay({ request, peer, url, target, body, isSpent }: Extract<Effect, { kind: 'relay' }>): void {
    const exchange = this.#open({ kind: 'unrelayed', request, peer, why: 'lost' }, RELAY_MS);
    const issuedMs = this.#talker.wallMs();
    // As its client made it, so that checkers know what is in it.
    const given = this.#connections.requestOf(request);
    const isSame = given?.target === target && given.body === body;
    const plain = { method: 'POST', target, contentType: 'application/jose+json', body };
    const web = isSame ? given : plain;
    const toBoot = this.#env.bootOf(this.#at(url));
    const call = { exchange, boot: this.#boot, toBoot, web, isSpent, issuedMs } as const;
    this.#send(url, { kind: 'relay', ...call });
  }

  #redeem({ request, url, nonce, ask }: Extract<Effect, { kind: 'redeem' }>): void {
    const exchange = this.#open({ kind: 'unredeemed', request, reason: 'no answer' });
    this.#send(url, {
      kind: 'redeem',
      exchange,
      boot: this.#boot,
      nonce,
      ask,
      issuedMs: this.#talker.wallMs(),
    });
  }

  #poll({ peer, url, question }: Extract<Effect, { kind: 'poll' }>): void {
    const exchange = this.#open({ kind: 'unpolled', peer, question, why: 'lost' }, RELAY_MS);
    const issuedMs = this.#talker.wallMs();
    this.#send(url, { kind: 'poll', peer, exchange, boot: this.#boot, question, issuedMs });
  }

  #tell(exchange: number, page: Json): void {
    const owed = this.#owed.get(exchange);
    if (owed === undefined) return;
    this.#owed.delete(exchange);
    const { kind, to, exchange: theirs, boot } = owed;
    this.#env.network.send(this.#index, to, {
      kind: 'page',
      exchange: theirs,
      boot,
      page,
      issuedMs: this.#talker.wallMs(),
      sealedTo: kind === 'ask' ? this.#door.keyOf(this.#env.idOf(to)) : null,
    });
  }

  take(from: Endpoint, content: Content): void {
    if (content.kind === 'ask' || content.kind === 'redeem') this.#takeAsk(from, content);
    else if (content.kind === 'poll') this.#takePoll(from, content);
    else if (content.kind === 'relay') this.#takeRequest(from, content);
    else if (content.kind === 'introduce') this.#takeIntroduction(from, content);
    else if (content.kind === 'introduction' && content.boot === this.#boot) {
      this.#takeAnswer(content);
    } else if (content.kind === 'page' && content.boot === this.#boot) {
      this.#takePage(from, content);
    } else if (content.kind === 'relayed' && content.boot === this.#boot) {
      this.#takeAnswerOf(from, content);
    } else if (content.kind === 'misunderstood' && content.boot === this.#boot) {
      this.#fail(content.exchange, 'not understood');
    } else if (content.kind === 'unreachable' && content.boot === this.#boot) {
      this.#fail(content.exchange, 'not taken');
    }
  }

  end(): void {
    for (const { timer } of this.#asked.values()) timer.cancel();
    this.#asked.clear();
    this.#owed.clear();
  }

  #takeAsk(to: Endpoint, content: Extract<Content, { kind: 'ask' | 'redeem' }>): void {
    const { exchange: theirs, boot, ask } = content;
    // A redemption goes with a key of its own, which this process has when it has heard of the sender.
    if (this.#refusesCall(to, content.kind === 'ask' ? content.sealedTo : null, content.issuedMs)) {
      this.#env.network.send(this.#index, to, { kind: 'unreachable', exchange: theirs, boot });
      return;
    }
    const exchange = this.#owe({ kind: content.kind, to, exchange: theirs, boot });
    const from = this.#env.idOf(to);
    if (content.kind === 'ask') {
      this.#talker.submit({ kind: 'sync-request', exchange, from, ask, push: content.push });
    } else {
      const nonces = [content.nonce];
      this.#talker.submit({ kind: 'redeem-asked', exchange, from, nonces, ask });
    }
  }

  #owe(owed: Owed): number {
    const exchange = ++this.#exchanges;
    this.#owed.set(exchange, owed);
    if (this.#owed.size > MAX_OWED) this.#owed.delete(this.#owed.keys().next().value!);
    return exchange;
  }

  #takePoll(
    to: Endpoint,
    { peer, exchange: theirs, boot, question, issuedMs }: Extract<Content, { kind: 'poll' }>,
  ): void {
    const { network, options } = this.#env;
    const isOther = peer !== this.#env.idOf(this.#index);
    if (isOther || this.#refusesCall(to, null, issuedMs)) {
      network.send(this.#index, to, { kind: 'unreachable', exchange: theirs, boot });
    } else if (this.#index < options.older) {
      network.send(this.#index, to, { kind: 'misunderstood', exchange: theirs, boot });
    } else {
      const exchange = this.#owe({ kind: 'poll', to, exchange: theirs, boot });
      this.#talker.submit({ kind: 'poll-asked', exchange, from: this.#env.idOf(to), question });
    }
  }

  #takeRequest(
    to: Endpoint,
    { exchange, boot, toBoot, web, isSpent, issuedMs }: Extract<Content, { kind: 'relay' }>,
  ): void {
    const { network } = this.#env;
    const answer = (said: WebResponse | 'not understood'): void => {
      const ownMs = this.#talker.wallMs();
      const content = { kind: 'relayed', exchange, boot, answer: said, issuedMs: ownMs } as const;
      network.send(this.#index, to, content);
    };
    const { older } = this.#env.options;
    const name = `${to} ${boot} ${exchange}`;
    if (this.#taken.has(name)) return;
    if (toBoot !== this.#boot || this.#refusesCall(to, null, issuedMs)) {
      network.send(this.#index, to, { kind: 'unreachable', exchange, boot });
    } else if (this.#index < older || to < older) answer('not understood');
    else {
      this.#taken.add(name);
      const via = { from: this.#env.idOf(to), isSpent };
      this.#talker.submit(this.#connections.take(web, via, answer));
    }
  }

  #takeAnswerOf(
    from: Endpoint,
    { exchange, answer, issuedMs }: Extract<Content, { kind: 'relayed' }>,
  ): void {
    if (this.#refuses(from, null, issuedMs)) this.#fail(exchange);
    else if (answer === 'not understood') this.#fail(exchange, 'not understood');
    else if (answer.handedBack !== undefined) this.#fail(exchange, answer.handedBack);
    else {
      const failure = this.#end(exchange);
      if (failure?.kind !== 'unrelayed') return;
      const { request, peer } = failure;
      this.#talker.submit({ kind: 'relayed', request, from: peer, answer });
    }
  }

  #takeIntroduction(
    from: Endpoint,
    { exchange, boot, descriptor, knownMs }: Extract<Content, { kind: 'introduce' }>,
  ): void {
    this.#hearOfSelf(knownMs);
    const laterMs = this.#door.keyMadeMs(descriptor.node);
    const own = { descriptor: this.#talker.descriptor, knownMs: laterMs };
    this.#env.network.send(this.#index, from, { kind: 'introduction', exchange, boot, ...own });
    if (laterMs > descriptor.madeMs) return;
    this.#talker.submit({ kind: 'handshake', url: null, descriptor });
  }

  #takeAnswer({ exchange, descriptor, knownMs }: Extract<Content, { kind: 'introduction' }>): void {
    const failure = this.#end(exchange);
    if (failure?.kind !== 'handshake-failed') return;
    this.#hearOfSelf(knownMs);
    if (this.#door.keyMadeMs(descriptor.node) > descriptor.madeMs) this.#talker.submit(failure);
    else this.#talker.submit({ kind: 'handshake', url: failure.url, descriptor });
  }

  #hearOfSelf(knownMs: number): void {
    if (knownMs > this.#talker.descriptor.madeMs) this.#talker.outdated(knownMs);
  }

  #takePage(
    from: Endpoint,
    { exchange, page, issuedMs, sealedTo }: Extract<Content, { kind: 'page' }>,
  ): void {
    if (this.#refuses(from, sealedTo, issuedMs)) {
      this.#fail(exchange);
      return;
    }
    const failure = this.#end(exchange);
    if (failure?.kind === 'unreachable') {
      this.#talker.submit({ kind: 'sync-response', from: failure.peer, page });
    } else if (failure?.kind === 'unpolled') {
      const { peer, question } = failure;
      this.#talker.submit({ kind: 'polled', from: peer, question, answer: page });
    } else if (failure?.kind === 'unredeemed') {
      const { request } = failure;
      const sender = this.#env.idOf(from);
      this.#talker.submit({ kind: 'redeemed', request, from: sender, answer: page });
    }
  }

  #refusesCall(from: Endpoint, sealedTo: string | null, issuedMs: number): boolean {
    const isLeaving = this.#door.isLeaving(this.#env.idOf(from));
    return isLeaving || this.#refuses(from, sealedTo, issuedMs);
  }

  /** Refused, as the channel does it: loudly, and nothing of the message is merged. */
  #refuses(from: Endpoint, sealedTo: string | null, issuedMs: number): boolean {
    const { options } = this.#env;
    const isReadable = sealedTo === null || opens(this.#talker.keys, sealedTo);
    const skewMs = issuedMs - this.#talker.wallMs();
    const toleranceMs = options.clockToleranceSecs * 1000;
    const sender = this.#env.idOf(from);
    const refusal = this.#door.refusal(sender, isReadable, skewMs, toleranceMs);
    if (refusal !== undefined) {
      this.#env.mark(`a message was refused: ${refusal}`, this.#index);
    }
    return refusal !== undefined;
  }

  #fail(exchange: number, why: Unanswered = 'lost'): void {
    const failure = this.#end(exchange);
    if (failure === undefined) return;
    const isTold = failure.kind === 'unrelayed' || failure.kind === 'unpolled';
    this.#talker.submit(isTold ? { ...failure, why } : failure);
  }

  #open(failure: Input, patienceMs: number = this.#env.options.exchangeTimeoutMs): number {
    const { queue } = this.#env;
    const exchange = ++this.#asks;
    const deadlineUs = queue.nowUs + patienceMs * MS;
    const timer = queue.add(deadlineUs, () =>
      this.#talker.whenAwake(this.#boot, () => this.#fail(exchange)),
    );
    this.#asked.set(exchange, { failure, timer });
    return exchange;
  }

  #end(exchange: number): Input | undefined {
    const asked = this.#asked.get(exchange);
    this.#asked.delete(exchange);
    asked?.timer.cancel();
    return asked?.failure;
  }

  #send(url: string, content: Content): void {
    this.#env.network.send(this.#index, this.#at(url), content);
  }

  #at(url: string): Endpoint {
    return this.#env.nodeIndex(url.slice(URL_PREFIX.length));
  }
}
