// The fast channel for short, latency-sensitive calls: AES-256-GCM under a session key that the
// callee gave the caller in a sealed message.
// Request: version, key id (4), caller's boot id (16), callee's boot id (16), sequence number (8),
// issue time (8, Unix ms), ciphertext, tag (16). Response: ciphertext, tag.
// Keys are derived per pair of boot ids and per direction. The nonce is the request's sequence
// number, also for its single response. Nonces never repeat under a key, because numbers only
// increase within a boot. A key lives no longer than the in-memory replay window, and expires
// within minutes (session-keys.ts).

import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { fromBase64Url } from '../../../core/lib/bytes.ts';
import type { Now } from '../../../core/lib/time.ts';
import type { FreshnessLimits } from '../../../core/runtime/host/freshness.ts';
import { wordAt } from './content.ts';
import { refuse } from './refusal.ts';
import { ReplayGuard, requireFresh } from './replay-guard.ts';
import { type SessionKey, SessionKeys } from './session-keys.ts';

const VERSION = 1;
const ID_BYTES = 4;
const BOOT_BYTES = 16;
const NUMBER_AT = 1 + ID_BYTES + 2 * BOOT_BYTES;
const ISSUED_AT = NUMBER_AT + 8;
const HEAD_BYTES = ISSUED_AT + 8;
const TAG_BYTES = 16;
const KEY_BYTES = 32;

/** The session parameters that a peer sent in a sealed message. */
export interface SessionParameters {
  readonly boot: string;
  /** 32 bytes, base64url. */
  readonly fastKey: string;
}

/** An incoming or outgoing request that awaits its single response. */
export interface Pending {
  readonly peer: string;
  readonly key: KeyObject;
  readonly number: number;
  /** The request's tag, which binds the response to it. */
  readonly tag: Uint8Array;
}

interface Keys {
  /** The prefix of every request under these keys: version, key id and boot ids. */
  readonly prefix: Buffer;
  readonly request: KeyObject;
  readonly answer: KeyObject;
}

interface Peer {
  readonly session: SessionParameters;
  /** For our requests to the peer. Undefined once it appears to have restarted. */
  outgoing: Keys | undefined;
  /** For the peer's requests, derived on first use from each key that we have issued. */
  readonly incoming: WeakMap<SessionKey, Keys>;
}

export class FastChannel {
  readonly #node: string;
  readonly #boot: string;
  readonly #limits: FreshnessLimits;
  readonly #issued = new SessionKeys();
  readonly #peers = new Map<string, Peer>();
  /** Last sequence number per peer. Never reset, since boot ids can arrive out of order. */
  readonly #sent = new Map<string, number>();
  readonly #replays = new ReplayGuard();

  /** `boot`: 16 bytes, base64url. */
  constructor(node: string, boot: string, limits: FreshnessLimits) {
    this.#node = node;
    this.#boot = boot;
    this.#limits = limits;
  }

  /** The session key that `peer` uses to call this node, base64url. */
  keyFor(peer: string, now: Now): string {
    return this.#issued.issue(peer, now);
  }

  /** Records the session parameters from a sealed message. */
  acceptSession(peer: string, session: SessionParameters): void {
    const known = this.#peers.get(peer);
    const isSame =
      known?.session.boot === session.boot && known.session.fastKey === session.fastKey;
    if (isSame && known.outgoing !== undefined) return;
    const outgoing = keysOf(session.fastKey, this.#self, { node: peer, boot: session.boot });
    const isOfBoot = known?.session.boot === session.boot;
    const incoming = isOfBoot ? known.incoming : new WeakMap<SessionKey, Keys>();
    this.#peers.set(peer, { session, outgoing, incoming });
  }

  /** The boot id in the peer's latest sealed message. */
  bootOf(peer: string): string | undefined {
    return this.#peers.get(peer)?.session.boot;
  }

  /** Drops our key for a peer that appears to have restarted and so has lost it. */
  suspectRestart(peer: string): void {
    const known = this.#peers.get(peer);
    if (known !== undefined) known.outgoing = undefined;
  }

  /** Updates the member list. A peer whose KEM key changed gets a new session key. */
  members(members: Iterable<NodeDescriptor>, removed: readonly string[], now: Now): void {
    this.#issued.members(new Map([...members].map(({ node, kem }) => [node, kem])), now);
    this.#replays.forget(removed);
    for (const peer of removed) {
      this.#peers.delete(peer);
      this.#sent.delete(peer);
    }
  }

  hasKeyOf(peer: string): boolean {
    return this.#peers.get(peer)?.outgoing !== undefined;
  }

  /** Fails with `no-fast-key`. */
  seal(
    peer: string,
    content: Uint8Array,
    nowMs: number,
  ): { readonly body: Uint8Array; readonly due: Pending } {
    const known = this.#peers.get(peer);
    if (known?.outgoing === undefined) return refuse('no-fast-key', peer);
    const number = (this.#sent.get(peer) ?? 0) + 1;
    this.#sent.set(peer, number);
    const head = headOf(known.outgoing, number, nowMs);
    const [ciphertext, tag] = encrypt(known.outgoing.request, number, head, content);
    const due = { peer, key: known.outgoing.answer, number, tag };
    return { body: Buffer.concat([head, ciphertext, tag]), due };
  }

  /** Fails with `no-fast-key`, `decryption`, `replay` or `freshness`. */
  open(
    peer: string,
    body: Uint8Array,
    now: Now,
  ): { readonly content: Uint8Array; readonly due: Pending } {
    const known = this.#peers.get(peer);
    if (known === undefined)
      return refuse('no-fast-key', 'no message has been received from the sender yet');
    const head = body.subarray(0, HEAD_BYTES);
    const read = readHead(body);
    if (read === undefined)
      return refuse('decryption', 'it is too short or has an unsupported version');
    const { number, issueMs } = read;
    const key = this.#issued.valid(peer, now).find((each) => {
      return this.#incomingKeys(peer, known, each).prefix.compare(body, 0, NUMBER_AT) === 0;
    });
    if (key === undefined) {
      return refuse('no-fast-key', 'the key has expired, or the node has restarted');
    }
    const keys = this.#incomingKeys(peer, known, key);
    const content = decrypt(keys.request, number, head, body.subarray(HEAD_BYTES));
    this.#issued.used(peer, key);
    this.#replays.accept(peer, known.session.boot, number);
    requireFresh(issueMs, now.wallMs, this.#limits);
    const tag = body.slice(-TAG_BYTES);
    return { content, due: { peer, key: keys.answer, number, tag } };
  }

  get #self(): Party {
    return { node: this.#node, boot: this.#boot };
  }

  #incomingKeys(peer: string, { session, incoming }: Peer, key: SessionKey): Keys {
    let keys = incoming.get(key);
    if (keys === undefined) {
      keys = keysOf(key.secret, { node: peer, boot: session.boot }, this.#self);
      incoming.set(key, keys);
    }
    return keys;
  }
}

/** Call at most once per request, or the nonce would be reused. */
export function sealFastAnswer(due: Pending, content: Uint8Array): Uint8Array {
  return Buffer.concat(encrypt(due.key, due.number, due.tag, content));
}

/** Fails with `decryption` on any error. */
export function openFastAnswer(due: Pending, body: Uint8Array): Uint8Array {
  return decrypt(due.key, due.number, due.tag, body);
}

interface Party {
  readonly node: string;
  readonly boot: string;
}

function keysOf(peerKey: string, caller: Party, called: Party): Keys {
  const secret = fromBase64Url(peerKey)!;
  const parties = `${caller.node} ${caller.boot} ${called.node} ${called.boot}`;
  const derive = (label: string, bytes: number): Buffer => {
    return Buffer.from(hkdfSync('sha256', secret, '', `akamu fast ${label} v1 ${parties}`, bytes));
  };
  const boots = [caller, called].map(({ boot }) => Buffer.from(boot, 'base64url'));
  return {
    prefix: Buffer.concat([Uint8Array.of(VERSION), derive('id', ID_BYTES), ...boots], NUMBER_AT),
    request: createSecretKey(derive('request', KEY_BYTES)),
    answer: createSecretKey(derive('answer', KEY_BYTES)),
  };
}

/** Uses Node's buffer pool, like the rest of this file: allocating costs more than encrypting. */
function headOf({ prefix }: Keys, number: number, issueMs: number): Uint8Array {
  const head = Buffer.allocUnsafe(HEAD_BYTES);
  head.set(prefix);
  writeLong(head, NUMBER_AT, number);
  writeLong(head, ISSUED_AT, issueMs);
  return head;
}

function readHead(
  body: Uint8Array,
): { readonly number: number; readonly issueMs: number } | undefined {
  if (body.length < HEAD_BYTES + TAG_BYTES || body[0] !== VERSION) return undefined;
  const number = longAt(body, NUMBER_AT);
  const issueMs = longAt(body, ISSUED_AT);
  const areSafe = Number.isSafeInteger(number) && Number.isSafeInteger(issueMs);
  return areSafe ? { number, issueMs } : undefined;
}

function longAt(bytes: Uint8Array, at: number): number {
  return wordAt(bytes, at) * 2 ** 32 + wordAt(bytes, at + 4);
}

function writeLong(bytes: Buffer, at: number, value: number): void {
  bytes.writeUInt32BE(Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(value >>> 0, at + 4);
}

function nonceOf(number: number): Uint8Array {
  const nonce = Buffer.allocUnsafe(12);
  nonce.writeUInt32BE(0, 0);
  writeLong(nonce, 4, number);
  return nonce;
}

function encrypt(
  key: KeyObject,
  number: number,
  aad: Uint8Array,
  content: Uint8Array,
): readonly [ciphertext: Uint8Array, tag: Uint8Array] {
  const cipher = createCipheriv('aes-256-gcm', key, nonceOf(number)).setAAD(aad);
  const ciphertext = cipher.update(content);
  cipher.final();
  return [ciphertext, cipher.getAuthTag()];
}

function decrypt(key: KeyObject, number: number, aad: Uint8Array, sealed: Uint8Array): Uint8Array {
  if (sealed.length < TAG_BYTES) return refuse('decryption', 'it is too short');
  const decipher = createDecipheriv('aes-256-gcm', key, nonceOf(number), {
    authTagLength: TAG_BYTES,
  });
  decipher.setAAD(aad).setAuthTag(sealed.subarray(-TAG_BYTES));
  const content = decipher.update(sealed.subarray(0, -TAG_BYTES));
  try {
    decipher.final();
  } catch {
    return refuse('decryption', 'it is not authentic');
  }
  return content;
}
