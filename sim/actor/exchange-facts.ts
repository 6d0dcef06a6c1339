// What a request says and what a response says, read once and kept beside them: clients note it
// when they sign, and checkers need not take requests apart again.
// Invariant: a request that no client noted (damaged on its way) is read from its own text and
// never counts as genuine.

import type { WebResponse } from '../../core/contract/effect.ts';
import type { Identifier } from '../../core/contract/identifier.ts';
import type { WebRequest } from '../../core/contract/input.ts';
import { fromBase64Url, fromUtf8 } from '../../core/lib/bytes.ts';
import { isJsonObject, type JsonObject, parseJson } from '../../core/lib/json.ts';

/** How a client bends a request on purpose, so that it must be refused. */
export const BENDS = ['url', 'signature', 'nonce', 'used-nonce', 'content-type', 'kid'] as const;
export type Bend = (typeof BENDS)[number];

export interface RequestFacts {
  /** Name of the route, as responses carry it; 'none' when there is none. */
  readonly route: string;
  readonly ids: readonly string[];
  /** False when the text is not what a client signed. */
  readonly isGenuine: boolean;
  readonly nonce: string | undefined;
  /** Id of the account in `kid`. */
  readonly account: string | undefined;
  /** Thumbprint of the key that signed; undefined when that is not known. */
  readonly thumbprint: string | undefined;
  /** As certificates and reports of compromised keys name that key. */
  readonly spkiHash?: string;
  readonly inner?: Inner | undefined;
  /** Undefined for POST-as-GET and for requests without a body. */
  readonly payload: JsonObject | undefined;
  readonly bend: Bend | undefined;
}

/** What is signed inside a payload, for readers that cannot take it apart. */
export interface Inner {
  /** Of a CSR, or the new key of an account. */
  readonly key?: {
    readonly thumbprint: string;
    readonly spkiHash: string;
    readonly keyType?: string;
  };
  /** Of a CSR. */
  readonly names?: readonly Identifier[];
  /** Of an external account binding. */
  readonly kid?: string;
  /** The binding was made with another secret than the server's. */
  readonly isForged?: boolean;
}

const NOTED = new WeakMap<WebRequest, RequestFacts>();
const BODIES = new WeakMap<WebResponse, JsonObject>();
const EMPTY: JsonObject = {};
const ACCOUNT_PATH = '/acme/account/';

/** A client says what it has just made. */
export function noteRequest(web: WebRequest, facts: RequestFacts): void {
  NOTED.set(web, facts);
}

/** What a request says. */
export function factsOf(web: WebRequest): RequestFacts {
  const noted = NOTED.get(web);
  if (noted !== undefined) return noted;
  const read = readRequest(web);
  NOTED.set(web, read);
  return read;
}

/** The JSON body of a response; empty when there is none. */
export function bodyOf(response: WebResponse): JsonObject {
  const known = BODIES.get(response);
  if (known !== undefined) return known;
  const body = typeof response.body === 'string' ? parseObject(response.body) : EMPTY;
  BODIES.set(response, body);
  return body;
}

/** The first header of this name. */
export function headerOf({ headers }: WebResponse, name: string): string | undefined {
  for (const [key, value] of headers) if (key === name) return value;
  return undefined;
}

/** The problem type without its URN; undefined for an answer that is no problem. */
export function problemOf(response: WebResponse): string | undefined {
  if (response.status < 400) return undefined;
  const { type } = bodyOf(response);
  return typeof type === 'string' ? type.slice(type.lastIndexOf(':') + 1) : '';
}

const ORDER_ROUTES: { readonly [rest: string]: string } = {
  finalize: 'finalize',
  certificate: 'star-certificate',
};

/** Route and ids of a target. */
export function routeOf(target: string): Pick<RequestFacts, 'route' | 'ids'> {
  const [path = ''] = target.split('?');
  const [, area = '', kind = '', id = '', rest = ''] = path.split('/');
  if (area === 'ca') {
    if (kind === 'crl') return { route: 'crl', ids: [] };
    if (id === 'crl') return { route: 'crl-of', ids: [kind] };
    return { route: kind, ids: [] };
  }
  if (area !== 'acme') return { route: 'none', ids: [] };
  if (kind === 'account') return { route: rest === 'orders' ? 'orders' : 'account', ids: [id] };
  if (kind === 'order') return { route: ORDER_ROUTES[rest] ?? 'order', ids: [id] };
  if (kind === 'authz') return { route: 'authz', ids: [id] };
  if (kind === 'chall') return { route: 'challenge', ids: [id, rest] };
  if (kind === 'cert') return { route: rest === 'full' ? 'cert-full' : 'cert', ids: [id] };
  if (kind === 'renewal-info') return { route: kind, ids: [id] };
  return { route: kind, ids: [] };
}

/** The id at the end of one of the server's URLs, or behind a segment such as `order`. */
export function idOf(url: unknown): string {
  if (typeof url !== 'string') return '';
  const segments = url.split(/[/?]/);
  return segments[5] ?? '';
}

function readRequest(web: WebRequest): RequestFacts {
  const base = { ...routeOf(web.target), isGenuine: web.method !== 'POST', bend: undefined };
  const outer = typeof web.body === 'string' ? parseObject(web.body) : EMPTY;
  const header = parseObject(decode(outer['protected']));
  const { nonce, kid } = header;
  const payload = decode(outer['payload']);
  return {
    ...base,
    nonce: typeof nonce === 'string' ? nonce : undefined,
    account: accountIn(kid),
    thumbprint: undefined,
    payload: payload === '' ? undefined : parseObject(payload),
  };
}

function accountIn(kid: unknown): string | undefined {
  if (typeof kid !== 'string') return undefined;
  const at = kid.indexOf(ACCOUNT_PATH);
  return at < 0 ? undefined : kid.slice(at + ACCOUNT_PATH.length);
}

function decode(text: unknown): string {
  const bytes = typeof text === 'string' ? fromBase64Url(text) : undefined;
  return (bytes && fromUtf8(bytes)) ?? '';
}

function parseObject(text: string): JsonObject {
  if (!text.startsWith('{')) return EMPTY;
  const value = parseJson(text);
  return isJsonObject(value) ? value : EMPTY;
}
