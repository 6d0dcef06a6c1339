// Generates passphrases that people copy or type: for keys, backups, invitations and PKCS#12 files.

import { randomInt } from 'node:crypto';
import { replaceFiles } from '../../files/replace.ts';

/** Crockford's base32, which has no characters that look alike. */
const ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz';

/** 125 random bits, in five groups of five characters. */
export function newPassphrase(): string {
  const group = () => Array.from({ length: 5 }, () => ALPHABET[randomInt(32)]).join('');
  return Array.from({ length: 5 }, group).join('-');
}

export function writeNewPassphrase(path: string): void {
  replaceFiles({ path, content: `${newPassphrase()}\n`, becomesPrivate: true });
}
