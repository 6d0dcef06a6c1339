// Reduces a file's name to the part that a certificate and its key usually share.
// Invariant: this only says where to look. Public keys decide whether the two belong together.

import { basename } from 'node:path';

/** Words and suffixes that only name the file type, as in "ca.pem" and "cakey". */
const FILE_KIND = /(?:key|cert|certificate|crt)$|^(?:pem|der|cer|csr|req|pub|priv|private|enc)$/;

export function stemOf(file: string): string {
  return basename(file)
    .toLowerCase()
    .split(/[-_. ]/)
    .flatMap((word) => word.replace(FILE_KIND, '') || [])
    .join(' ');
}
