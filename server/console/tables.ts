// Tables, detail lists and pagination.
// Invariant: a name that is too long for its column wraps, and is never cut off.

import type { Page } from '../api/find.ts';
import type { Choice } from './controls.ts';
import type { Viewer } from './frame.ts';
import { type Html, html } from './html.ts';
import { UI } from './paths.ts';

/**
 * A title, with how its cells use the width. The columns that `wrap` share what the others leave, in
 * proportion to their content; `end` is aligned right.
 * The column that the rows are sorted by has an `order`.
 */
export type Column = string | ColumnSpec;
type ColumnSpec = readonly [
  title: string,
  look: 'fit' | 'wrap' | 'end',
  order?: { readonly isAscending: boolean; readonly reverseHref: string },
];
export type Cell = Html | string | undefined;

/** In a narrow window each row becomes a card, unless the table is `narrow` enough to fit. */
export function renderTable(
  columns: readonly Column[],
  rows: readonly (readonly Cell[])[],
  variant: 'cards' | 'narrow' = 'cards',
): Html {
  const all = columns.map(
    (column): ColumnSpec => (typeof column === 'string' ? [column, 'fit'] : column),
  );
  const cellOf = (cell: Cell, at: number): Html => {
    // One box, because a card lays out the title and the content side by side.
    const content = cell === undefined || cell === '' ? undefined : html`<div>${cell}</div>`;
    return html`<td class="${all[at]?.[1]}" data-title="${all[at]?.[0]}">${content}</td>`;
  };
  return html`<div class="table"><table class="${variant}">
<thead><tr>${all.map(renderHeader)}</tr></thead>
<tbody>${rows.map(
    (cells) => html`<tr>${cells.map(cellOf)}</tr>
`,
  )}</tbody>
</table></div>`;
}

function renderHeader([title, look, order]: ColumnSpec): Html {
  if (order === undefined) return html`<th scope="col" class="${look}">${title}</th>`;
  const [sort, arrow] = order.isAscending ? ['ascending', '↑'] : ['descending', '↓'];
  const link = html`<a href="${order.reverseHref}" title="Reverse the order">${title} <span aria-hidden="true">${arrow}</span></a>`;
  return html`<th scope="col" class="${look}" aria-sort="${sort}">${link}</th>`;
}

/** One page of a search. `noun` is what was searched for, in the plural. */
export function renderResults<T>(
  { items, next }: Page<T>,
  viewer: Viewer,
  noun: string,
  columns: readonly Column[],
  rowOf: (item: T) => readonly Cell[],
): Html {
  if (viewer.invalid) return html``;
  // A search that has read its share of rows stops early, and then has a `next`.
  const nothing =
    next === null ? `No ${noun} found.` : 'No match so far. The search continues on the next page.';
  return html`${items.length === 0 ? empty(nothing) : renderTable(columns, items.map(rowOf))}
${pager(viewer, next)}`;
}

export function empty(text: Html | string): Html {
  return html`<p class="empty">${text}</p>`;
}

/** This page with some of its query changed, from the first result on. Null removes a member. */
export function hrefWith(
  { path, query }: Viewer,
  changes: { readonly [name: string]: string | null },
): string {
  const changed = new URLSearchParams(query);
  changed.delete('after');
  for (const [name, value] of Object.entries(changes)) {
    if (value === null) changed.delete(name);
    else changed.set(name, value);
  }
  return `${UI}${path}${changed.size === 0 ? '' : `?${changed.toString()}`}`;
}

/** Links that set the query parameter `name`. An empty value removes it. */
export function renderTabs(
  viewer: Viewer,
  label: string,
  name: string,
  choices: readonly Choice[],
  current: string,
): Html {
  const links = choices.map(([value, text]) => {
    const href = hrefWith(viewer, { [name]: value || null });
    return html`<a href="${href}"${value === current ? html` aria-current="true"` : undefined}>${text}</a>`;
  });
  return html`<div class="tabs" role="group" aria-label="${label}">${links}</div>`;
}

function pager(viewer: Viewer, next: string | null): Html | undefined {
  const isFirst = !viewer.query.get('after');
  if (isFirst && next === null) return undefined;
  return html`<p class="acts pager">${isFirst ? undefined : html`<a class="button" href="${hrefWith(viewer, {})}">First page</a>`}
${next === null ? undefined : html`<a class="button" href="${hrefWith(viewer, { after: next })}">Next page</a>`}</p>`;
}

export type Detail = readonly [name: string, value: Cell | null];

/** Attributes without a value are left out. */
export function renderDetails(details: readonly Detail[]): Html {
  const shown = details.filter(([, value]) => (value ?? '') !== '');
  return html`<dl class="facts">
${shown.map(
  ([name, value]) => html`<dt>${name}</dt><dd>${value ?? undefined}</dd>
`,
)}</dl>`;
}
