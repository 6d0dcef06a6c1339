// Ranks the status that a response shows, keeping only the part that must never regress. `expired`,
// `ready` and the `invalid` of an expired order derive from clocks and other records, so they get
// the rank of the stored status beneath them. Failed issuance is stored, so it has its own rank.
// Invariant: a higher rank is a later state.

import { AUTHORIZATION_FAILED } from '../../../core/features/acme/order.ts';
import { ISSUE_PROBLEMS } from '../../../core/features/ca/issuance.ts';
import type { JsonObject } from '../../../core/lib/json.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import { bodyOf } from '../../check/response-body.ts';
import { headerOf, idOf } from './client/exchange-metadata.ts';

export interface Shown {
  /** Kind and id: `order/…`. */
  readonly object: string;
  readonly id: string;
  readonly status: string;
  readonly rank: number;
}

const RANKS: { readonly [kind: string]: { readonly [status: string]: number } } = {
  account: { valid: 0, deactivated: 1, revoked: 2 },
  order: { pending: 0, ready: 0, invalid: 0, processing: 1, valid: 2, canceled: 3 },
  authorization: { pending: 0, expired: 0, valid: 1, invalid: 2, deactivated: 3, revoked: 4 },
};

/** Ranks above `processing` but below `valid`: another node may still issue the certificate. */
const FAILED = 1.5;

/** The object and status that a response shows, if any. */
export function shownBy(response: WebResponse): Shown | undefined {
  if (response.status >= 300) return undefined;
  const body = bodyOf(response);
  switch (response.route) {
    case 'new-account':
    case 'account':
      return shown('account', idOf(headerOf(response, 'Location')), body['status']);
    case 'new-order':
    case 'order':
    case 'finalize':
      return shownOrder(body);
    case 'authz':
    case 'new-authz': {
      const [first] = (body['challenges'] ?? []) as readonly { readonly url: string }[];
      return shown('authorization', idOf(first?.url), body['status']);
    }
    default:
      return undefined;
  }
}

/** Whether the shown status is `expired`, which may hide a stored `valid`. */
export function hidesStatus({ object, status }: Shown): boolean {
  return object.startsWith('authorization/') && status === 'expired';
}

function shownOrder(body: JsonObject): Shown | undefined {
  const order = shown('order', idOf(body['finalize']), body['status']);
  const { type, detail } = (body['error'] ?? {}) as JsonObject;
  const hasFailed =
    ISSUE_PROBLEMS.some((problem) => String(type).endsWith(`:${problem}`)) &&
    !String(detail).startsWith(AUTHORIZATION_FAILED);
  return order && hasFailed ? { ...order, rank: FAILED } : order;
}

function shown(kind: string, id: string, status: unknown): Shown | undefined {
  if (id === '' || typeof status !== 'string') return undefined;
  return { object: `${kind}/${id}`, id, status, rank: RANKS[kind]![status] ?? 0 };
}
