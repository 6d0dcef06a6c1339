// What every console page is built from: its viewer, the HTML document and the heading.

import { assert } from '../../core/lib/assert.ts';
import type { Refusal } from '../../core/runtime/result.ts';
import { type Caller, type Route, refuseRole } from '../api/route.ts';
import { type Html, html } from './html.ts';
import { UI } from './paths.ts';

/** The logged-in operator and the context of the page. */
export interface Viewer {
  readonly caller: Caller;
  /** The admin routes, which say what each role may do. */
  readonly routes: readonly Route[];
  /** The name of the default CA. */
  readonly caName: string;
  readonly baseUrl: string;
  readonly path: string;
  readonly query: URLSearchParams;
  /** Why the query was rejected. The page's data is then not a result of it. */
  readonly invalid?: Refusal | undefined;
  readonly nowMs: number;
}

export function renderDocument(title: string, body: Html): Html {
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
<link rel="stylesheet" href="${UI}/console.css">
<link rel="icon" href="${UI}/console.svg" type="image/svg+xml">
<script type="module" src="${UI}/main.js"></script>
</head>
<body>
<a class="skip" href="#main">Skip to content</a>
${body}
</body>
</html>
`;
}

export function heading(
  title: Html | string,
  more: {
    readonly parent?: readonly [path: string, title: string];
    readonly lead?: Html | string;
    readonly actions?: Html | undefined;
  } = {},
): Html {
  const { parent, lead, actions } = more;
  return html`<div class="heading"><div>
${parent && html`<a class="parent" href="${UI}${parent[0]}">${parent[1]}</a>`}
<h1>${title}</h1>
${lead === undefined ? undefined : html`<p class="lead">${lead}</p>`}
</div>${actions && html`<div class="acts">${actions}</div>`}</div>`;
}

/**
 * Whether to offer a route, such as `POST /admin/revoke`. This only hides controls: the server
 * checks the role again.
 */
export function may({ caller, routes }: Pick<Viewer, 'caller' | 'routes'>, act: string): boolean {
  const route = routes.find(({ method, path }) => `${method} ${path}` === act);
  assert(route, `the admin route ${act} must exist`);
  return refuseRole(caller, route) === undefined;
}
