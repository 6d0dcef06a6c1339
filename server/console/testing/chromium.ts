// Headless Chromium for page tests: opens URLs, evaluates expressions and collects page errors. It
// uses the DevTools protocol over a pipe, so it needs no package.
// Invariant: it visits only the URLs that a test names, and its profile is temporary.

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { suite, type Test } from 'uvu';
import { skip } from '../../../core/testing/skip.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';

// biome-ignore lint/suspicious/noExplicitAny: the protocol has thousands of shapes.
type Message = { [member: string]: any };

const NAMES = ['chromium', 'chromium-browser', 'google-chrome'];
const FLAGS = `--headless --remote-debugging-pipe --disable-gpu --disable-quic --no-first-run
  --disable-background-networking --disable-component-update --disable-sync`;
const LIMIT_MS = 30_000;
/** An expression sent during a navigation may never get a response. */
const ATTEMPT_MS = 3_000;

/** A suite that is skipped if no browser is installed. The caller runs it. */
export function suiteInChromium(
  what: string,
  define: (test: Test, start: (wrapper?: readonly string[]) => Promise<Chromium>) => void,
): Test {
  const tests: Test = suite(`${what} in Chromium`);
  const program = findChromium();
  if (program === undefined) {
    skip(tests, `${what} in Chromium`, 'install Chromium or set AKAMU_TEST_CHROMIUM');
  } else define(tests, (wrapper) => Chromium.start(program, wrapper));
  return tests;
}

/** The executable, or undefined if none is installed. */
function findChromium(): string | undefined {
  return [process.env['AKAMU_TEST_CHROMIUM'] ?? '', ...NAMES].find((name) => {
    try {
      return name !== '' && execFileSync(name, ['--version'], { stdio: 'pipe' }).length > 0;
    } catch {
      return false;
    }
  });
}

export class Chromium {
  /** Script errors and Content-Security-Policy violations. */
  readonly troubles: string[] = [];
  readonly #process: ChildProcess;
  readonly #waiting = new Map<number, (message: Message) => void>();
  #isGone = false;
  #session: string | undefined;
  #calls = 0;

  private constructor(program: string, wrapper: readonly string[]) {
    const profile = tempDir();
    // The sandbox does not work as root, and Chromium will not start without this flag.
    const more = process.getuid?.() === 0 ? ['--no-sandbox'] : [];
    const flags = [...FLAGS.split(/\s+/), ...more, `--user-data-dir=${profile}`];
    const [command, ...args] = [...wrapper, program, ...flags, 'about:blank'];
    this.#process = spawn(command!, args, {
      stdio: ['ignore', 'ignore', 'ignore', 'pipe', 'pipe'],
      // Temporary files left after a kill are deleted with the profile.
      env: { ...process.env, TMPDIR: profile },
    });
    this.#process.once('exit', () => {
      this.#isGone = true;
      for (const answer of this.#waiting.values()) answer({ error: { message: 'it ended' } });
    });
    // Pending calls are rejected when the process exits.
    this.#process.stdio[3]?.on('error', () => {});
    let rest = '';
    (this.#process.stdio[4] as Readable).setEncoding('utf8').on('data', (text: string) => {
      const messages = (rest + text).split('\0');
      rest = messages.pop()!;
      for (const message of messages) this.#receive(JSON.parse(message));
    });
  }

  /** `wrapper`: a command that executes its arguments, such as `env`. */
  static async start(program: string, wrapper: readonly string[] = []): Promise<Chromium> {
    const browser = new Chromium(program, wrapper);
    try {
      const { targetId } = await browser.call('Target.createTarget', { url: 'about:blank' });
      const attached = await browser.call('Target.attachToTarget', { targetId, flatten: true });
      browser.#session = attached['sessionId'];
      for (const domain of ['Page', 'Runtime', 'Log']) await browser.call(`${domain}.enable`);
      return browser;
    } catch (error) {
      await browser.close();
      throw error;
    }
  }

  async goTo(url: string): Promise<void> {
    await this.call('Page.navigate', { url });
    await this.until(`document.readyState === 'complete' && location.href !== 'about:blank'`);
  }

  /** The value of an expression in the page. */
  async run<T>(expression: string): Promise<T> {
    const how = { expression, awaitPromise: true, returnByValue: true, userGesture: true };
    const { result, exceptionDetails } = await this.call('Runtime.evaluate', how);
    if (exceptionDetails !== undefined) throw new Error(JSON.stringify(exceptionDetails));
    return result.value;
  }

  /** Waits until an expression is true, even across a navigation. */
  async until(expression: string): Promise<void> {
    const endMs = performance.now() + LIMIT_MS;
    // A page's script has run only once the page has loaded.
    const isLoaded = `document.readyState === 'complete' && !!(${expression})`;
    const look = (): Promise<boolean> => {
      const late = sleep(ATTEMPT_MS, false, { ref: false });
      return Promise.race([this.run<boolean>(isLoaded).catch(() => false), late]);
    };
    while (!(await look())) {
      if (performance.now() < endMs) await sleep(20);
      else throw new Error(`never: ${expression}\n${await this.run('document.body.innerText')}`);
    }
  }

  async resize(width: number): Promise<void> {
    const size = { width, height: 800, deviceScaleFactor: 1, mobile: false };
    await this.call('Emulation.setDeviceMetricsOverride', size);
  }

  async press(key: string): Promise<void> {
    const text = key === 'Enter' ? '\r' : undefined;
    const code = { Enter: 13, Tab: 9, Escape: 27 }[key];
    const what = { key, code: key, windowsVirtualKeyCode: code };
    await this.call('Input.dispatchKeyEvent', { type: 'keyDown', ...what, ...(text && { text }) });
    await this.call('Input.dispatchKeyEvent', { type: 'keyUp', ...what });
  }

  async close(): Promise<void> {
    const ended = new Promise((resolve) => this.#process.once('exit', resolve));
    // A graceful close ends all of its processes; after a kill, some keep writing for a while.
    this.#session = undefined;
    const isRequested = this.call('Browser.close').then(
      () => ended,
      () => {},
    );
    await Promise.race([isRequested, sleep(ATTEMPT_MS, undefined, { ref: false })]);
    if (!this.#isGone && this.#process.kill('SIGKILL')) await ended;
  }

  call(method: string, params: Message = {}): Promise<Message> {
    const id = ++this.#calls;
    const message = { id, method, params, ...(this.#session && { sessionId: this.#session }) };
    if (this.#isGone) return Promise.reject(new Error(`${method}: Chromium ended`));
    return new Promise((resolve, reject) => {
      const late = setTimeout(() => reject(new Error(`${method}: no answer`)), LIMIT_MS);
      this.#waiting.set(id, ({ error, result }) => {
        clearTimeout(late);
        if (error === undefined) resolve(result);
        else reject(new Error(`${method}: ${error.message}`));
      });
      (this.#process.stdio[3] as Writable).write(`${JSON.stringify(message)}\0`);
    });
  }

  #receive(message: Message): void {
    const { id, method, params } = message;
    this.#waiting.get(id)?.(message);
    this.#waiting.delete(id);
    if (method === 'Runtime.exceptionThrown') this.troubles.push(params.exceptionDetails.text);
    if (method === 'Log.entryAdded' && params.entry.level === 'error') {
      this.troubles.push(`${params.entry.text} ${params.entry.url ?? ''}`);
    }
  }
}
