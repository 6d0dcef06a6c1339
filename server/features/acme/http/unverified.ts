// Reads parts of ACME requests and responses for reports. Invariant: nothing here is verified, so
// it never decides what a client may do, and no input makes it throw.

import { isJsonObject, type Json, parseJson } from '../../../../core/lib/json.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import { sanitizeLine } from '../../../../io/printable.ts';

const MAX_NAMES = 3;
/** The length of a DNS name. */
export const MAX_CHARACTERS = 253;

/** The protected header or the payload of a request's JWS. */
function jwsPart(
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

/** The ID of the account that a request claims to be signed by. */
export function claimedAccount(body: WebRequest['body'] | undefined): string | undefined {
  return text(member(jwsPart(body, 'protected'), 'kid'))
    ?.split('/')
    .at(-1);
}

/** The first few identifiers of a new order or authorization. */
export function claimedNames(body: WebRequest['body'] | undefined): readonly string[] {
  const payload = jwsPart(body, 'payload');
  const identifiers = member(payload, 'identifiers');
  const wanted = Array.isArray(identifiers) ? identifiers : [member(payload, 'identifier')];
  return wanted.slice(0, MAX_NAMES).flatMap((each) => text(member(each, 'value')) ?? []);
}

/** The `detail` of a problem document. */
export function problemDetail(body: string | Uint8Array): string | undefined {
  const detail = member(parseJson(Buffer.from(body).toString()), 'detail');
  return typeof detail === 'string' ? detail : undefined;
}

function text(value: Json | undefined): string | undefined {
  return typeof value === 'string' ? sanitizeLine(value, MAX_CHARACTERS) : undefined;
}

function member(object: Json | undefined, name: string): Json | undefined {
  return isJsonObject(object) ? object[name] : undefined;
}
