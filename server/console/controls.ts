// Form fields, dialogs, and the buttons that copy and download.
// Invariant: a control's behaviour is declared in its attributes, which script/main.ts reads.

import { scanPem } from '../../core/lib/pem.ts';
import { capitalized, pemText } from './format.ts';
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

/** A text filter that shows its current value. */
export function searchField(
  query: URLSearchParams,
  name: string,
  title: string,
  example: string = '',
): Html {
  return html`<label class="text">${title} <input type="search" name="${name}" value="${query.get(name) ?? ''}" placeholder="${example}"></label>`;
}

export function dateField(query: URLSearchParams, name: string, title: string): Html {
  return html`<label>${title} <input type="date" name="${name}" value="${query.get(name) ?? ''}"></label>`;
}

/** The active filters among those that only links can set. */
export function activeFields(
  query: URLSearchParams,
  fields: readonly (readonly [name: string, title: string])[],
): readonly Html[] {
  const active = fields.filter(([name]) => query.get(name));
  return active.map(([name, title]) => searchField(query, name, title));
}

/**
 * A form with six or more fields shows the first two and any that are set, and folds the rest away
 * behind a button. On a phone, every form shows only its first field.
 */
export function filterForm(...fields: readonly Html[]): Html {
  return html`<form class="filters">${fields}<button>Search</button><button type="button" data-fold aria-expanded="false">Filters</button></form>`;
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
  return html`<button type="button" class="${kind === 'plain' ? '' : variant}" data-open="${id}">${button}</button>
<dialog id="${id}" aria-labelledby="${id}-title">
<form data-call="${call}"${dialog.needsPreview && html` data-needs-preview="${preview}"`}>
<h2 id="${id}-title">${title}</h2>
<p>${text}</p>
${fields}
<div role="alert"></div>
<output></output>
<div class="acts"><button class="${variant}">${confirm}</button> ${previewButton}<button type="button" data-close>Cancel</button></div>
</form>
</dialog>`;
}
