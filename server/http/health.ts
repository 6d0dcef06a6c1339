// The health checks, which every listener serves, and other plain-text pages.

import type { RequestListener } from 'node:http';
import { CUT_OFF } from '../../core/admin/errors.ts';
import { type Explanation, explanationText, withContext } from '../../core/lib/explanation.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import type { Engine } from '../node/engine.ts';
import { EXPLANATION_HEADER, encodeExplanation } from './explanation.ts';
import { send } from './server.ts';

export interface Page {
  readonly status: number;
  readonly type: string;
  readonly body: string;
  readonly headers?: WebResponse['headers'];
}

/** For `akamu ready --wait`. A query, so that a node without this check reports its readiness. */
export const MAINTENANCE_HEALTH = '/readyz?for=maintenance';

/** Marks the only failure of `/readyz` during which commands work as on a ready node. */
export const CUT_OFF_HEADER = 'Akamu-Cut-Off';

const TEXT = 'text/plain; charset=utf-8';
const READY_PAGE: Page = { status: 200, type: TEXT, body: 'ready\n' };
export const NOT_FOUND: WebResponse = response({ status: 404, type: TEXT, body: 'not found\n' });
export const USE_GET: WebResponse = response({
  status: 405,
  type: TEXT,
  body: 'use GET\n',
  headers: [['Allow', 'GET, HEAD']],
});

export function passesReadyz({ unreadyReason, isCutOff }: Engine): boolean {
  return unreadyReason === undefined && !isCutOff;
}

/** Serves the health checks, and passes other requests to `next`. */
export function withHealth(engine: Engine, next: RequestListener): RequestListener {
  const pages = healthPages(engine, () => undefined);
  return (message, reply) => {
    const page = message.url?.startsWith('/acme/') ? undefined : pages.get(pathOf(message.url));
    if (page === undefined) next(message, reply);
    else send(message, reply, renderPage(message.method, page));
  };
}

export function healthPages(
  engine: Engine,
  reason: () => string | undefined,
  whenCutOff: () => Page | undefined = () => (engine.isCutOff ? cutOffPage() : undefined),
): ReadonlyMap<string, () => Page> {
  return new Map<string, () => Page>([
    ['/healthz', () => ({ status: 200, type: TEXT, body: 'alive\n' })],
    [
      '/readyz',
      () => {
        const { unreadyReason, outdatedSecret: warning } = engine;
        const cutOff = unreadyReason === undefined && whenCutOff();
        if (cutOff) return cutOff;
        if (unreadyReason === undefined && warning !== undefined)
          return { ...READY_PAGE, headers: [[EXPLANATION_HEADER, encodeExplanation(warning)]] };
        if (unreadyReason === undefined) return READY_PAGE;
        const more = reason();
        const text = more === undefined ? unreadyReason : `${unreadyReason}\n${more}`;
        return notReadyPage(text, engine.isDownloading, engine.unreadyExplanation);
      },
    ],
  ]);
}

/** `akamu ready --wait` has no deadline during a download. */
export function notReadyPage(
  reason: string,
  isDownloading: boolean,
  explanation?: Explanation,
): Page {
  const headers: [string, string][] = [['Akamu-Downloading', `${isDownloading}`]];
  if (explanation !== undefined)
    headers.push([EXPLANATION_HEADER, encodeExplanation(withContext('not ready', explanation))]);
  return { status: 503, type: TEXT, body: `not ready: ${reason}\n`, headers };
}

function cutOffPage(): Page {
  const page = notReadyPage(CUT_OFF.problem, false, CUT_OFF);
  return { ...page, headers: [...page.headers!, [CUT_OFF_HEADER, 'true']] };
}

/** The node serves, but others must not be taken down. Waiting would not change that. */
export function degradedPage(warning: Explanation): Page {
  const headers = [
    ['Akamu-Degraded', 'true'],
    [EXPLANATION_HEADER, encodeExplanation(warning)],
  ] as const;
  return {
    status: 503,
    type: TEXT,
    body: `${READY_PAGE.body}${explanationText(warning)}\n`,
    headers,
  };
}

export function renderPage(
  method: string | undefined,
  page: (() => Page) | undefined,
): WebResponse {
  if (page === undefined) return NOT_FOUND;
  return method === 'GET' || method === 'HEAD' ? response(page()) : USE_GET;
}

function response({ status, type, body, headers: more = [] }: Page): WebResponse {
  const headers = [['Content-Type', type], ['Cache-Control', 'no-store'], ...more] as const;
  return { status, headers, body, route: 'admin' };
}

export function pathOf(url: string | undefined): string {
  return (url ?? '/').split('?', 1)[0]!;
}
