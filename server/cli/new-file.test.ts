import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { tempDir } from '../../io/testing/temp-dir.ts';
import { writeNewFile } from './new-file.ts';

async function* chunks(meanwhile = () => {}): AsyncGenerator<string> {
  yield 'first\n';
  meanwhile();
}

test('a new file is private, and replaces no file, even one that appears meanwhile', async () => {
  const directory = tempDir();
  const [early, late] = [join(directory, 'early'), join(directory, 'late')];
  await writeNewFile(early, chunks());
  assert.is(statSync(early).mode & 0o777, 0o600);
  for (const file of [early, late]) {
    const write = writeNewFile(
      file,
      chunks(() => writeFileSync(late, 'theirs')),
    );
    assert.match((await write.catch(String)) ?? 'written', 'already exists');
  }
  assert.is(readFileSync(late, 'utf8'), 'theirs');
});

test('an interrupted file never looks like a complete one', async () => {
  const directory = tempDir();
  let meanwhile: readonly string[] = [];
  const interrupted = chunks(() => {
    meanwhile = readdirSync(directory);
    throw new Error('the server stopped');
  });
  const error = await writeNewFile(join(directory, 'out'), interrupted).catch(String);
  assert.is(error, 'Error: the server stopped');
  assert.equal([meanwhile, readdirSync(directory)], [[`out.${process.pid}.partial`], []]);
});

test.run();
