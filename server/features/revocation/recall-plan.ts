// The terms of a new recall, as requests and in words, for the command and the console alike.

import { RECALL_PAGE } from '../../../core/features/revocation/recall.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { formatSecond } from '../../../io/printable.ts';
import type { Action } from './selection.ts';

export interface RecallOptions {
  readonly name?: string | undefined;
  readonly reason: number;
  readonly explanation?: string | undefined;
  readonly revokeInDays?: number | undefined;
  readonly revokeReplaced: boolean;
}

export const REVOKE_IN_DAYS = { min: 0, max: 9_999 };
const MAX_RECALLED = 1_000_000;

export function planRecall(options: RecallOptions, nowMs: number) {
  const { reason, explanation, revokeInDays, revokeReplaced } = options;
  const name = options.name ?? `recall-${formatSecond(nowMs).replace(/\D/g, '')}`;
  const path = `/admin/recalls/${encodeURIComponent(name)}`;
  const deadlineMs = revokeInDays === undefined ? undefined : nowMs + revokeInDays * DAY_MS;
  const revokeAt = deadlineMs === undefined ? undefined : new Date(deadlineMs).toISOString();
  const when = [
    ...(revokeReplaced ? ['an hour after it is replaced'] : []),
    ...(deadlineMs === undefined ? [] : [`on ${formatSecond(deadlineMs)} at the latest`]),
  ];
  return {
    name,
    action: { kind: 'recall', reason, path, limit: MAX_RECALLED } satisfies Action,
    question: (certificates: string) => {
      const fate = when.length === 0 ? 'revoke none' : `revoke each ${when.join(', ')}`;
      return `Ask clients to renew ${certificates} now, and ${fate}?`;
    },
    bodies: (all: readonly string[]) =>
      Array.from({ length: Math.ceil(all.length / RECALL_PAGE) }, (_, page) => {
        const serials = all.slice(page * RECALL_PAGE, (page + 1) * RECALL_PAGE);
        return { reason, explanation, revokeAt, revokeReplaced, serials };
      }),
  };
}
