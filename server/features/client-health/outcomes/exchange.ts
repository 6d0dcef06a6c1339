// Reads a request and its response once, for the metrics, the debug log and the reports on clients.
// Invariant: no request that a health check, a scan or an idle client sends has a stop.
// Nothing here is verified, so it never decides what a client may do, and no input makes it throw.

import { hash } from 'node:crypto';
import { isJsonObject, type Json, parseJson } from '../../../../core/lib/json.ts';
import type { Sender } from '../../../../core/lib/sender.ts';
import type { Log } from '../../../../io/log.ts';
import type { Metrics } from '../../../../io/metrics.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../../http/client-address.ts';
import type { ObservedRequest, ObservedResponse } from '../../../http/server.ts';
import type { Step, Stop } from './attempts.ts';
import { shorten } from './tally.ts';

export interface Exchange extends Pick<ObservedResponse, 'route' | 'status'> {
  readonly target: string;
  readonly atMs: number;
  readonly isSigned: boolean;
  /** Parses the request at the first call, which most successes never need. */
  readonly client: () => Client;
  /** `text` has the status and the start of the detail. */
  readonly error?: { readonly problem: string; readonly detail: string; readonly text: string };
  /** Where it leaves the client on its way to a certificate, unless it is routine. */
  readonly stop?: Stop | undefined;
  /** The `sub` of a person who has logged in. */
  readonly subject?: string | undefined;
  /** A visitor can invent this failure, so it says nothing about the node. */
  readonly isForgeable?: boolean;
}

/** What a request says about its client. */
export interface Client {
  /** Accounts and keys tell clients apart even behind a proxy. Otherwise only their software may. */
  readonly id: string;
  /** The ID of its account. */
  readonly account: string | undefined;
  /** The first few identifiers of a new order or authorization. */
  readonly names: readonly string[];
  /** The URL that it has signed. */
  readonly url: string | undefined;
  readonly address: string;
  readonly sender: Sender | undefined;
  /** Set for an enrollment, where the core says whether the client has proved its credential. */
  readonly isAuthenticated?: boolean;
}

export const UNKNOWN_ACCOUNT = 'accountDoesNotExist';
const STEP_BY_ROUTE: ReadonlyMap<string, Step> = new Map([
  ['new-account', 'account'],
  ['account', 'account'],
  ['new-order', 'order'],
  ['new-authz', 'order'],
  ['authz', 'challenge'],
  ['challenge', 'challenge'],
  ['order', 'certificate'],
  ['finalize', 'certificate'],
  // A proxy may have changed the path.
  ['none', 'account'],
]);
const FIRST_REQUEST = /\/(?:directory|new-nonce)$/;
const JWS_TYPE = /^application\/jose\+json/i;
/** Health checks fetch nonces too, so only those of well-known clients are expected back. */
const ACME_AGENT = /certbot|xenolf-acme|acmez|crypto\/acme|acme\.sh|dehydrated/i;
const UNUSED_NONCE = 'clients fetch nonces, but none sends a signed request';
export const MAX_NAMES = 3;

export function readExchange(
  request: ObservedRequest,
  response: ObservedResponse,
  config: Config,
  atMs: number,
): Exchange {
  const { message, target } = request;
  const { route, status, problem = '', body, reason, from } = response;
  let known: Client | undefined;
  const client = () => (known ??= readClient(request, config));
  const { 'content-type': type = '', 'user-agent': agent = '' } = message.headers;
  // A proxy may have changed the media type.
  const isSigned =
    status === 415 ? client().url !== undefined : message.method === 'POST' && JWS_TYPE.test(type);
  const exchange = { route, status, target, atMs, isSigned, client };
  if (status < 400 && route === 'new-nonce' && ACME_AGENT.test(agent))
    return {
      ...exchange,
      stop: { step: 'nonce', atMs, cause: 'unused-nonce', text: UNUSED_NONCE },
    };
  if (status < 400) return exchange;
  const content = Buffer.from(body).toString().trim();
  const stated = member(parseJson(content), 'detail');
  const detail = reason ?? (typeof stated === 'string' ? stated : content);
  const text = shorten(`${status} ${detail}${from === undefined ? '' : ' (from another node)'}`);
  const cause = causeOf(exchange, problem, config);
  const step = stepOf(exchange, problem);
  const stop = step && { step, atMs, cause, text: shorten(`${target}: ${text}`) };
  return { ...exchange, error: { problem, detail, text }, stop };
}

/** Also logs why a request was rejected, because some clients do not show the error. */
export function countRequest(
  metrics: Metrics,
  log: Log,
  exchange: Exchange,
  seconds: number,
): void {
  const { route, status, target, error } = exchange;
  metrics.increment('akamu_http_requests_total', { route, status: String(status) });
  metrics.observe('akamu_http_request_seconds', seconds);
  if (!error?.problem) return;
  const { problem, detail } = error;
  metrics.increment('akamu_acme_problems_total', { type: problem });
  log.debug('acme', 'request rejected', { path: target, problem, detail });
}

function readClient({ message, body }: ObservedRequest, config: Config): Client {
  const jws = typeof body === 'string' ? parseJson(body) : undefined;
  const header = decodePart(jws, 'protected');
  const payload = decodePart(jws, 'payload');
  const kid = member(header, 'kid');
  const key = ['x', 'n', 'pub'].map((name) => member(member(header, 'jwk'), name));
  const signer = [kid, ...key].find((value) => typeof value === 'string');
  const identifiers = member(payload, 'identifiers');
  const wanted = Array.isArray(identifiers) ? identifiers : [member(payload, 'identifier')];
  const address = clientAddress(message, config.server.trustedProxies) ?? '';
  return {
    // Hashed, because the client chose its length.
    id: hash('sha256', signer ?? `${rateLimitKey(address)} ${message.headers['user-agent']}`),
    account: textOf(kid)?.split('/').at(-1),
    names: wanted.slice(0, MAX_NAMES).flatMap((each) => textOf(member(each, 'value')) ?? []),
    url: textOf(member(header, 'url')),
    address,
    sender: describeSender(message, config),
  };
}

/** The problem type, unless the client has the wrong URL, for which there is no type. */
function causeOf({ status, client }: Exchange, problem: string, config: Config): string {
  const { url } = client();
  const isBase = (base: string) => url?.startsWith(`${base}/acme/`) ?? true;
  if (![config.baseUrl, ...config.formerBaseUrls].some(isBase)) return 'unknown-url';
  return status === 404 ? 'not-found' : problem;
}

function stepOf({ route, status, target, isSigned }: Exchange, problem: string): Step | undefined {
  // Clients try again after these. If a 503 lasts, requests.ts reports it.
  if (status === 503 || problem === 'alreadyReplaced') return undefined;
  if (problem === 'badNonce') return 'nonce';
  // Many clients look for an existing account before they register.
  if (problem === UNKNOWN_ACCOUNT) return route === 'new-account' ? undefined : 'account';
  if (isSigned) return STEP_BY_ROUTE.get(route);
  return target.includes('/acme/') && FIRST_REQUEST.test(target) ? 'account' : undefined;
}

function decodePart(jws: Json | undefined, name: 'protected' | 'payload'): Json | undefined {
  const part = member(jws, name);
  if (typeof part !== 'string') return undefined;
  return parseJson(Buffer.from(part, 'base64url').toString());
}

function textOf(value: Json | undefined): string | undefined {
  return typeof value === 'string' ? shorten(value) : undefined;
}

function member(object: Json | undefined, name: string): Json | undefined {
  return isJsonObject(object) ? object[name] : undefined;
}
