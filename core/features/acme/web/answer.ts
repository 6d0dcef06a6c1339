// Renders a handler's result as a response: status, JSON, links (RFC 8288), the standard ACME
// headers (RFC 8555 §6.5, §7.1) and CORS.
// Invariant: every problem document that the server sends is built here.

import type { RecordKey } from '../../../crdt/record.ts';
import type { Json } from '../../../lib/json.ts';
import type { WebResponse } from '../../../lib/web.ts';
import type { Work } from '../../../runtime/throttle.ts';
import { ACME_LIMITS } from '../limits.ts';
import type { Policy } from '../policy.ts';
import { type Problem, problem, problemDocument } from './problem.ts';

export interface Answer {
  readonly status: number;
  /** An object becomes JSON; text and bytes need a `contentType`. */
  readonly body?: { readonly [member: string]: Json } | string | Uint8Array;
  readonly contentType?: string;
  readonly location?: string;
  readonly links?: readonly Link[];
  readonly retryAfterSecs?: number;
  readonly headers?: { readonly [name: string]: string };
}

export interface Link {
  readonly url: string;
  readonly rel: string;
}

/** A handler responds, or asks to run again when a record changes or after `ms`. */
export type Outcome =
  | { readonly kind: 'answer'; readonly answer: Answer }
  | { readonly kind: 'wait'; readonly key: RecordKey; readonly ms: number };

/** A request for new work has passed every check, but the throttle has not admitted it. */
export interface Throttled extends Work {
  readonly kind: 'throttled';
}

export function answer(status: number, parts: Omit<Answer, 'status'> = {}): Outcome {
  return { kind: 'answer', answer: { status, ...parts } };
}

export function waitFor(kind: string, id: string, ms: number): Outcome {
  return { kind: 'wait', key: { kind, id }, ms };
}

export function problemAnswer(error: Problem): Answer {
  return {
    status: error.status,
    body: problemDocument(error),
    contentType: 'application/problem+json',
    ...(error.extras.headers !== undefined && { headers: error.extras.headers }),
  };
}

export interface Framing {
  readonly route: string;
  /** Set on every answer to a POST, and on new-nonce. */
  readonly nonce?: string | undefined;
  /** Whether this is an ACME resource, which links to its directory. */
  readonly indexLink: boolean;
  readonly problem?: string | undefined;
}

export function renderAnswer(policy: Policy, answer: Answer, framing: Framing): WebResponse {
  const headers: (readonly [string, string])[] = [['Access-Control-Allow-Origin', '*']];
  const { body = '', contentType } = answer;
  const isJson = typeof body === 'object' && !(body instanceof Uint8Array);
  if (isJson) headers.push(['Content-Type', contentType ?? 'application/json']);
  else if (contentType !== undefined) headers.push(['Content-Type', contentType]);
  if (framing.nonce !== undefined) headers.push(['Replay-Nonce', framing.nonce]);
  if (framing.nonce !== undefined) headers.push(['Cache-Control', 'no-store']);
  // The HTTP layer omits the CORS headers if the request has no Origin.
  else headers.push(['Vary', 'Origin']);
  if (answer.location !== undefined) headers.push(['Location', answer.location]);
  if (framing.indexLink) headers.push(['Link', `<${policy.baseUrl}/acme/directory>;rel="index"`]);
  for (const link of answer.links ?? []) headers.push(['Link', `<${link.url}>;rel="${link.rel}"`]);
  if (answer.retryAfterSecs !== undefined) {
    headers.push(['Retry-After', String(answer.retryAfterSecs)]);
  }
  headers.push(['Access-Control-Expose-Headers', 'Link, Location, Replay-Nonce, Retry-After']);
  if (answer.headers !== undefined) headers.push(...Object.entries(answer.headers));
  const response: WebResponse = {
    status: answer.status,
    headers,
    body: isJson ? JSON.stringify(body) : body,
    route: framing.route,
  };
  return framing.problem === undefined ? response : { ...response, problem: framing.problem };
}

/** The problem type of a busy response. */
export const BUSY = 'serverInternal';

/** The response of a node that cannot take a request now: 503 with Retry-After. */
export function busyAnswer(why: string): Answer {
  const error = problem(BUSY, why, { status: 503 });
  return { ...problemAnswer(error), retryAfterSecs: ACME_LIMITS.retryAfterSecs };
}
