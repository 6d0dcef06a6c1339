import { readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import type { JournalEntries } from '../../../core/runtime/journal.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { entryLine, headerLine, stampLine } from './lines.ts';
import { readHeader, readJournal } from './reader.ts';
import { blockedKey, idsOf, HEADER as SAMPLE, stamp } from './testing/samples.ts';
import { JournalWriter } from './writer.ts';

/** Some cuts fall inside a character. */
const HEADER = { ...SAMPLE, owner: { ...SAMPLE.owner, host: 'hôte' } };
/** The entries of each commit. Its stamp's count is its position, from 1. */
const COMMITS = [[], ['a', 'b']].map((ids) => ids.map(blockedKey));

/** Returns the size of the file when each commit was acknowledged. */
async function writeJournal(path: string): Promise<readonly number[]> {
  const log = textLog(assert.unreachable, 'warn');
  const options = { schema: SCHEMA, path, store: new MemoryStore(SCHEMA), log, trustedMs: () => 0 };
  const writer = new JournalWriter(options, HEADER, new Map());
  writeFileSync(path, headerLine(HEADER));
  await writer.resume(await readJournal(path), stamp(1));
  const sizes = [statSync(path).size];
  for (const entries of COMMITS.slice(1)) {
    await writer.append(entries, stamp(sizes.length + 1));
    sizes.push(statSync(path).size);
  }
  await writer.close();
  return sizes;
}

test('a file cut at any byte yields its whole lines, and no stamp without its entries', async () => {
  const path = join(tempDir(), 'journal.log');
  const sizes = await writeJournal(path);
  for (let size = sizes.at(-1)!; size >= 0; size--) {
    truncateSync(path, size);
    const lines = readFileSync(path, 'utf8').split('\n');
    const isTorn = lines.pop() !== '';
    const commits = sizes.filter((each) => each <= size).length;
    const entries: JournalEntries = new Map();
    const summary = await readJournal(path, { schema: SCHEMA, entries });
    assert.equal(
      [await readHeader(path), [...entries.values()], summary.stamp, summary.damagedLines],
      [
        lines.length > 0 ? HEADER : undefined,
        COMMITS.flat().slice(0, lines.filter((line) => line.includes('compromised-key')).length),
        commits > 0 ? stamp(commits) : undefined,
        isTorn ? 1 : 0,
      ],
      `cut at byte ${size}`,
    );
    assert.ok(entries.size >= COMMITS.slice(0, commits).flat().length);
  }
});

test('a malformed entry counts as damage, unless its kind is not wanted', async () => {
  const path = join(tempDir(), 'journal.log');
  const lines = [
    entryLine({ kind: 'certificate', id: 'aa', fields: 7 as never }),
    entryLine(blockedKey('a')),
    stampLine(stamp(1), new Map(), true),
    stampLine({ count: 2 } as never, new Map(), false),
  ];
  writeFileSync(path, lines.join(''));
  const read = async (filter: { kinds?: string[] }) => {
    const entries: JournalEntries = new Map();
    const summary = await readJournal(path, { schema: SCHEMA, entries, ...filter });
    return [idsOf(entries), summary.damagedLines, summary.stamp];
  };
  assert.equal(await read({}), [['a'], 1, stamp(1)]);
  assert.equal(await read({ kinds: ['compromised-key'] }), [['a'], 0, stamp(1)]);
  assert.equal(await read({ kinds: ['certificate'] }), [[], 1, stamp(1)]);
});

test.run();
