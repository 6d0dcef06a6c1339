// The connection to a PKCS#11 token, through child processes (token-process.ts): one that stays for
// a server's signatures, and one for each blocking call. A new process starts a new session, which
// is how a token is reconnected.
// Invariant: every call ends within its timeout, and a rejected PIN is never sent again.

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { SignerUnavailable } from '../x509/signer.ts';
import { readPassword } from './password.ts';
import type { Login, Reply, Request } from './token-process.ts';
import type { TokenUri } from './token-uri.ts';

interface Pending {
  resolve(value: string | null): void;
  reject(error: Error): void;
}

const PROGRAM = fileURLToPath(new URL('./token-process.js', import.meta.url));
/** How long the token may take for one request. */
const TIMEOUT_MS = 10_000;
/** A smart card can take minutes to generate an RSA key. */
const WRITE_TIMEOUT_MS = 300_000;
const MAX_PENDING = 1024;
const WRITES: readonly Request[0][] = ['generate', 'import', 'keepSecret'];

/** The error for each login that was rejected. */
const rejectedLogins = new Map<string, string>();

export class Token {
  readonly #uri: TokenUri;
  readonly #timeoutMs: number;
  #child: ChildProcess | undefined;
  /** In the order of the requests. */
  readonly #pending: Pending[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(uri: TokenUri, timeoutMs: number = TIMEOUT_MS) {
    this.#uri = uri;
    this.#timeoutMs = timeoutMs;
  }

  get isBusy(): boolean {
    return this.#pending.length >= MAX_PENDING;
  }

  /** Blocks. Throws SignerUnavailable. */
  callSync(...request: Request): string | null {
    const login = this.#login(WRITES.includes(request[0]));
    const timeout = login.isWriting ? WRITE_TIMEOUT_MS : this.#timeoutMs;
    const { output, error, signal, status } = spawnSync(process.execPath, [PROGRAM], {
      input: lineOf(login) + lineOf(request),
      stdio: ['pipe', 'ignore', 'ignore', 'pipe'],
      timeout,
      killSignal: 'SIGKILL',
    });
    const [line] = String(output?.[3] ?? '').split('\n');
    if (!line) {
      const isLate = (error as NodeJS.ErrnoException | undefined)?.code === 'ETIMEDOUT';
      throw new SignerUnavailable(
        isLate ? timedOut(timeout) : crashed(error?.message ?? signal ?? status),
      );
    }
    const reply = parseReply(line, login);
    if ('error' in reply) throw new SignerUnavailable(reply.error);
    return reply.value;
  }

  /** For requests that only read. Rejects with SignerUnavailable. */
  call(...request: Request): Promise<string | null> {
    return new Promise((resolve, reject) => {
      this.#child ??= this.#start();
      if (this.#pending.push({ resolve, reject }) === 1) this.#watch();
      this.#child.stdin?.write(lineOf(request));
    });
  }

  #start(): ChildProcess {
    const login = this.#login(false);
    let child: ChildProcess;
    try {
      child = spawn(process.execPath, [PROGRAM], { stdio: ['pipe', 'ignore', 'ignore', 'pipe'] });
    } catch (error) {
      throw new SignerUnavailable(crashed((error as Error).message));
    }
    const fail = (reason: string): void => {
      if (this.#child === child) this.#fail(reason);
    };
    child.on('error', (error) => fail(crashed(error.message)));
    child.on('close', (status, signal) => fail(crashed(signal ?? status)));
    // Without free descriptors there are no pipes, and 'error' follows.
    if (child.pid === undefined) return child;
    const [requests, replies] = [child.stdin as Socket, child.stdio[3] as Socket];
    const lines = createInterface({ input: replies }).on('line', (line) => {
      const reply = parseReply(line, login);
      if ('error' in reply) fail(reply.error);
      else if (this.#child === child) {
        this.#pending.shift()?.resolve(reply.value);
        this.#watch();
      }
    });
    // A broken pipe is followed by 'close', which has the better reason.
    for (const stream of [requests, lines]) stream.on('error', () => {});
    // Only the timer of a pending request keeps this process alive.
    for (const handle of [child, requests, replies]) handle.unref();
    requests.write(lineOf(login));
    return child;
  }

  /** Restarts the timeout, so that time in the queue does not count. */
  #watch(): void {
    clearTimeout(this.#timer);
    if (this.#pending.length === 0) return;
    this.#timer = setTimeout(() => this.#fail(timedOut(this.#timeoutMs)), this.#timeoutMs);
  }

  #fail(reason: string): void {
    clearTimeout(this.#timer);
    this.#child?.kill('SIGKILL');
    this.#child = undefined;
    for (const { reject } of this.#pending.splice(0)) reject(new SignerUnavailable(reason));
  }

  #login(isWriting: boolean): Login {
    const { pinFile } = this.#uri;
    const login = { uri: this.#uri, pin: pinFile && readPassword(pinFile), isWriting };
    const rejection = rejectedLogins.get(identityOf(login));
    if (rejection !== undefined) throw new SignerUnavailable(rejection);
    return login;
  }
}

function parseReply(line: string, login: Login): Reply {
  try {
    const reply = JSON.parse(line) as Reply;
    if ('error' in reply && reply.isPinRejected) rejectedLogins.set(identityOf(login), reply.error);
    return reply;
  } catch {
    return { error: crashed('unreadable reply') };
  }
}

function identityOf({ uri: { modulePath, token, slotId }, pin }: Login): string {
  return JSON.stringify([modulePath, token, slotId, pin]);
}

function lineOf(message: Login | Request): string {
  return `${JSON.stringify(message)}\n`;
}

function timedOut(ms: number): string {
  return `the token did not respond within ${ms / 1000} s; check its connection`;
}

function crashed(cause: string | number | null): string {
  return `the process that runs the PKCS#11 module ended (${cause}); check the module's own log`;
}
