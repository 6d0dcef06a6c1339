// The HTTP endpoints under /ca/log/ (c2sp.org/mtc-tlog, Serving Issuance Logs): the log CA's
// certificate, and the checkpoint, tiles and entries of log 1. They only read this node's database,
// so they bypass the core.
// Invariant: nothing beyond the signed checkpoint is served, and any request reads only a few rows.
// Their concurrency is limited, so auditors never slow down issuance.

import type { IncomingMessage, RequestListener } from 'node:http';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { FORMAT } from '../../../core/features/issuance-log/format.ts';
import type { WebResponse } from '../../../core/lib/web.ts';
import { USE_GET } from '../../http/health.ts';
import { type Observer, send } from '../../http/server.ts';
import type { LogReader } from './log-reader.ts';
import { readTilePath, type TileName, tileWidthAt, writeBundle } from './resources.ts';

/** Read access to a node's log; undefined while its database is unavailable. */
export interface LogView {
  readonly anchorPem: string;
  readonly reader: Pick<LogReader, 'checkpoint' | 'tile' | 'entries'> | undefined;
  /** The signature lines of external cosigners for the checkpoint of this size. */
  readonly linesFor?: (size: number) => string;
}

export const LOG_PATH = '/ca/log';
const FIRST = `${LOG_PATH}/1/`;
const TEXT = 'text/plain; charset=utf-8';
const BYTES = 'application/octet-stream';
/** tlog-tiles, Checkpoints: cache for a few seconds at most. */
const BRIEF = 'public, max-age=5';
const FOR_GOOD = 'public, max-age=31536000, immutable';

/** Maximum concurrent requests. Further ones are told to retry in a second. */
const MAX_IN_FLIGHT = 16;
const compress = promisify(gzip);

/** Whether a path belongs to the log. A CA named "log" has its own paths under the same prefix. */
export function isLogPath(path: string): boolean {
  return path === `${LOG_PATH}/anchor` || path.startsWith(FIRST);
}

/** The response when the database is unavailable or overloaded. */
export const UNAVAILABLE: WebResponse = page(
  503,
  TEXT,
  'the log is temporarily unavailable; try again\n',
  'no-store',
  [['Retry-After', '1']],
);

/** `path` must satisfy `isLogPath`. */
export async function answerTo(view: LogView, path: string): Promise<WebResponse> {
  const { anchorPem, reader } = view;
  if (path === `${LOG_PATH}/anchor`) {
    return page(200, 'application/x-pem-file', anchorPem, 'no-cache');
  }
  if (reader === undefined) return UNAVAILABLE;
  const name = path.slice(FIRST.length);
  const tile = readTilePath(name);
  if (name !== 'checkpoint' && tile === undefined) return missing('not found');
  const checkpoint = await reader.checkpoint();
  if (checkpoint === undefined) return missing('the log has no entries yet');
  if (tile === undefined) {
    return page(200, TEXT, checkpoint.note + (view.linesFor?.(checkpoint.size) ?? ''), BRIEF);
  }
  if (tile.width > tileWidthAt(checkpoint.size, tile))
    return missing('this tile is beyond the end of the log');
  const bytes = await contentOf(reader, tile);
  return bytes === undefined ? UNAVAILABLE : page(200, BYTES, bytes, FOR_GOOD);
}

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

async function contentOf(
  reader: NonNullable<LogView['reader']>,
  { level, index, width }: TileName,
): Promise<Uint8Array | undefined> {
  if (level !== 'entries') {
    return (await reader.tile(level, index))?.subarray(0, width * FORMAT.hashBytes);
  }
  const entries = await reader.entries(index);
  if (entries.length < width) return undefined;
  return writeBundle(entries.slice(0, width).map(({ entry }) => entry));
}

function missing(reason: string): WebResponse {
  // Not cacheable: it may exist a moment later.
  return page(404, TEXT, `${reason}\n`, 'no-store');
}

function page(
  status: number,
  type: string,
  body: string | Uint8Array,
  caching: string,
  more: WebResponse['headers'] = [],
): WebResponse {
  const headers = [['Content-Type', type], ['Cache-Control', caching], ...more] as const;
  return { status, headers, body, route: 'log' };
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
