// Durability across crashes: a child commits and acknowledges until it is killed at a random time.
// The reopened database must hold every acknowledged commit in full. The rounds alternate between
// drivers, so each one also recovers the write-ahead log that another left behind.

import { type ChildProcess, spawn } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import { Prng } from '../../../tools/rig/prng.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import type { Batch, Store } from '../store.ts';
import { batchOf, sampleRecord } from '../testing/samples.contract.ts';
import { openSqlite } from './sqlite.ts';
import type { SqliteDriver } from './sqlite-driver.ts';
import { SQLITE_DRIVERS } from './sqlite-driver.ts';

const ROUNDS = 15;
const MAX_MS_ALIVE = 60;
const RECORDS_PER_COMMIT = 20;
const CHILD = 'commit-until-killed';
const prng = new Prng(1);

/** Commit number `seq`: new rows, a row that every commit overwrites, and a metadata entry. */
function commitOf(seq: number): Batch {
  const first = seq * RECORDS_PER_COMMIT;
  const added = Array.from({ length: RECORDS_PER_COMMIT - 1 }, (_, at) =>
    sampleRecord('order', `${seq}-${at}`, first + at, { blob: 'x'.repeat(300) }),
  );
  const counter = sampleRecord('account', 'counter', first + RECORDS_PER_COMMIT - 1, { seq });
  return batchOf([...added, counter], [], [['seq', `${seq}`]]);
}

async function commitUntilKilled(file: string, driver: SqliteDriver): Promise<never> {
  const store = await openSqlite(SCHEMA, file, { driver });
  for (let seq = (await lastCommit(store)) + 1; ; seq += 1) {
    await store.commit(commitOf(seq));
    process.stdout.write(`${seq}\n`);
  }
}

function driverOf(round: number): SqliteDriver {
  return SQLITE_DRIVERS[round % SQLITE_DRIVERS.length]!;
}

async function lastCommit(store: Store): Promise<number> {
  return Number((await store.meta()).get('seq') ?? 0);
}

/** Starts a child, kills it a random time after its first acknowledgement, and returns its last. */
async function runAndKill(file: string, driver: SqliteDriver): Promise<number> {
  const child = spawn(process.execPath, [fileURLToPath(import.meta.url), CHILD, file, driver], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  const exited = new Promise<void>((resolve) => child.once('close', () => resolve()));
  child.stdout?.on('data', (chunk) => {
    if (output === '') killSoon(child);
    output += chunk;
  });
  await exited;
  const complete = output.slice(0, output.lastIndexOf('\n'));
  return Number(complete.slice(complete.lastIndexOf('\n') + 1));
}

function killSoon(child: ChildProcess): void {
  setTimeout(() => child.kill('SIGKILL'), prng.between(0, MAX_MS_ALIVE));
}

async function requireIntact(store: Store, acknowledged: number): Promise<number> {
  const last = await lastCommit(store);
  assert.ok(last >= acknowledged, `acknowledged ${acknowledged}, found ${last}`);
  const [counter] = await store.load([{ kind: 'account', id: 'counter' }]);
  assert.is(counter?.fields['seq'], last);
  let seen = RECORDS_PER_COMMIT - 1;
  for (;;) {
    const page = await store.after('node.1', seen, 5_000);
    if (page.length === 0) break;
    // Every commit's last seq is the overwritten row's, so it is missing except in the last commit.
    for (const { dot } of page) {
      const isNext = dot.seq === seen + 1;
      const isBeyondCounter = dot.seq === seen + 2 && (seen + 2) % RECORDS_PER_COMMIT === 0;
      assert.ok(isNext || isBeyondCounter, `gap between ${seen} and ${dot.seq}`);
      seen = dot.seq;
    }
  }
  assert.is(seen, last * RECORDS_PER_COMMIT + RECORDS_PER_COMMIT - 1);
  return last;
}

test('a process killed at any moment has lost nothing that it acknowledged', async () => {
  const file = join(tempDir(), 'akamu.db');
  let last = 0;
  for (let round = 0; round < ROUNDS; round += 1) {
    const acknowledged = await runAndKill(file, driverOf(round));
    assert.ok(acknowledged > last, 'the child got to commit');
    const store = await openSqlite(SCHEMA, file, { driver: driverOf(round + 1) });
    try {
      last = await requireIntact(store, acknowledged);
    } finally {
      await store.close();
    }
  }
});

if (process.argv[2] === CHILD)
  await commitUntilKilled(process.argv[3]!, process.argv[4] as SqliteDriver);
else test.run();
