// Builds client requests: a JWS (RFC 8555 §6.2) signed with an account key, a bare key or a
// certificate's key, and deliberately malformed on demand.
// Invariant: every request is recorded with its parsed metadata (exchange-metadata.ts).

import { toBase64Url, toUtf8 } from '../../../../core/lib/bytes.ts';
import type { Json, JsonObject } from '../../../../core/lib/json.ts';
import type { WebRequest } from '../../../../core/lib/web.ts';
import type { World } from '../../../world/world.ts';
import type { SimKey } from '../crypto.ts';
import { BASE_URL } from '../policy.ts';
import {
  type Defect,
  type ExpectedRefusal,
  type Inner,
  noteRequest,
  type RequestMetadata,
  routeOf,
} from './exchange-metadata.ts';
import type { ClientState } from './state.ts';

/** A request before it has a nonce and a signature. */
export interface RequestSpec {
  readonly target: string;
  /** Absent: a plain GET. `look`: POST-as-GET. */
  readonly payload?: JsonObject | 'look';
  /** Signs with `jwk` instead of `kid`: the client's key for new-account, or a certificate's. */
  readonly bareKey?: SimKey;
  readonly defect?: Defect;
  /** It must be rejected, whatever the node has stored. */
  readonly isInvalid?: boolean;
  readonly refusal?: ExpectedRefusal;
  /** The payload in its usual form, if the one that is sent has another. */
  readonly meaning?: JsonObject;
  /** Overrides members of the protected header. */
  readonly header?: Header;
  /** Replaces the body, which is otherwise the JWS. */
  readonly body?: (jws: JsonObject) => WebRequest['body'];
  /** The signed object nested in the payload. */
  readonly inner?: Inner;
  readonly method?: string;
  readonly poll?: RequestMetadata['poll'];
}

/** The parts of a client's state that go into a signed request. */
export type Signer = Pick<ClientState, 'key'> &
  Partial<Pick<ClientState, 'account' | 'address' | 'sender' | 'usedNonce'>>;

/** An undefined member is left out. */
export type Header = { readonly [member: string]: Json | undefined };

const FORGED_NONCE = 'Zm9yZ2Vk'.repeat(7);
const BAD_NONCES: { readonly [B in Defect]?: (client: Signer) => string } = {
  nonce: () => FORGED_NONCE,
  'used-nonce': ({ usedNonce }) => usedNonce ?? FORGED_NONCE,
};

/** An unsigned request. */
export function plainRequest(
  target: string,
  method = 'GET',
  refusal?: ExpectedRefusal,
): WebRequest {
  const web: WebRequest = { method, target, contentType: '', body: '' };
  noteRequest(web, {
    ...routeOf(target),
    isGenuine: refusal === undefined,
    isPreflight: method === 'OPTIONS',
    refusal,
    nonce: undefined,
    account: undefined,
    thumbprint: undefined,
    payload: undefined,
    defect: undefined,
  });
  return web;
}

export function signedRequest(
  baseUrl: string,
  client: Signer,
  spec: RequestSpec,
  nonce: string,
): WebRequest {
  const { target, defect, bareKey } = spec;
  const key = bareKey ?? client.key;
  const kid = defect === 'kid' ? `${baseUrl}/acme/account/nobody` : client.account!;
  const header: Header = {
    alg: key.alg,
    nonce: defect === undefined ? nonce : (BAD_NONCES[defect]?.(client) ?? nonce),
    url: defect === 'url' ? `${baseUrl}/acme/elsewhere` : baseUrl + target,
    ...(bareKey === undefined ? { kid } : { jwk: bareKey.jwk }),
    ...spec.header,
  };
  const payload = spec.payload === 'look' ? undefined : spec.payload;
  const jws = signedJws(key, header, payload === undefined ? '' : JSON.stringify(payload), defect);
  const contentType = defect === 'content-type' ? 'application/json' : 'application/jose+json';
  const from = client.address !== undefined && { client: client.address };
  const sender = client.sender && { sender: client.sender };
  const body = spec.body?.(jws) ?? JSON.stringify(jws);
  const web: WebRequest = { method: 'POST', target, contentType, body, ...from, ...sender };
  noteRequest(web, {
    ...routeOf(target),
    isGenuine: !spec.isInvalid,
    nonce: header['nonce'] as string,
    account: bareKey === undefined ? kid.slice(kid.lastIndexOf('/') + 1) : undefined,
    thumbprint: key.thumbprint,
    spkiHash: key.spkiHash,
    inner: spec.inner,
    payload: spec.meaning ?? payload,
    defect,
    refusal: spec.refusal,
    poll: spec.poll,
  });
  return web;
}

/** The parts of a key change's inner JWS that a client can get wrong. */
export const KEY_CHANGE_DEFECTS = ['signature', 'url', 'account', 'oldKey'] as const;
export type KeyChangeDefect = (typeof KEY_CHANGE_DEFECTS)[number];

/** The payload of a key change (RFC 8555 §7.3.5): a JWS by the new key. */
export function keyChangePayload(
  baseUrl: string,
  client: ClientState,
  newKey: SimKey,
  defect?: KeyChangeDefect,
): JsonObject {
  const url = `${baseUrl}/acme/${defect === 'url' ? 'elsewhere' : 'key-change'}`;
  const payload = {
    account: defect === 'account' ? `${baseUrl}/acme/account/nobody` : client.account!,
    oldKey: (defect === 'oldKey' ? newKey : client.key).jwk,
  };
  const signer = defect === 'signature' ? client.key : newKey;
  return signedJws(signer, { alg: newKey.alg, jwk: newKey.jwk, url }, JSON.stringify(payload));
}

/** An external account binding (RFC 8555 §7.3.4): the account key, MACed with the EAB secret. */
export function externalBinding(
  { crypto }: Pick<World, 'crypto'>,
  { jwk }: SimKey,
  kid: string,
  secret: Uint8Array,
  overrides: Header = {},
): JsonObject {
  const header = { alg: 'HS256', kid, url: `${BASE_URL}/acme/new-account`, ...overrides };
  const sign = (message: string): Uint8Array => {
    return crypto.primitives.hmac('sha256', secret, message);
  };
  return signedJws({ sign }, header, JSON.stringify(jwk));
}

export function signedJws(
  key: Pick<SimKey, 'sign'>,
  header: Header,
  payload: string,
  defect?: Defect,
): JsonObject {
  const parts = {
    protected: toBase64Url(toUtf8(JSON.stringify(header))),
    payload: toBase64Url(toUtf8(payload)),
  };
  const message = `${parts.protected}.${parts.payload}`;
  const signature = key.sign(defect === 'signature' ? `${message}.` : message);
  return { ...parts, signature: toBase64Url(signature) };
}
