// Writing a configuration file that an operator is to start a server with.
// Invariant: a file that exists is not touched without --force, and even then it is either the old
// one or the new one, never half of one.

import { accessSync, constants, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { DEFAULT_CONFIG_FILE } from '../../io/config/index.ts';
import { type OptionValues, textOption } from './command.ts';

/** The file may come to hold keys and a database password. */
const FILE_MODE = 0o600;

export class ConfigFile {
  readonly path: string;
  /** What commands need to find it. */
  readonly option: string;
  readonly #isForced: boolean;

  constructor(values: OptionValues) {
    this.path = textOption(values, 'config') ?? DEFAULT_CONFIG_FILE;
    this.option = this.path === DEFAULT_CONFIG_FILE ? '' : ` --config ${this.path}`;
    this.#isForced = values.has('force');
  }

  /** Why it cannot be written, as far as that shows before: nobody shall answer in vain. */
  obstacle(): string | undefined {
    if (!this.#isForced && existsSync(this.path)) return this.#told('EEXIST');
    return this.#attempt(() => accessSync(dirname(resolve(this.path)), constants.W_OK));
  }

  /** Writes it, or says why not. */
  write(text: string): string | undefined {
    return this.#attempt(() => {
      if (this.#isForced) replaceFile(this.path, text);
      else writeFileSync(this.path, text, { flag: 'wx', mode: FILE_MODE });
    });
  }

  #attempt(action: () => void): string | undefined {
    try {
      action();
      return undefined;
    } catch (error) {
      return this.#told(errorCode(error) ?? 'unknown error');
    }
  }

  #told(code: string): string {
    const isThere = code === 'EEXIST';
    const reason = isThere
      ? 'file already exists; use --force to overwrite it'
      : `cannot write the file (${code})`;
    return `${this.path}: ${reason}`;
  }
}

function replaceFile(file: string, text: string): void {
  const temporary = `${file}.${process.pid}.new`;
  try {
    writeFileSync(temporary, text, { flag: 'wx', mode: FILE_MODE });
    renameSync(temporary, file);
  } finally {
    rmSync(temporary, { force: true });
  }
}
