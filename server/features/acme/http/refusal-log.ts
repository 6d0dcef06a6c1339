// Logs at debug level why ACME requests were rejected, for troubleshooting clients that do not show
// the error. Invariant: client input appears only in field values, never as a log line of its own.
// Never here: metrics (../metrics.ts).

import { isJsonObject, parseJson } from '../../../../core/lib/json.ts';
import type { WebResponse } from '../../../../core/lib/web.ts';
import type { Log } from '../../../../io/log.ts';

/** Logs a response that is a problem document (RFC 7807), even a forwarded one. */
export function logRefusal(log: Log, target: string, { status, body }: WebResponse): void {
  if (status < 400 || typeof body !== 'string') return;
  const problem = parseJson(body);
  if (!isJsonObject(problem)) return;
  const { type, detail } = problem;
  if (typeof type !== 'string' || typeof detail !== 'string') return;
  log.debug('acme', 'request rejected', { path: target, problem: type.split(':').at(-1)!, detail });
}
