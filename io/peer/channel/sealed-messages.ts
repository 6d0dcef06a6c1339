// Seals and opens gossip messages. Only the CMS structure is in the clear. Inside are a header
// (sender, recipient, time, sequence number, hash of the request) and then the content.
// The session key in the header is never compressed together with content that others can influence.
// Never here: whether an authentic message is accepted (core/channel/sessions.ts).

import type { KeyObject } from 'node:crypto';
import { refuse } from '../../../core/channel/refusal.ts';
import type { SealedHeader } from '../../../core/channel/sessions.ts';
import { list, optional, string } from '../../../core/crdt/shape.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import { equalBytes, fromBase64Url } from '../../../core/lib/bytes.ts';
import { keyIdOf } from '../../pki/x509/issuer.ts';
import { ML_KEM_768 } from '../identity/kem.ts';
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
import { type JsonText, packText } from './content.ts';
import { type Opened, proofsOf } from './secret-proof.ts';
import {
  readSigned,
  type SignedParts,
  type Signer,
  signContent,
  verifySigned,
} from './signed-data.ts';

interface Peer {
  readonly descriptor: NodeDescriptor;
  readonly certificate: Uint8Array;
  readonly spki: Uint8Array;
  readonly key: KeyObject;
  readonly keyId: Uint8Array;
  readonly kem: KemRecipient;
}

/** With room for a proof of every rotation of the cluster secret. */
const HEAD_BOUNDS = { bytes: 32_768, depth: 2, values: 1_024 };
const areProofs = optional(list(string));

export class SealedMessages {
  readonly #limits: ChannelLimits;
  #signer: Signer;
  #kemKeys: readonly KemPrivateKey[];
  readonly #peers = new Map<string, Peer>();

  constructor(keys: NodeKeys, limits: ChannelLimits) {
    this.#limits = limits;
    this.#signer = signerOf(keys);
    this.#kemKeys = kemKeysOf(keys);
  }

  renew(keys: NodeKeys): void {
    this.#signer = signerOf(keys);
    this.#kemKeys = kemKeysOf(keys);
  }

  /** Replaces the set of peers and their keys. */
  members(members: readonly NodeDescriptor[]): void {
    const before = new Map(this.#peers);
    this.#peers.clear();
    for (const descriptor of members) {
      const known = before.get(descriptor.node);
      const isSame = known?.descriptor.certificate === descriptor.certificate;
      const peer = known !== undefined && isSame ? known : peerOf(descriptor);
      this.#peers.set(descriptor.node, peer);
    }
  }

  /** Returns the body. Fails with `no-kem-key`, or `size` if the recipient would reject it. */
  seal(header: SealedHeader, content: JsonText, proofKeys: readonly Uint8Array[] = []): Uint8Array {
    const peer = this.#peers.get(header.to) ?? refuse('no-kem-key', header.to);
    const packed = packText(content);
    // The first two releases reject a header with an unknown member.
    const proofs = proofKeys.length > 0 && { proofs: proofsOf(proofKeys, { header, packed }) };
    const headBytes = encode({ ...header, version: 1, ...proofs });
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
    return body;
  }

  /**
   * Verifies and decrypts a body. The caller has checked that the sender is a member, but it must
   * still be one here, because we need its keys.
   */
  open(from: string, body: Uint8Array): Opened {
    const peer = this.#peers.get(from) ?? refuse('sender', from);
    if (body.length > this.#limits.sealedBytes) refuse('size', `${body.length} bytes`);
    return splitHead(this.#decrypt(verified(peer, body)));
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
    return { keyId: keyIdOf(publicKey), secretKey };
  });
}

function peerOf(descriptor: NodeDescriptor): Peer {
  const certificate = fromBase64Url(descriptor.certificate)!;
  const { spki, keyId } = readNodeCertificate(certificate);
  const publicKey = fromBase64Url(descriptor.kem)!;
  const kem = { keyId: keyIdOf(publicKey), publicKey };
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

function splitHead(inside: Uint8Array): Opened {
  if (inside.length < 2) refuse('decoding', 'the header is missing');
  const end = 2 + new DataView(inside.buffer, inside.byteOffset).getUint16(0);
  if (end > inside.length) refuse('decoding', 'the header is truncated');
  const header: unknown = decode(inside.subarray(2, end), HEAD_BOUNDS);
  return isHead(header)
    ? { header, packed: inside.subarray(end) }
    : refuse('decoding', 'the header is malformed');
}

function isHead(json: unknown): json is Opened['header'] {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return false;
  const head = json as { readonly [name: string]: unknown };
  const { version, kind, number, issueMs } = head;
  const texts = ['boot', 'fastKey', 'from', 'inAnswerTo', 'to', 'toBoot'];
  return (
    version === 1 &&
    (kind === 'ask' || kind === 'answer') &&
    Number.isSafeInteger(number) &&
    Number.isSafeInteger(issueMs) &&
    areProofs(head['proofs']) &&
    texts.every((name) => typeof head[name] === 'string') &&
    /^[A-Za-z0-9_-]{22}$/.test(head['boot'] as string) &&
    fromBase64Url(head['fastKey'] as string)?.length === 32
  );
}
