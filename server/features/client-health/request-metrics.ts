// Counts a request, and logs why it was rejected, because some clients do not show the error.

import type { Log } from '../../../io/log.ts';
import type { Metrics } from '../../../io/metrics.ts';
import type { Exchange } from './outcomes/exchange.ts';

export function countRequest(
  metrics: Metrics,
  log: Log,
  exchange: Exchange,
  seconds: number,
): void {
  const { route, status, target, error } = exchange;
  metrics.increment('akamu_http_requests_total', { route, status: String(status) });
  metrics.observe('akamu_http_request_seconds', seconds);
  if (!error?.problem) return;
  const { problem, detail } = error;
  metrics.increment('akamu_acme_problems_total', { type: problem });
  log.debug('acme', 'request rejected', { path: target, problem, detail });
}
