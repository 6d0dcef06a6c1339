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
import { refuse } from '../../../core/channel/refusal.ts';
import type { FastHeader, FastSession, Sessions, Stamp } from '../../../core/channel/sessions.ts';
import { fromBase64Url } from '../../../core/lib/bytes.ts';
import { wordAt } from './content.ts';

const VERSION = 1;
const ID_BYTES = 4;
const BOOT_BYTES = 16;
const NUMBER_AT = 1 + ID_BYTES + 2 * BOOT_BYTES;
const ISSUED_AT = NUMBER_AT + 8;
const HEAD_BYTES = ISSUED_AT + 8;
const TAG_BYTES = 16;
const KEY_BYTES = 32;

/** An incoming or outgoing request that awaits its single response. */
export interface Pending {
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

const DERIVED = new WeakMap<FastSession, Keys>();

export function sealFastRequest(
  { session, number, issueMs }: FastHeader,
  content: Uint8Array,
): { readonly body: Uint8Array; readonly due: Pending } {
  const keys = keysOf(session);
  const head = headOf(keys, number, issueMs);
  const [ciphertext, tag] = encrypt(keys.request, number, head, content);
  return { body: Buffer.concat([head, ciphertext, tag]), due: { key: keys.answer, number, tag } };
}

/** Fails with `no-fast-key`, `decryption`, `replay` or `freshness`. */
export function openFastRequest(
  sessions: Pick<Sessions, 'findSession' | 'acceptFast'>,
  from: string,
  body: Uint8Array,
): { readonly content: Uint8Array; readonly due: Pending } {
  const stamp =
    readHead(body) ?? refuse('decryption', 'it is too short or has an unsupported version');
  const { number } = stamp;
  const session = sessions.findSession(from, (each) => {
    return keysOf(each).prefix.compare(body, 0, NUMBER_AT) === 0;
  });
  const keys = keysOf(session);
  const head = body.subarray(0, HEAD_BYTES);
  const content = decrypt(keys.request, number, head, body.subarray(HEAD_BYTES));
  sessions.acceptFast(session, stamp);
  return { content, due: { key: keys.answer, number, tag: body.slice(-TAG_BYTES) } };
}

/** Call at most once per request, or the nonce would be reused. */
export function sealFastAnswer(due: Pending, content: Uint8Array): Uint8Array {
  return Buffer.concat(encrypt(due.key, due.number, due.tag, content));
}

/** Fails with `decryption` on any error. */
export function openFastAnswer(due: Pending, body: Uint8Array): Uint8Array {
  return decrypt(due.key, due.number, due.tag, body);
}

function keysOf(session: FastSession): Keys {
  if (!DERIVED.has(session)) DERIVED.set(session, deriveKeys(session));
  return DERIVED.get(session)!;
}

function deriveKeys({ key, from, boot, to, toBoot }: FastSession): Keys {
  const secret = fromBase64Url(key)!;
  const parties = `${from} ${boot} ${to} ${toBoot}`;
  const derive = (label: string, bytes: number): Buffer => {
    return Buffer.from(hkdfSync('sha256', secret, '', `akamu fast ${label} v1 ${parties}`, bytes));
  };
  const boots = [boot, toBoot].map((each) => Buffer.from(each, 'base64url'));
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

function readHead(body: Uint8Array): Stamp | undefined {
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
