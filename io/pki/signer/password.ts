// Finds the password of key files, and reads PINs.
// Invariant: a secret that was read once stays available to this process, so that a CA can be
// reloaded after a pipe has been drained or a temporary file removed.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { explainError, withContext } from '../../../core/lib/explanation.ts';
import { readPassphrase } from '../../files/passphrase.ts';
import { OperatorError } from '../../operator-error.ts';

/** The settings of a `[[ca]]` that protect its key files. */
export interface KeyAccess {
  /** Of the `[[ca]]`, for the commands that errors suggest. */
  readonly id?: string | undefined;
  readonly keyPasswordFile?: string | undefined;
  readonly requireEncryptedKey?: boolean | undefined;
  /** A password that was typed. It takes the place of the file. */
  readonly password?: string | undefined;
  /** For a key that may have a password of its own: the option that errors tell the operator to use. */
  readonly passwordOption?: string | undefined;
}

/** The name of the systemd credential that is used if `key_password_file` is not set. */
export const PASSWORD_CREDENTIAL = 'akamu-key-password';
export const SET_PASSWORD: string = `set key_password_file, or pass the systemd credential ${PASSWORD_CREDENTIAL}`;

const remembered = new Map<string, string>();

/** Undefined if no password is configured. */
export function passwordFileOf({ keyPasswordFile }: KeyAccess): string | undefined {
  const folder = process.env['CREDENTIALS_DIRECTORY'];
  if (keyPasswordFile !== undefined || !folder) return keyPasswordFile;
  const credential = join(folder, PASSWORD_CREDENTIAL);
  return existsSync(credential) ? credential : undefined;
}

export function wasPasswordRead(file: string): boolean {
  return remembered.has(file);
}

/** The first line of a file. Throws an OperatorError. */
export function readPassword(file: string): string {
  try {
    remembered.set(file, readPassphrase(file));
  } catch (error) {
    // Not a FileError, which callers would take for a problem with the key file itself.
    if (!remembered.has(file)) {
      throw new OperatorError(withContext('cannot read the password or PIN', explainError(error)), {
        cause: error,
      });
    }
  }
  return remembered.get(file)!;
}
