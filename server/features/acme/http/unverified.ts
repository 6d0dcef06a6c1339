// Reads parts of ACME requests and responses for reports. Invariant: nothing here is verified, so
// it never decides what a client may do, and no input makes it throw.

import { isJsonObject, type Json, parseJson } from '../../../../core/lib/json.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import { sanitizeLine } from '../../../../io/printable.ts';

const MAX_NAMES = 3;
/** The length of a DNS name. */
const MAX_CHARACTERS = 253;

/** What a request says about itself. */
export interface Claims {
  /** The account URL or the public key that it is signed with. */
  readonly signer: string | undefined;
  /** The ID of its account. */
  readonly account: string | undefined;
  /** The first few identifiers of a new order or authorization. */
  readonly names: readonly string[];
}

/** The `detail` of a problem document. */
export function problemDetail(body: string | Uint8Array): string | undefined {
  const detail = member(parseJson(Buffer.from(body).toString()), 'detail');
  return typeof detail === 'string' ? detail : undefined;
}

export function claimsOf(body: WebRequest['body'] | undefined): Claims {
  const jws = typeof body === 'string' ? parseJson(body) : undefined;
  const header = decodePart(jws, 'protected');
  const kid = member(header, 'kid');
  const key = ['x', 'n', 'pub'].map((name) => member(member(header, 'jwk'), name));
  const payload = decodePart(jws, 'payload');
  const identifiers = member(payload, 'identifiers');
  const wanted = Array.isArray(identifiers) ? identifiers : [member(payload, 'identifier')];
  return {
    signer: [kid, ...key].find((value) => typeof value === 'string'),
    account: text(kid)?.split('/').at(-1),
    names: wanted.slice(0, MAX_NAMES).flatMap((each) => text(member(each, 'value')) ?? []),
  };
}

function decodePart(jws: Json | undefined, name: 'protected' | 'payload'): Json | undefined {
  const part = member(jws, name);
  if (typeof part !== 'string') return undefined;
  return parseJson(Buffer.from(part, 'base64url').toString());
}

function text(value: Json | undefined): string | undefined {
  return typeof value === 'string' ? sanitizeLine(value, MAX_CHARACTERS) : undefined;
}

function member(object: Json | undefined, name: string): Json | undefined {
  return isJsonObject(object) ? object[name] : undefined;
}
