// Reads a request and its response once, for everything that counts or reports clients.
// Invariant: no request that a health check, a scan or an idle client sends stops at a step.
// Nothing here is verified, so it never decides what a client may do, and no input makes it throw.

import { hash } from 'node:crypto';
import { isJsonObject, type Json, parseJson } from '../../../../core/lib/json.ts';
import type { Sender } from '../../../../core/lib/sender.ts';
import { sanitizeLine } from '../../../../io/printable.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../../http/client-address.ts';
import type { ObservedRequest, ObservedResponse } from '../../../http/server.ts';
import type { Step } from './attempts.ts';
import { type ClientFailure, shorten } from './tally.ts';

export interface Exchange extends Pick<ObservedResponse, 'route' | 'status'> {
  readonly target: string;
  readonly atMs: number;
  readonly isSigned: boolean;
  /** Parses the request at the first call, which most successes never need. */
  readonly client: () => Client;
  readonly error: ResponseError | undefined;
}

/** What a request says about its client. */
export interface Client {
  /** Accounts and keys tell clients apart even behind a proxy. Otherwise only their software may. */
  readonly id: string;
  /** The ID of its account. */
  readonly account: string | undefined;
  /** The first few identifiers of a new order or authorization. */
  readonly names: readonly string[];
  readonly address: string;
  readonly sender: Sender | undefined;
}

export interface ResponseError extends ClientFailure {
  readonly problem: string;
  /** Unlike `text`, not shortened. */
  readonly detail: string;
  /** Where it stops the client on its way to a certificate, if it does. */
  readonly step: Step | undefined;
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
/** Clients retry at once after these. */
const ROUTINE_PROBLEMS = new Set(['badNonce', 'alreadyReplaced']);
const FIRST_REQUEST = /\/(?:directory|new-nonce)$/;
const JWS_TYPE = /^application\/jose\+json/i;
const MAX_NAMES = 3;
/** The length of a DNS name. */
const MAX_CHARACTERS = 253;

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
  const isSigned =
    message.method === 'POST' && JWS_TYPE.test(message.headers['content-type'] ?? '');
  const exchange = { route, status, target, atMs, isSigned, client, error: undefined };
  if (status < 400) return exchange;
  const detail = reason ?? detailOf(Buffer.from(body).toString());
  const text = shorten(`${status} ${detail}${from === undefined ? '' : ' (from another node)'}`);
  const cause = `${route} ${status} ${problem}`;
  const step = stepOf(exchange, problem);
  return { ...exchange, error: { atMs, problem, cause, detail, text, step } };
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
    address,
    sender: describeSender(message, config),
  };
}

function stepOf({ route, status, target, isSigned }: Exchange, problem: string): Step | undefined {
  // A 503 asks the client to try again. If it lasts, requests.ts reports it.
  if (status === 503 || ROUTINE_PROBLEMS.has(problem)) return undefined;
  // Many clients look for an existing account before they register.
  if (problem === UNKNOWN_ACCOUNT) return route === 'new-account' ? undefined : 'account';
  if (isSigned) return STEP_BY_ROUTE.get(route);
  return target.includes('/acme/') && FIRST_REQUEST.test(target) ? 'account' : undefined;
}

/** The `detail` of a problem document, or else the whole body. */
function detailOf(body: string): string {
  const detail = member(parseJson(body), 'detail');
  return typeof detail === 'string' ? detail : body.trim();
}

function decodePart(jws: Json | undefined, name: 'protected' | 'payload'): Json | undefined {
  const part = member(jws, name);
  if (typeof part !== 'string') return undefined;
  return parseJson(Buffer.from(part, 'base64url').toString());
}

function textOf(value: Json | undefined): string | undefined {
  return typeof value === 'string' ? sanitizeLine(value, MAX_CHARACTERS) : undefined;
}

function member(object: Json | undefined, name: string): Json | undefined {
  return isJsonObject(object) ? object[name] : undefined;
}
