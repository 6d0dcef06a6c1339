// The connection to a PKCS#11 token, through child processes (token-process.ts): one that stays for
// a server's signatures, and one for each blocking call. A new process starts a new session, which
// is how a token is reconnected.
// Invariant: every call ends within its timeout, and an error includes what the module printed.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { type Explanation, withSuffix } from '../../../core/lib/explanation.ts';
import { sanitizeLine } from '../../printable.ts';
import { SignerUnavailable } from '../x509/signer.ts';
import { type Pin, readPin } from './token-pin.ts';
import type { Login, Reply, Request, Result } from './token-process.ts';
import { loginId, type TokenUri } from './token-uri.ts';

interface Pending {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

const PROGRAM = fileURLToPath(new URL('./token-process.ts', import.meta.url));
/** How long the token may take for one request. */
const TIMEOUT_MS = 10_000;
/** A smart card can take minutes to generate an RSA key. */
const WRITE_TIMEOUT_MS = 300_000;
/** How long a child that has reported an error may take to close its session. */
const CLOSE_TIMEOUT_MS = 2_000;
const MAX_PENDING = 1024;
const WRITES: readonly Request[0][] = ['generate', 'import', 'keepSecret', 'storesSecrets'];
/** How much a module may print during a blocking call, and how much of its end an error shows. */
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;
const SHOWN_CHARACTERS = 600;
const OUTPUT_PREFIX = '. The module printed: ';

/** The tokens that refused a secret, by `loginId`. Each refusal leaves a session open. */
const signOnly = new Set<string>();

export class Token {
  readonly #uri: TokenUri;
  readonly #timeoutMs: number;
  #child: ChildProcess | undefined;
  /** In the order of the requests. */
  readonly #pending: Pending[] = [];
  /** The end of what the child has printed. */
  #output = '';
  #timer: NodeJS.Timeout | undefined;

  constructor(uri: TokenUri, timeoutMs: number = TIMEOUT_MS) {
    this.#uri = uri;
    this.#timeoutMs = timeoutMs;
  }

  get isBusy(): boolean {
    return this.#pending.length >= MAX_PENDING;
  }

  /** False for a token that only signs. Blocks. Throws SignerUnavailable. */
  storesSecrets(): boolean {
    const id = loginId(this.#uri);
    if (!signOnly.has(id) && !this.callSync('storesSecrets')) signOnly.add(id);
    return !signOnly.has(id);
  }

  /** Like `TokenObjects.keepSecret`. Blocks. Throws SignerUnavailable. */
  keepSecret(label: string, value: string): string | null {
    const id = loginId(this.#uri);
    // A write-protected token may have the secret already.
    if (signOnly.has(id)) return this.callSync('readSecret', label);
    const stored = this.callSync('keepSecret', label, value);
    if (stored === null) signOnly.add(id);
    return stored;
  }

  /** Blocks. Throws SignerUnavailable. */
  callSync<R extends Request>(...request: R): Result<R> {
    const pin = readPin(this.#uri);
    const isWriting = WRITES.includes(request[0]);
    const timeout = isWriting ? WRITE_TIMEOUT_MS : this.#timeoutMs;
    const { output, error, signal, status } = spawnSync(process.execPath, [PROGRAM], {
      input: lineOf({ uri: this.#uri, pin: pin?.value, isWriting }) + lineOf(request),
      stdio: ['pipe', 'pipe', 'pipe', 'pipe'],
      encoding: 'utf8',
      maxBuffer: MAX_OUTPUT_BYTES,
      timeout,
      killSignal: 'SIGKILL',
    });
    const [, stdout, stderr, replies] = output ?? [];
    const [line] = (replies ?? '').split('\n');
    const isLate = (error as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT';
    const reply = line
      ? parseReply(line, pin)
      : { error: isLate ? timedOut(timeout) : crashed(error?.message ?? signal ?? status) };
    if ('value' in reply) return reply.value as Result<R>;
    throw new ModuleError(reply.error, addOutput('', [stdout, stderr].join('\n'), pin));
  }

  /** For requests that only read. Rejects with SignerUnavailable. */
  call<R extends Request>(...request: R): Promise<Result<R>> {
    return new Promise((resolve, reject) => {
      this.#child ??= this.#start();
      if (this.#pending.push({ resolve, reject }) === 1) this.#watch();
      this.#child.stdin?.write(lineOf(request));
    });
  }

  #start(): ChildProcess {
    const pin = readPin(this.#uri);
    let child: ChildProcess;
    try {
      child = spawn(process.execPath, [PROGRAM], { stdio: ['pipe', 'pipe', 'pipe', 'pipe'] });
    } catch (error) {
      throw new SignerUnavailable(crashed((error as Error).message));
    }
    const fail = (reason: Explanation): void => {
      // The module's last output may be waiting in another pipe.
      setImmediate(() => this.#child === child && this.#fail(reason));
    };
    child.on('error', (error) => fail(crashed(error.message)));
    child.on('close', (status, signal) => fail(crashed(signal ?? status)));
    // Without free descriptors there are no pipes, and 'error' follows.
    if (child.pid === undefined) return child;
    const requests = child.stdin as Socket;
    const replies = child.stdio[3] as Socket;
    const outputs = [child.stdout as Socket, child.stderr as Socket];
    for (const stream of outputs) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        if (this.#child === child) this.#output = addOutput(this.#output, text, pin);
      });
    }
    const lines = createInterface({ input: replies }).on('line', (line) => {
      const reply = parseReply(line, pin);
      if ('error' in reply) fail(reply.error);
      else if (this.#child === child) {
        this.#pending.shift()?.resolve(reply.value);
        this.#watch();
      }
    });
    // A broken pipe is followed by 'close', which has the better reason.
    for (const stream of [requests, lines, ...outputs]) stream.on('error', () => {});
    // Only the timer of a pending request keeps this process alive.
    for (const handle of [child, requests, replies, ...outputs]) handle.unref();
    requests.write(lineOf({ uri: this.#uri, pin: pin?.value, isWriting: false }));
    return child;
  }

  /** Restarts the timeout, so that time in the queue does not count. */
  #watch(): void {
    clearTimeout(this.#timer);
    if (this.#pending.length === 0) return;
    this.#timer = setTimeout(() => {
      this.#child?.kill('SIGKILL');
      this.#fail(timedOut(this.#timeoutMs));
    }, this.#timeoutMs);
  }

  #fail(reason: Explanation): void {
    clearTimeout(this.#timer);
    if (this.#child !== undefined) stop(this.#child);
    this.#child = undefined;
    const error = new ModuleError(reason, this.#output);
    this.#output = '';
    for (const { reject } of this.#pending.splice(0)) reject(error);
  }
}

/** An error whose message ends with what the PKCS#11 module printed. */
export class ModuleError extends SignerUnavailable {
  /** The problem without that output, which may differ at each attempt. */
  readonly summary: string;

  constructor(reason: Explanation, output: string) {
    super(withOutput(reason, output));
    this.summary = reason.problem;
  }
}

/** Lets a child close its session, and kills it if that hangs. */
function stop(child: ChildProcess): void {
  if (child.exitCode !== null || child.signalCode !== null) return;
  child.stdin?.end();
  const timer = setTimeout(() => child.kill('SIGKILL'), CLOSE_TIMEOUT_MS);
  child.once('exit', () => clearTimeout(timer));
}

function withOutput(reason: Explanation, output: string): Explanation {
  const lines = output.split('\n').map((line) => sanitizeLine(line, SHOWN_CHARACTERS));
  const text = lines.filter((line) => line !== '').join(' | ');
  return text === '' ? reason : withSuffix(reason, OUTPUT_PREFIX + text);
}

/** A module that logs its calls may print the PIN. */
function addOutput(earlier: string, text: string, pin: Pin | undefined): string {
  const all = earlier + text;
  return (pin ? all.replaceAll(pin.value, '[redacted]') : all).slice(-SHOWN_CHARACTERS);
}

function parseReply(line: string, pin: Pin | undefined): Reply {
  try {
    const reply = JSON.parse(line) as Reply;
    return 'error' in reply && reply.isPinRejected && pin
      ? { error: pin.reject(reply.error.problem) }
      : reply;
  } catch {
    return { error: crashed('unreadable reply') };
  }
}

function lineOf(message: Login | Request): string {
  return `${JSON.stringify(message)}\n`;
}

function timedOut(ms: number): Explanation {
  return {
    problem: `the token did not respond within ${ms / 1000} s`,
    fix: 'check its connection',
  };
}

function crashed(cause: string | number | null): Explanation {
  return {
    problem: `the process that runs the PKCS#11 module ended (${cause})`,
    fix: "check the module's own log",
  };
}
