// Seals and opens gossip messages. Only the CMS structure is in the clear. Inside are a header
// (sender, recipient, time, sequence number, hash of the request) and then the content.
// Checks run in the order of REFUSALS. Content is not decompressed or decoded until the sender,
// recipient, replay and freshness checks pass. The session key in the header is never compressed
// together with content that others can influence.
// A replay either reaches the same boot of this node, which has seen it, or a later boot, which it
// does not name. So no state need survive a restart, and no clock is involved.

import type { KeyObject } from 'node:crypto';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { equalBytes, fromBase64Url } from '../../../core/lib/bytes.ts';
import type { Json } from '../../../core/lib/json.ts';
import { keyIdentifier, ML_KEM_768 } from '../identity/kem.ts';
import { isSelfSigned, publicKeyOf, readNodeCertificate } from '../identity/node-certificate.ts';
import { type NodeKeys, signingKeyOf } from '../identity/node-keys.ts';
import {
  AUTH_ENVELOPED_DATA,
  envelop,
  type KemPrivateKey,
  type KemRecipient,
  openEnvelope,
} from './auth-enveloped-data.ts';
import { decode, encode } from './cbor.ts';
import type { ChannelLimits } from './channel.ts';
import { type JsonText, packText, unpackText } from './content.ts';
import { refuse } from './refusal.ts';
import { ReplayGuard, requireFresh } from './replay-guard.ts';
import {
  readSigned,
  type SignedParts,
  type Signer,
  signContent,
  verifySigned,
} from './signed-data.ts';

export type MessageKind = 'ask' | 'answer';

/** The header fields that the caller supplies. `seal` fills in the rest. */
export interface Outgoing {
  readonly kind: MessageKind;
  readonly to: string;
  /** The recipient's last known boot id, or empty if unknown. */
  readonly toBoot: string;
  /** In a response, the SHA-256 of the request body, base64url. Empty in a request. */
  readonly inAnswerTo: string;
  /** The key with which the recipient may call us over the fast channel, base64url. */
  readonly fastKey: string;
}

/** A verified message. */
export interface Incoming {
  readonly from: string;
  readonly boot: string;
  readonly issueMs: number;
  readonly fastKey: string;
  /** Not parsed yet. */
  readonly content: JsonText;
}

/** The header values that a message must have to be accepted. */
export interface Expected {
  readonly kind: MessageKind;
  readonly from: string;
  readonly inAnswerTo: string;
}

interface Head extends Outgoing {
  readonly version: 1;
  readonly from: string;
  readonly boot: string;
  /** Sequence number per recipient, starting at 1. */
  readonly number: number;
  readonly issueMs: number;
}

interface Peer {
  readonly descriptor: NodeDescriptor;
  readonly certificate: Uint8Array;
  readonly spki: Uint8Array;
  readonly key: KeyObject;
  readonly keyId: Uint8Array;
  readonly kem: KemRecipient;
}

const HEAD_BOUNDS = { bytes: 1_024, depth: 2, values: 32 };

export class SealedMessages {
  readonly #node: string;
  readonly #boot: string;
  readonly #limits: ChannelLimits;
  #signer: Signer;
  #kemKeys: readonly KemPrivateKey[];
  readonly #peers = new Map<string, Peer>();
  readonly #sent = new Map<string, number>();
  readonly #replays = new ReplayGuard();

  constructor(keys: NodeKeys, boot: string, limits: ChannelLimits) {
    this.#node = keys.descriptor.node;
    this.#boot = boot;
    this.#limits = limits;
    this.#signer = signerOf(keys);
    this.#kemKeys = kemKeysOf(keys);
  }

  /** Rotates this node's keys. Sequence numbers and replay state are kept. */
  renew(keys: NodeKeys): void {
    this.#signer = signerOf(keys);
    this.#kemKeys = kemKeysOf(keys);
  }

  /** Replaces the set of peers and their keys. */
  members(members: readonly NodeDescriptor[], removed: readonly string[]): void {
    const before = new Map(this.#peers);
    this.#peers.clear();
    for (const descriptor of members) {
      const known = before.get(descriptor.node);
      const isSame = known?.descriptor.certificate === descriptor.certificate;
      const peer = known !== undefined && isSame ? known : peerOf(descriptor);
      this.#peers.set(descriptor.node, peer);
    }
    this.#replays.forget(removed);
    for (const node of removed) {
      this.#peers.delete(node);
      this.#sent.delete(node);
    }
  }

  /** Returns the body. Fails with `no-kem-key`, or `size` if the recipient would reject it. */
  seal(outgoing: Outgoing, content: JsonText, nowMs: number): Uint8Array {
    const peer = this.#peers.get(outgoing.to) ?? refuse('no-kem-key', outgoing.to);
    const number = (this.#sent.get(outgoing.to) ?? 0) + 1;
    const from = this.#node;
    const boot = this.#boot;
    const head: Head = { ...outgoing, version: 1, from, boot, number, issueMs: nowMs };
    const headBytes = encode(head as unknown as Json);
    const packed = packText(content);
    const inside = new Uint8Array(2 + headBytes.length + packed.length);
    new DataView(inside.buffer).setUint16(0, headBytes.length);
    inside.set(headBytes, 2);
    inside.set(packed, 2 + headBytes.length);
    const body = signContent(
      this.#signer,
      AUTH_ENVELOPED_DATA,
      envelop(ML_KEM_768, peer.kem, inside),
    );
    if (body.length > this.#limits.sealedBytes) refuse('size', `${body.length} bytes to send`);
    this.#sent.set(outgoing.to, number);
    return body;
  }

  /**
   * Verifies and decrypts a body. The caller has checked that the sender is a member, but it must
   * still be one here, because we need its keys.
   */
  open(expected: Expected, body: Uint8Array, nowMs: number): Incoming {
    const peer = this.#peers.get(expected.from) ?? refuse('sender', expected.from);
    if (body.length > this.#limits.sealedBytes) refuse('size', `${body.length} bytes`);
    const inside = this.#decrypt(verified(peer, body));
    const [head, packed] = splitHead(inside);
    const { from, boot, number, issueMs, fastKey } = head;
    if (from !== expected.from)
      refuse('signature', `it claims to be from ${from} but was signed by another node`);
    if (head.to !== this.#node) refuse('recipient', head.to);
    if (head.toBoot !== this.#boot) refuse('boot');
    this.#replays.accept(from, boot, number);
    requireFresh(issueMs, nowMs, this.#limits);
    if (head.kind !== expected.kind) refuse('unbound', `it is an ${head.kind}`);
    if (head.inAnswerTo !== expected.inAnswerTo) refuse('unbound');
    const content = unpackText(packed, this.#limits.inflatedBytes);
    return { from, boot, issueMs, fastKey, content };
  }

  #decrypt(enveloped: Uint8Array): Uint8Array {
    try {
      return openEnvelope(ML_KEM_768, this.#kemKeys, enveloped);
    } catch (error) {
      return refuse('decryption', (error as Error).message);
    }
  }
}

function signerOf(keys: NodeKeys): Signer {
  const certificate = fromBase64Url(keys.descriptor.certificate)!;
  const { keyId } = readNodeCertificate(certificate);
  return { key: signingKeyOf(keys), certificate, keyId };
}

function kemKeysOf({ kemSeeds }: NodeKeys): readonly KemPrivateKey[] {
  return kemSeeds.map((seed) => {
    const { publicKey, secretKey } = ML_KEM_768.kem.keygen(seed);
    return { keyId: keyIdentifier(publicKey), secretKey };
  });
}

function peerOf(descriptor: NodeDescriptor): Peer {
  const certificate = fromBase64Url(descriptor.certificate)!;
  const { spki, keyId } = readNodeCertificate(certificate);
  const publicKey = fromBase64Url(descriptor.kem)!;
  const kem = { keyId: keyIdentifier(publicKey), publicKey };
  return { descriptor, certificate, spki, key: publicKeyOf(spki), keyId, kem };
}

/** Verifies the peer's signature and returns the signed content. */
function verified(peer: Peer, body: Uint8Array): Uint8Array {
  let parts: SignedParts;
  let isTheirs: boolean;
  try {
    parts = readSigned(AUTH_ENVELOPED_DATA, body);
    isTheirs =
      isCertificateOf(peer, parts.certificate) &&
      equalBytes(parts.keyId, peer.keyId) &&
      verifySigned(AUTH_ENVELOPED_DATA, parts, peer.key);
  } catch (error) {
    return refuse('signature', (error as Error).message);
  }
  return isTheirs ? parts.content : refuse('signature');
}

/** Accepts the pinned certificate, or another self-signed one for the same key. */
function isCertificateOf(peer: Peer, certificate: Uint8Array): boolean {
  if (equalBytes(certificate, peer.certificate)) return true;
  return equalBytes(readNodeCertificate(certificate).spki, peer.spki) && isSelfSigned(certificate);
}

function splitHead(inside: Uint8Array): [head: Head, packed: Uint8Array] {
  if (inside.length < 2) refuse('decoding', 'the header is missing');
  const end = 2 + new DataView(inside.buffer, inside.byteOffset).getUint16(0);
  if (end > inside.length) refuse('decoding', 'the header is truncated');
  const head = decode(inside.subarray(2, end), HEAD_BOUNDS);
  return isHead(head)
    ? [head, inside.subarray(end)]
    : refuse('decoding', 'the header is malformed');
}

function isHead(json: unknown): json is Head {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return false;
  const head = json as { readonly [name: string]: unknown };
  const { version, kind, number, issueMs } = head;
  const texts = ['boot', 'fastKey', 'from', 'inAnswerTo', 'to', 'toBoot'];
  return (
    version === 1 &&
    (kind === 'ask' || kind === 'answer') &&
    Number.isSafeInteger(number) &&
    Number.isSafeInteger(issueMs) &&
    texts.every((name) => typeof head[name] === 'string') &&
    /^[A-Za-z0-9_-]{22}$/.test(head['boot'] as string) &&
    fromBase64Url(head['fastKey'] as string)?.length === 32
  );
}
