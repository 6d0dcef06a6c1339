// The result of a command: a typed value, or an error that says what is wrong and what to do.

import type { AdminErrorCode } from '../lib/error-code.ts';
import type { JsonObject } from '../lib/json.ts';

export interface Refusal {
  readonly ok: false;
  readonly code: AdminErrorCode;
  readonly error: string;
  readonly fix: string;
  readonly details: JsonObject;
}

export type Result<T = object> = { readonly ok: true; readonly value: T } | Refusal;

export function done<T extends object>(value: T): { readonly ok: true; readonly value: T } {
  return { ok: true, value };
}

export function refusal(
  code: AdminErrorCode,
  error: string,
  fix: string,
  details: JsonObject = {},
): Refusal {
  return { ok: false, code, error, fix, details };
}

/** The error for a command that has to wait until the node is ready. */
export function notReady(reason: string): Refusal {
  const fix = 'retry when /readyz returns 200, or use another node';
  return refusal('unavailable', `this node is not ready: ${reason}`, fix);
}

/** The error for a command whose write peers would reject. */
export function notStorable(kind: string, field: string): Refusal {
  const error = `nothing was changed, because the ${kind} record would be invalid (${field})`;
  const fix = 'check the request for a mistyped ID, unusual characters or a very long value';
  return refusal('invalid_request', error, fix);
}

/** Replaces a result whose write no peer has stored, if the durability is `strict`. */
export const NOT_REPLICATED = refusal(
  'not_replicated',
  'the change is saved on this node, but no peer has confirmed it',
  'it replicates when a peer is back; check the nodes with: akamu cluster status',
);
