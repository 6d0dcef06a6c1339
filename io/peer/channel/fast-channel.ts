// The fast channel for short, latency-sensitive calls: AES-256-GCM under a session key that the
// callee gave the caller in a sealed message.
// Keys are derived per version, pair of boot ids and direction. Version 2 sends a synthetic nonce with
// each message. In version 1, for earlier releases, the nonce is the request's sequence number.
// docs/internals/reference/peer-channel.md has the format.

import {
  createCipheriv,
  createDecipheriv,
  createSecretKey,
  hkdfSync,
  type KeyObject,
} from 'node:crypto';
import { refuse } from '../../../core/channel/refusal.ts';
import type { FastHeader, FastSession, Sessions, Stamp } from '../../../core/channel/sessions.ts';
import { fromBase64Url, wordAt } from '../../../core/lib/bytes.ts';
import { NONCE_BYTES, syntheticNonce } from '../../pki/crypto/nonce.ts';
import { isMarked } from '../identity/marked-key.ts';

const ID_BYTES = 4;
const BOOT_BYTES = 16;
const NUMBER_AT = 1 + ID_BYTES + 2 * BOOT_BYTES;
const ISSUED_AT = NUMBER_AT + 8;
const HEAD_BYTES = ISSUED_AT + 8;
const TAG_BYTES = 16;
const KEY_BYTES = 32;

type Version = 1 | 2;

/** The keys of one direction. Version 1 has none for nonces. */
interface Cipher {
  readonly key: KeyObject;
  readonly nonceKey: KeyObject | undefined;
}

/** An incoming or outgoing request that awaits its single response. */
export interface Pending {
  readonly cipher: Cipher;
  readonly number: number;
  /** The request's tag, which binds the response to it. */
  readonly tag: Uint8Array;
}

interface Keys {
  /** The prefix of every request under these keys: version, key id and boot ids. */
  readonly prefix: Buffer;
  readonly request: Cipher;
  readonly answer: Cipher;
}

const DERIVED = { 1: new WeakMap<FastSession, Keys>(), 2: new WeakMap<FastSession, Keys>() };

export function sealFastRequest(
  { session, number, issueMs }: FastHeader,
  content: Uint8Array,
): { readonly body: Uint8Array; readonly due: Pending } {
  // A callee that supports version 2 marks its session keys.
  const keys = keysOf(session, isMarked(Buffer.from(session.key, 'base64url')) ? 2 : 1);
  const head = headOf(keys, number, issueMs);
  const parts = encrypt(keys.request, number, head, content);
  const due = { cipher: keys.answer, number, tag: parts[2] };
  return { body: Buffer.concat([head, ...parts]), due };
}

/** Fails with `no-fast-key`, `decryption`, `replay` or `freshness`. */
export function openFastRequest(
  sessions: Pick<Sessions, 'findSession' | 'acceptFast'>,
  from: string,
  body: Uint8Array,
): { readonly content: Uint8Array; readonly due: Pending } {
  const stamp =
    readHead(body) ?? refuse('decryption', 'it is too short or has an unsupported version');
  const { version, number } = stamp;
  const session = sessions.findSession(from, (each) => {
    return keysOf(each, version).prefix.compare(body, 0, NUMBER_AT) === 0;
  });
  const keys = keysOf(session, version);
  const head = body.subarray(0, HEAD_BYTES);
  const content = decrypt(keys.request, number, head, body.subarray(HEAD_BYTES));
  sessions.acceptFast(session, stamp);
  return { content, due: { cipher: keys.answer, number, tag: body.slice(-TAG_BYTES) } };
}

/** Call at most once per request, or version 1 would reuse its nonce. */
export function sealFastAnswer(due: Pending, content: Uint8Array): Uint8Array {
  return Buffer.concat(encrypt(due.cipher, due.number, due.tag, content));
}

/** Fails with `decryption` on any error. */
export function openFastAnswer(due: Pending, body: Uint8Array): Uint8Array {
  return decrypt(due.cipher, due.number, due.tag, body);
}

function keysOf(session: FastSession, version: Version): Keys {
  const derived = DERIVED[version];
  if (!derived.has(session)) derived.set(session, deriveKeys(session, version));
  return derived.get(session)!;
}

function deriveKeys({ key, from, boot, to, toBoot }: FastSession, version: Version): Keys {
  const secret = fromBase64Url(key)!;
  const parties = `${from} ${boot} ${to} ${toBoot}`;
  const derive = (label: string, bytes: number): Buffer => {
    const info = `akamu fast ${label} v${version} ${parties}`;
    return Buffer.from(hkdfSync('sha256', secret, '', info, bytes));
  };
  const cipherOf = (direction: string): Cipher => ({
    key: createSecretKey(derive(direction, KEY_BYTES)),
    nonceKey: version === 1 ? undefined : createSecretKey(derive(`${direction} nonce`, KEY_BYTES)),
  });
  const boots = [boot, toBoot].map((each) => Buffer.from(each, 'base64url'));
  return {
    prefix: Buffer.concat([Uint8Array.of(version), derive('id', ID_BYTES), ...boots], NUMBER_AT),
    request: cipherOf('request'),
    answer: cipherOf('answer'),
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

function readHead(body: Uint8Array): (Stamp & { readonly version: Version }) | undefined {
  const version = body[0];
  if (body.length < HEAD_BYTES + TAG_BYTES || (version !== 1 && version !== 2)) return undefined;
  const number = longAt(body, NUMBER_AT);
  const issueMs = longAt(body, ISSUED_AT);
  const areSafe = Number.isSafeInteger(number) && Number.isSafeInteger(issueMs);
  return areSafe ? { version, number, issueMs } : undefined;
}

function longAt(bytes: Uint8Array, at: number): number {
  return wordAt(bytes, at) * 2 ** 32 + wordAt(bytes, at + 4);
}

function writeLong(bytes: Buffer, at: number, value: number): void {
  bytes.writeUInt32BE(Math.floor(value / 2 ** 32), at);
  bytes.writeUInt32BE(value >>> 0, at + 4);
}

function nonceOf(number: number): Uint8Array {
  const nonce = Buffer.allocUnsafe(NONCE_BYTES);
  nonce.writeUInt32BE(0, 0);
  writeLong(nonce, 4, number);
  return nonce;
}

function encrypt(
  { key, nonceKey }: Cipher,
  number: number,
  aad: Uint8Array,
  content: Uint8Array,
): readonly [sentNonce: Uint8Array, ciphertext: Uint8Array, tag: Uint8Array] {
  const nonce = nonceKey ? syntheticNonce(nonceKey, aad, content) : nonceOf(number);
  const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(aad);
  const ciphertext = cipher.update(content);
  cipher.final();
  return [nonceKey ? nonce : new Uint8Array(), ciphertext, cipher.getAuthTag()];
}

function decrypt(
  { key, nonceKey }: Cipher,
  number: number,
  aad: Uint8Array,
  sealed: Uint8Array,
): Uint8Array {
  const start = nonceKey ? NONCE_BYTES : 0;
  if (sealed.length < start + TAG_BYTES) return refuse('decryption', 'it is too short');
  const nonce = nonceKey ? sealed.subarray(0, start) : nonceOf(number);
  const decipher = createDecipheriv('aes-256-gcm', key, nonce, { authTagLength: TAG_BYTES });
  decipher.setAAD(aad).setAuthTag(sealed.subarray(-TAG_BYTES));
  const content = decipher.update(sealed.subarray(start, -TAG_BYTES));
  try {
    decipher.final();
  } catch {
    return refuse('decryption', 'it is not authentic');
  }
  return content;
}
