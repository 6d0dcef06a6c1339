// Writes an edited config file back, for edits that the operator did not type.
// Invariant: the operator's comments stay in the file, or in a copy beside it.

import { lstatSync, statSync } from 'node:fs';
import { equalBytes } from '../../core/lib/bytes.ts';
import { followLinks, hasHardLinks } from '../../io/files/links.ts';
import { readFileBytes, readTextFile } from '../../io/files/operator-file.ts';
import { replaceFiles } from '../../io/files/replace.ts';
import { OperatorError } from '../../io/operator-error.ts';
import { type Change, editInPlace, sectionHeader, settingLine, withSettings } from './edit.ts';

export interface Edit {
  readonly file: string;
  /** The file's text before the changes. */
  readonly text: string;
  readonly changes: readonly Change[];
  readonly report: (line: string) => void;
}

export function addSettings(edit: Edit): void {
  const { file, text, changes, report } = edit;
  if (changes.length === 0) return;
  keepOriginal(edit, followLinks(file));
  replaceFiles({ path: file, content: withSettings(text, changes) });
  const lines = changes.map((change) => `\n  ${sectionHeader(change)} ${settingLine(change)}`);
  report(`added to ${file}:${lines.join('')}`);
}

/** Copies the file next to its successor, unless the changes can be made in place. */
export function keepOriginal({ file, text, changes, report }: Edit, successor: string): void {
  if (editInPlace(text, changes) !== undefined) return;
  const content = readFileBytes(file);
  let path = `${successor}.old`;
  for (let number = 2; isTaken(path, content); number++) path = `${successor}.old.${number}`;
  replaceFiles({ path, content, copyOf: followLinks(file) });
  report(`note: ${successor} loses its comments and layout, so the old file is kept as ${path}`);
}

/** A repeated command reuses its copy. */
function isTaken(path: string, content: Uint8Array): boolean {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats === undefined) return false;
  return (
    stats.size !== content.length || !stats.isFile() || !equalBytes(readFileBytes(path), content)
  );
}

/** Throws an OperatorError if the file is read-only, has hard links, or no longer has the text `before`. */
export function rewriteConfig(file: string, before: string, after: string): void {
  const expected = readFileBytes(file);
  const { mode } = statSync(file);
  if ((mode & 0o200) === 0) throw new OperatorError(`${file} is read-only`);
  if (hasHardLinks(file)) throw new OperatorError(`${file} has hard links`);
  if (readTextFile(file) !== before) throw new OperatorError(`${file} is being edited`);
  replaceFiles({ path: file, content: after, expected });
}
