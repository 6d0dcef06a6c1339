// Reads parts of ACME requests and responses for reports. Invariant: nothing here is verified, so
// it never decides what a client may do, and no input makes it throw.

import { isJsonObject, type Json, parseJson } from '../../../../core/lib/json.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';

/** The protected header or the payload of a request's JWS. */
export function jwsPart(
  body: WebRequest['body'] | undefined,
  name: 'protected' | 'payload',
): Json | undefined {
  const part = typeof body === 'string' ? member(parseJson(body), name) : undefined;
  if (typeof part !== 'string') return undefined;
  return parseJson(Buffer.from(part, 'base64url').toString());
}

/** The account URL or the public key that a request claims to be signed with. */
export function claimedSigner(body: WebRequest['body'] | undefined): string | undefined {
  const header = jwsPart(body, 'protected');
  const key = ['x', 'n', 'pub'].map((name) => member(member(header, 'jwk'), name));
  return [member(header, 'kid'), ...key].find((value) => typeof value === 'string');
}

/** The `detail` of a problem document. */
export function problemDetail(body: string | Uint8Array): string | undefined {
  const detail = member(parseJson(Buffer.from(body).toString()), 'detail');
  return typeof detail === 'string' ? detail : undefined;
}

export function member(object: Json | undefined, name: string): Json | undefined {
  return isJsonObject(object) ? object[name] : undefined;
}
