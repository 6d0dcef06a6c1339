// Reads and writes the vote file next to the log's key (see
// core/features/issuance-log/vote-file.ts). The file also names its log, so that a configuration
// error cannot apply the votes of one log to another.
// Invariant: a write is atomic and durable.

import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { open, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { errorCode } from '../../../core/lib/errors.ts';
import { replaceFiles } from '../../../io/files/replace.ts';

const NAME = 'log-votes';
/** Far longer than any valid content. */
const MAX_LENGTH = 200;

/** `directory`: the folder of the log's key. */
export function votesFile(directory: string): string {
  return join(directory, NAME);
}

export class VoteFile {
  readonly #file: string;
  readonly #log: string;

  /** `log`: the core's name for the log. */
  constructor(directory: string, log: string) {
    this.#file = votesFile(directory);
    this.#log = log;
  }

  /** False if the file belongs to another log. A file that names no log is claimed for this one. */
  claim(): boolean {
    const text = this.read();
    if (text === undefined) return true;
    const [, , log] = text.trim().split(' ');
    if (log !== undefined) return log === this.#log;
    replaceFiles({ path: this.#file, content: this.#named(text), mayTakeOver: true });
    return true;
  }

  /** Throws if a vote could not be written now. It tests this by rewriting the current content. */
  requireWritable(): void {
    const text = this.read();
    const fresh = `${this.#file}.new`;
    writeFileSync(fresh, text ?? ' '.repeat(MAX_LENGTH), { mode: 0o600, flush: true });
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
    await writeFile(fresh, this.#named(text), { mode: 0o600, flush: true });
    await rename(fresh, this.#file);
    await using directory = await open(dirname(this.#file), 'r');
    await directory.sync();
  }

  #named(text: string): string {
    return `${text.trimEnd()} ${this.#log}\n`;
  }
}
