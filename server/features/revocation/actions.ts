// A revocation or a recall of many certificates, as requests and in words, for the commands and the
// console alike.

import { RECALL_PAGE } from '../../../core/features/revocation/recall.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { formatSecond } from '../../../io/printable.ts';
import { chunks } from '../../api/find.ts';

export interface Action {
  readonly kind: 'revoke' | 'recall';
  readonly reason: number;
  /** The most certificates that may be selected. */
  readonly limit: number;
  /** Is given a count, such as "2 certificates". */
  readonly question: (certificates: string) => string;
  /** The route that carries it out, and the body of each request. */
  readonly path: string;
  readonly bodies: (serials: readonly string[]) => readonly object[];
}

interface RecallOptions {
  readonly name?: string | undefined;
  readonly reason: number;
  readonly explanation?: string | undefined;
  readonly revokeInDays?: number | undefined;
  readonly revokeReplaced: boolean;
}

/** Revoking more than this calls for a decision about the CA itself. */
export const MAX_REVOKED = 10_000;
const MAX_RECALLED = 1_000_000;
export const REVOKE_IN_DAYS = { min: 0, max: 9_999 };

export function revocationOf(reason: number) {
  return {
    kind: 'revoke',
    reason,
    limit: MAX_REVOKED,
    question: (certificates) => `Permanently revoke ${certificates}?`,
    path: '/admin/revoke',
    bodies: (serials) => serials.map((serial) => ({ serial, reason })),
  } satisfies Action;
}

export function recallOf(options: RecallOptions, nowMs: number) {
  const { reason, explanation, revokeInDays, revokeReplaced } = options;
  const name = options.name ?? `recall-${formatSecond(nowMs).replace(/^\d\d|\D/g, '')}`;
  const deadlineMs = revokeInDays === undefined ? undefined : nowMs + revokeInDays * DAY_MS;
  const revokeAt = deadlineMs === undefined ? undefined : new Date(deadlineMs).toISOString();
  const terms = { reason, explanation, revokeAt, revokeReplaced };
  const when = [
    ...(revokeReplaced ? ['an hour after it is replaced'] : []),
    ...(deadlineMs === undefined ? [] : [`on ${formatSecond(deadlineMs)} at the latest`]),
  ];
  const fate = when.length === 0 ? 'revoke none' : `revoke each ${when.join(', ')}`;
  const action = {
    kind: 'recall',
    reason,
    limit: MAX_RECALLED,
    question: (certificates) => `Ask clients to renew ${certificates} now, and ${fate}?`,
    path: `/admin/recalls/${encodeURIComponent(name)}`,
    bodies: (all) => chunks(all, RECALL_PAGE).map((serials) => ({ ...terms, serials })),
  } satisfies Action;
  return { ...action, name };
}
