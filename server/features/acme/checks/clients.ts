// The check for clients that this node has turned away, and that have had no certificate since.
// Invariant: anyone can cause these findings, so they are never errors, and have no subjects.

import { TERMS, termOf } from '../../../../core/features/acme/records/search-terms.ts';
import { backdatingMs, DAY_MS } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { check } from '../../../health/check.ts';
import { listDetails } from '../../../health/details.ts';
import { MAX_KEPT, type RefusedRequest } from '../http/refused-clients.ts';
import { UNKNOWN_ACCOUNT } from '../outcomes/exchange.ts';

/** Clients choose this text, and it goes into mail and chat. */
const MAX_LISTED = 5;
/** For each name. The newest certificate need not be the last to expire. */
const MAX_CERTIFICATES = 20;

export const CLIENT_CHECK = check({
  finds: {
    'unknown-accounts': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'In the last day, clients used accounts that this CA does not know, such as those of another CA or a lost database. [Register them again](#register-again).',
    },
    'requests-denied': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'In the last day, the node turned away clients that have not obtained a certificate since.',
    },
  },
  run: async ({ outcomes: { refused }, node, reader, nowMs }) => {
    if (node !== 'stopped' && reader !== undefined) {
      for (const request of refused.recent(nowMs)) {
        if (await wasIssuedSince(reader, request)) refused.forget((each) => each === request);
      }
    }
    const requests = refused.recent(nowMs);
    const unknown = requests.filter(({ problem }) => problem === UNKNOWN_ACCOUNT);
    const denied = requests.filter(({ problem }) => problem !== UNKNOWN_ACCOUNT);
    const findings = [
      {
        code: 'unknown-accounts' as const,
        message: 'Clients with an unknown account cannot renew',
        fix: 'register these hosts again (see docs/topics/troubleshooting.md). For the full list',
        ...summarize(unknown, describe, nowMs),
      },
      {
        code: 'requests-denied' as const,
        message: 'Clients were denied in the last day, and have not succeeded since',
        fix: 'if they should get certificates, correct the client or the policy. For the full list',
        ...summarize(denied, (request) => `${describe(request)}: ${request.detail}`, nowMs),
      },
    ];
    return findings.filter(({ details }) => details.length > 0);
  },
});

function summarize(
  requests: readonly RefusedRequest[],
  lineOf: (request: RefusedRequest) => string,
  nowMs: number,
) {
  // Anyone can send the others, so requests with a verified signature come first.
  const sorted = requests.toSorted((a, b) => Number(b.isAuthenticated) - Number(a.isAuthenticated));
  const total = { count: requests.length, isCapped: requests.length >= MAX_KEPT };
  const newestMs = Math.max(0, ...requests.map(({ firstMs }) => firstMs));
  return {
    ...listDetails(sorted, MAX_LISTED, lineOf, total),
    command: 'akamu audit list --type denied',
    page: '/audit?type=denied',
    // Further clients are notified at most daily.
    staleBeforeMs: Math.min(newestMs, nowMs - DAY_MS),
  };
}

function describe({ names, from, account }: RefusedRequest): string {
  const parts = [names.join(' '), from && `from ${from}`, account && `account ${account}`];
  return parts.filter(Boolean).join(', ') || 'a new client';
}

/** The client's next attempt may have gone to another node. */
async function wasIssuedSince(reader: Reader, { names, atMs }: RefusedRequest): Promise<boolean> {
  const sql = `SELECT (SELECT not_before_ms FROM certificates WHERE serial = found.id), at_ms
    FROM (SELECT id, at_ms FROM search_terms WHERE term = ? AND at_ms > ?
      ORDER BY at_ms DESC LIMIT ${MAX_CERTIFICATES}) found`;
  const isLater = (row: readonly unknown[]): boolean => {
    const [notBeforeMs = 0, notAfterMs = 0] = row.map(Number);
    return notBeforeMs + backdatingMs(notAfterMs - notBeforeMs) >= atMs;
  };
  for (const name of names) {
    const rows = await reader.rows(sql, [termOf(TERMS.name, name), atMs]);
    if (!rows.some(isLater)) return false;
  }
  return names.length > 0;
}
