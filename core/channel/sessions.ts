// The rules of the peer channel: what goes into the header of a message, and which messages are
// accepted. docs/internals/reference/peer-channel.md specifies them.
// Invariant: no message is accepted twice, unless memory is rolled back. A replay either reaches the
// same boot of this node, which has seen it, or a later boot, which it does not name.
// Never here: bytes or cryptography (io/peer/channel). The transport authenticates each header first.

import type { Members } from '../runtime/host/ports.ts';
import { Admission, type LocalNode } from './admission.ts';
import { type FreshnessLimits, requireFresh } from './freshness.ts';
import { refuse } from './refusal.ts';
import { ReplayGuard } from './replay-guard.ts';
import { type SessionKey, SessionKeys } from './session-keys.ts';

export interface SessionPorts extends LocalNode {
  newKey(): string;
}

/** The node IDs and boot IDs of a sender and a recipient. */
interface Parties {
  readonly from: string;
  readonly boot: string;
  readonly to: string;
  /** Empty if the sender does not know it. */
  readonly toBoot: string;
}

export interface Stamp {
  /** Sequence number per recipient and channel, starting at 1. */
  readonly number: number;
  /** The sender's wall clock, Unix ms. */
  readonly issueMs: number;
}

/** These are the names on the wire. */
export interface SealedHeader extends Parties, Stamp {
  readonly kind: 'ask' | 'answer';
  /** In a response, the hash of the request. Empty in a request. */
  readonly inAnswerTo: string;
  /** The session key with which the recipient may call the sender on the fast channel. */
  readonly fastKey: string;
}

/** What the connection implies of a header. `from` is the node whose key has signed it. */
export type Expected = Pick<SealedHeader, 'kind' | 'from' | 'inAnswerTo'>;

/** A sealed message whose signature is valid. */
export interface SealedMessage {
  readonly header: SealedHeader;
  /** Whether it carries a valid proof of this secret. */
  readonly proves: (fingerprint: string) => boolean;
}

/** What the keys for fast calls are derived from. It is the same object while they are in use. */
export interface FastSession extends Parties {
  readonly key: string;
}

export interface FastHeader extends Stamp {
  readonly session: FastSession;
}

/** The process that sent a member's latest sealed message. */
interface Peer {
  readonly boot: string;
  /** For our calls. Undefined once the peer appears to have restarted. */
  outgoing?: FastSession | undefined;
  /** For its calls, by the keys that we have issued. */
  readonly incoming: WeakMap<SessionKey, FastSession>;
}

/** Sealed and fast messages are numbered separately. */
interface Numbering {
  /** The last number, by recipient. A removed node keeps its own, or its notice would seem a replay. */
  readonly sent: Map<string, number>;
  readonly received: ReplayGuard;
}

/** Its methods throw a ChannelRefusal. */
export class Sessions {
  readonly admission: Admission;
  readonly #node: string;
  readonly #local: SessionPorts;
  readonly #limits: FreshnessLimits;
  readonly #issued: SessionKeys;
  readonly #peers = new Map<string, Peer>();
  /** Unauthenticated boot IDs, reported since each peer's last sealed message. */
  readonly #reportedBoots = new Map<string, string>();
  /** By member, the secret that it had to prove for its session. */
  readonly #required = new Map<string, string | undefined>();
  readonly #sealed: Numbering = { sent: new Map(), received: new ReplayGuard() };
  readonly #fast: Numbering = { sent: new Map(), received: new ReplayGuard() };

  constructor(local: SessionPorts, limits: FreshnessLimits) {
    this.admission = new Admission(local);
    this.#node = local.descriptor().node;
    this.#local = local;
    this.#limits = limits;
    this.#issued = new SessionKeys(() => local.newKey());
  }

  setMembers(update: Omit<Members, 'kind'>): void {
    this.admission.setMembers(update);
    const { members } = this.admission;
    const kemKeys = new Map([...members].map(([node, { kem }]) => [node, kem]));
    this.#issued.members(kemKeys, this.#local.now());
    for (const node of this.#reportedBoots.keys())
      if (!members.has(node)) this.#reportedBoots.delete(node);
    for (const node of update.removed) {
      this.#peers.delete(node);
      this.#sealed.received.forget(node);
      this.#fast.received.forget(node);
    }
  }

  /** Notes the boot ID that came with a handshake or a rejection. True if it is a member's new one. */
  noteBoot(node: string, boot: string): boolean {
    if (boot === this.#bootOf(node)) return false;
    this.#reportedBoots.set(node, boot);
    const peer = this.#peers.get(node);
    if (peer !== undefined) peer.outgoing = undefined;
    return this.admission.members.has(node);
  }

  sealedRequest(to: string): SealedHeader {
    return this.#sealedHeader('ask', to, this.#bootOf(to), '');
  }

  sealedResponse(request: SealedHeader, requestHash: string): SealedHeader {
    return this.#sealedHeader('answer', request.from, request.boot, requestHash);
  }

  /** Accepts a request, or the response to our call at `url`, and takes over its session key. */
  acceptSealed(expected: Expected, { header, proves }: SealedMessage, url?: string): void {
    const { kind, from, boot } = header;
    if (from !== expected.from)
      refuse('signature', `it claims to be from ${from} but was signed by another node`);
    // The sender may have been removed while its message was being decrypted.
    this.admission.requireSender(from, expected.kind === 'ask' ? 'request' : 'response');
    if (header.to !== this.#node) refuse('recipient', header.to);
    if (header.toBoot !== this.#local.process) refuse('boot');
    // Before the sequence number, which an outdated copy must not spend.
    if (!this.admission.acceptsEarlierSecret(from)) this.#checkSecret(expected, { header, proves });
    this.#acceptStamp(this.#sealed, header, header);
    if (kind !== expected.kind) refuse('unbound', `it is an ${kind}`);
    if (header.inAnswerTo !== expected.inAnswerTo) refuse('unbound');
    this.#startSession(header);
    if (kind === 'ask') this.admission.sightings.noteRequest(from, boot);
    else if (url !== undefined) this.admission.sightings.noteResponse(from, boot, url);
  }

  /** Fails with `no-fast-key` until a sealed message has delivered the peer's session key. */
  fastRequest(to: string): FastHeader {
    this.#followRekey(to);
    const session = this.#peers.get(to)?.outgoing;
    if (session === undefined || this.admission.rejection(to, 'request')) refuse('no-fast-key', to);
    return { session, number: nextNumber(this.#fast, to), issueMs: this.#local.now().wallMs };
  }

  /** Finds the session of a member's fast request, among those that are still valid. */
  findSession(from: string, matches: (session: FastSession) => boolean): FastSession {
    this.#followRekey(from);
    const { boot, incoming } =
      this.#peers.get(from) ?? refuse('no-fast-key', 'a sealed message must start a session first');
    const [to, toBoot] = [this.#node, this.#local.process];
    for (const key of this.#issued.valid(from, this.#local.now())) {
      const session = incoming.getOrInsert(key, { from, boot, to, toBoot, key: key.secret });
      if (matches(session)) return session;
    }
    return refuse('no-fast-key', 'the key has expired, or the node has restarted');
  }

  /** Accepts a request that was authenticated under the result of `findSession`. */
  acceptFast(session: FastSession, stamp: Stamp): void {
    this.#issued.used(session.from, session.key);
    this.#acceptStamp(this.#fast, session, stamp);
  }

  #sealedHeader(
    kind: SealedHeader['kind'],
    to: string,
    toBoot: string,
    inAnswerTo: string,
  ): SealedHeader {
    if (!this.admission.members.has(to)) refuse('no-kem-key', to);
    this.#followRekey(to);
    const now = this.#local.now();
    const [from, boot] = [this.#node, this.#local.process];
    const number = nextNumber(this.#sealed, to);
    const fastKey = this.#issued.issue(to, now);
    return { kind, from, boot, to, toBoot, number, issueMs: now.wallMs, inAnswerTo, fastKey };
  }

  /** The number is spent first, so that a stale message cannot be replayed once the clocks agree. */
  #acceptStamp({ received }: Numbering, { from, boot }: Parties, stamp: Stamp): void {
    received.accept(from, boot, stamp.number);
    requireFresh(stamp.issueMs, this.#local.now().wallMs, this.#limits);
  }

  #checkSecret({ kind, from, inAnswerTo }: Expected, { header, proves }: SealedMessage): void {
    this.#followRekey(from);
    if (this.admission.secrets.admitSealed(from, proves)) return;
    // Our request has given a session key to this process. A refused request may be a replay.
    if (kind === 'answer' && header.inAnswerTo === inAnswerTo) this.#endSession(from);
    refuse('secret');
  }

  /** Fast messages prove no secret, so a session ends when its peer must prove another one. */
  #followRekey(node: string): void {
    const required = this.admission.secrets.requiredOf(node);
    if (required === this.#required.get(node)) return;
    this.#required.set(node, required);
    this.#endSession(node);
  }

  #endSession(node: string): void {
    this.#reportedBoots.set(node, this.#bootOf(node));
    this.#peers.delete(node);
    this.#issued.revoke(node);
  }

  #startSession({ from, boot, to, toBoot, fastKey }: SealedHeader): void {
    if (this.#peers.get(from)?.boot !== boot)
      this.#peers.set(from, { boot, incoming: new WeakMap() });
    const peer = this.#peers.get(from)!;
    if (peer.outgoing?.key !== fastKey)
      peer.outgoing = { from: to, boot: toBoot, to: from, toBoot: boot, key: fastKey };
    this.#reportedBoots.delete(from);
  }

  #bootOf(node: string): string {
    return this.#reportedBoots.get(node) ?? this.#peers.get(node)?.boot ?? '';
  }
}

function nextNumber({ sent }: Numbering, to: string): number {
  const number = (sent.get(to) ?? 0) + 1;
  sent.set(to, number);
  return number;
}
