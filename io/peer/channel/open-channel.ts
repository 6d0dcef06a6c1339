// Implements Channel: joins the rules (core/channel) to the cryptography. Sealed messages are
// processed in a worker thread, and the fast channel on the main thread. Each request is answered at
// most once, each response is accepted at most once, and every rejection is counted.

import { randomBytes } from 'node:crypto';
import { type Admission, type Hello, isIgnored } from '../../../core/channel/admission.ts';
import {
  ChannelRefusal,
  REFUSAL_NAMES,
  type RefusalName,
  refuse,
} from '../../../core/channel/refusal.ts';
import { type Expected, type SealedHeader, Sessions } from '../../../core/channel/sessions.ts';
import { type NodeDescriptor, sameDescriptor } from '../../../core/gossip/members/descriptor.ts';
import type { InquiryRole } from '../../../core/gossip/members/duplicates.ts';
import type { Sightings } from '../../../core/gossip/members/sightings.ts';
import { toBase64Url } from '../../../core/lib/bytes.ts';
import type { Json } from '../../../core/lib/json.ts';
import type { Introduction } from '../../../core/runtime/host/peer-calls.ts';
import type { Members } from '../../../core/runtime/host/ports.ts';
import { clusterKey } from '../identity/cluster-key.ts';
import type { MembershipSecret } from '../identity/cluster-secret.ts';
import { readDescriptor } from '../identity/descriptor.ts';
import { markedKey } from '../identity/marked-key.ts';
import { NODE_ID } from '../identity/node-id.ts';
import type { NodeKeys } from '../identity/node-keys.ts';
import {
  type AnsweredHandshake,
  type Channel,
  type ChannelLimits,
  type ChannelOptions,
  type ChannelStats,
  FAST_BYTES,
  type FastCall,
  type FastRequest,
  type Forged,
  type Handshake,
  type OpenedSync,
  type Sent,
} from './channel.ts';
import {
  bodyHash,
  type Content,
  hasAttachment,
  packText,
  packWithAttachment,
  parseContent,
  QUICK,
  requireMembers,
  unpack,
  unpackedBytes,
  unpackWithAttachment,
} from './content.ts';
import { encodeFastCall, readFastCall } from './fast-call.ts';
import {
  openFastAnswer,
  openFastRequest,
  type Pending,
  sealFastAnswer,
  sealFastRequest,
} from './fast-channel.ts';
import {
  answerHandshake,
  concludeHandshake,
  readHandshake,
  requestHandshake,
} from './handshake.ts';
import { openPresence, sealPresence } from './presence.ts';
import { SealingThread } from './sealing-thread.ts';
import { hasProof, type Opened } from './secret-proof.ts';

/**
 * Content up to this size is packed and unpacked inline, and larger content in the worker
 * thread. Even a busy node writes less than this between two syncs.
 */
export const INLINE_BYTES = 65_536;
const BOOT = /^[A-Za-z0-9_-]{22}$/;
const BOOT_BYTES = 16;
const MAX_SENT_HANDSHAKES = 256;

/** Starts the worker thread. Throws a RangeError if the cluster secret is invalid. */
export function openChannel(options: ChannelOptions): Channel {
  return new ThreadedChannel(options);
}

class ThreadedChannel implements Channel {
  readonly node: string;
  readonly boot: string;
  #descriptor: NodeDescriptor;
  readonly #limits: ChannelLimits;
  #secrets: readonly MembershipSecret[] = [];
  /** One for each of the secrets. */
  #identityKeys: readonly Uint8Array[] = [];
  /** Those of the enforced secrets, by fingerprint. */
  #proofKeys: ReadonlyMap<string, Uint8Array> = new Map();
  readonly #thread: SealingThread;
  readonly #sessions: Sessions;
  readonly #admission: Admission;
  readonly #sentRequests = new WeakSet<Sent>();
  readonly #requestBindings = new WeakMap<
    OpenedSync,
    { readonly hash: string; readonly header: SealedHeader }
  >();
  readonly #dueFast = new WeakMap<Sent | FastRequest, Pending>();
  /** Handshakes in progress, with their URL and what this node sent. */
  readonly #introductions = new WeakMap<Handshake, readonly [string, Hello]>();
  /** Hashes of our latest handshake requests, except those that came back to this channel. */
  readonly #sentHandshakes = new Set<string>();
  readonly #counts = { bytesOut: 0, bytesIn: 0 };
  readonly #refused: { [name in RefusalName]: number };

  constructor(options: ChannelOptions) {
    const { keys, secrets, boot, nowMs, limits, died, outdated } = options;
    const { monoMs = () => performance.now() } = options;
    this.#descriptor = keys.descriptor;
    this.node = keys.descriptor.node;
    this.boot = boot ?? toBase64Url(randomBytes(BOOT_BYTES));
    if (!BOOT.test(this.boot)) throw new RangeError('a boot id must be 16 bytes in base64url');
    this.#sessions = new Sessions(
      {
        process: this.boot,
        descriptor: () => this.#descriptor,
        now: () => ({ wallMs: nowMs(), monoMs: monoMs() }),
        newKey: () => toBase64Url(markedKey()),
        secrets: () => this.#secrets,
        outdated: (later) => outdated?.(later),
      },
      limits,
    );
    this.#admission = this.#sessions.admission;
    this.#limits = limits;
    this.rekey(secrets);
    this.#refused = Object.fromEntries(REFUSAL_NAMES.map((name) => [name, 0])) as {
      [name in RefusalName]: number;
    };
    this.#thread = new SealingThread({ keys, limits }, died);
  }

  get descriptor(): NodeDescriptor {
    return this.#descriptor;
  }

  get sightings(): Sightings {
    return this.#admission.sightings;
  }

  members(update: Omit<Members, 'kind'>): readonly Forged[] {
    const forged: Forged[] = [];
    const authentic: NodeDescriptor[] = [];
    for (const descriptor of update.members) {
      const { node, certificate } = descriptor;
      const known = this.#admission.members.get(node);
      const read = known?.certificate === certificate ? known : readDescriptor(descriptor);
      if ('error' in read) forged.push({ node, error: read.error });
      else authentic.push(read);
    }
    this.#sessions.setMembers({ ...update, members: authentic });
    // A failure of the thread surfaces in the next seal or open.
    this.#thread.run(['members', [...this.#admission.members.values()]]).catch(() => {});
    return forged;
  }

  sealSync(peer: string, ask: Json, push: Json | null): Promise<Sent> {
    return this.#counted(async () => {
      const body = await this.#seal(this.#sessions.sealedRequest(peer), { ask, push });
      const sent = { peer, body };
      this.#sentRequests.add(sent);
      return sent;
    });
  }

  openSync(header: string | undefined, body: Uint8Array): Promise<OpenedSync> {
    return this.#counted(async () => {
      const from = this.#senderOf(header, 'request');
      const opened = await this.#open({ kind: 'ask', from, inAnswerTo: '' }, body);
      const { ask, push } = requireMembers(opened.json, ['ask', 'push']);
      const request = { from, issueMs: opened.header.issueMs, ask: ask!, push: push! };
      this.#requestBindings.set(request, { hash: bodyHash(body), header: opened.header });
      return request;
    });
  }

  sealAnswer(request: OpenedSync, page: Json): Promise<Uint8Array> {
    return this.#counted(() => {
      const about = this.#requestBindings.get(request);
      if (about === undefined)
        throw new Error('a sync request must be opened by this channel, and get only one response');
      this.#requestBindings.delete(request);
      return this.#seal(this.#sessions.sealedResponse(about.header, about.hash), { page });
    });
  }

  openAnswer(
    sent: Sent,
    header: string | undefined,
    body: Uint8Array,
    url?: string,
  ): Promise<Json> {
    return this.#counted(async () => {
      const from = this.#senderOf(header, 'response');
      if (from !== sent.peer || !this.#sentRequests.has(sent)) refuse('unbound', `from ${from}`);
      const inAnswerTo = bodyHash(sent.body);
      const { json } = await this.#open({ kind: 'answer', from, inAnswerTo }, body, url);
      if (!this.#sentRequests.delete(sent)) refuse('unbound', 'it was already answered');
      return requireMembers(json, ['page'])['page']!;
    });
  }

  noteBoot(peer: string, boot: string | undefined): boolean {
    return boot !== undefined && BOOT.test(boot) && this.#sessions.noteBoot(peer, boot);
  }

  sealFast(peer: string, call: FastCall): Promise<Sent> {
    return this.#counted(async () => {
      const packed = await this.#pack(encodeFastCall(call));
      const { body, due } = sealFastRequest(this.#sessions.fastRequest(peer), packed);
      this.#sealed(body, FAST_BYTES);
      const sent = { peer, body };
      this.#dueFast.set(sent, due);
      return sent;
    });
  }

  openFast(header: string | undefined, body: Uint8Array): Promise<FastRequest> {
    return this.#counted(async () => {
      const from = this.#senderOf(header, 'request');
      requireSize(body, FAST_BYTES);
      const { content, due } = openFastRequest(this.#sessions, from, body);
      const request = { from, call: readFastCall(await this.#unpack(content)) };
      this.#counts.bytesIn += body.length;
      this.#dueFast.set(request, due);
      return request;
    });
  }

  sealFastAnswer(request: FastRequest, answer: Content): Promise<Uint8Array> {
    return this.#counted(async () => {
      const due = this.#takeDue(request);
      return this.#sealed(sealFastAnswer(due, await this.#pack(answer)), FAST_BYTES);
    });
  }

  openFastAnswer(sent: Sent, header: string | undefined, body: Uint8Array): Promise<Content> {
    return this.#counted(async () => {
      const from = this.#senderOf(header, 'response');
      if (from !== sent.peer) refuse('unbound', `from ${from}`);
      requireSize(body, FAST_BYTES);
      const due = this.#dueFast.get(sent) ?? refuse('unbound', 'it was already answered');
      const content = openFastAnswer(due, body);
      this.#dueFast.delete(sent);
      const answer = await this.#unpack(content);
      this.#counts.bytesIn += body.length;
      return answer;
    });
  }

  introduce(url: string, inquiry?: InquiryRole): Handshake {
    const own = this.#admission.hello(url, inquiry);
    const key = this.#identityKeys[0]!;
    const body = requestHandshake(key, own);
    const introduction = { body, presence: sealPresence(key, body, own.presence!) };
    this.#introductions.set(introduction, [url, own]);
    const sent = this.#sentHandshakes.add(bodyHash(introduction.body));
    if (sent.size > MAX_SENT_HANDSHAKES) sent.delete(sent.values().next().value!);
    return introduction;
  }

  answerHandshake(body: Uint8Array, presence?: string): AnsweredHandshake {
    return this.#countedNow(() => {
      const verified = readHandshake(this.#identityKeys, body);
      const theirs = { ...verified, presence: openPresence(verified.key, body, presence) };
      const { fingerprint } = this.#secrets[this.#identityKeys.indexOf(theirs.key)]!;
      const own = this.#admission.answer(theirs, fingerprint);
      const isOurs = this.#sentHandshakes.delete(bodyHash(body));
      // An identical copy may yield to this response, so our handshakes in flight prove nothing.
      if (!isOurs && sameDescriptor(theirs.descriptor, this.descriptor))
        this.#sentHandshakes.clear();
      const answer = answerHandshake(theirs.key, own, body);
      return {
        descriptor: theirs.descriptor,
        isIgnored: isIgnored(theirs, own),
        body: answer,
        presence: sealPresence(theirs.key, answer, own.presence!),
      };
    });
  }

  concludeHandshake(introduction: Handshake, body: Uint8Array, presence?: string): Introduction {
    return this.#countedNow(() => {
      const [url, own] =
        this.#introductions.get(introduction) ?? refuse('unbound', 'it was already answered');
      const key = this.#identityKeys[0]!;
      const verified = concludeHandshake(key, introduction.body, body);
      const hello = { ...verified, presence: openPresence(key, body, presence) };
      this.#introductions.delete(introduction);
      const sightings = hello.presence?.sightings;
      if (this.#admission.conclude(url, own, hello))
        return { ...hello.descriptor, ...(sightings && { sightings }) };
      return refuse('identity', `node ${hello.descriptor.node} has sent a newer descriptor`);
    });
  }

  wasAnsweredElsewhere({ body }: Handshake): boolean {
    return this.#sentHandshakes.has(bodyHash(body));
  }

  async renew(keys: NodeKeys): Promise<void> {
    const { descriptor } = keys;
    if (descriptor.node !== this.node) throw new Error('renewed keys must belong to this node');
    // Publish the new key only once the thread can open messages sealed to it.
    await this.#thread.run(['keys', keys]);
    this.#descriptor = descriptor;
  }

  rekey(secrets: readonly MembershipSecret[]): void {
    const enforced = secrets.filter(({ isEnforced }) => isEnforced);
    this.#secrets = secrets;
    this.#identityKeys = secrets.map(({ key }) => clusterKey(key, 'identity'));
    this.#proofKeys = new Map(
      enforced.map((one) => [one.fingerprint, clusterKey(one.key, 'proof')]),
    );
  }

  hasOutdatedSecret(peer: string): boolean {
    return this.#admission.secrets.isOutdated(peer);
  }

  stats(): ChannelStats {
    return { ...this.#counts, refused: { ...this.#refused } };
  }

  close(): Promise<void> {
    return this.#thread.close();
  }

  async #seal(header: SealedHeader, content: Json): Promise<Uint8Array> {
    const proofKeys = [...this.#proofKeys.values()];
    const body = await this.#thread.run(['seal', header, JSON.stringify(content), proofKeys]);
    return this.#sealed(body as Uint8Array, this.#limits.sealedBytes);
  }

  async #open(
    expected: Expected,
    body: Uint8Array,
    url?: string,
  ): Promise<{ readonly header: SealedHeader; readonly json: Json }> {
    const { header, packed } = (await this.#thread.run(['open', expected.from, body])) as Opened;
    const proves = (secret: string) => hasProof(this.#proofKeys.get(secret)!, { header, packed });
    this.#sessions.acceptSealed(expected, { header, proves }, url);
    const json = await this.#unpackJson(packed);
    this.#counts.bytesIn += body.length;
    return { header, json };
  }

  #senderOf(header: string | undefined, kind: 'request' | 'response'): string {
    if (header === undefined || !NODE_ID.test(header)) return refuse('header', header);
    this.#admission.requireSender(header, kind);
    return header;
  }

  async #pack({ json, bytes }: Content): Promise<Uint8Array> {
    const text = JSON.stringify(json);
    if (bytes !== undefined) return packWithAttachment(text, bytes);
    if (text.length <= INLINE_BYTES) return packText(text, QUICK);
    return (await this.#thread.run(['pack', text])) as Uint8Array;
  }

  async #unpack(packed: Uint8Array): Promise<Content> {
    if (hasAttachment(packed)) return unpackWithAttachment(packed);
    return { json: await this.#unpackJson(packed) };
  }

  async #unpackJson(packed: Uint8Array): Promise<Json> {
    if (unpackedBytes(packed) <= INLINE_BYTES) return unpack(packed, this.#limits.inflatedBytes);
    return parseContent((await this.#thread.run(['unpack', packed])) as string);
  }

  #takeDue(request: FastRequest): Pending {
    const due = this.#dueFast.get(request);
    if (due === undefined)
      throw new Error('a call must be opened by this channel, and get only one response');
    this.#dueFast.delete(request);
    return due;
  }

  #sealed(body: Uint8Array, maxBytes: number): Uint8Array {
    requireSize(body, maxBytes);
    this.#counts.bytesOut += body.length;
    return body;
  }

  async #counted<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (error instanceof ChannelRefusal) this.#refused[error.refusal] += 1;
      throw error;
    }
  }

  #countedNow<T>(work: () => T): T {
    try {
      return work();
    } catch (error) {
      if (error instanceof ChannelRefusal) this.#refused[error.refusal] += 1;
      throw error;
    }
  }
}

function requireSize({ length }: Uint8Array, maxBytes: number): void {
  if (length > maxBytes) refuse('size', `${length} bytes`);
}
