// The shell around every console page: navigation, search, and who is logged in.
// Invariant: it links only to pages that the viewer may open.

import { explanationText } from '../../core/lib/explanation.ts';
import { unreachableText } from '../../core/runtime/result.ts';
import type { PageApi } from '../api/handler.ts';
import { roleName } from './format.ts';
import { may, renderDocument, type Viewer } from './frame.ts';
import { type Html, html } from './html.ts';
import { LOGO } from './logo.ts';
import { type ConsolePage, SECTIONS } from './page.ts';
import { UI } from './paths.ts';

export function frame(
  pages: readonly ConsolePage[],
  viewer: Viewer,
  title: string,
  content: Html,
  { unreachable = new Map(), warnings = new Map() }: Partial<PageApi> = {},
): Html {
  const { caller } = viewer;
  // An operator who is limited to some CAs must not learn about the others.
  const caName = caller.cas === undefined ? viewer.caName : 'Akamu';
  return renderDocument(
    `${title} · ${caName}`,
    html`<div class="shell">
<a class="brand" href="${UI}/">${LOGO}<span>${caName}</span></a>
<nav aria-label="Main">${navigation(pages, viewer)}<span>For clients</span><a href="${viewer.baseUrl}/">Start page</a></nav>
${pages.map(searchBox)}
<form class="who" data-call="DELETE /admin/session" data-go="${UI}/login"><span>${caller.name}<span class="role"> · ${roleName(caller.role)}</span></span>
<button class="plain">Log out</button></form>
<main id="main"><div id="alert" role="alert"></div>
${unreachable.size === 0 ? undefined : html`<p class="notice"><b>This page may be incomplete:</b> ${unreachableText([...unreachable.values()])}.</p>`}
${[...warnings.values()].map((warning) => html`<p class="notice sentence">${explanationText(warning)}.</p>`)}
<div id="batches" data-operator="${caller.name}"></div>
${content}
</main>
</div>`,
  );
}

/** The pages in this viewer's navigation, in order. */
export function linkedPages(
  pages: readonly ConsolePage[],
  viewer: Pick<Viewer, 'caller' | 'routes'>,
): readonly ConsolePage[] {
  const linked = SECTIONS.flatMap((section) => pages.filter((page) => page.section === section));
  return linked.filter(({ routes }) => may(viewer, `GET ${routes[0]}`));
}

function navigation(pages: readonly ConsolePage[], viewer: Viewer): readonly Html[] {
  return linkedPages(pages, viewer).flatMap(({ path, title, section }, at, all) => {
    const isHere = viewer.path === path || viewer.path.startsWith(`${path}/`);
    const link = html`<a href="${UI}${path}"${isHere ? html` aria-current="page"` : undefined}>${title}</a>`;
    const hasHeading = section !== 'Home' && section !== all[at - 1]?.section;
    return hasHeading ? [html`<span>${section}</span>`, link] : link;
  });
}

function searchBox({ path, search }: ConsolePage): Html {
  if (search === undefined) return html``;
  const input = html`<input type="search" name="find" aria-label="${search.label}" placeholder="${search.placeholder}">`;
  return html`<form class="find" action="${UI}${path}" role="search">${input}</form>`;
}
