// Submits the console's actions and refreshes its live sections. It is driven by HTML attributes,
// and knows nothing about specific pages.
// Invariant: API responses are inserted as text; only the server's own pages are used as markup.

/** Marks a request as automatic, so that it does not keep an idle session alive. */
const BACKGROUND: HeadersInit = { Accept: 'text/html', 'Akamu-Background': '1' };
/** After this long, the page says that its data is stale. */
const TIMEOUT_MS = 30_000;
const CALL_TIMEOUT_MS = 120_000;
const COPIED_MS = 1_500;
/** Long enough to copy by hand. */
const NOT_COPIED_MS = 8_000;
/** Far more than any CSR. The server reports what is wrong with the beginning of a larger file. */
const MAX_FILE_BYTES = 40_000;
const LOG_IN = 'POST /admin/session';
/** What each kind of call adds when its response is lost. */
const IF_LOST = {
  action: 'The action may have been carried out, so check before you repeat it.',
  preview: 'Nothing was changed. Try again.',
  batch: 'It is safe to continue.',
};
/** What the login page says, by its URL's fragment. */
const ARRIVALS = new Map([
  ['#session-ended', 'Your session had already ended, so the action was not carried out.'],
  ['#unfinished', 'Your session ended before the action was finished. Log in to continue it.'],
]);
/** Response members that the server reveals only once. */
const SECRETS = ['token', 'secret', 'password'];
const SHOWN: { readonly [name: string]: string } = {
  name: 'Operator',
  kid: 'Key ID',
  token: 'Token (shown only once)',
  secret: 'HMAC key (shown only once)',
  password: 'Password (shown only once)',
  certbotCommand: 'Command for a host that trusts the root (replace NAME)',
};
/** Response members that are offered as files: the link's text, and the end of the file name. */
const FILES = [
  ['pkcs12', 'PKCS#12 file', '.p12'],
  ['keyPem', 'Private key', '.key'],
  ['pem', 'Certificate', '.crt'],
  ['chainPem', 'Certificate with chain', '-chain.crt'],
  ['rootPem', 'Root', '-root.crt'],
] as const;
/** Response members that describe a certificate. */
const DETAILS = [
  ['names', 'Names'],
  ['subject', 'Subject'],
  ['keyUsages', 'Key usages'],
  ['extendedKeyUsages', 'EKUs'],
  ['ignored', 'Left out'],
  ['notAfterMs', 'Expires'],
  ['keyType', 'Key type'],
  ['serial', 'Serial'],
] as const;

export type Json = { readonly [member: string]: unknown };
/** `code` is the server's, and is missing if the response or the session was lost. */
type Failure = {
  readonly text: string;
  readonly command?: string | undefined;
  readonly code?: string;
};
type Outcome = { answer: Json; failure?: never } | { answer?: never; failure: Failure };

document.addEventListener('click', (event) => {
  const button = event.target instanceof Element ? event.target.closest('button') : null;
  if (button === null) return;
  const { open, copy } = button.dataset;
  if (open !== undefined) (document.getElementById(open) as HTMLDialogElement).showModal();
  if (button.dataset['close'] !== undefined) button.closest('dialog')?.close();
  if (button.dataset['fold'] !== undefined)
    button.ariaExpanded = String(button.ariaExpanded !== 'true');
  if (copy !== undefined) void copyFrom(button, copy);
});

document.addEventListener('submit', (event) => {
  const form = event.target as HTMLFormElement;
  const { call, needsPreview } = form.dataset;
  if (call === undefined) return;
  event.preventDefault();
  // The Enter key submits a form even while its button is hidden.
  const duePreview = form.querySelector('output:empty') && needsPreview;
  void perform(form, event.submitter?.dataset['preview'] ?? duePreview ?? call, fieldsOf(form));
});

document.addEventListener('input', ({ target }) => {
  if (!(target instanceof Element)) return;
  // A preview is out of date once a field changes.
  target.closest('form')?.querySelector('output')?.replaceChildren();
  if (target instanceof HTMLInputElement && target.dataset['into']) void load(target);
});

for (const region of document.querySelectorAll<HTMLElement>('[data-live]')) keepAlive(region);
readFragment();
addEventListener('hashchange', readFragment);
// On a phone, the navigation row is wider than the window.
document
  .querySelector('nav [aria-current]')
  ?.scrollIntoView({ block: 'nearest', inline: 'center' });

/** Sends a call such as `POST /admin/revoke`. If the session has ended, it goes to the login page. */
export async function send(call: string, body: Json, kind: keyof typeof IF_LOST): Promise<Outcome> {
  const [method = 'POST', path = '/'] = call.split(' ');
  const headers = { 'Content-Type': 'application/json' };
  const signal = AbortSignal.timeout(CALL_TIMEOUT_MS);
  const init = { method, headers, body: JSON.stringify(body), signal };
  const response = await fetch(path, init).catch(() => undefined);
  const answer: Json | undefined = await response?.json().catch(() => undefined);
  if (response?.ok && answer) return { answer };
  if (response?.status === 401 && call !== LOG_IN) {
    const back = encodeURIComponent(location.pathname + location.search);
    const fragment = kind === 'batch' ? '#unfinished' : '#session-ended';
    location.assign(`/admin/ui/login?back=${back}${fragment}`);
    return { failure: { text: ARRIVALS.get(fragment)! } };
  }
  // A proxy's error has no code of ours, and does not tell whether the node got the request.
  const { code, error, advice = answer } = answer ?? {};
  if (typeof code !== 'string' || typeof error !== 'string') {
    const lost = `Akamu's response did not arrive${response ? ` (status ${response.status})` : ''}`;
    return { failure: { text: `${lost}. ${IF_LOST[kind]}` } };
  }
  const { fix, command } = advice as { fix?: string; command?: string };
  // The node may have failed after it had stored the change.
  const isInDoubt = response!.status >= 500 && kind === 'action' && call !== LOG_IN;
  const text = `${isInDoubt ? `${IF_LOST.action} Cause: ` : ''}${error}${fix ? `; ${fix}` : ''}`;
  return { failure: { text, command, code } };
}

/** Sends a form's call or its preview, and shows the result. */
async function perform(source: HTMLFormElement, call: string, body: Json): Promise<void> {
  const isPreview = call !== source.dataset['call'];
  const buttons = source.querySelectorAll('button');
  for (const button of buttons) button.disabled = true;
  showAlert(source, '');
  const { answer, failure } = await send(call, body, isPreview ? 'preview' : 'action');
  for (const button of buttons) button.disabled = false;
  // Escape may have closed the dialog meanwhile.
  if (!isPreview) source.closest('dialog')?.showModal();
  if (failure) showAlert(source, failure.text, failure.command);
  else if (isPreview) showPreview(source, body, answer);
  else succeed(source, answer);
}

function showPreview(source: HTMLFormElement, sent: Json, answer: Json): void {
  // A field may have changed while the request was in flight.
  if (JSON.stringify(fieldsOf(source)) !== JSON.stringify(sent)) return;
  source.querySelector('output')?.replaceChildren(...renderDetails(answer));
}

function succeed(source: HTMLElement, answer: Json): void {
  const hasSecret = SECRETS.some((name) => typeof answer[name] === 'string');
  const links = linksIn(answer);
  if (!hasSecret && links.length === 0) {
    leave(source);
    return;
  }
  const output = source.querySelector('output');
  // A form's hidden text is about its result.
  for (const each of source.querySelectorAll('label, p, .acts')) each.toggleAttribute('hidden');
  const names = Object.keys(SHOWN).filter((name) => typeof answer[name] === 'string');
  const done = element('button', 'Done', { type: 'button', className: 'strong' });
  const dialog = source.closest('dialog');
  let hasUnsavedKey = 'keyPem' in answer || 'pkcs12' in answer;
  // The key's link is the first.
  links[0]?.addEventListener('click', () => (hasUnsavedKey = false));
  const finish = (): void => {
    const question = 'Close without downloading the private key? Akamu has no copy of it.';
    if (hasUnsavedKey && !confirm(question)) dialog?.showModal();
    else leave(source);
  };
  done.addEventListener('click', finish);
  dialog?.addEventListener('close', finish);
  output?.replaceChildren(
    ...(links.length > 0
      ? [...renderDetails(answer), element('p', 'Download:'), box('acts', ...links)]
      : renderWarnings(answer)),
    ...names.flatMap((name) => {
      const value = element('pre', String(answer[name]), { tabIndex: 0 });
      return [element('p', SHOWN[name]!), withCopyButton(value, 'snippet', SHOWN[name]!)];
    }),
    box('acts', done),
  );
  (links[0] ?? done).focus();
}

function renderDetails(answer: Json): readonly HTMLElement[] {
  const list = element('dl', '');
  for (const [name, title] of DETAILS) {
    const value = answer[name] ?? [];
    const text =
      typeof value === 'number'
        ? new Date(value).toISOString().slice(0, 10)
        : [value].flat().join(', ');
    if (text !== '') list.append(element('dt', title), element('dd', text));
  }
  return [list, ...renderWarnings(answer)];
}

function renderWarnings(answer: Json): readonly HTMLElement[] {
  return ((answer['warnings'] ?? []) as readonly Json[]).map(({ message, fix }) => {
    return element('p', `Warning: ${message}${fix ? `; ${fix}` : ''}.`, { className: 'caution' });
  });
}

/** The files are in the links, because the server cannot send a private key a second time. */
function linksIn(answer: Json): readonly HTMLElement[] {
  const [name] = [answer['names']].flat();
  return FILES.flatMap(([member, title, ending]) => {
    const content = answer[member];
    if (typeof content !== 'string') return [];
    const download = String(name).replace(/[^\p{L}\d.@-]/gu, '_') + ending;
    const href = `data:application/octet-stream;base64,${member === 'pkcs12' ? content : btoa(content)}`;
    return element('a', title, { className: 'button', download, href });
  });
}

/** Copies the chosen file into the field that `data-into` names. A binary file becomes base64. */
async function load({ files, form, dataset }: HTMLInputElement): Promise<void> {
  const [file] = files ?? [];
  const field = form?.elements.namedItem(dataset['into']!);
  if (file === undefined || !(field instanceof HTMLTextAreaElement)) return;
  const text = String.fromCharCode(
    ...new Uint8Array(await file.slice(0, MAX_FILE_BYTES).arrayBuffer()),
  );
  field.value = /^[\t\r\n -~]*$/.test(text) ? text : btoa(text);
}

/** Like `copyable` in controls.ts, for text from a response. */
function withCopyButton(shown: HTMLElement, className: string, what: string): HTMLElement {
  const labels = { ariaLabel: `Copy ${what}`, ariaLive: 'polite' };
  const button = element('button', 'Copy', { type: 'button', className: 'small', ...labels });
  button.dataset['copy'] = shown.textContent;
  return box(className, shown, button);
}

/** The button reports the outcome for a moment, during which it has `data-reporting`. */
async function copyFrom(button: HTMLElement, text: string): Promise<void> {
  let outcome = 'Copied';
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    outcome = copyBySelection(button.previousElementSibling, text);
  }
  if (button.dataset['reporting'] !== undefined) return;
  const { textContent, ariaLabel } = button;
  button.dataset['reporting'] = '';
  // A label would hide the new text from screen readers.
  Object.assign(button, { textContent: outcome, ariaLabel: null });
  setTimeout(
    () => {
      Object.assign(button, { textContent, ariaLabel });
      delete button.dataset['reporting'];
    },
    outcome === 'Copied' ? COPIED_MS : NOT_COPIED_MS,
  );
}

/**
 * For a page without the clipboard API, as on plain HTTP. If the browser refuses this way too, the
 * text stays selected, so that it can be copied by hand. Returns the outcome in words.
 */
function copyBySelection(shown: Element | null, text: string): string {
  const isShown = shown?.textContent === text;
  if (isShown) getSelection()?.selectAllChildren(shown);
  const fill = (event: ClipboardEvent): void => {
    event.clipboardData?.setData('text/plain', text);
    event.preventDefault();
  };
  document.addEventListener('copy', fill);
  const isCopied = document.execCommand('copy');
  document.removeEventListener('copy', fill);
  return isCopied ? 'Copied' : isShown ? 'Selected' : 'Copy failed';
}

function leave({ dataset }: HTMLElement): void {
  if (dataset['go'] === undefined) location.reload();
  else location.assign(dataset['go']);
}

/** A suffix, as in `name:integer`, gives a field's type. Blank fields are not sent. */
function fieldsOf(form: HTMLFormElement): Json {
  const found = [...new FormData(form)].flatMap(([field, text]): [string, unknown][] => {
    const [name = '', type] = field.split(':');
    if (String(text).trim() === '') return [];
    if (type === 'integer') return [[name, Number(text)]];
    // Only the server can tell where the items of a `list` end.
    if (type === 'list') return [[name, [text]]];
    if (type === 'texts') return [[name, String(text).match(/[^\s,]+/g) ?? []]];
    return [[name, type === 'flag' ? true : text]];
  });
  return Object.fromEntries(found);
}

/** Polls the page while it is visible, and replaces one section of it. */
function keepAlive({ id, dataset }: HTMLElement): void {
  let isFetching = false;
  setInterval(() => {
    // Counting in a large database can take longer than the polling interval.
    if (isFetching || document.hidden || document.querySelector('dialog[open]') !== null) return;
    isFetching = true;
    void renew(id).finally(() => {
      isFetching = false;
    });
  }, Number(dataset['live']) * 1000);
}

async function renew(id: string): Promise<void> {
  const init = { headers: BACKGROUND, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await fetch(location.href, init).catch(() => undefined);
  const current = document.getElementById(id)!;
  current.classList.toggle('stale', response?.ok !== true);
  if (response?.status === 401) location.reload();
  if (response?.ok !== true) return;
  const markup = await response.text().catch(() => '');
  const page = new DOMParser().parseFromString(markup, 'text/html');
  // What the operator has unfolded stays open.
  for (const summary of current.querySelectorAll('[open] > summary[id]'))
    page.getElementById(summary.id)?.parentElement?.setAttribute('open', '');
  const fresh = page.getElementById(id);
  if (fresh === null || fresh.innerHTML === current.innerHTML) return;
  if (current.querySelector('[data-reporting]') !== null) return;
  const focused = current.contains(document.activeElement) ? document.activeElement : null;
  const key = ['href', 'data-copy', 'id'].find((name) => focused?.hasAttribute(name));
  const selector = key && `[${key}="${CSS.escape(focused!.getAttribute(key)!)}"]`;
  current.replaceWith(fresh);
  if (selector) fresh.querySelector<HTMLElement>(selector)?.focus();
}

/** On the login page: why the visitor is here, or the secret in the link that a new server prints. */
function readFragment(): void {
  const form = document.querySelector<HTMLFormElement>('form#login');
  if (form === null) return;
  showAlert(form, ARRIVALS.get(location.hash) ?? '');
  const first = /^#first=([\w-]+)$/.exec(location.hash)?.[1];
  if (first === undefined) return;
  history.replaceState(null, '', location.pathname);
  void perform(form, LOG_IN, { first });
}

function showAlert(source: HTMLElement, text: string, command?: string): void {
  const alert = source.querySelector('[role=alert]') ?? document.getElementById('alert');
  alert?.replaceChildren(...(text === '' ? [] : [text]));
  if (command === undefined) return;
  alert?.append(': ', withCopyButton(element('code', command), 'copyable command', command));
}

export function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  text: string,
  properties: Partial<HTMLElementTagNameMap[K]> = {},
): HTMLElementTagNameMap[K] {
  return Object.assign(document.createElement(tag), { textContent: text }, properties);
}

export function box(className: string, ...children: readonly HTMLElement[]): HTMLElement {
  const node = element('div', '', { className });
  node.append(...children);
  return node;
}
