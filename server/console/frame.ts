// The shell around every console page: navigation, search, and who is logged in.
// Invariant: it links only to pages that the viewer may open.

import { assert } from '../../core/lib/assert.ts';
import { type Caller, type Route, refuseRole } from '../api/route.ts';
import { roleName } from './format.ts';
import { type Html, html } from './html.ts';
import { LOGO } from './logo.ts';
import { UI } from './paths.ts';

/** The logged-in operator and the context of the page. */
export interface Viewer {
  readonly who: Caller;
  /** The admin routes, which say what each role may do. */
  readonly routes: readonly Route[];
  /** The name of the default CA. */
  readonly caName: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly nowMs: number;
}

/** `asks`: the route that the page needs. */
type Link = readonly [path: string, title: string, asks: string];

const NAVIGATION: readonly (readonly [group: string, links: readonly Link[]])[] = [
  ['', [['/', 'Overview', '/admin/stats']]],
  [
    'Issuance',
    [
      ['/certificates', 'Certificates', '/admin/certs'],
      ['/orders', 'Orders', '/admin/orders'],
      ['/accounts', 'Accounts', '/admin/accounts'],
      ['/keys', 'EAB keys', '/admin/eab'],
      ['/recalls', 'Recalls', '/admin/recalls'],
    ],
  ],
  [
    'Infrastructure',
    [
      ['/cas', 'Certificate authorities', '/admin/ca'],
      ['/cluster', 'Cluster', '/admin/gossip/status'],
    ],
  ],
  [
    'Security',
    [
      ['/audit', 'Audit log', '/admin/audit'],
      ['/log', 'Issuance log', '/admin/log'],
      ['/operators', 'Operators', '/admin/operators'],
    ],
  ],
];

/** The start page of operators who are limited to some CAs. */
export const LIMITED = '/certificates';

export function frame(viewer: Viewer, title: string, content: Html): Html {
  const { who } = viewer;
  // An operator who is limited to some CAs must not learn about the others.
  const caName = who.cas === undefined ? viewer.caName : 'Akamu';
  return documentOf(
    `${title} · ${caName}`,
    html`<div class="shell">
<a class="brand" href="${UI}/">${LOGO}<span>${caName}</span></a>
<nav aria-label="Main">${navigation(viewer)}</nav>
<form class="find" action="${UI}/certificates" role="search"><input type="search" name="find" aria-label="Search certificates" placeholder="Find a certificate by name, serial or key"></form>
<div class="who"><span>${who.name}${who.tokenless ? undefined : html`<span class="role"> · ${roleName(who.role)}</span>`}</span>
<button class="plain" type="button" data-call="DELETE /admin/session" data-go="${UI}/login">Log out</button></div>
<main id="main">
${content}
</main>
</div>`,
  );
}

function navigation(viewer: Viewer): readonly Html[] {
  return NAVIGATION.flatMap(([group, all]) => {
    const shown = all.filter(([, , asks]) => may(viewer, `GET ${asks}`));
    const links = shown.map(([to, name]) => {
      const isHere = viewer.path === to || viewer.path.startsWith(`${to}/`);
      return html`<a href="${UI}${to}"${isHere ? html` aria-current="page"` : undefined}>${name}</a>`;
    });
    return group === '' || links.length === 0 ? links : [html`<span>${group}</span>`, ...links];
  });
}

export function documentOf(title: string, body: Html): Html {
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>${title}</title>
<link rel="stylesheet" href="${UI}/console.css">
<link rel="icon" href="${UI}/console.svg" type="image/svg+xml">
<script type="module" src="${UI}/console.js"></script>
</head>
<body>
<a class="skip" href="#main">Skip to content</a>
${body}
</body>
</html>
`;
}

/** The top of a page. */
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
export function may({ who, routes }: Viewer, act: string): boolean {
  const route = routes.find(({ method, path }) => `${method} ${path}` === act);
  assert(route, `there is no route ${act}`);
  return refuseRole(who, route) === undefined;
}
