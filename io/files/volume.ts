// Reaches directories whose volume may hang, through a child process for each. Threads would not do:
// a call that hangs keeps one of libuv's four, cannot be canceled, and stops the process from exiting.
// Invariant: a call that hangs fails within seconds, and its process is killed. No other call reaches
// the directory until that process has ended, so calls neither pile up nor overtake it.

import { type ChildProcess, fork } from 'node:child_process';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { callsThrough, type FileCall, type FileCalls, LOCAL_CALLS } from './file-calls.ts';
import type { Request, Response } from './volume-process.ts';

const PROGRAM = fileURLToPath(new URL('./volume-process.ts', import.meta.url));

const CALL_MS = 5_000;
/** A busy host may be slow to start a process, which says nothing about the volume. */
const START_MS = 30_000;
/** Calls fail at once for this long after a hang, so that a command does not wait at every step. */
const PAUSE_MS = 3_000;
const TICK_MS = 250;

/** The volume failed as a whole, so this says nothing about any one file. */
export class VolumeError extends Error {}

const isolated = new Map<string, VolumeProcess | undefined>();

/** From now on, `volumeOf` guards this directory and the files in it. The path must be absolute. */
export function isolate(directory: string): void {
  if (!isolated.has(directory)) isolated.set(directory, undefined);
}

/** Keep the result for one piece of work: file descriptors belong to it, and a hang ends it. */
export function volumeOf(path: string): FileCalls {
  const directory = [path, dirname(path)].find((each) => isolated.has(each));
  if (directory === undefined) return LOCAL_CALLS;
  if (isolated.get(directory)?.isReplaceable !== false)
    isolated.set(directory, new VolumeProcess(directory));
  return isolated.get(directory)!.calls;
}

class VolumeProcess {
  readonly calls: FileCalls = callsThrough((call) => this.#send(call));
  readonly #directory: string;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, (response: Response | VolumeError) => void>();
  #lastId = 0;
  #isReady = false;
  #hasEnded = false;
  #hungAtMs = -Infinity;
  #failure: VolumeError | undefined;

  constructor(directory: string) {
    this.#directory = directory;
    this.#child = fork(PROGRAM, [directory], {
      execArgv: ['--max-semi-space-size=1'],
      // It needs no TLS, and Node.js takes longer to read these than to start.
      env: { ...process.env, NODE_EXTRA_CA_CERTS: undefined },
      serialization: 'advanced',
      stdio: 'ignore',
    });
    this.#child.on('message', (message: Response | 'ready') => {
      if (message === 'ready') this.#isReady = true;
      else this.#waiting.get(message.id)?.(message);
    });
    const ended = (cause: unknown): void => {
      this.#hasEnded = true;
      this.#fail(`the process that accesses ${directory} failed (${cause})`);
    };
    this.#child.on('error', ({ message }) => ended(message));
    this.#child.on('exit', (code, signal) => ended(signal ?? code));
    // The timer of a call keeps this process alive instead.
    this.#child.unref();
    this.#child.channel?.unref();
  }

  get isReplaceable(): boolean {
    return this.#hasEnded && performance.now() - this.#hungAtMs >= PAUSE_MS;
  }

  async #send(call: FileCall): Promise<unknown> {
    if (this.#failure !== undefined) throw this.#failure;
    const id = ++this.#lastId;
    const timer = this.#watch();
    const response = await new Promise<Response | VolumeError>((resolve) => {
      this.#waiting.set(id, resolve);
      // If this fails, the process has ended, which fails the call.
      if (this.#child.connected) this.#child.send({ id, call } satisfies Request, () => {});
    });
    clearInterval(timer);
    this.#waiting.delete(id);
    if (response instanceof VolumeError) throw response;
    if (response.error) throw Object.assign(new Error(), response.error);
    return response.value;
  }

  /** Counts ticks, so that a pause of this process is not taken for one of the volume. */
  #watch(): NodeJS.Timeout {
    let startMs = 0;
    let callMs = 0;
    return setInterval(() => {
      if (this.#isReady) callMs += TICK_MS;
      else startMs += TICK_MS;
      if (callMs < CALL_MS && startMs < START_MS) return;
      this.#hungAtMs = performance.now();
      this.#fail(`${this.#directory} is not responding`);
      this.#child.kill('SIGKILL');
    }, TICK_MS);
  }

  #fail(reason: string): void {
    this.#failure ??= new VolumeError(reason);
    for (const settle of this.#waiting.values()) settle(this.#failure);
  }
}
