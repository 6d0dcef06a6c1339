// The store contract for SQLite, and failures specific to files.

import { spawnSync } from 'node:child_process';
import {
  copyFileSync,
  existsSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { MAX_PAGE_RECORDS } from '../row.ts';
import { type Batch, MAX_WAITING, type Store, type StoreError } from '../store.ts';
import { batchOf, failureOf, sampleRecord } from '../testing/samples.contract.ts';
import { storeContract } from '../testing/store.contract.ts';
import { openSqlite } from './sqlite.ts';
import { connectSqlite, SQLITE_DRIVERS, type SqliteDriver } from './sqlite-driver.ts';
import type { SqliteOptions } from './sqlite-open.ts';
import { readSqlite } from './sqlite-reader.ts';

for (const driver of SQLITE_DRIVERS) {
  storeContract(driver, async () => {
    const directory = realpathSync(tempDir());
    return {
      open: () => openSqlite(SCHEMA, join(directory, 'akamu.db'), { driver }),
      dispose: async () => {},
    };
  });
}

/** The path of a database that does not exist yet. */
function newFile(): string {
  return join(realpathSync(tempDir()), 'state', 'akamu.db');
}

async function withStore(
  file: string,
  run: (store: Store) => Promise<void>,
  options: SqliteOptions = {},
): Promise<void> {
  const store = await openSqlite(SCHEMA, file, options);
  try {
    await run(store);
  } finally {
    await store.close();
  }
}

/** For behavior that depends on a driver's errors, locks or defaults. */
function testEachDriver(
  title: string,
  run: (file: string, driver: SqliteDriver) => Promise<void>,
): void {
  for (const driver of SQLITE_DRIVERS) {
    test(`${driver}: ${title}`, () => run(newFile(), driver));
  }
}

testEachDriver('the store reports its driver and the version of SQLite', async (file, driver) => {
  await withStore(
    file,
    async ({ sqlite }) => {
      assert.is(sqlite?.driver, driver);
      assert.match(sqlite!.version, /^3\.\d+\.\d+$/);
    },
    { driver },
  );
});

test("each driver opens the other's database, including a leftover WAL", async () => {
  const file = newFile();
  const written = [sampleRecord('order', '0', 1)];
  await withStore(file, (store) => store.commit(batchOf(written)));
  for (const driver of [...SQLITE_DRIVERS, ...SQLITE_DRIVERS].reverse()) {
    const copy = `${file}-${written.length}`;
    await withStore(
      file,
      async (store) => {
        assert.equal(await store.after('node.1', 0, 99), written);
        const next = sampleRecord('order', `${written.length}`, written.length + 1);
        await store.commit(batchOf([next]));
        written.push(next);
        // As after a power cut: the last commit is only in the write-ahead log.
        for (const suffix of ['', '-wal']) copyFileSync(file + suffix, copy + suffix);
      },
      { driver },
    );
    assert.ok(statSync(`${copy}-wal`).size > 0);
    for (const other of SQLITE_DRIVERS) {
      const again = `${copy}-${other}`;
      for (const suffix of ['', '-wal']) copyFileSync(copy + suffix, again + suffix);
      const read = async (store: Store): Promise<void> =>
        assert.equal(await store.after('node.1', 0, 99), written);
      await withStore(again, read, { driver: other });
    }
  }
});

testEachDriver(
  'a second opener is told which file is in use and what to do',
  async (file, driver) => {
    await withStore(
      file,
      async (store) => {
        const error = await failureOf(openSqlite(SCHEMA, file, { busyMs: 50, driver }));
        assert.is(error.fault, 'locked');
        assert.match(error.message, file);
        assert.match(error.message, 'stop that process, or give this node its own [database] url');
        const script = file.replace('akamu.db', 'second-opener.mjs');
        writeFileSync(script, openingScript(file));
        const child = spawnSync(process.execPath, [script]);
        assert.is(child.stdout.toString().trim(), 'locked', child.stderr.toString());
        await store.commit(batchOf([sampleRecord('order', 'still-works', 1)]));
      },
      { driver },
    );
    await withStore(file, (store) => store.check(), { driver });
  },
);

test('a thread that dies is reported, not waited for', async () => {
  const file = newFile();
  // Threads inherit this flag and do not accept it.
  const child = spawnSync(process.execPath, ['--input-type=module', '-e', openingScript(file)]);
  assert.is(child.stdout.toString().trim(), 'failed', child.stderr.toString());
});

/** A program that prints why it could not open `file`. */
function openingScript(file: string): string {
  const module = new URL('./sqlite.ts', import.meta.url).href;
  return `import { openSqlite } from ${JSON.stringify(module)};
    await openSqlite({ maxFieldsSize: 0 }, ${JSON.stringify(file)}, { busyMs: 50 }).catch((e) => console.log(e.fault));`;
}

testEachDriver('a file of another program is refused and left alone', async (file, driver) => {
  await withStore(file, async () => undefined, { driver });
  const text = file.replace('akamu.db', 'text');
  writeFileSync(text, 'not a database, but long enough to look like one\n'.repeat(100));
  assert.is((await failureOf(openSqlite(SCHEMA, text, { driver }))).fault, 'foreign');
  const other = file.replace('akamu.db', 'other.db');
  const database = connectSqlite(other, 0, [driver]);
  database.exec('CREATE TABLE songs (title)');
  database.close();
  const error = await failureOf(openSqlite(SCHEMA, other, { driver }));
  assert.is(error.fault, 'foreign');
  assert.match(error.message, other);
  const again = connectSqlite(other, 0, [driver]);
  const tables = again.prepare('SELECT name FROM sqlite_schema').all();
  again.close();
  assert.equal(tables, [['songs']]);
});

test('a path that cannot be created is named in the error', async () => {
  const error = await failureOf(openSqlite(SCHEMA, '/dev/null/akamu.db'));
  assert.is(error.fault, 'failed');
  assert.match(error.message, '/dev/null/akamu.db');
});

test('a reader does not recreate a deleted database, and an empty file does not replace it', async () => {
  const file = newFile();
  await withStore(file, async () => undefined);
  rmSync(file);
  assert.match((await failureOf(readSqlite(file).query('SELECT 1', []))).message, 'does not exist');
  assert.not.ok(existsSync(file));
  writeFileSync(file, '');
  const error = await failureOf(openSqlite(SCHEMA, file, { mustExist: true }));
  assert.match(error.message, 'unexpectedly empty');
});

testEachDriver(
  'a full disk fails the whole commit, and everything after it until the store is reopened',
  async (file, driver) => {
    const small = sampleRecord('order', 'small', 1);
    const huge = sampleRecord('order', 'huge', 2, { blob: 'x'.repeat(1_000_000) });
    const run = async (store: Store): Promise<void> => {
      await store.commit(batchOf([small], [], [['seq', '1']]));
      const late = sampleRecord('order', 'late', 3);
      const [failed, queued, read] = await Promise.all([
        failureOf(store.commit(batchOf([late, huge], [small], [['seq', '2']]))),
        failureOf(store.commit(batchOf([late]))),
        failureOf(store.load([small])),
      ]);
      assert.is(failed.fault, 'failed');
      assert.match(failed.message, 'is full; free up disk space');
      assert.equal([queued.fault, read.fault], ['stopped', 'stopped']);
      assert.is((await failureOf(store.commit(batchOf([late])))).fault, 'stopped');
      assert.is((await failureOf(store.check())).fault, 'stopped');
    };
    await withStore(file, run, { maxPages: 100, driver });
    await withStore(
      file,
      async (store) => {
        assert.equal(await store.after('node.1', 0, 9), [small]);
        assert.equal(await store.meta(), new Map([['seq', '1']]));
      },
      { driver },
    );
  },
);

/** Creates a database with one record, closes it, and lets `edit` change its bytes. */
async function createEdited(
  file: string,
  driver: SqliteDriver,
  edit: (bytes: Buffer) => void,
): Promise<void> {
  await withStore(file, (store) => store.commit(batchOf([sampleRecord('order', 'a', 1)])), {
    driver,
  });
  const bytes = readFileSync(file);
  edit(bytes);
  writeFileSync(file, bytes);
}

testEachDriver(
  'a corrupt database is reported with the advice to restore',
  async (file, driver) => {
    const PAGE_BYTES = 4_096;
    await createEdited(file, driver, (bytes) => bytes.fill(0xff, PAGE_BYTES));
    const error = await failureOf(withStore(file, (store) => store.check(), { driver }));
    assert.is(error.fault, 'failed');
    assert.match(error.message, /malformed.*akamu restore/);
  },
);

testEachDriver('a read-only database is reported with its owner', async (file, driver) => {
  // Root ignores file permissions, but SQLite never writes to a file with an unknown write version.
  const WRITE_VERSION_OFFSET = 18;
  await createEdited(file, driver, (bytes) => bytes.writeUInt8(3, WRITE_VERSION_OFFSET));
  const write = (store: Store): Promise<void> =>
    store.commit(batchOf([sampleRecord('order', 'b', 2)]));
  const error = await failureOf(withStore(file, write, { driver }));
  assert.is(error.fault, 'failed');
  assert.match(error.message, /readonly database.*belongs to user/);
});

testEachDriver(
  'an operator who holds the database too long stops the node, but loses nothing',
  async (file, driver) => {
    const run = async (store: Store): Promise<void> => {
      const operator = connectSqlite(file, 0, [driver]);
      try {
        operator.exec('BEGIN IMMEDIATE');
        const error = await failureOf(store.commit(batchOf([sampleRecord('order', 'a', 1)])));
        assert.is(error.fault, 'failed');
        assert.match(error.message, 'locked');
      } finally {
        operator.close();
      }
    };
    await withStore(file, run, { busyMs: 20, driver });
    await withStore(file, async (store) => assert.equal(await store.after('node.1', 0, 9), []), {
      driver,
    });
  },
);

testEachDriver(
  'files are owner-only, directories are created, and only the lock file is left behind',
  async (file, driver) => {
    await withStore(
      file,
      async (store) => {
        await store.commit(batchOf([sampleRecord('order', 'a', 1)]));
        for (const suffix of ['', '-wal', '-shm', '.lock']) {
          assert.is(statSync(file + suffix).mode & 0o777, 0o600, suffix);
        }
      },
      { driver },
    );
    assert.is(statSync(join(file, '..')).mode & 0o777, 0o700);
    assert.not.ok(existsSync(`${file}-wal`));
  },
);

const SMALL_WAL_BYTES = 20_000_000;

/** Commits the batches one by one, and returns the largest size that the WAL reached. */
async function peakWalBytes(
  store: Store,
  file: string,
  batches: readonly Batch[],
): Promise<number> {
  let peak = 0;
  for (const batch of batches) {
    await store.commit(batch);
    peak = Math.max(peak, statSync(`${file}-wal`).size);
  }
  return peak;
}

/** 24 MB of commits that contain no records. */
function metadataBatches(): Batch[] {
  return Array.from({ length: 24 }, (_, at) => batchOf([], [], [[`${at}`, 'x'.repeat(1_000_000)]]));
}

test('the WAL stays small during insertions, deletions and metadata writes', async () => {
  const file = newFile();
  await withStore(file, async (store) => {
    const records = Array.from({ length: 8_000 }, (_, at) =>
      sampleRecord('order', `${at}`, at + 1, { blob: 'x'.repeat(700) }),
    );
    const rounds = Array.from({ length: 40 }, (_, round) => round);
    const writes = {
      insertions: rounds.map((round) => batchOf(records.slice(200 * round, 200 * (round + 1)))),
      // Like pruning, each commit deletes rows that are spread over many pages.
      deletions: rounds.map((round) =>
        batchOf(
          [],
          records.filter((_, at) => at % rounds.length === round),
        ),
      ),
      metadata: metadataBatches(),
    };
    for (const [name, batches] of Object.entries(writes)) {
      const peak = await peakWalBytes(store, file, batches);
      assert.ok(peak < SMALL_WAL_BYTES, `${name}: ${peak} bytes`);
    }
    assert.equal(await store.after('node.1', 0, MAX_PAGE_RECORDS), []);
  });
});

testEachDriver('a WAL that grew during a long read shrinks afterwards', (file, driver) =>
  withStore(
    file,
    async (store) => {
      const reader = connectSqlite(file, 0, [driver]);
      reader.exec('BEGIN; SELECT count(*) FROM meta');
      const peak = await peakWalBytes(store, file, metadataBatches()).finally(() => reader.close());
      assert.ok(peak > SMALL_WAL_BYTES);
      for (const seq of [1, 2]) await store.commit(batchOf([sampleRecord('order', 'a', seq)]));
      assert.ok(statSync(`${file}-wal`).size < SMALL_WAL_BYTES);
    },
    { driver },
  ),
);

test('database work does not block the event loop', async () => {
  const file = newFile();
  await withStore(file, async (store) => {
    const records = Array.from({ length: 10_000 }, (_, at) =>
      sampleRecord('order', `${at}`, at + 1, { blob: 'x'.repeat(500) }),
    );
    let turns = 0;
    let isDone = false;
    const commit = store.commit(batchOf(records)).then(() => {
      isDone = true;
    });
    while (!isDone) {
      turns += 1;
      await new Promise((resolve) => setImmediate(resolve));
    }
    await commit;
    assert.ok(turns > 50, `${turns} turns`);
  });
});

test('requests beyond the queue limit are rejected, and the rest are served', async () => {
  const file = newFile();
  await withStore(file, async (store) => {
    const pending = Array.from({ length: MAX_WAITING + 104 }, () =>
      store.check().catch((e: StoreError) => e),
    );
    const answers = await Promise.all(pending);
    const refused = answers.filter((answer) => answer !== undefined);
    assert.is(refused.length, 104);
    assert.ok(refused.every((answer) => answer?.fault === 'overloaded'));
    await store.check();
  });
});

test.run();
