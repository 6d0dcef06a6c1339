// The handshake: two nodes exchange descriptors in one round trip, authenticated with HMAC-SHA-256
// under a key derived from the cluster secret. Any descriptor returned here was sent by a holder of
// that secret and is signed by its own node key. Membership is decided elsewhere.
// The response is bound to the caller's challenge and the whole request, so it is fresh. A request
// can be replayed, but harmlessly: it only repeats a descriptor that its node once signed, and a
// newer descriptor or a removal takes precedence.
// Each side also sends the newest descriptor it has of the other. That is how a node restored from
// a backup learns that it has had a newer key.

import { createHmac, randomBytes } from 'node:crypto';
import type { Hello } from '../../../core/channel/admission.ts';
import { refuse } from '../../../core/channel/refusal.ts';
import { canonical, isJson } from '../../../core/crdt/canonical.ts';
import type { NodeDescriptor } from '../../../core/gossip/members/descriptor.ts';
import {
  equalBytes,
  fromBase64Url,
  fromUtf8,
  toBase64Url,
  toUtf8,
} from '../../../core/lib/bytes.ts';
import { type Json, parseJson } from '../../../core/lib/json.ts';
import { readDescriptor } from '../identity/descriptor.ts';
import { bodyHash } from './content.ts';

/** Maximum size of a handshake body. A descriptor takes about 2,400 bytes. */
export const MAX_HANDSHAKE_BYTES = 8_192;

const DESCRIPTOR_BOUNDS = { size: MAX_HANDSHAKE_BYTES, depth: 2 };
const VERSION = 2;
const CHALLENGE_BYTES = 32;

export function requestHandshake(key: Uint8Array, own: Hello): Uint8Array {
  return bodyOf(key, 'request', own, toBase64Url(randomBytes(CHALLENGE_BYTES)));
}

type Verified = Hello & { readonly challenge: string; readonly key: Uint8Array };

/** Verifies and decodes a request under any of these keys. Fails with `identity`. */
export function readHandshake(keys: readonly Uint8Array[], request: Uint8Array): Verified {
  return read(keys, 'request', request);
}

/** Builds the response body for a verified request. */
export function answerHandshake(key: Uint8Array, own: Hello, request: Uint8Array): Uint8Array {
  // The hash of the request covers the caller's challenge.
  return bodyOf(key, 'answer', own, bodyHash(request));
}

/** Verifies a response. Fails with `identity`, or `unbound` if it belongs to another request. */
export function concludeHandshake(key: Uint8Array, request: Uint8Array, answer: Uint8Array): Hello {
  const { challenge, descriptor, known } = read([key], 'answer', answer);
  if (challenge !== bodyHash(request)) refuse('unbound');
  return { descriptor, known };
}

type Direction = 'request' | 'answer';

function bodyOf(
  key: Uint8Array,
  direction: Direction,
  hello: Hello,
  challenge: string,
): Uint8Array {
  const { descriptor, known } = hello as unknown as { readonly [member in keyof Hello]: Json };
  const mac = toBase64Url(macOf(key, transcriptOf(direction, challenge, descriptor, known)));
  return toUtf8(JSON.stringify({ version: VERSION, challenge, descriptor, known, mac }));
}

function read(keys: readonly Uint8Array[], direction: Direction, body: Uint8Array): Verified {
  const json = parse(body);
  // Other members are ignored. The MAC does not cover them.
  const { version, challenge, descriptor, known, mac } = json;
  if (version !== VERSION) refuse('identity', 'unsupported version');
  if (typeof challenge !== 'string' || fromBase64Url(challenge)?.length !== CHALLENGE_BYTES) {
    return refuse('identity', 'the challenge is malformed');
  }
  if (!isJson(descriptor, DESCRIPTOR_BOUNDS) || !isJson(known, DESCRIPTOR_BOUNDS)) {
    return refuse('identity', 'the descriptor is malformed');
  }
  const claimed = typeof mac === 'string' ? fromBase64Url(mac) : undefined;
  const transcript = transcriptOf(direction, challenge, descriptor, known);
  const key = claimed && keys.find((each) => equalBytes(claimed, macOf(each, transcript)));
  if (key === undefined) return refuse('identity', 'it uses a newer or unrelated cluster secret');
  return {
    key,
    challenge,
    descriptor: genuine(descriptor),
    known: known === null ? null : genuine(known),
  };
}

function genuine(json: Json): NodeDescriptor {
  const found = readDescriptor(json);
  return 'error' in found ? refuse('identity', found.error) : found;
}

/** The MAC covers canonical JSON, so the boundaries between fields are unambiguous. */
function transcriptOf(
  direction: Direction,
  challenge: string,
  descriptor: Json,
  known: Json,
): string {
  return canonical(['akamu introduction', VERSION, direction, challenge, descriptor, known]);
}

function macOf(key: Uint8Array, transcript: string): Uint8Array {
  return createHmac('sha256', key).update(transcript).digest();
}

function parse(body: Uint8Array): { readonly [member: string]: unknown } {
  if (body.length > MAX_HANDSHAKE_BYTES) refuse('size', `${body.length} bytes`);
  const json = parseJson(fromUtf8(body) ?? '');
  if (typeof json === 'object' && json !== null) return json as { [member: string]: unknown };
  return refuse('identity', 'it is not JSON');
}
