// The check for clients that this node has turned away, and that have had no certificate since.
// Invariant: anyone can cause these findings, so they are never errors, and have no subjects.

import { TERMS, termOf } from '../../../../core/features/acme/records/search-terms.ts';
import { backdatingMs, DAY_MS } from '../../../../core/lib/time.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { check, listDetails } from '../../../health/check.ts';
import { UNKNOWN_ACCOUNT } from '../outcomes/exchange.ts';
import { clientHistory } from '../outcomes/history.ts';
import { mostCommon } from '../outcomes/tally.ts';
import { MAX_KEPT, type RefusedRequest } from '../refused-clients.ts';
import { fixFor } from './fixes.ts';

/** Clients choose this text, and it goes into mail and chat. */
const MAX_LISTED = 5;
/** For each name. The newest certificate need not be the last to expire. */
const MAX_CERTIFICATES = 20;
/** A rule should refuse some people. This many in a row suggests that it refuses everyone. */
const MIN_REFUSED_PEOPLE = 3;
const MESSAGES = {
  'unknown-accounts': 'Clients with an unknown account cannot renew',
  'requests-denied': 'Clients were denied in the last day, and have not succeeded since',
} as const;

export const CLIENT_CHECK = check({
  finds: {
    'unknown-accounts': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc:
        'In the last day, clients used accounts that this CA does not know, such as those of ' +
        'another CA or a lost database. Restore that database, or ' +
        '[register them again](#register-again).',
    },
    'requests-denied': {
      severity: 'warning',
      scope: 'node',
      canBeTransient: true,
      doc: 'In the last day, the node turned away clients that have not obtained a certificate since.',
    },
  },
  needs: 'running',
  run: async ({ outcomes: { refused, attempts }, reader, config, nowMs }) => {
    for (const request of refused.recent(nowMs)) {
      if (reader && (await wasIssuedSince(reader, request)))
        refused.forget((each) => each === request);
    }
    const groups = Map.groupBy(withoutRoutineLogins(refused.recent(nowMs)), codeOf);
    if (groups.size === 0) return [];
    const hasIssued = await attempts.hasIssued(clientHistory(reader, config.server.trustedProxies));
    return [...groups.values()].map((requests) => findingFor(requests, hasIssued, nowMs));
  },
});

/** Anyone can cancel or invent a login, so a login counts only if the provider has sent a token. */
function withoutRoutineLogins(requests: readonly RefusedRequest[]): readonly RefusedRequest[] {
  const people = new Set(requests.flatMap(({ subject }) => subject ?? []));
  return requests.filter(({ step, isAuthenticated, subject }) => {
    return subject ? people.size >= MIN_REFUSED_PEOPLE : step !== 'login' || isAuthenticated;
  });
}

function findingFor(requests: readonly RefusedRequest[], hasIssued: boolean, nowMs: number) {
  const typical = mostCommon(requests);
  const fix = `${fixFor(typical, hasIssued)}. For the full list`;
  // Anyone can send the others, so requests with a verified signature come first.
  const sorted = requests.toSorted((a, b) => Number(b.isAuthenticated) - Number(a.isAuthenticated));
  const total = { count: requests.length, isCapped: requests.length >= MAX_KEPT };
  const newestMs = Math.max(...requests.map(({ firstMs }) => firstMs));
  const code = codeOf(typical);
  return {
    code,
    message: MESSAGES[code],
    ...listDetails(sorted, MAX_LISTED, describe, total),
    fix: code === 'requests-denied' ? `if they should get certificates, ${fix}` : fix,
    command: 'akamu audit list --type denied',
    page: '/audit?type=denied',
    // Further clients are notified at most daily.
    staleBeforeMs: Math.min(newestMs, nowMs - DAY_MS),
  };
}

function codeOf({ problem }: RefusedRequest): keyof typeof MESSAGES {
  return problem === UNKNOWN_ACCOUNT ? 'unknown-accounts' : 'requests-denied';
}

function describe({ names, from, account, problem, detail }: RefusedRequest): string {
  const parts = [names.join(' '), from && `from ${from}`, account && `account ${account}`];
  const client = parts.filter(Boolean).join(', ') || 'a new client';
  return problem === UNKNOWN_ACCOUNT ? client : `${client}: ${detail}`;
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
