// The journal writes, reads, fills and replays in parts. A failure of any part must be reported, and
// must neither lose nor repeat an entry.

import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyText } from '../../../core/crdt/record.ts';
import { vectorOf } from '../../../core/crdt/replica.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { CHUNK_BYTES, type FileCalls, LOCAL_CALLS } from '../../../io/files/file-calls.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { batchOf } from '../../../io/store/testing/samples.contract.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
import {
  assertSameList,
  countsAround,
  failEachStep,
  numberedIds,
  type Step,
  withSteps,
} from '../../../io/testing/parts.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { loadIdentity } from '../identity.ts';
import { scanRecords } from '../scan-records.ts';
import { JournalFile, LINES_AT_ONCE } from './file.ts';
import { entryLine, headerLine } from './lines.ts';
import { readHeader, readJournal } from './reader.ts';
import { PAGE_ENTRIES, previewReplay, replayInto } from './replay.ts';
import { blockedKey, HEADER, idsIn } from './testing/samples.ts';
import { JournalWriter, SCAN } from './writer.ts';

const KIND = 'compromised-key';

const linesOf = (ids: readonly string[]) => ids.map((id) => entryLine(blockedKey(id))).join('');
/** The number of whole lines in a chunk. */
const CHUNK_LINES = Math.floor(CHUNK_BYTES / linesOf(numberedIds(1)).length);

const INTACT_CALLS = { ...LOCAL_CALLS };
test.after.each(() => void Object.assign(LOCAL_CALLS, INTACT_CALLS));

function stepAt(names: readonly (keyof FileCalls)[], step: Step): void {
  Object.assign(LOCAL_CALLS, withSteps(INTACT_CALLS, names, step));
}

function journalWith(text: string): JournalFile {
  const file = new JournalFile(join(tempDir(), 'journal.log'));
  writeFileSync(file.path, text);
  file.resume({ bytes: Buffer.byteLength(text), entryBytes: 0 });
  return file;
}

async function storeWith(ids: readonly string[]): Promise<MemoryStore> {
  const store = new MemoryStore(SCHEMA);
  const records = ids.map((id, at) => ({ ...blockedKey(id), dot: { origin: 'n.1', seq: at + 1 } }));
  await store.commit(batchOf(records));
  return store;
}

async function scannedIds(store: Parameters<typeof scanRecords>[0]): Promise<string[]> {
  const ids: string[] = [];
  for await (const { id } of scanRecords(store, KIND)) ids.push(id);
  return ids;
}

test('an append of several chunks is all or nothing', async () => {
  allowWarnings('injected failure');
  for (const bytes of countsAround(CHUNK_BYTES)) {
    // A chunk ends inside a character.
    const text = 'é'.repeat(bytes / 2 - 1).padStart(bytes - Math.floor(bytes / 2 - 1), 'x');
    const file = journalWith('old\n');
    const append = (step: Step) => {
      stepAt(['write', 'datasync'], step);
      return file.append(text);
    };
    await failEachStep(`an append of ${bytes} bytes`, append, () => {
      assert.ok(readFileSync(file.path, 'utf8') === 'old\n', 'a failed append must leave nothing');
    });
    await file.verify();
    assert.ok(readFileSync(file.path, 'utf8') === `old\n${text}`, 'each chunk must be there once');
  }
});

test('a replacement of several batches is all or nothing', async () => {
  allowWarnings('injected failure');
  // The header counts as a line.
  for (const lines of countsAround(LINES_AT_ONCE)) {
    const ids = numberedIds(lines - 1);
    const file = journalWith('old\n');
    const replace = (step: Step) => {
      stepAt(['write', 'datasync', 'rename'], step);
      return file.replace(
        () => 'header\n',
        async () => ids.map(blockedKey),
        () => 'trailer\n',
      );
    };
    await failEachStep(`a replacement of ${lines} lines`, replace, () => {
      assert.ok(readFileSync(file.path, 'utf8') === 'old\n', 'the old file must stay');
      assert.equal(readdirSync(dirname(file.path)), ['journal.log']);
    });
    await file.verify();
    const expected = `header\n${linesOf(ids)}trailer\n`;
    assert.ok(readFileSync(file.path, 'utf8') === expected, 'each line must be there once');
  }
});

test('a file is compacted once it exceeds twice its entries by more than 1 MiB', () => {
  const file = journalWith('');
  const limit = 2 * 100 + 2 ** 20;
  const isBloated = (bytes: number) => {
    file.resume({ bytes, entryBytes: 100 });
    return file.isBloated;
  };
  assert.equal([limit, limit + 1].map(isBloated), [false, true]);
});

test('a file of several chunks is set aside whole', async () => {
  const text = linesOf(numberedIds(2 * CHUNK_LINES + 9));
  const file = journalWith(text);
  await failEachStep('setting a file aside', (step) => {
    stepAt(['read', 'write', 'datasync'], step);
    return file.setAside('damaged');
  });
  const folder = dirname(file.path);
  const copies = readdirSync(folder).map(
    (name) => readFileSync(join(folder, name), 'utf8') === text,
  );
  assert.equal(copies, [true, true]);
});

test('a file of several chunks is read whole, and damage at a boundary costs one line', async () => {
  const ids = numberedIds(2 * CHUNK_LINES + 9);
  const text = linesOf(ids);
  const { path } = journalWith(text);
  const whole = await failEachStep('reading', (step) => {
    stepAt(['read'], step);
    return idsIn(path);
  });
  stepAt(['read'], () => {});
  assertSameList(whole.ids, ids, 'the entries');
  assert.equal([whole.bytes, whole.damagedLines], [text.length, 0]);
  assert.is(whole.entryBytes, text.length);
  const limited = await idsIn(path, linesOf(ids.slice(0, CHUNK_LINES + 1)).length);
  assertSameList(limited.ids, ids.slice(0, CHUNK_LINES + 1), 'the entries before a limit');
  const damaged = [0, CHUNK_LINES, 2 * CHUNK_LINES, ids.length - 1].map((at) => ids[at]!);
  writeFileSync(
    path,
    damaged.reduce((rest, id) => rest.replace(`"${id}"`, '"ffffff"'), text),
  );
  const rest = await idsIn(path);
  assertSameList(
    rest.ids,
    ids.filter((id) => !damaged.includes(id)),
    'the intact entries',
  );
  assert.is(rest.damagedLines, damaged.length);
});

test('a line may end at, or span, any number of chunks', async () => {
  const padded = (id: string) => ({ ...HEADER, id });
  for (const bytes of countsAround(CHUNK_BYTES)) {
    const header = padded('j'.repeat(bytes - headerLine(padded('')).length));
    const { path } = journalWith(headerLine(header) + linesOf(['a']));
    assert.ok(
      (await readHeader(path))?.id === header.id,
      `a header of ${bytes} bytes must be read`,
    );
    const { ids, damagedLines } = await idsIn(path);
    assert.equal([ids, damagedLines], [['a'], 0]);
  }
});

test('a scan of several pages yields each record once, or fails', async () => {
  for (const count of countsAround(LIMITS.selectionPage)) {
    const ids = numberedIds(count);
    const store = await storeWith(ids);
    const scan = (step: Step) => scannedIds(withSteps(store, ['select'], step));
    assertSameList(await failEachStep('a scan', scan), ids, 'the scanned records');
  }
});

test('a journal that is filled from the database is complete only with its last page', async () => {
  allowWarnings('cannot write its journal', 'the journal is closed');
  const ids = numberedIds(SCAN.records + 1);
  const records = await storeWith(ids);
  const fill = async (step: Step) => {
    const path = join(tempDir(), 'journal.log');
    const failing = withSteps(records, ['select'], step);
    const select: MemoryStore['select'] = (each) =>
      (each.kind === KIND ? failing : records).select(each);
    const options = {
      schema: SCHEMA,
      path,
      store: { select },
      log: SILENT_LOG,
      trustedMs: () => 0,
    };
    const writer = new JournalWriter(options, HEADER, new Map());
    await writer.rebuild({ journal: 'j', boot: 'b', count: 1, atMs: 1 });
    const hasEnded = async () => writer.error !== undefined || (await readJournal(path)).isComplete;
    await until(hasEnded, () => 'the scan must end');
    const { error } = writer;
    const found = await idsIn(path);
    await writer.close();
    if (found.isComplete) return found.ids;
    throw new Error(error);
  };
  assertSameList(await failEachStep('filling the journal', fill), ids, 'the entries');
});

test('a replay that fails at any page can be repeated', async () => {
  for (const count of [PAGE_ENTRIES, PAGE_ENTRIES + 1]) {
    const ids = numberedIds(count);
    const entries = new Map(ids.map(blockedKey).map((entry) => [keyText(entry), entry]));
    const store = new MemoryStore(SCHEMA);
    const preview = (step: Step) =>
      previewReplay(SCHEMA, entries, withSteps(store, ['load'], step));
    assert.is((await failEachStep('a preview', preview)).length, count);
    let last = store;
    const replay = async (target: MemoryStore, step: Step) => {
      last = target;
      const { replica } = await loadIdentity(target, SCHEMA, 'boot');
      return replayInto(
        { load: (keys) => target.load(keys), ...withSteps(target, ['commit'], step) },
        replica,
        entries,
        () => {},
      );
    };
    const assertReplayed = async () => {
      const records = await last.select({ kind: KIND, limit: 2 * count });
      assertSameList(
        records.map(({ id }) => id),
        ids,
        'the replayed records',
      );
      const dots = new Set(records.map(({ dot }) => `${dot.origin} ${dot.seq}`));
      assert.is(dots.size, count, 'no dot may repeat');
      const { replica } = await loadIdentity(last, SCHEMA, 'boot');
      const vector = vectorOf(replica);
      const isCovered = records.every(({ dot }) => dot.seq <= (vector.get(dot.origin) ?? 0));
      assert.ok(isCovered, 'the stored version vector must cover every record');
    };
    const replayed = await failEachStep(
      `a replay of ${count} entries`,
      (step) => replay(new MemoryStore(SCHEMA), step),
      () => replay(last, () => {}).then(assertReplayed),
    );
    assert.is(replayed.length, count);
    await assertReplayed();
  }
});

test('a replay reports its progress, and skips the pages that change nothing', async () => {
  const ids = numberedIds(2 * PAGE_ENTRIES);
  const entries = new Map(ids.map(blockedKey).map((entry) => [keyText(entry), entry]));
  const store = await storeWith(ids.slice(0, -1));
  const { replica } = await loadIdentity(store, SCHEMA, 'boot');
  const events: unknown[] = [];
  const target = {
    load: store.load.bind(store),
    ...withSteps(store, ['commit'], () => events.push('commit')),
  };
  await replayInto(target, replica, entries, (done) => events.push(done));
  assert.equal(events, ['commit', PAGE_ENTRIES, 2 * PAGE_ENTRIES, 'commit']);
});

test.run();
