// What the writer keeps, reports and repairs when its disk fails or its file is changed.

import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import pauses from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyText } from '../../../core/crdt/record.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { type Store, StoreError } from '../../../io/store/store.ts';
import { throwSystemError, withStub } from '../../../io/testing/builtin-stub.ts';
import { type FakeTimers, withFakeTimers } from '../../../io/testing/fake-timers.ts';
import { textLog } from '../../../io/testing/logs.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { Header } from './lines.ts';
import { readHeader, readJournal } from './reader.ts';
import type { Contents } from './sources.ts';
import { blockedKey, HEADER, idsIn, idsOf, journalText, stamp } from './testing/samples.ts';
import { ScriptedDisk } from './testing/scripted-disk.ts';
import { JournalWriter, SCAN, type WriterOptions } from './writer.ts';

allowWarnings('ENOSPC', 'another program has changed', 'cannot write its journal');

type Setup = Partial<WriterOptions> & { header?: Partial<Header>; contents?: Contents };

const { records: RECORDS_PER_PAUSE } = SCAN;
const diskFull = () => throwSystemError('ENOSPC');
let disk: ScriptedDisk;
let timers: FakeTimers;
let path: string;
let logged: string[];

function writerTest(title: string, run: () => Promise<void>): void {
  test(title, () =>
    withFakeTimers(async (fake) => {
      [disk, timers, path, logged] = [new ScriptedDisk(), fake, join(tempDir(), 'j.log'), []];
      await run().finally(() => {
        disk.detach();
        SCAN.records = RECORDS_PER_PAUSE;
      });
    }),
  );
}

function create({ header, contents, ...changes }: Setup = {}, stored = ['db']) {
  const records = stored.map((id, at) => ({
    ...blockedKey(id),
    dot: { origin: 'n.1', seq: at + 1 },
  }));
  const select: Store['select'] = async ({ kind }) => records.filter((each) => each.kind === kind);
  const log = textLog((line) => logged.push(line));
  const options = { schema: SCHEMA, path, store: { select }, log, trustedMs: () => 0, ...changes };
  return new JournalWriter(options, { ...HEADER, ...header }, new Map(), contents);
}

async function start(setup?: Setup, stored?: string[]): Promise<JournalWriter> {
  const writer = create(setup, stored);
  await writer.rebuild(stamp(1));
  await disk.idle();
  return writer;
}

async function inFile(): Promise<readonly [ids: string, isComplete: boolean]> {
  await disk.idle();
  const { ids, isComplete } = await idsIn(path);
  return [ids.sort().join(), isComplete];
}

const otherFiles = () =>
  readdirSync(dirname(path)).flatMap((name) => /(?<=^j\..+\.)\w+$/.exec(name) ?? []);
const failuresOf = ({ failures }: JournalWriter) => failures.map(({ reason }) => reason).join('; ');
const replaceWith = (text: string) => () => writeFileSync(path, text);

/** The change, and then the journal's entries and the files next to it. `own` is only journaled. */
const CHANGES: Record<string, readonly [() => void, string, string[], Setup?]> = {
  intact: [() => {}, 'db,own', [], { hasOwnVolume: true }],
  deleted: [() => rmSync(path), 'db', []],
  unmounted: [() => rmSync(path), 'db', ['missing'], { hasOwnVolume: true }],
  torn: [() => appendFileSync(path, 'torn'), 'db,own', ['damaged']],
  garbage: [replaceWith('garbage\n'), 'db', ['damaged']],
  'without its header': [replaceWith(journalText({}).replace(/.*\n/, '')), 'db,old', ['damaged']],
  "another CA's": [replaceWith(journalText({ caKeyIds: ['other'] })), 'db', ['foreign']],
  'another journal': [replaceWith(journalText({ id: 'k' })), 'db', ['earlier'], { seen: ['k'] }],
  'another, damaged journal': [replaceWith(`x${journalText({ id: 'k' })}`), 'db', ['earlier']],
};

for (const [name, [change, ids, files, setup]] of Object.entries(CHANGES)) {
  writerTest(`a check keeps all that it can of a file that is ${name}`, async () => {
    const writer = await start(setup);
    await writer.append([blockedKey('own')], stamp(2));
    await writer.verify();
    change();
    await writer.verify();
    assert.equal([await inFile(), otherFiles()], [[ids, true], files]);
    assert.equal([writer.failures, await readHeader(path)], [[], HEADER]);
    assert.is(logged.length, name === 'intact' ? 0 : 2, 'a failure and its end must be logged');
  });
}

for (const name of ['garbage', 'another journal']) {
  writerTest(`a rewrite that finds ${name} reads the database again`, async () => {
    const writer = await start();
    CHANGES[name]![0]();
    await writer.amend({});
    assert.equal(await inFile(), ['db', true]);
  });
}

writerTest('after a failed append, entries wait in memory until a retry succeeds', async () => {
  const writer = await start();
  disk.before.write = diskFull;
  await writer.append([blockedKey('a')], stamp(2));
  timers.fire();
  await disk.idle();
  disk.before = {};
  await writer.verify();
  await writer.append([blockedKey('b')], stamp(3));
  assert.equal(await inFile(), ['db', true], 'only a retry must write to a failed file');
  assert.equal(
    [
      failuresOf(writer),
      idsOf(writer.memory.entries).sort(),
      writer.saved,
      logged.length,
      timers.pending,
    ],
    ['ENOSPC', ['a', 'b', 'db'], stamp(1), 1, 1],
  );
  timers.fire();
  assert.equal([await inFile(), writer.error], [['a,b,db', true], undefined]);
  assert.match(logged[1]!, 'written again');
});

writerTest('a rewrite saves the stamp, and what was committed while it ran', async () => {
  const writer = await start({ store: { select: () => new Promise(() => {}) } });
  assert.equal(writer.saved, stamp(1));
  disk.before.write = diskFull;
  await writer.append([], stamp(2));
  await writer.amend({});
  assert.is(timers.pending, 1, 'two failures must share one retry');
  disk.before = { rename: () => writer.append([blockedKey('late')], stamp(3)) };
  await writer.amend({});
  assert.equal([await inFile(), writer.saved], [['late', false], stamp(3)]);
  disk.before = { mkdir: diskFull };
  timers.fire();
  await disk.idle();
  assert.is(writer.error, undefined, 'a repaired file must not be written again');
});

writerTest('an append that hangs fails in time', async () => {
  const writer = await start();
  disk.hang('open');
  const appended = writer.append([blockedKey('a')], stamp(2));
  timers.fire();
  await appended;
  assert.match(failuresOf(writer), 'is not responding');
});

for (const isRepaired of [true, false]) {
  writerTest(`closing tries a ${isRepaired ? 'repaired' : 'full'} disk once more`, async () => {
    const writer = await start();
    disk.before.write = diskFull;
    await writer.append([blockedKey('a')], stamp(2));
    if (isRepaired) disk.before = {};
    await writer.close();
    assert.equal([(await inFile())[0], timers.pending], [isRepaired ? 'a,db' : 'db', 0]);
    assert.is(idsOf(writer.memory.entries).includes('a'), !isRepaired);
  });
}

const contentsWith = (id: string, damaged: string[] = []): Contents => {
  const entries = new Map([[keyText(blockedKey(id)), blockedKey(id)]]);
  return { entries, damaged, written: new Map(), stamp: undefined, timeline: [], lost: [] };
};

writerTest('a rewrite that outlasts the writer loses no entry, and changes nothing', async () => {
  const writer = create({ contents: contentsWith('a') });
  const release = disk.hang('write');
  const ended = Promise.all([writer.rebuild(stamp(1)), writer.close()]);
  await disk.idle();
  timers.fire();
  await disk.idle();
  assert.equal(idsOf(writer.memory.entries), ['a']);
  release();
  await ended;
  assert.equal([readdirSync(dirname(path)).includes('j.log'), logged], [false, []]);
  assert.is(timers.pending, 0, 'a closed writer must not retry');
});

writerTest('given contents replace the file once, and damaged sources are kept', async () => {
  writeFileSync(path, journalText({}));
  const writer = await start({ contents: contentsWith('a', [path, `${path}.absent`]) });
  await writer.amend({});
  assert.equal([await inFile(), otherFiles()], [['a,db', true], ['damaged']]);
});

writerTest('a missing journal is a failure until a file says so, which happens once', async () => {
  disk.before.open = diskFull;
  const writer = await start({ missingSinceMs: 7 });
  assert.is(failuresOf(writer), `${path} was missing; ENOSPC`);
  disk.before = {};
  await writer.rebuild();
  rmSync(join(dirname(path), 'j.7.missing'));
  await writer.rebuild();
  assert.equal([await inFile(), otherFiles(), writer.failures], [['db', true], [], []]);
});

for (const id of ['missed', 'unrelated']) {
  writerTest(`the ${id} journal on a volume that is mounted late is held`, async () => {
    const writer = create({ seen: [], missingSinceMs: 7, header: { missing: ['missed'] } });
    writeFileSync(path, journalText({ id }));
    await writer.rebuild(stamp(1));
    await disk.idle();
    assert.equal((await readHeader(path))!.held, [id]);
    assert.match(failuresOf(writer), 'has appeared');
    assert.is(otherFiles().includes('missing'), id === 'unrelated');
  });
}

writerTest('closing notices a volume that was mounted over the file', async () => {
  const writer = await start({ seen: [], missingSinceMs: 7 });
  writeFileSync(path, journalText({ id: 'k' }));
  await writer.close();
  assert.equal((await readHeader(path))!.held, ['k']);
});

writerTest('the timeline outlasts a restart and a rewrite, up to an accepted loss', async () => {
  const earlier = await start();
  for (const seq of [5, 5, 4]) earlier.noteWrite({ origin: 'n.1', seq });
  await earlier.append([], stamp(2));
  earlier.noteWrite({ origin: 'n.1', seq: 5 });
  assert.is(earlier.unstamped.size, 0, 'a write must be stamped once');
  assert.is(earlier.memory.timeline.at(-1)?.count, 2);
  await earlier.close();
  const writer = create();
  writer.noteWrite({ origin: 'n.1', seq: 5 });
  await writer.resume(await readJournal(path), stamp(3));
  assert.equal(await inFile(), ['db', true]);
  await writer.amend({ dismissed: ['k'] }, new Map([['n.1', 3]]));
  const { timeline } = await readJournal(path);
  const writes = timeline.flatMap(
    ({ count, written }) => [...written].map(([, seq]) => [count, seq]).join() || [],
  );
  assert.equal([writes, (await readHeader(path))!.dismissed], [['1,1', '2,3'], ['k']]);
  assert.equal([...writer.memory.written], [['n.1', 3]]);
});

/** Runs with scans that pause after every second record, until they are resumed. */
function withPauses(run: (paused: (() => void)[]) => Promise<void>): Promise<void> {
  const paused: (() => void)[] = [];
  const pause = () => new Promise<void>((resolve) => paused.push(resolve));
  SCAN.records = 2;
  return withStub(pauses, 'setTimeout', pause as typeof pauses.setTimeout, () => run(paused));
}

for (const ending of ['close', 'rebuild'] as const) {
  writerTest(`a scan saves its entries at each pause, and ends at a ${ending}`, () =>
    withPauses(async (paused) => {
      const writer = await start({}, [...'abcde']);
      assert.equal([await inFile(), paused.length], [['a,b', false], 1]);
      await writer[ending]();
      await disk.idle();
      const before = readFileSync(path, 'utf8');
      paused.shift()!();
      await disk.idle();
      assert.equal([readFileSync(path, 'utf8'), writer.memory.entries.size], [before, 0]);
      for (; paused.length > 0; await disk.idle()) paused.shift()!();
      assert.equal(await inFile(), ending === 'close' ? ['a,b', false] : ['a,b,c,d,e', true]);
    }),
  );
}

writerTest('only the latest scan completes the journal, and it repeats no entry', async () => {
  const scans: (() => void)[] = [];
  const select: Store['select'] = async ({ kind }) => {
    if (kind !== 'compromised-key') return [];
    await new Promise<void>((resolve) => scans.push(resolve));
    return [{ ...blockedKey('db'), dot: { origin: 'n.1', seq: 9 } }];
  };
  const writer = await start({ store: { select }, contents: contentsWith('db') });
  await writer.rebuild();
  for (const isLatest of [false, true]) {
    await disk.idle();
    scans.shift()!();
    assert.equal(await inFile(), ['db', isLatest]);
  }
  assert.is(readFileSync(path, 'utf8').match(/"db"/g)!.length, 1);
  assert.equal([...(await readJournal(path)).written], [['n.1', 9]]);
});

writerTest('a failed database ends the scan, but is no failure of the journal', async () => {
  const writer = await start({ store: { select: () => Promise.reject(new StoreError('closed')) } });
  assert.equal([await inFile(), writer.failures], [['', false], []]);
});

test.run();
