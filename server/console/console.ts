// Serves the web console on the admin listener: its pages, style sheet and script. Invariant: every
// page has the strict Content-Security-Policy, and a visitor who is not logged in gets only the
// login page. Never here: the contents of pages, which features declare.

import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { httpStatus } from '../../core/admin/response.ts';
import type { WebResponse } from '../../core/lib/web.ts';
import { adviceOf, type Refusal } from '../../core/runtime/result.ts';
import { isBlank, printableData } from '../../io/printable.ts';
import { withCookie } from '../api/answer.ts';
import { isEncrypted, isLocalConnection, queryString } from '../api/caller.ts';
import { HTTPS_REQUIRED, type OperatorRoutes } from '../api/handler.ts';
import type { Viewer } from './frame.ts';
import type { Html } from './html.ts';
import { frame, linkedPages } from './layout.ts';
import { loginPage, refusalPage } from './login.ts';
import { LOGO } from './logo.ts';
import { type ConsolePage, pageAt } from './page.ts';
import { UI } from './paths.ts';
import { CONSOLE_POLICY, CONSOLE_STYLE } from './style.ts';

type OpenApi = OperatorRoutes['pageApi'];

/** Handles a browser's GET; undefined if there is no such page. `ssoUrl` starts single sign-on. */
export type Console = (
  path: string,
  message: IncomingMessage,
  openApi: OpenApi,
  ssoUrl?: string,
) => Promise<WebResponse> | undefined;

/** Also served without the console's prefix, as in the link that a new server prints. */
const LOGIN = '/login';
const SCRIPT = new URL('../../dist/server/console-script-main.js', import.meta.url);

/** The part of a page's context that is the same for every viewer. */
export type Site = Pick<Viewer, 'caName' | 'baseUrl' | 'routes'> & {
  readonly pages: readonly ConsolePage[];
};

export function openConsole(site: () => Site): Console {
  const files = new Map<string, WebResponse>([
    ['/console.css', file('text/css', CONSOLE_STYLE)],
    ['/main.js', file('text/javascript', readFileSync(SCRIPT, 'utf8'))],
    ['/console.svg', file('image/svg+xml', iconOf(LOGO))],
  ]);
  return (fullPath, message, openApi, ssoUrl) => {
    if (fullPath === '/' || fullPath === UI) return Promise.resolve(goTo(`${UI}/`));
    const path = fullPath.startsWith(`${UI}/`)
      ? fullPath.slice(UI.length)
      : fullPath === LOGIN
        ? LOGIN
        : '';
    const known = files.get(path);
    if (known !== undefined) return Promise.resolve(known);
    const query = new URLSearchParams(queryString(message));
    if (path === LOGIN) return Promise.resolve(login(message, backOf(query.get('back')), ssoUrl));
    const page = pageAt(site().pages, path)?.page;
    const text = query.get('find');
    if (page?.search !== undefined && text !== null) {
      const search = new URLSearchParams(page.search.query(text.trim()));
      return Promise.resolve(goTo(`${UI}${path}?${search.toString()}`));
    }
    // A form also sends the fields that were left blank.
    const filled = new URLSearchParams([...query].filter(([, value]) => !isBlank(value)));
    return page && render(path, filled, message, openApi, site(), ssoUrl);
  };
}

/** No login form over cleartext: by the time we rejected the token, it would be exposed. */
function login(
  message: IncomingMessage,
  back: string,
  ssoUrl: string | undefined,
  isFromOtherSite = false,
): WebResponse {
  if (isLocalConnection(message) || isEncrypted(message))
    return document(200, loginPage(back, ssoUrl, { isFromOtherSite }));
  return refusal(HTTPS_REQUIRED, message);
}

async function render(
  path: string,
  query: URLSearchParams,
  message: IncomingMessage,
  openApi: OpenApi,
  site: Site,
  ssoUrl: string | undefined,
): Promise<WebResponse> {
  const api = await openApi(message);
  if ('refused' in api) {
    const isLink =
      api.refused.code === 'cross_site_request' && message.headers['sec-fetch-mode'] === 'navigate';
    if (isLink) return login(message, backOf(message.url ?? '/'), ssoUrl, true);
    return refusal(api.refused, message, ssoUrl);
  }
  const { caller, cookie } = api;
  // The start page is the first one that the viewer may open.
  const start = path === '/' ? linkedPages(site.pages, { ...site, caller })[0]?.path : undefined;
  if (start !== undefined && start !== path) return goTo(UI + start);
  const { page, id } = pageAt(site.pages, path)!;
  const get = (route: string, search = '') =>
    api.request('GET', `${route.replace(/\{\w+\}/, () => id)}?${search}`);
  const [firstRoute, ...otherRoutes] = page.routes;
  const [answer, ...results] = await Promise.all([
    page.load?.(api, query) ?? get(firstRoute, String(page.query?.(query) ?? query)),
    ...otherRoutes.map((route) => get(route)),
  ]);
  const invalid =
    !answer.ok && answer.code === 'invalid_request' && page.hasFilters ? answer : undefined;
  const first = invalid ? await get(firstRoute) : answer;
  const [data, ...others] = [first, ...results].map((result, at) => {
    const mayBeDisabled = page.routes[at] === page.allowsDisabled;
    if (!result.ok && result.code === 'not_enabled' && mayBeDisabled) return null;
    // Bidirectional control characters could make text appear different from what was sent.
    return result.ok ? printableData(result.value) : undefined;
  });
  if (!first.ok && data !== null) return refusal(first, message);
  const viewer: Viewer = { ...site, caller, path, query, invalid, nowMs: Date.now() };
  const content = frame(site.pages, viewer, page.title, page.render(data, viewer, ...others), api);
  const shown = document(invalid ? 400 : 200, content);
  return cookie === undefined ? shown : withCookie(shown, cookie);
}

function refusal(refused: Refusal, message: IncomingMessage, ssoUrl?: string): WebResponse {
  const path = backOf(message.url ?? '/');
  const { error } = refused;
  const status = httpStatus(refused);
  if (status === 401) {
    const isNew = message.headers.cookie === undefined;
    return document(401, loginPage(path, ssoUrl, isNew ? {} : { reason: error }));
  }
  const title = status === 404 ? 'Not found' : status === 403 ? 'Access denied' : 'Request failed';
  // The same query would be rejected again.
  const retry = status === 400 ? path.split('?', 1)[0]! : path;
  return document(status, refusalPage(title, error, adviceOf(refused), retry));
}

export function goTo(to: string): WebResponse {
  return { status: 303, headers: [['Location', to]], body: '', route: 'admin' };
}

/** Allows only local paths, to prevent an open redirect. */
export function backOf(path: string | null): string {
  return path !== null && /^\/(?![/\\])[\x21-\x7e]*$/.test(path) ? path : `${UI}/`;
}

export function document(status: number, page: Html): WebResponse {
  return response(status, 'text/html', page.markup, ['Cache-Control', 'no-store']);
}

function file(type: string, body: string): WebResponse {
  const tag = `"${hash('sha256', body, 'base64url').slice(0, 22)}"`;
  return response(200, type, body, ['Cache-Control', 'no-cache'], ['ETag', tag]);
}

function response(status: number, type: string, body: string, ...more: WebResponse['headers']) {
  const headers = [
    ['Content-Type', `${type}; charset=utf-8`],
    ...more,
    ['Content-Security-Policy', CONSOLE_POLICY],
    ['X-Content-Type-Options', 'nosniff'],
    ['Referrer-Policy', 'same-origin'],
    ['Cross-Origin-Opener-Policy', 'same-origin'],
  ] as const;
  return { status, headers, body, route: 'admin' } as const;
}

/** A standalone image, which inherits no colour from the page. */
function iconOf({ markup }: Html): string {
  return markup
    .replace('<svg ', '<svg xmlns="http://www.w3.org/2000/svg" ')
    .replace('currentColor', '#0b6b5d');
}
