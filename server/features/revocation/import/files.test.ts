// What an import reads from a file, and why it refuses one.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { FileError } from '../../../../io/files/operator-file.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { crl, indexLine, leaf } from '../testing/leaves.ts';
import { MAX_CRL_BYTES, MAX_LINE_LENGTH, MAX_TEXT_LENGTH } from './contract.ts';
import { readEntries } from './files.ts';

const LINE = indexLine('V', '0A');

/** The types of the entries, or the error, for a file that was found in a directory. */
async function outcomeOf(name: string, content: string | Uint8Array | undefined): Promise<string> {
  const file = join(tempDir(), name);
  if (content !== undefined) writeFileSync(file, content);
  const types: string[] = [];
  try {
    for await (const { type } of readEntries(file, true)) types.push(type);
  } catch (error) {
    assert.instance(error, FileError);
    return (error as FileError).message;
  }
  return types.join();
}

const CASES: { [title: string]: [string, () => string | Uint8Array | undefined, RegExp] } = {
  'a bundle': ['a', () => `${leaf('01')}notes\n${leaf('02')}`, /^certificate,certificate$/],
  'a CRL in DER': ['a', crl, /^CRL$/],
  'a missing file': ['a', () => undefined, /no such file/],
  'an unrelated file': ['a', () => 'notes', /^$/],
  'an empty index.txt': ['index.txt', () => ' \n', /^$/],
  'an index.txt without tabs': ['index.txt', () => LINE.replaceAll('\t', ' '), /not in the format/],
  'comments and blank lines': ['a', () => `# old\n${LINE}\n \n#${LINE}`, /^index line$/],
  'the longest line': ['a', () => LINE.padEnd(MAX_LINE_LENGTH, 'a'), /^index line$/],
  'a longer line': ['a', () => LINE.padEnd(MAX_LINE_LENGTH + 1, 'a'), /a line of over/],
  'the largest DER file': ['a', () => Buffer.alloc(MAX_CRL_BYTES).fill('0', 0, 1), /^$/],
  'a larger DER file': ['a', () => Buffer.alloc(MAX_CRL_BYTES + 1).fill('0', 0, 1), /too large/],
  'endless text': ['a', () => Buffer.alloc(MAX_TEXT_LENGTH + 1, 'a'), /too large/],
};

for (const [title, [name, content, expected]] of Object.entries(CASES)) {
  test(`reading ${title}`, async () => assert.match(await outcomeOf(name, content()), expected));
}

test.run();
