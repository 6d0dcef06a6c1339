// A browser's requests and cookies, without the rendering of pages.

import { runInNewContext } from 'node:vm';

export interface Sent {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: object;
}

export interface Received {
  readonly status: number;
  readonly location: string;
  readonly text: string;
}

export class CookieBrowser {
  /** A real browser drops a cookie at `endMs`. This one sends it, so that the server must refuse. */
  readonly cookies: Map<string, { readonly value: string; readonly endMs: number }>;
  readonly #origin: string;

  constructor(origin: string, cookies: CookieBrowser['cookies'] = new Map()) {
    this.#origin = origin;
    this.cookies = new Map(cookies);
  }

  get hasExpiredCookie(): boolean {
    return [...this.cookies.values()].some(({ endMs }) => endMs <= Date.now());
  }

  /** Another browser, with the cookies that this one has now. */
  copy(): CookieBrowser {
    return new CookieBrowser(this.#origin, this.cookies);
  }

  async send(path: string, { method = 'GET', headers, body }: Sent = {}): Promise<Received> {
    const cookie = [...this.cookies].map(([name, { value }]) => `${name}=${value}`).join('; ');
    const response = await fetch(this.#origin + path, {
      method,
      redirect: 'manual',
      headers: {
        'Sec-Fetch-Site': 'same-origin',
        ...(cookie !== '' && { cookie }),
        ...(method !== 'GET' && { 'Content-Type': 'application/json' }),
        ...headers,
      },
      ...(body && { body: JSON.stringify(body) }),
    });
    for (const line of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line)!;
      const secs = Number(/Max-Age=(\d+)/i.exec(line)?.[1] ?? Infinity);
      if (secs === 0) this.cookies.delete(name);
      else this.cookies.set(name, { value, endMs: Date.now() + secs * 1000 });
    }
    const location = response.headers.get('location') ?? '';
    return { status: response.status, location, text: await response.text() };
  }
}

/** Runs the console's script, and returns the headers with which it polls and submits a form. */
export function headersOfScript(script: string): Record<'poll' | 'action', Sent['headers'] & {}> {
  const sent: NonNullable<Sent['headers']>[] = [];
  const timers: (() => void)[] = [];
  const listeners = new Map<string, (event: object) => void>();
  const form = {
    dataset: { live: '5', call: 'POST /admin/eab' },
    elements: [],
    querySelector: () => null,
    querySelectorAll: () => [],
  };
  runInNewContext(script.replace(/^export /gm, ''), {
    AbortSignal,
    addEventListener: () => {},
    FormData: Map.bind(undefined, []),
    location: { hash: '' },
    setInterval: (action: () => void) => timers.push(action),
    fetch: (_: string, { headers = {} }: Sent) => new Promise(() => sent.push(headers)),
    document: {
      addEventListener: listeners.set.bind(listeners),
      getElementById: () => null,
      querySelector: () => null,
      querySelectorAll: (selector: string) => (selector === '[data-live]' ? [form] : []),
    },
  });
  for (const fire of timers) fire();
  listeners.get('submit')!({ target: form, preventDefault: () => {} });
  if (sent.length !== 2) throw new Error('the script must send one poll and one action');
  return { poll: { ...sent[0] }, action: { ...sent[1] } };
}
