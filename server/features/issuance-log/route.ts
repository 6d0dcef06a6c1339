// Routes issuance log requests around the core, since they only read database rows. Invariant:
// their concurrency is limited, so auditors never slow down issuance. Never here: the responses
// (server/features/issuance-log/endpoints.ts).

import type { IncomingMessage, RequestListener } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { WebResponse } from '../../../core/lib/web.ts';
import { USE_GET } from '../../http/health.ts';
import { type Observer, send } from '../../http/server.ts';
import { answerTo, isLogPath, type LogView, UNAVAILABLE } from './endpoints.ts';

/** Maximum concurrent requests. Further ones are told to retry in a second. */
const MAX_IN_FLIGHT = 16;
const compress = promisify(gzip);

/** Serves the issuance log, if there is one, and passes other requests to `next`. */
export function withLog(
  view: () => LogView | undefined,
  observe: Observer,
  next: RequestListener,
): RequestListener {
  let inFlight = 0;
  return (message, reply) => {
    const { method = '', url = '' } = message;
    const path = url.split('?', 1)[0]!;
    const log = isLogPath(path) ? view() : undefined;
    if (log === undefined) {
      next(message, reply);
      return;
    }
    const startedMs = performance.now();
    const answer = (response: WebResponse): void => {
      observe({ message, target: url }, response, (performance.now() - startedMs) / 1000);
      send(message, reply, response);
    };
    if (method !== 'GET' && method !== 'HEAD') answer(USE_GET);
    else if (inFlight >= MAX_IN_FLIGHT) answer(UNAVAILABLE);
    else {
      inFlight++;
      void answerTo(log, path)
        .then((response) => compressed(message, response))
        .catch(() => UNAVAILABLE)
        .then(answer)
        .finally(() => inFlight--);
    }
  };
}

/** Entry bundles compress well; hash tiles do not (tlog-tiles, "Log entries"). */
async function compressed(
  { headers, url = '' }: IncomingMessage,
  response: WebResponse,
): Promise<WebResponse> {
  if (response.status !== 200 || !url.includes('/tile/entries/')) return response;
  const varied = [...response.headers, ['Vary', 'Accept-Encoding']] as const;
  if (!/\bgzip\b(?!\s*;\s*q=0(?:\.0*)?(?:,|$))/.test(String(headers['accept-encoding'] ?? ''))) {
    return { ...response, headers: varied };
  }
  const body = new Uint8Array(await compress(response.body));
  return { ...response, headers: [...varied, ['Content-Encoding', 'gzip']], body };
}
