// A backup and a restore copy records a page at a time. One that fails at any page must not pass for
// complete, and must succeed when it is repeated.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../../../core/modules.ts';
import {
  backupFingerprint,
  copyRecords,
  finishCopy,
  PAGE_RECORDS,
  UNFINISHED,
} from '../../../io/store/copy.ts';
import { matchesChecksum } from '../../../io/store/sql/backup-checksum.ts';
import { readBackup } from '../../../io/store/sql/sqlite-backup.ts';
import {
  failReads,
  onEveryDatabase,
  poisoned,
} from '../../../io/store/testing/failing-database.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import {
  assertSameList,
  countsAround,
  failEachStep,
  indexesToFail,
  numberedIds,
  type Step,
  withSteps,
} from '../../../io/testing/parts.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { backUp, emptyStore } from './backup-file.ts';

/** A kind for each size. The file is larger than the 1 MiB that its checksum reads at once. */
const RECORDS = countsAround(PAGE_RECORDS).flatMap((count, kind) =>
  numberedIds(count).map((id, at) => sampleRecord(`kind${kind}`, id, at, { id: id.repeat(90) })),
);
const META = [['node', 'n']] as const;

const configOf = (url: string) => ({ url, maxConnections: 1, requireTls: false });

onEveryDatabase('large backups', (test) => {
  test('every record is restored once, whichever page fails first', async (database) => {
    const [config, file] = [configOf(database.url), join(tempDir(), 'backup')];
    const original = await database.open();
    await original.commit(batchOf(RECORDS, [], META));
    await original.close();
    await backUp(config, file, undefined);
    for (const table of ['records', 'meta']) await database.sql(`DELETE FROM ${table}`);

    await readBackup(file, async (backup) => {
      const mark = await backupFingerprint(backup);
      const { store } = await emptyStore(config, mark, false, () => undefined);
      try {
        const restore = async (step: Step) => {
          const source = { ...backup, ...withSteps(backup, ['select'], step) };
          const target = { ...store, ...withSteps(store, ['commit'], step) };
          const copied = await copyRecords(SCHEMA, source, target);
          await finishCopy(source, target);
          return copied;
        };
        const count = await failEachStep('a restore', restore, async () => {
          const isEmpty = (await store.select({ kind: 'kind0', limit: 1 })).length === 0;
          const meta = [...(await store.meta())];
          if (!isEmpty || meta.length > 0) assert.equal(meta, [[UNFINISHED, mark]]);
        });
        assert.equal([count, [...(await store.meta())]], [RECORDS.length, META]);
        const texts = (records: readonly unknown[]) => records.map((each) => JSON.stringify(each));
        assertSameList(texts(await store.load(RECORDS)), texts(RECORDS), 'the restored records');
      } finally {
        await store.close();
      }
    });

    const bytes = readFileSync(file);
    assert.ok(bytes.length > 1 << 20);
    for (const at of [0, (1 << 20) - 1, 1 << 20, bytes.length - 200]) {
      writeFileSync(file, bytes.with(at, bytes[at]! ^ 1));
      assert.not(await matchesChecksum(file), `the checksum must cover byte ${at}`);
    }
  });

  test('no backup is left if any page cannot be read', async (database) => {
    const file = join(tempDir(), 'backup');
    const records = RECORDS.filter(({ kind }) => kind === 'kind2');
    const store = await database.open();
    await store.commit(batchOf(records, [], META));
    await store.close();
    // SQLite copies its file instead of pages of records, so there the record is corrupt.
    const isFile = database.dialect === 'sqlite';
    if (!isFile) await failReads(database);
    for (const at of indexesToFail(records.length, PAGE_RECORDS)) {
      const { id, fields } = records[at]!;
      const [broken, intact] = isFile
        ? ["records SET fields = '{'", `records SET fields = '${JSON.stringify(fields)}'`]
        : [`intact SET id = '${poisoned(id, 'SELECT')}'`, `intact SET id = '${id}'`];
      await database.sql(`UPDATE ${broken} WHERE seq = ${at}`);
      const [{ status }] = await Promise.allSettled([
        backUp(configOf(database.url), file, undefined),
      ]);
      assert.equal([status, existsSync(file)], ['rejected', false], `record ${at} is unreadable`);
      await database.sql(`UPDATE ${intact} WHERE seq = ${at}`);
    }
    await backUp(configOf(database.url), file, undefined);
    assert.ok(existsSync(file));
  });
});
