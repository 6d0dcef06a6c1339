// The peer transport of one simulated process, in place of io/peer and io/peer/channel. It turns
// calls into network messages, and models what sealing adds: KEM keys, per-process keys and clock
// checks. Admission, timeouts and the inputs that result are the product's own code.

import { type LocalState, PeerClocks } from '../../core/gossip/clocks/peer-clocks.ts';
import type { Now } from '../../core/lib/time.ts';
import { Admission, type Hello, isIgnored, type LocalNode } from '../../core/runtime/admission.ts';
import { Exchanges, type StartTimer } from '../../core/runtime/exchanges.ts';
import { isFresh } from '../../core/runtime/host/freshness.ts';
import type { Host } from '../../core/runtime/host/host.ts';
import type { PeerCall, PeerRequest } from '../../core/runtime/host/peer-calls.ts';
import type { Members } from '../../core/runtime/host/ports.ts';
import type { CallOutcome } from '../../core/runtime/peer-call.ts';
import type { Endpoint } from '../plan/plan.ts';
import type { ClusterSecret } from './cluster-secret.ts';
import type { Connections } from './connections.ts';
import type { Environment } from './environment.ts';
import type { ClockReport, Content, ContentOf, PeerContent } from './message.ts';
import { type NodeKeys, opens } from './node-keys.ts';
import { asReadBy, asSentBy, isReadable, knowsCall } from './older-messages.ts';
import { machineAt } from './peer-urls.ts';
import { hasFeature } from './release.ts';
import type { Command, Release, SimApp } from './types.ts';

/** The process that the transport belongs to. */
export interface Owner extends LocalNode, LocalState {
  readonly index: number;
  readonly boot: number;
  readonly release: Release | undefined;
  readonly host: Host<SimApp, Command>;
  readonly connections: Connections;
  readonly startTimer: StartTimer;
  readonly secret: ClusterSecret;
  keys(): NodeKeys;
  isDuplicate(): boolean;
  now(): Now;
}

/** `process`: the one that has responded. */
type Outcome = (CallOutcome & { readonly process?: string | undefined }) | Hello;

/** Relays and polls time out sooner than other calls. */
const SHORT_TIMEOUT_MS = 5000;
const LOST = { why: 'lost', reason: 'no answer' } as const;

/** The boot ID of a process. */
export function processOf(machine: Endpoint, boot: number): string {
  return `${machine}.${boot}`;
}

export class Peers {
  readonly clocks: PeerClocks;
  readonly #env: Environment;
  readonly #owner: Owner;
  readonly #admission: Admission;
  readonly #release: Release | undefined;
  /** Outgoing calls. A handshake ends with the peer's hello. */
  readonly #calls: Exchanges<Outcome>;
  /** Forwarded requests that were accepted. Duplicates are dropped, as by the replay guard. */
  readonly #relays = new Set<string>();

  constructor(env: Environment, owner: Owner) {
    this.clocks = new PeerClocks(owner);
    this.#env = env;
    this.#owner = owner;
    this.#release = owner.release;
    this.#admission = new Admission(owner);
    this.#calls = new Exchanges(owner.startTimer, Number.POSITIVE_INFINITY);
  }

  members({ members, removed, leaving }: Members): void {
    this.#admission.setMembers(members, removed, leaving);
    this.clocks.keep(new Set(members.map(({ node }) => node)));
  }

  call(call: PeerCall<SimApp>, ended: (outcome: CallOutcome) => void): void {
    const { sightings } = this.#admission;
    const done = (outcome: CallOutcome): void => {
      if (call.kind !== 'call' && !('answer' in outcome)) sightings.noteFailure(call.url);
      ended(outcome);
    };
    const method = call.kind === 'call' ? call.method : call.kind;
    if (!knowsCall(this.#release, method)) {
      // Nothing is sent. The core falls back to what this release did without the call.
      this.#owner.startTimer(0, () => done({ ...LOST, why: 'not understood' }));
      return;
    }
    const isShort = method === 'relay' || method === 'poll';
    const to = machineAt(call.url, this.#env);
    if (to === undefined) {
      this.#owner.startTimer(0, () => done({ ...LOST, why: 'not taken' }));
      return;
    }
    const ours =
      call.kind === 'send-handshake' ? this.#admission.hello(call.url, call.inquiry) : undefined;
    // A rebuilt node or a clone cannot open what is sealed to its old identity, so that call times out.
    const isSealedToOther = 'peer' in call && call.peer !== this.#env.idOf(to);
    this.#calls.open(
      isShort ? SHORT_TIMEOUT_MS : this.#env.options.exchangeTimeoutMs,
      (exchange) => {
        if (!isSealedToOther) this.#send(to, this.#contentOf(call, exchange, to, ours));
      },
      (outcome) => {
        if (typeof outcome === 'string' && call.kind === 'send-sync')
          this.clocks.unreachable(call.peer, this.#owner.now().monoMs);
        if (typeof outcome === 'string') done(LOST);
        else if ('descriptor' in outcome) ended(this.#conclude(call.url, ours!, outcome));
        else {
          if (call.kind === 'send-sync' && outcome.process !== undefined)
            sightings.noteResponse(call.peer, outcome.process, call.url);
          done(outcome);
        }
      },
    );
  }

  /** `from` is the node ID that the message was sealed with, and `to` is where replies go. */
  receive(to: Endpoint, from: string, received: PeerContent): void {
    const content = asReadBy(this.#release, received);
    switch (content.kind) {
      case 'ask':
      case 'redeem':
      case 'poll':
        this.#serve(to, from, content);
        return;
      case 'relay':
        this.#serveRelay(to, from, content);
        return;
      case 'introduce':
        this.#serveHandshake(to, content);
        return;
      default:
        // A response to an earlier process of this machine is dropped.
        if (content.boot !== this.#owner.boot) return;
        this.#readClock(from, content);
        this.#calls.end(content.exchange, this.#outcomeOf(from, content));
    }
  }

  stop(): void {
    this.#calls.stop();
  }

  #conclude(url: string, ours: Hello, theirs: Hello): CallOutcome {
    if (!this.#admission.conclude(url, ours, theirs)) return LOST;
    return { answer: { ...theirs.descriptor, sightings: theirs.presence?.sightings } };
  }

  #contentOf(
    call: PeerCall<SimApp>,
    exchange: number,
    to: Endpoint,
    hello: Hello | undefined,
  ): Content {
    const header = { exchange, boot: this.#owner.boot, issuedMs: this.#owner.now().wallMs };
    switch (call.kind) {
      case 'send-sync': {
        const { ask, push } = call;
        const sealedTo = this.#keyOf(call.peer);
        return { kind: 'ask', ...header, ask, push, sealedTo, ...this.#health() };
      }
      case 'send-handshake':
        return { kind: 'introduce', ...header, hello: hello!, secret: this.#owner.secret.current };
    }
    switch (call.method) {
      case 'redeem':
        return { kind: 'redeem', ...header, nonce: call.body.nonces[0]!, ask: call.body.ask };
      case 'poll':
        return { kind: 'poll', ...header, peer: call.peer, question: call.body.question };
      case 'relay': {
        const { target, body, isSpent } = call.body;
        // Checkers recognize a request by the object that its client created.
        const given = this.#owner.connections.requestOf(call.request);
        const plain = { method: 'POST', target, contentType: 'application/jose+json', body };
        const web = given?.target === target && given.body === body ? given : plain;
        return { kind: 'relay', ...header, toBoot: this.#env.bootOf(to), web, isSpent };
      }
    }
  }

  #outcomeOf(
    from: string,
    content: ContentOf<'page' | 'relayed' | 'introduction' | 'misunderstood' | 'unreachable'>,
  ): Outcome {
    if (content.kind === 'introduction') return content.hello;
    if (content.kind === 'unreachable') return { ...LOST, why: 'not taken' };
    if (content.kind === 'misunderstood') return { ...LOST, why: 'not understood' };
    if (this.#rejects(from, 'response', content)) return LOST;
    if (content.kind === 'page') return { answer: content.page, process: content.process };
    if (content.answer === 'not understood') return { ...LOST, why: content.answer };
    const { handedBack, status, headers, body } = content.answer;
    return handedBack ? { ...LOST, why: handedBack } : { answer: { status, headers, body } };
  }

  /** Reports what a response to a sync shows about the clocks, as io/peer/calls.ts does. */
  #readClock(peer: string, content: PeerContent): void {
    if (content.kind !== 'page' && content.kind !== 'unreachable') return;
    if (content.kind === 'page' && content.sealedTo === null) return;
    const theirMs = content.kind === 'page' ? content.issuedMs : content.rejectedAtMs;
    if (theirMs === undefined || !this.#admission.members.has(peer)) {
      this.clocks.unreachable(peer, this.#owner.now().monoMs);
      return;
    }
    this.#observeClock(peer, theirMs);
    this.clocks.responded(peer, content.isUnhealthy !== true, content.hasJumped === true);
    this.clocks.checked(peer, 'outgoing', content.kind === 'page' && this.#isFresh(theirMs));
  }

  #observeClock(peer: string, theirMs: number): void {
    this.clocks.observe(peer, theirMs, this.#owner.now(), this.#admission.members.get(peer)?.url);
  }

  #clockReport(peer: string): ClockReport {
    const hasJumped = hasFeature(this.#owner, 'clock-reports') && this.clocks.hasJumped(peer);
    return { ...(hasJumped && { hasJumped }), ...this.#health() };
  }

  #health(): ClockReport {
    return this.clocks.canServe(this.#owner.now()) ? {} : { isUnhealthy: true };
  }

  #isFresh(issuedMs: number): boolean {
    const skewToleranceMs = this.#env.options.clockToleranceSecs * 1000;
    return isFresh(this.#owner.now().wallMs - issuedMs, { skewToleranceMs });
  }

  #serve(to: Endpoint, from: string, content: ContentOf<'ask' | 'redeem' | 'poll'>): void {
    const { exchange, boot } = content;
    const { index, host } = this.#owner;
    const isForOther = content.kind === 'poll' && content.peer !== this.#env.idOf(index);
    const isSync =
      content.kind === 'ask' && this.#admission.rejection(from, 'request') === undefined;
    const isUntimely = isSync && !this.#isFresh(content.issuedMs);
    if (isSync) {
      this.#observeClock(from, content.issuedMs);
      this.clocks.requested(from, content.isUnhealthy !== true);
      this.clocks.checked(from, 'incoming', !isUntimely);
    }
    if (isForOther || this.#rejects(from, 'request', content)) {
      const clock = isUntimely && {
        rejectedAtMs: this.#owner.now().wallMs,
        ...this.#clockReport(from),
      };
      this.#send(to, { kind: 'unreachable', exchange, boot, ...clock });
    } else if (!knowsCall(this.#release, content.kind)) {
      this.#send(to, { kind: 'misunderstood', exchange, boot });
    } else {
      if (isSync) this.#admission.sightings.noteRequest(from, processOf(to, boot));
      host.serve(requestOf(from, content), (outcome) => {
        // A process that is killed sends nothing.
        if (outcome === 'stopped') return;
        if (typeof outcome === 'string') this.#send(to, { kind: 'unreachable', exchange, boot });
        else {
          const sealedTo = content.kind === 'ask' ? this.#keyOf(from) : null;
          const header = { exchange, boot, issuedMs: this.#owner.now().wallMs, sealedTo };
          this.#send(to, {
            kind: 'page',
            ...header,
            ...this.#clockReport(from),
            page: outcome.answer,
            process: this.#owner.process,
          });
        }
      });
    }
  }

  #serveRelay(to: Endpoint, from: string, content: ContentOf<'relay'>): void {
    const { exchange, boot, toBoot, web, isSpent } = content;
    const respond = (answer: ContentOf<'relayed'>['answer'] | undefined): void => {
      if (answer === undefined) return;
      this.#send(to, {
        kind: 'relayed',
        exchange,
        boot,
        answer,
        issuedMs: this.#owner.now().wallMs,
      });
    };
    const name = `${to} ${boot} ${exchange}`;
    if (this.#relays.has(name)) return;
    const isUnavailable = toBoot !== this.#owner.boot || this.#owner.host.isStalled;
    if (isUnavailable || this.#rejects(from, 'request', content)) {
      this.#send(to, { kind: 'unreachable', exchange, boot });
    } else if (!knowsCall(this.#release, 'relay')) respond('not understood');
    else {
      this.#relays.add(name);
      this.#owner.connections.accept(web, respond, { via: { from, isSpent } });
    }
  }

  #serveHandshake(
    to: Endpoint,
    { exchange, boot, hello: theirs, secret }: ContentOf<'introduce'>,
  ): void {
    const { descriptor } = theirs;
    const age = this.#owner.secret.inUse.indexOf(secret);
    const isAuthentic =
      age === 0 || (age > 0 && this.#admission.acceptsEarlierSecret(descriptor.node));
    if (this.#owner.host.isStalled || this.#owner.isDuplicate() || !isAuthentic) {
      this.#send(to, { kind: 'unreachable', exchange, boot });
      return;
    }
    const hello = this.#admission.answer(theirs);
    this.#send(to, { kind: 'introduction', exchange, boot, hello });
    if (!isIgnored(theirs, hello))
      this.#owner.host.submit({ kind: 'handshake', url: null, descriptor });
  }

  /** Checks a message as the channel does, and records the reason for a rejection. */
  #rejects(
    from: string,
    what: 'request' | 'response',
    content: Extract<PeerContent, { readonly issuedMs: number }>,
  ): boolean {
    const { issuedMs } = content;
    const sealedTo = 'sealedTo' in content ? content.sealedTo : null;
    let reason: string | undefined = this.#admission.rejection(from, what);
    if (sealedTo !== null && !opens(this.#owner.keys(), sealedTo)) {
      reason ??= 'retired KEM key';
    }
    if (!this.#isFresh(issuedMs)) reason ??= 'clocks differ';
    if (!isReadable(this.#release, content)) reason ??= 'unknown members';
    if (reason !== undefined) this.#env.mark(`a message was refused: ${reason}`, this.#owner.index);
    return reason !== undefined;
  }

  /** The KEM key to seal a message to; empty for a node that is not a member. */
  #keyOf(node: string): string {
    return this.#admission.members.get(node)?.kem ?? '';
  }

  #send(to: Endpoint, content: Content): void {
    this.#env.network.send(this.#owner.index, to, asSentBy(this.#release, content));
  }
}

function requestOf(from: string, content: ContentOf<'ask' | 'redeem' | 'poll'>): PeerRequest {
  const call = { kind: 'incoming-call', from } as const;
  if (content.kind === 'poll')
    return { ...call, method: 'poll', body: { question: content.question } };
  const { ask } = content;
  if (content.kind === 'ask') return { kind: 'sync-request', from, ask, push: content.push };
  return { ...call, method: 'redeem', body: { nonces: [content.nonce], ask } };
}
