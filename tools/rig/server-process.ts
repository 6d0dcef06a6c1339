// A server under test as a child process, which can be stopped, killed and started again. Its output
// goes to a file, so that it costs the load client nothing.
// Invariant: the child never outlives this process.

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { getText } from './connection.ts';
import { atExit } from './scope.ts';
import { holdsWithin } from './until.ts';
import { TransientError } from './verdict.ts';

export interface Launch {
  readonly name: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The working directory. Required, because Akamu keeps `data/` there by default. */
  readonly cwd: string;
  readonly logFile: string;
  /** Returns 200 once the server is ready. */
  readonly readyUrl: string;
}

/** These only catch a hang, however busy the machine is. */
const READY_TIMEOUT_MS = 120_000;
const STOP_TIMEOUT_MS = 60_000;
const POLL_MS = 25;
const LOG_TAIL_CHARACTERS = 3_000;

export class ServerProcess {
  /** The user ID for the next start. Only root can set it. */
  uid: number | undefined;
  readonly #launch: Launch;
  #child: ChildProcess | undefined;
  #wasKilled = false;
  #hasEndedEarlier = false;
  #wasReady = false;

  constructor(launch: Launch) {
    this.#launch = launch;
  }

  static async start(launch: Launch): Promise<ServerProcess> {
    const server = new ServerProcess(launch);
    await server.start();
    return server;
  }

  get pid(): number {
    return this.#child!.pid!;
  }

  get isRunning(): boolean {
    return this.#child?.exitCode === null && this.#child.signalCode === null;
  }

  /** Whether any of its runs has exited without a call of `kill` or `stop`. */
  get hasEndedByItself(): boolean {
    const hasExited = this.#child !== undefined && !this.isRunning;
    return this.#hasEndedEarlier || (hasExited && !this.#wasKilled);
  }

  /** The output of all its runs. */
  log(): string {
    const { logFile } = this.#launch;
    return existsSync(logFile) ? readFileSync(logFile, 'utf8') : '';
  }

  logTail(): string {
    return this.log().slice(-LOG_TAIL_CHARACTERS);
  }

  /** Starts the server, and returns the milliseconds until `url` responded with 200. */
  async start(url: string = this.#launch.readyUrl): Promise<number> {
    const startedMs = performance.now();
    this.launch();
    try {
      await this.#untilResponds(url, `respond at ${url}`);
    } catch (error) {
      await this.kill();
      throw error;
    }
    return performance.now() - startedMs;
  }

  /** Starts the server without waiting. */
  launch(firstArguments: readonly string[] = [], environment: NodeJS.ProcessEnv = {}): void {
    const { name, command, args, cwd, env, logFile } = this.#launch;
    if (this.isRunning) throw new Error(`${name} is already running`);
    this.#hasEndedEarlier = this.hasEndedByItself;
    const log = openSync(logFile, 'a');
    const child = spawn(command, [...firstArguments, ...args], {
      stdio: ['ignore', log, log],
      env: { ...environment, ...process.env, ...env },
      cwd,
      uid: this.uid,
    });
    closeSync(log);
    const cleanUp = atExit(() => child.kill('SIGKILL'));
    child.once('exit', cleanUp);
    child.once('error', (error) => appendFileSync(logFile, `${error.message}\n`));
    this.#child = child;
    this.#wasKilled = false;
  }

  async isReady(): Promise<boolean> {
    return (await getText(this.#launch.readyUrl)) !== undefined;
  }

  untilReady(timeoutMs?: number): Promise<void> {
    return this.#untilResponds(this.#launch.readyUrl, 'get ready', timeoutMs);
  }

  /** Waits for a condition. Rejects with the end of the log if the server exits or time runs out. */
  async until(
    goal: string,
    holds: () => boolean | Promise<boolean>,
    timeoutMs: number = READY_TIMEOUT_MS,
    Timeout: new (message: string) => Error = Error,
  ): Promise<void> {
    const isInTime = await holdsWithin(timeoutMs, () => !this.isRunning || holds(), POLL_MS);
    if (!this.isRunning) throw new Error(this.#describe(`exited before it could ${goal}`));
    if (!isInTime) throw new Timeout(this.#describe(`did not ${goal}`));
  }

  signal(signal: NodeJS.Signals): void {
    this.#child?.kill(signal);
  }

  /** Sends a signal and waits for the exit. A server that hangs gets SIGKILL. */
  async kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<void> {
    if (!this.isRunning) return;
    this.#wasKilled = true;
    const timer = setTimeout(() => this.signal('SIGKILL'), STOP_TIMEOUT_MS);
    this.signal(signal);
    await once(this.#child!, 'exit');
    clearTimeout(timer);
  }

  /** Sends SIGTERM, and rejects unless the server exits with code 0. */
  async stop(): Promise<void> {
    if (!this.isRunning) return;
    await this.kill('SIGTERM');
    if (this.#child!.exitCode !== 0) throw new Error(this.#describe('did not stop cleanly'));
  }

  /** A timeout is transient only until the server is first ready. Later, it failed to recover. */
  async #untilResponds(url: string, goal: string, timeoutMs?: number): Promise<void> {
    const responds = async (): Promise<boolean> => (await getText(url)) !== undefined;
    await this.until(goal, responds, timeoutMs, this.#wasReady ? Error : TransientError);
    if (url === this.#launch.readyUrl) this.#wasReady = true;
  }

  #describe(failure: string): string {
    return `${this.#launch.name} ${failure}; its last output:\n${this.logTail()}`;
  }
}
