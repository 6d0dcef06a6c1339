// Form fields, dialogs, and the buttons that copy and download.
// Invariant: a control's behaviour is declared in its attributes, which script/controls.ts reads.

import { ownValue } from '../../core/lib/json.ts';
import { scanPem } from '../../core/lib/pem.ts';
import { capitalized, pemText } from './format.ts';
import type { Viewer } from './frame.ts';
import { type Html, html } from './html.ts';

export type Choice = readonly [value: string, text: string];

export function renderSelect(
  name: string,
  choices: readonly Choice[],
  chosen: string | null,
): Html {
  return html`<select name="${name}">${choices.map(([value, text]) => {
    const isChosen = value === (chosen ?? '');
    return html`<option value="${value}"${isChosen ? html` selected` : undefined}>${text}</option>`;
  })}</select>`;
}

interface Filter {
  readonly title: string;
  readonly example?: string;
  /** The first is the default. */
  readonly choices?: readonly Choice[];
  readonly type?: 'date' | 'checkbox' | 'hidden';
}

/**
 * Every parameter of the query gets a field, so that none applies unseen or is lost by Search. `titles`
 * names those that only links set. A form with six or more fields shows the first two and any that are
 * set, and folds the rest away behind a button. On a phone, every form folds after its first field.
 */
export function filterForm(
  { query, invalid }: Viewer,
  filters: { readonly [name: string]: Filter },
  titles: { readonly [name: string]: string } = {},
): Html {
  const names = new Set([...Object.keys(filters), ...query.keys()]);
  names.delete('after');
  const fields = [...names].flatMap((name) => {
    const filter = ownValue(filters, name) ?? { title: ownValue(titles, name) ?? name };
    const values = query.has(name) ? query.getAll(name) : [''];
    return values.map((value) =>
      filterField(name, value, filter, invalid?.details['field'] === name),
    );
  });
  const error =
    invalid && html`<p class="notice sentence" id="invalid">${invalid.error}; ${invalid.fix}.</p>`;
  return html`<form class="filters">${fields}<button>Search</button><button type="button" data-fold aria-expanded="false">Filters</button></form>${error}`;
}

function filterField(name: string, value: string, filter: Filter, isInvalid: boolean): Html {
  const { title, example, choices } = filter;
  // Any other control would drop a value that it cannot show.
  const isText = isInvalid || (filter.type === 'date' && !/^(?:\d{4}-\d\d-\d\d)?$/.test(value));
  const type = isText ? undefined : filter.type;
  if (type === 'hidden')
    return value ? html`<input type="hidden" name="${name}" value="${value}">` : html``;
  const set = value === '' || value === choices?.[0]?.[0] ? '' : ' set';
  const checked = value === 'true' ? html` checked` : undefined;
  if (type === 'checkbox')
    return html`<label class="check${set}"><input type="checkbox" name="${name}" value="true"${checked}> ${title}</label>`;
  if (!isText && choices?.some(([choice]) => choice === value || value === ''))
    return html`<label class="menu${set}">${title} ${renderSelect(name, choices, value)}</label>`;
  const mark = isInvalid
    ? html` aria-invalid="true" aria-describedby="invalid" autofocus`
    : undefined;
  const input = html`<input type="${type ?? 'search'}" name="${name}" value="${value}" placeholder="${example}"${mark}>`;
  return html`<label class="${type ?? 'text'}${set}">${title} ${input}</label>`;
}

/** A value with a button that copies it. `what` names it for screen readers. */
export function copyable(value: string, what: string): Html {
  // A URL wraps after a slash, and a fingerprint after every eight bytes.
  const parts = value.match(/(?:\w\w:){8}|[^/]+\/*|\/+/g) ?? [];
  return html`<span class="copyable"><span class="mono">${parts.map((part) => html`${part}<wbr>`)}</span>${copyButton(value, what)}</span>`;
}

/** A shell command with a button that copies it. */
export function renderCommand(command: string): Html {
  return html`<span class="copyable command"><code>${command}</code>${copyButton(command, command)}</span>`;
}

/** A next step as a sentence, which ends in `command` if there is one. */
export function renderFix(fix: string, command?: string | null): Html {
  return html`${capitalized(fix)}${command ? html`: ${renderCommand(command)}` : '.'}`;
}

function copyButton(text: string, what: string): Html {
  return html`<button type="button" class="small" data-copy="${text}" aria-label="Copy ${what}" aria-live="polite">Copy</button>`;
}

/** The file is in the link, so a download needs no route and gives only what the page shows. */
function downloadLink(text: string, file: string, base64: string): Html {
  return html`<a class="button" download="${file}" href="data:application/octet-stream;base64,${base64}">${text}</a>`;
}

export function pemLink(text: string, file: string, pem: string): Html {
  return downloadLink(text, file, Buffer.from(pemText(pem)).toString('base64'));
}

/** Copy and download buttons for one certificate. `name` is the file name without its extension. */
export function certificateButtons(pem: string, name: string): Html {
  const der = scanPem(pemText(pem)).sections[0]?.base64 ?? '';
  return html`<button type="button" data-copy="${pemText(pem)}" aria-live="polite">Copy PEM</button>
${pemLink('Download PEM', `${name}.pem`, pem)}
${downloadLink('Download DER', `${name}.der`, der)}`;
}

/** A button that opens a dialog, which submits its fields as JSON to `call` (method and path). */
export function renderDialog(dialog: {
  readonly id: string;
  readonly button: string;
  /** The confirming button, if it differs from the opening one. */
  readonly confirm?: string;
  readonly title: string;
  readonly text: Html | string;
  readonly call: string;
  /** A call with the same fields that changes nothing, for a second button. */
  readonly preview?: string;
  /** The action is offered only while a preview of the current fields is shown. */
  readonly needsPreview?: true;
  readonly fields?: Html | undefined;
  /** `primary` is the main action of its page. */
  readonly kind: 'destructive' | 'primary' | 'plain';
}): Html {
  const { id, button, confirm = button, title, text, call, preview, fields, kind } = dialog;
  const variant = kind === 'destructive' ? 'grave' : 'strong';
  const previewButton = preview && html`<button data-preview="${preview}">Preview</button> `;
  const attributes = html`data-call="${call}"${dialog.needsPreview && html` data-needs-preview="${preview}"`}`;
  const content = html`<p>${text}</p>
${fields}
<div role="alert"></div>
<output></output>
<div class="acts"><button class="${variant}">${confirm}</button> ${previewButton}<button type="button" data-close>Cancel</button></div>`;
  return formDialog(
    { id, button, title, variant: kind === 'plain' ? '' : variant },
    attributes,
    content,
  );
}

/** A button of the class `variant` that opens a dialog, whose form has these attributes. */
export function formDialog(
  { id, button, title, variant }: Record<'id' | 'button' | 'title' | 'variant', string>,
  attributes: Html,
  content: Html,
): Html {
  return html`<button type="button" class="${variant}" data-open="${id}">${button}</button>
<dialog id="${id}" aria-labelledby="${id}-title">
<form ${attributes}>
<h2 id="${id}-title">${title}</h2>
${content}
</form>
</dialog>`;
}
