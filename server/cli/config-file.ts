// Writes a new configuration file for the operator.
// Invariant: an existing file is overwritten only with --force, and then atomically, so it is never
// half written.

import { accessSync, constants, existsSync, statSync, writeFileSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { errorCode } from '../../core/lib/errors.ts';
import { isPublic } from '../../io/files/ownership.ts';
import { replaceFiles, requireReplaceable } from '../../io/files/replace.ts';
import { makeDurable } from '../../io/files/sync.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { shellWord } from '../../io/printable.ts';
import { DEFAULT_CONFIG_FILE } from '../config/load.ts';
import { type OptionValues, textOption } from './command.ts';

/** The file may later hold keys and a database password. */
const FILE_MODE = 0o600;

export class ConfigFile {
  readonly path: string;
  /** The option that other commands need to find this file. */
  readonly option: string;
  readonly #isForced: boolean;

  /** Throws if the file cannot be written, so that no questions are asked in vain. */
  constructor(values: OptionValues, path: string | undefined = textOption(values, 'config')) {
    this.path = path ?? DEFAULT_CONFIG_FILE;
    this.option = this.path === DEFAULT_CONFIG_FILE ? '' : ` --config ${shellWord(this.path)}`;
    this.#isForced = values.has('force');
    if (!existsSync(this.path))
      this.#attempt(() => accessSync(dirname(resolve(this.path)), constants.W_OK));
    else if (this.#isForced) requireReplaceable(this.path);
    else throw this.#error('EEXIST');
  }

  write(text: string): void {
    if (this.#isForced && existsSync(this.path)) overwrite(this.path, text);
    else this.#attempt(() => writeFileSync(this.path, text, { flag: 'wx', mode: FILE_MODE }));
    makeDurable(this.path);
  }

  #attempt(action: () => void): void {
    try {
      action();
    } catch (error) {
      throw this.#error(errorCode(error));
    }
  }

  #error(code = 'unknown error'): OperatorError {
    return code === 'EEXIST'
      ? new OperatorError({
          problem: `${this.path}: file already exists`,
          fix: 'use --force to overwrite it',
        })
      : new OperatorError(`${this.path}: cannot write the file (${code})`);
  }
}

/** A service may read the file as its owner or through its group. A public file becomes private. */
function overwrite(path: string, text: string): void {
  replaceFiles({ path, content: text, becomesPrivate: isPublic(statSync(path)) });
}
