// Passphrases that protect CA keys in a key file, a backup or an invitation.
// Invariant: a passphrase comes from a file or a prompt, never from the command line.

import { OperatorError } from '../operator-error.ts';
import { readTextFile } from './operator-file.ts';
import { syncSecret } from './sync.ts';

/** A stolen file can be attacked offline. Reading accepts any length, for older backups. */
const MIN_PASSPHRASE_LENGTH = 12;

/** For a secret that ends in white space. Removing that could lock the operator out. */
export const PADDED_FIX = 'remove the white space, unless the secret is already in use with it';

/** The first line of the file, without the newline that editors and `echo` add. */
export function readPassphrase(file: string): string {
  const text = readTextFile(file);
  // A shell's $(…) takes only the LF off a line from Windows.
  const passphrase = text.split(text.includes('\n') ? /\r?\n/ : '\r', 1)[0]!;
  syncSecret(file, passphrase);
  if (passphrase !== '') return passphrase;
  throw new OperatorError({
    problem: `the first line of ${file} is empty`,
    fix: 'put the passphrase there',
  });
}

/** `file` is undefined if the passphrase was typed. */
export function requireLength(passphrase: string, file: string | undefined): void {
  if ([...passphrase.normalize('NFC').trim()].length >= MIN_PASSPHRASE_LENGTH) return;
  throw new OperatorError({
    problem: `the passphrase${file ? ` in ${file}` : ''} is too short to protect CA keys`,
    fix: `use at least ${MIN_PASSPHRASE_LENGTH} characters, for example from`,
    command: 'openssl rand -base64 24',
  });
}
