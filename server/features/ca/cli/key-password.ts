// Opens a key that is named on the command line, and may have a password of its own.
// Invariant: an error never advises changing `key_password_file`, which the node needs to start.

import { PasswordError } from '../../../../io/pki/signer/key-file.ts';
import type { KeyAccess } from '../../../../io/pki/signer/password.ts';
import { printable } from '../../../../io/printable.ts';
import { type Context, type OptionValues, textOption } from '../../../cli/command.ts';

interface Command<Access> {
  readonly ca: Access;
  readonly values: OptionValues;
  readonly context: Context;
}

const MAX_PROMPTS = 3;

/**
 * Runs `open` with the password in the file that `option` names. Without that option it tries the
 * password of `ca`, and then asks on a terminal.
 */
export async function withKeyPassword<Access extends KeyAccess, T>(
  { ca, values, context }: Command<Access>,
  option: string,
  open: (access: Access) => T,
): Promise<T> {
  const file = textOption(values, option);
  const own = { ...ca, passwordOption: `--${option}` };
  if (file !== undefined) return open({ ...own, keyPasswordFile: file, password: undefined });
  for (let access = own, prompts = 0; ; prompts++) {
    try {
      return open(access);
    } catch (error) {
      const locked = [error, (error as Error).cause].find((each) => each instanceof PasswordError);
      if (locked === undefined || prompts === MAX_PROMPTS) throw error;
      const question = `${prompts > 0 ? 'Wrong password. ' : ''}Password of ${printable(locked.file)}: `;
      const password = await context.prompt?.(question, { isSecret: true });
      if (password === undefined) throw error;
      access = { ...own, password };
    }
  }
}
