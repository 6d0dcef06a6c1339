// Parsed metadata of requests and responses, cached per object. Clients record it when they sign,
// so that checkers need not parse requests again.
// Invariant: a request that no client recorded (one corrupted in transit) is parsed from its text
// and never counts as genuine.

import type { Scope } from '../../../../core/features/ca/profile.ts';
import { fromBase64Url, fromUtf8 } from '../../../../core/lib/bytes.ts';
import type { JsonObject } from '../../../../core/lib/json.ts';
import type { Identifier } from '../../../../core/lib/names/identifier.ts';
import type { WebRequest, WebResponse } from '../../../../core/lib/web.ts';
import { bodyOf, parseObject } from '../../../check/response-body.ts';

/** The ways in which a client deliberately breaks a request, which must then be rejected. */
export const DEFECTS = ['url', 'signature', 'nonce', 'used-nonce', 'content-type', 'kid'] as const;
export type Defect = (typeof DEFECTS)[number];

export interface RequestMetadata {
  /** Name of the route, as responses carry it; 'none' when there is none. */
  readonly route: string;
  readonly ids: readonly string[];
  /** The CA or profile whose directory the URL belongs to. */
  readonly scope?: Scope;
  /** False when the text is not what a client signed, or is one of invalid.ts. */
  readonly isGenuine: boolean;
  readonly nonce: string | undefined;
  /** Id of the account in `kid`. */
  readonly account: string | undefined;
  /** Thumbprint of the signing key, if known. */
  readonly thumbprint: string | undefined;
  /** The signing key's SPKI hash, as used by certificates and compromised-key reports. */
  readonly spkiHash?: string;
  readonly inner?: Inner | undefined;
  /** Undefined for POST-as-GET and for requests without a body. */
  readonly payload: JsonObject | undefined;
  readonly defect: Defect | undefined;
  readonly isPreflight?: boolean;
  readonly refusal?: ExpectedRefusal | undefined;
  /** Which poll of an authorization it is, from 1, if its client counts them. */
  readonly poll?: number | undefined;
}

/** How a request must be rejected: its status and problem type, and a pattern for its detail. */
export interface ExpectedRefusal {
  readonly outcome: string;
  readonly phrase: string;
}

/** The signed object nested in a payload, for readers that cannot parse it. */
export interface Inner {
  /** The key of a CSR, or the new key of a key change. */
  readonly key?: {
    readonly thumbprint: string;
    readonly spkiHash: string;
    readonly keyType: string;
  };
  /** The names in a CSR. */
  readonly names?: readonly Identifier[];
  readonly binding?: Binding;
}

/** The EAB key with which a client has made an external account binding. */
export interface Binding {
  readonly kid: string;
  readonly secret: Uint8Array;
  /** The two forms that the secret would have in the key's record. */
  readonly fingerprint: string;
  readonly sealed: string;
}

const NOTED = new WeakMap<WebRequest, RequestMetadata>();
const EMPTY: JsonObject = {};
const ACCOUNT_PATH = '/acme/account/';

/** Records the metadata of a request that a client has just built. */
export function noteRequest(web: WebRequest, metadata: RequestMetadata): void {
  NOTED.set(web, metadata);
}

/** A request's metadata: as recorded, or else parsed from its text. */
export function metadataOf(web: WebRequest): RequestMetadata {
  const noted = NOTED.get(web);
  if (noted !== undefined) return noted;
  const read = readRequest(web);
  NOTED.set(web, read);
  return read;
}

/** The first header of this name. */
export function headerOf({ headers }: WebResponse, name: string): string | undefined {
  for (const [key, value] of headers) if (key === name) return value;
  return undefined;
}

/** The problem type without its URN prefix; undefined unless the response is an error. */
export function problemOf(response: WebResponse): string | undefined {
  if (response.status < 400) return undefined;
  const { type } = bodyOf(response);
  return typeof type === 'string' ? type.slice(type.lastIndexOf(':') + 1) : '';
}

const SCOPED = /^\/acme\/(?:profile\/(\w+)|(\w+))\/(directory|new-order|new-authz)$/;
const ORDER_ROUTES: { readonly [rest: string]: string } = {
  finalize: 'finalize',
  certificate: 'star-certificate',
};

/** Route and ids of a target. */
export function routeOf(target: string): Pick<RequestMetadata, 'route' | 'ids' | 'scope'> {
  const [path = ''] = target.split('?');
  const [, profile, ca, scoped] = SCOPED.exec(path) ?? [];
  if (scoped) return { route: scoped, ids: [], scope: profile ? { profile } : { ca: ca! } };
  const [, area = '', kind = '', id = '', rest = ''] = path.split('/');
  if (area === 'ca') {
    if (kind === 'crl') return { route: 'crl', ids: [] };
    if (id === 'crl') return { route: 'crl-of', ids: [kind] };
    return { route: id === 'crl.pem' ? id : kind, ids: [] };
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

/** The id in one of the server's URLs: the segment after `order`, `authz` and so on. */
export function idOf(url: unknown): string {
  if (typeof url !== 'string') return '';
  const segments = url.split(/[/?]/);
  return segments[5] ?? '';
}

function readRequest(web: WebRequest): RequestMetadata {
  const base = { ...routeOf(web.target), isGenuine: web.method !== 'POST', defect: undefined };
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
