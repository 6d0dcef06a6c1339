// The way of requests for the log, past the core: they ask for nothing but rows of the database.
// Invariant: only so many are answered at a time, so that auditors never slow down who wants a
// certificate. Never here: what the log answers (server/issuance-log/pages.ts).

import type { IncomingMessage, RequestListener } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import type { WebResponse } from '../../core/contract/effect.ts';
import { AWAY, answerTo, isLogPath, type LogView } from '../issuance-log/pages.ts';
import { USE_GET } from './admin.ts';
import { type Observer, send } from './http.ts';

/** Requests under way; one more is to come again in a second. */
const MOST = 16;
const compress = promisify(gzip);

/** Answers what the log is asked, if there is one, and leaves everything else to `next`. */
export function withLog(
  view: () => LogView | undefined,
  observe: Observer,
  next: RequestListener,
): RequestListener {
  let underWay = 0;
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
      observe({ method, target: url }, response, (performance.now() - startedMs) / 1000);
      send(message, reply, response);
    };
    if (method !== 'GET' && method !== 'HEAD') answer(USE_GET);
    else if (underWay >= MOST) answer(AWAY);
    else {
      underWay++;
      answerTo(log, path)
        .then((response) => compressed(message, response))
        .catch(() => AWAY)
        .then(answer)
        .finally(() => underWay--);
    }
  };
}

/** tlog-tiles, Log entries: bundles compress well, and hashes do not at all. */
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
