// What a browser gets for an unknown path, in place of the JSON error for programs.

import type { IncomingMessage } from 'node:http';
import type { WebResponse } from '../../../../core/lib/web.ts';
import { html } from '../../../console/html.ts';
import { PAGE_HEADERS, publicPage } from './public-page.ts';

/** Undefined for other clients. The URLs are relative, because a base path may precede `url`. */
export function nearMiss({ method, headers, url = '' }: IncomingMessage): WebResponse | undefined {
  if (method !== 'GET' || !/\btext\/html\b/i.test(headers.accept ?? '')) return undefined;
  const [, last, query = ''] = /^[^?]*\/([^/?]+)\/(\?.*)?$/.exec(url) ?? [];
  if (last)
    return { status: 302, headers: [['Location', `../${last}${query}`]], body: '', route: 'none' };
  const home = `./${'../'.repeat(Math.max(0, url.split('?', 1)[0]!.split('/').length - 2))}`;
  const link = html`<p class="buttons"><a href="${home}">Go to the start page</a></p>`;
  const body = publicPage('Page not found', 'Check the address for typos.', link).markup;
  const type = ['Content-Type', 'text/html; charset=utf-8'] as const;
  return { status: 404, headers: [type, ...PAGE_HEADERS], body, route: 'none' };
}
