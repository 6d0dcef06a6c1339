// Answers to operators: JSON that says what stands now, or what is wrong and what to do.
// Invariant: every refusal names a way on.

import type { WebResponse } from '../contract/effect.ts';
import type { Json } from '../lib/json.ts';
import { ADMIN_ERRORS, type AdminErrorCode } from './error-code.ts';

/** What came of a command. */
export function done(body: { readonly [member: string]: Json }): WebResponse {
  return answer(200, body);
}

/** An error response. `code` sets the HTTP status, `error` says what is wrong, `fix` what to do. */
export function refusal(
  code: AdminErrorCode,
  error: string,
  fix: string,
  details: { readonly [member: string]: Json } = {},
): WebResponse {
  return answer(ADMIN_ERRORS[code].status, { code, error, fix, ...details });
}

/** The error for a command that has to wait until the node is ready. */
export function notReady(reason: string): WebResponse {
  const fix = 'retry when /readyz returns 200, or use another node';
  return refusal('unavailable', `this node is not ready: ${reason}`, fix);
}

/** The error for an object that this node lacks and an unreachable node may have. */
export function peersUnreachable(error: string): WebResponse {
  const fix = 'retry, or check the nodes with: akamu cluster status';
  return refusal('peers_unreachable', `${error}, and some nodes are unreachable`, fix);
}

function answer(status: number, body: { readonly [member: string]: Json }): WebResponse {
  const headers = [
    ['Content-Type', 'application/json'],
    ['Cache-Control', 'no-store'],
  ] as const;
  return { status, headers, body: `${JSON.stringify(body)}\n`, route: 'admin' };
}
