import { statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Draft } from '../../../core/crdt/record.ts';
import { DAY_MS } from '../../../core/lib/time.ts';
import { SCHEMA } from '../../../core/modules.ts';
import type { JournalEntries } from '../../../core/runtime/journal.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { readJournal } from './reader.ts';
import { HEADER, stamp } from './testing/samples.ts';
import { JournalWriter } from './writer.ts';

const root = tempDir();

function revocation(serial: number, notAfterMs: number): Draft {
  const revoked = { at: '000000000001-0000-a', value: `default 1 0 ${notAfterMs}` };
  return { kind: 'certificate', id: serial.toString(16).padStart(8, '0'), fields: { revoked } };
}

/** Appends enough repeated entries to start a compaction, and 100 new ones while that runs. */
async function compact(name: string, trustedMs: number) {
  const path = join(root, `${name}.log`);
  const log = textLog(assert.unreachable, 'warn');
  const options = {
    schema: SCHEMA,
    path,
    store: new MemoryStore(SCHEMA),
    log,
    trustedMs: () => trustedMs,
  };
  const writer = new JournalWriter(options, HEADER, new Map());
  await writer.rebuild(stamp(1));
  const expired = Array.from({ length: 2000 }, (_, at) => revocation(1000 + at, DAY_MS));
  let count = 1;
  while (statSync(path).size < 1_100_000) await writer.append(expired, stamp(++count));
  for (let serial = 0; serial < 100; serial++) {
    writer.noteWrite({ origin: 'node.1', seq: serial + 1 });
    await writer.append([revocation(serial, 900 * DAY_MS)], stamp(++count));
  }
  await writer.close();
  const entries: JournalEntries = new Map();
  const summary = await readJournal(path, { schema: SCHEMA, entries });
  assert.equal(
    [summary.stamp, summary.isComplete, summary.damagedLines, [...summary.written]],
    [stamp(count), true, 0, [['node.1', 100]]],
  );
  assert.ok(summary.bytes < 400_000, 'the file must have been compacted');
  return entries.size;
}

test('a compaction keeps what is appended meanwhile, and drops only what has surely expired', async () => {
  assert.equal([await compact('doubt', 0), await compact('trusted', 100 * DAY_MS)], [2100, 100]);
});

test.run();
