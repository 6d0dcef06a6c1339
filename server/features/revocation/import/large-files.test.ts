// An import recognizes a file by its start, and streams the rest in chunks.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { assertSameList, numberedIds } from '../../../../io/testing/parts.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { MAX_ITEM_LENGTH } from './contract.ts';
import { readEntries } from './files.ts';

/** Some chunks end inside a character. */
const NAME = '€'.repeat(300);
const LINES: { readonly [format: string]: (serial: string) => string } = {
  archive: (serial) => JSON.stringify({ serial, pem: null, name: NAME }),
  'index.txt': (serial) => `V\t491231000000Z\t\t${serial}\tunknown\t/CN=${NAME}`,
};

async function textsIn(content: Uint8Array): Promise<readonly string[]> {
  const file = join(tempDir(), 'file');
  writeFileSync(file, content);
  const texts: string[] = [];
  for await (const { text } of readEntries(file)) texts.push(text);
  return texts;
}

for (const [format, lineOf] of Object.entries(LINES)) {
  test(`a long ${format} is read whole, and one that is cut off anywhere is refused`, async () => {
    const lines = numberedIds(Math.ceil((3 * MAX_ITEM_LENGTH) / Buffer.byteLength(NAME))).map(
      lineOf,
    );
    const text = lines.join('\r\n');
    const gzipped = gzipSync(text, { level: 0 });
    for (const content of [Buffer.from(text), Buffer.from(`\ufeff${text}`, 'utf16le'), gzipped]) {
      assertSameList(await textsIn(content), lines, 'the lines');
    }
    for (const end of [MAX_ITEM_LENGTH / 2, 2 * MAX_ITEM_LENGTH, -1]) {
      const outcome = await textsIn(gzipped.subarray(0, end)).then(() => 'read', String);
      assert.match(outcome, 'is truncated or damaged');
    }
  });
}

test.run();
