// Writes an edited config file back, for edits that the operator did not type.
// Invariant: a file that is read-only, has hard links or is being edited stays as it is.

import { statSync } from 'node:fs';
import { hasHardLinks } from '../../io/files/links.ts';
import { readFileBytes, readTextFile } from '../../io/files/operator-file.ts';
import { replaceFiles } from '../../io/files/replace.ts';
import { OperatorError } from '../../io/operator-error.ts';

/** `before` is the text that was edited. Throws an OperatorError. */
export function rewriteConfig(file: string, before: string, after: string): void {
  const expected = readFileBytes(file);
  const { mode } = statSync(file);
  if ((mode & 0o200) === 0) throw new OperatorError(`${file} is read-only`);
  if (hasHardLinks(file)) throw new OperatorError(`${file} has hard links`);
  if (readTextFile(file) !== before) throw new OperatorError(`${file} is being edited`);
  replaceFiles({ path: file, content: after, expected });
}
