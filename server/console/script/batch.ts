// Sends the requests of a previewed selection, shows their progress, and pages through the preview.
// Invariant: it sends only what the preview held. What is left stays in the browser's storage until
// it is done or dismissed, because a request can be repeated.

import { box, element, type Json, send } from './controls.ts';

/** `data-batch` has one as JSON. */
interface Batch {
  readonly path: string;
  /** The POST requests that are left. */
  bodies: readonly Json[];
  /** The number of certificates, and how many of them the server has confirmed. */
  readonly total: number;
  done: number;
  /** Follows the count, such as "revoked". */
  readonly outcome: string;
  /** What the operator has confirmed. */
  readonly question: string;
  /** Whether the requests go out of date, as a recall's deadline does. */
  readonly isTimed: boolean;
  readonly link: readonly [text: string, href: string];
}

/** A browser has six connections to a host, and other pages need some. */
const AT_ONCE = 4;
const SAVE_MS = 500;
const TIMED_MS = 3_600_000;

/** Only the pages of an operator who has logged in have it. */
const region = document.getElementById('batches');
/** Operators may share a browser. A key ends with the time of its preview. */
const prefix = `batch ${JSON.stringify(region?.dataset['operator'])} `;

for (const [key, text] of region === null ? [] : Object.entries(localStorage))
  if (key.startsWith(prefix)) offerRest(addNotice(), key, JSON.parse(text));

document.querySelector<HTMLElement>('[data-batch]')?.addEventListener('click', ({ target }) => {
  const batch: Batch = JSON.parse((target as HTMLElement).dataset['batch']!);
  document.getElementById('selection')!.remove();
  void run(addNotice(), prefix + performance.timeOrigin, batch);
});

document.querySelector('#selection .pager')?.addEventListener('click', turnPage);
document.querySelector('#selection .pager')?.addEventListener('change', turnPage);

function turnPage({ target }: Event): void {
  const menu = document.querySelector<HTMLSelectElement>('#selection select')!;
  const index = menu.selectedIndex + Number((target as HTMLElement).dataset['turn'] ?? 0);
  menu.selectedIndex = Math.max(0, Math.min(menu.length - 1, index));
  document.querySelectorAll<HTMLElement>('[data-page]').forEach((page, at) => {
    page.hidden = at !== menu.selectedIndex;
  });
}

async function run(notice: HTMLElement, key: string, batch: Batch): Promise<void> {
  if (batch.isTimed && Date.now() - Number(key.slice(prefix.length)) > TIMED_MS) {
    localStorage.removeItem(key);
    notice.replaceChildren(
      'That preview is over an hour old, so nothing was sent. Search again.',
      actions(batch),
    );
    return notice.focus();
  }
  const left = new Set(batch.bodies);
  const queue = batch.bodies.values();
  const problems = new Set<string>();
  const save = (): void => {
    batch.bodies = [...left];
    localStorage.setItem(key, JSON.stringify(batch));
  };
  const bar = element('progress', '', { max: batch.total, value: batch.done });
  const label = element('label', countText(batch));
  label.prepend(bar);
  let isStopped = false;
  const stop = element('button', 'Stop', { onclick: () => (isStopped = true) });
  notice.replaceChildren(
    label,
    element('p', 'If you stop or leave this page, you can continue later.'),
    stop,
  );
  notice.focus();
  const work = async (): Promise<void> => {
    for (const body of queue) {
      const { answer, failure } = await send(`POST ${batch.path}`, body, 'batch');
      if (failure) problems.add([failure.text, failure.command].filter(Boolean).join(': '));
      // That revocation is stored, although no CRL lists it.
      if (answer || failure.code === 'not_published') record(body, answer);
      else isStopped ||= failure.code === undefined;
      if (isStopped) return;
    }
  };
  const record = (body: Json, { current = 1, unlisted }: Json = {}): void => {
    left.delete(body);
    batch.done += Number(current);
    bar.value = batch.done;
    label.lastChild!.textContent = countText(batch);
    const { cause, fix } = (unlisted ?? {}) as Json;
    if (cause)
      problems.add(`no CRL would list some of them once revoked, because ${cause}; ${fix}`);
  };
  const timer = setInterval(save, SAVE_MS);
  try {
    save();
    await Promise.all(Array.from({ length: AT_ONCE }, work));
    save();
  } catch (error) {
    problems.add(`the browser cannot store the progress: ${error}`);
  }
  clearInterval(timer);
  if (left.size > 0) offerRest(notice, key, batch);
  else finish(notice, key, batch);
  notice.className = left.size + problems.size === 0 ? 'notice done' : 'notice warn';
  for (const problem of problems)
    notice.lastChild!.before(element('p', problem, { className: 'sentence' }));
  notice.focus();
}

function finish(notice: HTMLElement, key: string, batch: Batch): void {
  localStorage.removeItem(key);
  const rest = batch.done < batch.total ? ' The others had expired or were revoked meanwhile.' : '';
  notice.replaceChildren(element('b', `Finished: ${countText(batch)}${rest}`), actions(batch));
}

/** A response may have been lost, or another tab may still be at work, hence "at least". */
function offerRest(notice: HTMLElement, key: string, batch: Batch): void {
  const [resume, dismiss] = [element('button', 'Continue'), element('button', 'Dismiss')];
  resume.addEventListener('click', () => void run(notice, key, batch));
  dismiss.addEventListener('click', () => {
    localStorage.removeItem(key);
    notice.remove();
  });
  const text = element('b', `Not finished: at least ${countText(batch)}`);
  notice.replaceChildren(
    text,
    element('p', `You confirmed: ${batch.question}`),
    actions(batch, resume, dismiss),
  );
}

function countText({ done, total, outcome }: Batch): string {
  const [part, whole] = [done, total].map((count) => count.toLocaleString('en'));
  return `${part} of ${whole} ${total === 1 ? 'certificate' : 'certificates'} ${outcome}.`;
}

function actions({ link: [text, href] }: Batch, ...controls: readonly HTMLElement[]): HTMLElement {
  return box('acts', ...controls, element('a', text, { href, className: 'button' }));
}

function addNotice(): HTMLElement {
  return region!.appendChild(element('div', '', { className: 'notice warn', tabIndex: -1 }));
}
