// Reads a request and its response once, for everything that counts or reports clients.
// Invariant: no request that a health check, a scan or an idle client sends stops at a step.

import { hash } from 'node:crypto';
import type { Sender } from '../../../../core/lib/sender.ts';
import type { Config } from '../../../config/config.ts';
import { clientAddress, describeSender, rateLimitKey } from '../../../http/client-address.ts';
import type { ObservedRequest, ObservedResponse } from '../../../http/server.ts';
import { type Claims, claimsOf, problemDetail } from '../http/unverified.ts';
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

export interface Client extends Claims {
  /** Accounts and keys tell clients apart even behind a proxy. Otherwise only their software may. */
  readonly id: string;
  readonly address: string;
  readonly sender: Sender | undefined;
}

export interface ResponseError extends ClientFailure {
  readonly problem: string;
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
  const detail = reason ?? problemDetail(body) ?? String(body).trim();
  const text = shorten(`${status} ${detail}${from === undefined ? '' : ' (from another node)'}`);
  const cause = `${route} ${status} ${problem}`;
  const step = stepOf(exchange, problem);
  return { ...exchange, error: { atMs, problem, cause, detail: shorten(detail), text, step } };
}

function readClient({ message, body }: ObservedRequest, config: Config): Client {
  const claims = claimsOf(body);
  const address = clientAddress(message, config.server.trustedProxies) ?? '';
  const name = claims.signer ?? `${rateLimitKey(address)} ${message.headers['user-agent']}`;
  // Hashed, because the client chose its length.
  return { ...claims, id: hash('sha256', name), address, sender: describeSender(message, config) };
}

function stepOf({ route, status, target, isSigned }: Exchange, problem: string): Step | undefined {
  // A 503 asks the client to try again. If it lasts, requests.ts reports it.
  if (status === 503 || ROUTINE_PROBLEMS.has(problem)) return undefined;
  // Many clients look for an existing account before they register.
  if (problem === UNKNOWN_ACCOUNT) return route === 'new-account' ? undefined : 'account';
  if (isSigned) return STEP_BY_ROUTE.get(route);
  return target.includes('/acme/') && FIRST_REQUEST.test(target) ? 'account' : undefined;
}
