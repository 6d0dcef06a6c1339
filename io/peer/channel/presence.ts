// The part of a handshake that tells copies of a node apart. It travels in a header.
// Invariant: it is accepted only with the body that it was made for.

import { createHmac } from 'node:crypto';
import type { Presence } from '../../../core/channel/admission.ts';
import { refuse } from '../../../core/channel/refusal.ts';
import { canonical } from '../../../core/crdt/canonical.ts';
import { id, matching, object, optional } from '../../../core/crdt/shape.ts';
import { isSightings } from '../../../core/gossip/members/sightings.ts';
import {
  equalBytes,
  fromBase64Url,
  fromUtf8,
  toBase64Url,
  toUtf8,
} from '../../../core/lib/bytes.ts';
import { parseJson } from '../../../core/lib/json.ts';
import { bodyHash } from './content.ts';

const isPresence = object({
  process: id,
  inquiry: optional(matching(/^(?:active|yielded)$/)),
  sightings: optional(isSightings),
});

/** The value of the header: JSON and its MAC, each in base64url, joined by a period. */
export function sealPresence(key: Uint8Array, body: Uint8Array, presence: Presence): string {
  const content = toBase64Url(toUtf8(JSON.stringify(presence)));
  return `${content}.${toBase64Url(macOf(key, body, content))}`;
}

/** Verifies and decodes the header, if there is one. Fails with `identity`. */
export function openPresence(
  key: Uint8Array,
  body: Uint8Array,
  header: string | undefined,
): Presence | undefined {
  if (header === undefined) return undefined;
  const [content = '', mac = ''] = header.split('.', 2);
  const claimed = fromBase64Url(mac);
  const isAuthentic = claimed !== undefined && equalBytes(claimed, macOf(key, body, content));
  const bytes = isAuthentic ? fromBase64Url(content) : undefined;
  const json = bytes && parseJson(fromUtf8(bytes) ?? '');
  return isPresence(json) ? (json as Presence) : refuse('identity', 'the presence is malformed');
}

function macOf(key: Uint8Array, body: Uint8Array, content: string): Uint8Array {
  const transcript = canonical(['akamu presence', bodyHash(body), content]);
  return createHmac('sha256', key).update(transcript).digest();
}
