// Reads a passphrase from a file that the command line names.

import { PADDED_FIX, readPassphrase } from '../../io/files/passphrase.ts';
import type { Context } from './command.ts';
import { warn } from './server-command.ts';

/** Warns of trailing white space, which an operator would omit when typing the passphrase. */
export function readPassphraseFile(file: string, context: Context): string {
  const passphrase = readPassphrase(file);
  if (passphrase !== passphrase.trimEnd()) {
    warn(context, {
      problem: `the passphrase in ${file} ends in white space, which counts as part of it`,
      fix: PADDED_FIX,
    });
  }
  return passphrase;
}
