// Tells which responses stop a client on its way to a certificate, and at which step.
// Invariant: no request that a health check, a scan or an idle client sends is such an attempt.

import type { IncomingMessage } from 'node:http';
import type { ObservedRequest, ObservedResponse } from '../../../http/server.ts';
import { isAccountLookup, UNKNOWN_ACCOUNT } from '../http/unverified.ts';
import type { Step } from './attempts.ts';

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

export function refusedStep(
  { message, target }: ObservedRequest,
  response: ObservedResponse,
): Step | undefined {
  const { status, route, problem = '' } = response;
  // A 503 asks the client to try again. If it lasts, requests.ts reports it.
  if (status < 400 || status === 503 || ROUTINE_PROBLEMS.has(problem)) return undefined;
  if (problem === UNKNOWN_ACCOUNT) return isAccountLookup(response) ? undefined : 'account';
  if (isSigned(message)) return STEP_BY_ROUTE.get(route);
  return target.includes('/acme/') && FIRST_REQUEST.test(target) ? 'account' : undefined;
}

export function isSigned({ method, headers }: IncomingMessage): boolean {
  return method === 'POST' && /^application\/jose\+json/i.test(headers['content-type'] ?? '');
}
