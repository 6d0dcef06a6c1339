// Shrinks a hunt's failures one at a time, on a thread of its own so that the search continues, and
// saves each as a scenario file. It never overwrites a file.

import { accessSync, constants, existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { HuntTask } from './work.ts';
import { HuntWorker } from './worker.ts';

export type Saved = { readonly file: string; readonly summary: string } | Error;

/** Bounds how long a hunt can keep shrinking after its search has ended. */
const MAX_SCENARIOS = 10;
const MAX_COPIES = 1000;

export class ScenarioWriter {
  /** By the cause of the failure. */
  readonly saved: Map<string, Saved> = new Map();
  readonly #directory: string;
  readonly #worker = new HuntWorker();
  #queue: Promise<void> = Promise.resolve();
  #queued = 0;
  #isStopped = false;

  constructor(directory: string) {
    this.#directory = directory;
  }

  get pending(): number {
    return this.#queued - this.saved.size;
  }

  add(cause: string, task: HuntTask): void {
    const isOverLimit = ++this.#queued > MAX_SCENARIOS;
    this.#queue = this.#queue.then(async () => {
      if (isOverLimit) this.saved.set(cause, new Error(`the limit is ${MAX_SCENARIOS} per hunt`));
      else this.saved.set(cause, await this.#save(cause, task));
    });
  }

  /** Resolves when every failure added so far has an entry in `saved`. */
  drained(): Promise<void> {
    return this.#queue;
  }

  stop(): void {
    this.#isStopped = true;
    this.#worker.stop();
  }

  async #save(cause: string, task: HuntTask): Promise<Saved> {
    const shrunk = this.#isStopped ? new Error('interrupted') : await this.#worker.shrink(task);
    if (shrunk instanceof Error) return shrunk;
    const words = cause.toLowerCase().match(/[a-z]+/g) ?? [];
    const name = [...words.slice(0, 2), task.seed].join('-');
    try {
      return { file: writeNew(this.#directory, name, shrunk.scenario), summary: shrunk.summary };
    } catch (error) {
      return error as Error;
    }
  }
}

/** Why scenarios could not be saved in `directory`, which need not exist yet. */
export function directoryError(directory: string): string | undefined {
  let existing = resolve(directory);
  while (!existsSync(existing) && existing !== dirname(existing)) existing = dirname(existing);
  if (!statSync(existing).isDirectory()) return `${existing} is not a directory`;
  try {
    accessSync(existing, constants.W_OK);
    return undefined;
  } catch {
    return `${existing} is not writable`;
  }
}

function writeNew(directory: string, name: string, text: string): string {
  mkdirSync(directory, { recursive: true });
  for (let copy = 1; ; copy++) {
    const file = join(directory, `${name}${copy === 1 ? '' : `-${copy}`}.toml`);
    try {
      writeFileSync(file, text, { flag: 'wx' });
      return file;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || copy === MAX_COPIES) throw error;
    }
  }
}
