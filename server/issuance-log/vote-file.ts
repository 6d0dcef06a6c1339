// The small file beside the log's key that says how often this node has voted: see
// core/issuance-log/vote-file.ts. Behind that it names the log, so that a mistake in the configuration takes no
// votes for those on another one.
// Invariant: a write is whole and durable, or the text before it stays.

import {
  closeSync,
  fsyncSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { open, rename } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { Policy } from '../../core/contract/policy.ts';
import { errorCode } from '../../core/lib/errors.ts';
import type { LogKey } from '../../io/driver/driver.ts';
import { replaceFile } from '../ca/durable-files.ts';

const NAME = 'log-votes';
/** Far more than it ever has. */
const MAX_LENGTH = 200;

/** `directory`: where the log's key is. */
export function votesFile(directory: string): string {
  return join(directory, NAME);
}

export class VoteFile {
  readonly #file: string;
  readonly #log: string;

  /** `log`: as the core calls it. */
  constructor(directory: string, log: string) {
    this.#file = votesFile(directory);
    this.#log = log;
  }

  /** False for the votes on another log. A file that names none is taken for one of this log from now on. */
  claim(): boolean {
    const text = this.read();
    if (text === undefined) return true;
    const [, , log] = text.trim().split(' ');
    if (log !== undefined) return log === this.#log;
    replaceFile(this.#file, this.#named(text));
    return true;
  }

  /** Throws when no vote could be written here now: writes what is there, in the same way. */
  requireWritable(): void {
    const text = this.read();
    const fresh = `${this.#file}.new`;
    const file = openSync(fresh, 'w', 0o600);
    try {
      writeSync(file, text ?? ' '.repeat(MAX_LENGTH));
      fsyncSync(file);
    } finally {
      closeSync(file);
    }
    if (text === undefined) rmSync(fresh);
    else renameSync(fresh, this.#file);
  }

  /** Undefined when there is no file. */
  read(): string | undefined {
    try {
      return readFileSync(this.#file, 'utf8').slice(0, MAX_LENGTH);
    } catch (error) {
      if (errorCode(error) === 'ENOENT') return undefined;
      throw error;
    }
  }

  async write(text: string): Promise<void> {
    const fresh = `${this.#file}.new`;
    const file = await open(fresh, 'w', 0o600);
    try {
      await file.writeFile(this.#named(text));
      await file.sync();
    } finally {
      await file.close();
    }
    await rename(fresh, this.#file);
    const directory = await open(dirname(this.#file), 'r');
    try {
      await directory.sync();
    } finally {
      await directory.close();
    }
  }

  #named(text: string): string {
    return `${text.trimEnd()} ${this.#log}\n`;
  }
}

/** With what the file beside the log's key says by now. Where it cannot be read there is no log for now. */
export function withVotes(
  policy: Policy,
  node: { readonly logKey: LogKey | undefined; readonly logFailed: (error: unknown) => void },
): Policy {
  const { log, ...rest } = policy;
  if (log === undefined) return policy;
  try {
    const voteFile = node.logKey?.voteFile();
    return voteFile === undefined ? policy : { ...rest, log: { ...log, voteFile } };
  } catch (error) {
    // What that puts in force has to come after this.
    setImmediate(() => node.logFailed(error));
    return rest;
  }
}
