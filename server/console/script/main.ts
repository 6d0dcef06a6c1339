// What pages for operators do in a browser: they send what was decided, and fetch anew what lives. What
// there is to do stands in the attributes of the page; this script knows no page.
// Invariant: answers of the server are set as text, and only whole pages of its own as markup.
// Never here: an import, so that it is one file.

/** Tells the server that nobody has touched anything, so that an idle session ends. */
const BACKGROUND: HeadersInit = { Accept: 'text/html', 'Akamu-Background': '1' };
/** After that the page says that it shows something old. */
const TIMEOUT_MS = 30_000;
const COPIED_MS = 1_500;
/** What the server says only once, and what belongs to it. */
const SECRETS = ['token', 'secret'];
const SHOWN: { readonly [name: string]: string } = {
  name: 'Operator',
  kid: 'Key ID',
  token: 'Token (shown only once)',
  secret: 'HMAC key (shown only once)',
};

type Json = { readonly [member: string]: unknown };

document.addEventListener('click', (event) => {
  const button = event.target instanceof Element ? event.target.closest('button') : null;
  if (button === null) return;
  const { open, call, copy } = button.dataset;
  if (open !== undefined) dialogOf(open)?.showModal();
  if (button.dataset['close'] !== undefined) closeFrom(button);
  if (call !== undefined) void perform(button, call, {});
  if (copy !== undefined) void copyFrom(button, copy);
});

document.addEventListener('submit', (event) => {
  const form = event.target as HTMLFormElement;
  const { call } = form.dataset;
  if (call === undefined) return;
  event.preventDefault();
  void perform(form, call, fieldsOf(form));
});

for (const region of document.querySelectorAll<HTMLElement>('[data-live]')) keepAlive(region);
void beginFirst();
// On a phone the row of pages is wider than the window.
document
  .querySelector('nav [aria-current]')
  ?.scrollIntoView({ block: 'nearest', inline: 'center' });

/** Sends a call such as `POST /admin/revoke`, and shows what came of it. */
async function perform(source: HTMLElement, call: string, body: Json): Promise<void> {
  const [method = 'POST', path = '/'] = call.split(' ');
  const buttons = source.querySelectorAll('button');
  for (const button of buttons) button.disabled = true;
  say(source, '');
  try {
    const headers = { 'Content-Type': 'application/json' };
    const response = await fetch(path, { method, headers, body: JSON.stringify(body) });
    const answer = (await response.json().catch(() => ({}))) as Json;
    if (response.ok) succeed(source, answer);
    else say(source, refusalIn(response.status, answer));
  } catch {
    say(source, 'The server is unreachable. Try again.');
  } finally {
    for (const button of buttons) button.disabled = false;
  }
}

function succeed(source: HTMLElement, answer: Json): void {
  const secrets = SECRETS.filter((name) => typeof answer[name] === 'string');
  if (secrets.length === 0) {
    leave(source);
    return;
  }
  const output = source.querySelector('output');
  for (const each of source.querySelectorAll<HTMLElement>('label, p, .acts')) each.hidden = true;
  const names = Object.keys(SHOWN).filter((name) => typeof answer[name] === 'string');
  const done = element('button', 'Done');
  done.type = 'button';
  done.className = 'strong';
  done.addEventListener('click', () => leave(source));
  const copy = element('button', 'Copy');
  copy.type = 'button';
  copy.dataset['copy'] = String(answer[secrets[0]!]);
  const buttons = element('div', '');
  buttons.className = 'acts';
  buttons.append(done, copy);
  output?.replaceChildren(
    ...names.flatMap((name) => {
      const value = element('pre', String(answer[name]));
      value.tabIndex = 0;
      return [element('p', SHOWN[name]!), value];
    }),
    buttons,
  );
  done.focus();
}

async function copyFrom(button: HTMLElement, text: string): Promise<void> {
  button.dataset['label'] ??= button.textContent ?? '';
  button.ariaLive = 'polite';
  try {
    await navigator.clipboard.writeText(text);
    button.textContent = 'Copied';
  } catch {
    button.textContent = 'Copy failed';
  }
  setTimeout(() => {
    button.textContent = button.dataset['label'] ?? '';
  }, COPIED_MS);
}

function leave({ dataset }: HTMLElement): void {
  if (dataset['go'] === undefined) location.reload();
  else location.assign(dataset['go']);
}

function refusalIn(status: number, { error, fix }: Json): string {
  if (typeof error !== 'string') return `The request failed with status ${status}.`;
  return typeof fix === 'string' ? `${error}; ${fix}` : error;
}

/** `name:integer` and the like say what a value is; what was left empty is not sent. */
function fieldsOf(form: HTMLFormElement): Json {
  const found = [...new FormData(form)].flatMap(([field, text]): [string, unknown][] => {
    const [name = '', type] = field.split(':');
    if (text === '') return [];
    if (type === 'integer') return [[name, Number(text)]];
    if (type === 'texts')
      return [
        [
          name,
          String(text)
            .trim()
            .split(/[\s,]+/),
        ],
      ];
    return [[name, type === 'flag' ? true : text]];
  });
  return Object.fromEntries(found);
}

/** Fetches the page again and again while somebody sees it, and exchanges one part of it. */
function keepAlive({ id, dataset }: HTMLElement): void {
  let isAsking = false;
  setInterval(() => {
    // To count in a large database can take longer than this pause.
    if (isAsking || document.hidden || document.querySelector('dialog[open]') !== null) return;
    isAsking = true;
    void renew(id).finally(() => {
      isAsking = false;
    });
  }, Number(dataset['live']) * 1000);
}

async function renew(id: string): Promise<void> {
  const asked = { headers: BACKGROUND, signal: AbortSignal.timeout(TIMEOUT_MS) };
  const response = await fetch(location.href, asked).catch(() => undefined);
  const current = document.getElementById(id)!;
  current.classList.toggle('stale', response?.ok !== true);
  if (response?.status === 401) location.reload();
  if (response?.ok !== true) return;
  const markup = await response.text().catch(() => '');
  const page = new DOMParser().parseFromString(markup, 'text/html');
  const fresh = page.getElementById(id);
  if (fresh === null || fresh.innerHTML === current.innerHTML) return;
  const focused = current.contains(document.activeElement)
    ? document.activeElement?.getAttribute('href')
    : undefined;
  current.replaceWith(fresh);
  if (typeof focused === 'string') {
    fresh.querySelector<HTMLElement>(`[href="${CSS.escape(focused)}"]`)?.focus();
  }
}

/** Whoever starts a new server gets a link with a secret, and becomes its first administrator. */
async function beginFirst(): Promise<void> {
  const first = /^#first=([\w-]+)$/.exec(location.hash)?.[1];
  const form = document.getElementById('login');
  if (first === undefined || form === null) return;
  history.replaceState(null, '', location.pathname);
  await perform(form, 'POST /admin/session', { first });
}

function say(source: HTMLElement, text: string): void {
  const alert = source.querySelector('[role=alert]');
  if (alert !== null) alert.textContent = text;
}

function dialogOf(id: string): HTMLDialogElement | null {
  return document.getElementById(id) as HTMLDialogElement | null;
}

function closeFrom(button: HTMLElement): void {
  button.closest('dialog')?.close();
}

function element<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  text: string,
): HTMLElementTagNameMap[K] {
  const made = document.createElement(tag);
  made.textContent = text;
  return made;
}
