// Recovery compares a journal with the database a page at a time. It must miss no entry, and must not
// take a page that failed for one without differences.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { first } from '../../../core/crdt/lattice.ts';
import { type Draft, keyText } from '../../../core/crdt/record.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { done } from '../../../core/runtime/result.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { batchOf, sampleRecord } from '../../../io/store/testing/samples.contract.ts';
import { SILENT_LOG } from '../../../io/testing/logs.ts';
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
import { allowWarnings } from '../../../io/testing/warnings.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { entryLine } from '../../node/journal/lines.ts';
import { PAGE_SERIALS, readRestored } from './forgetting.ts';
import { type HeldJournal, HeldJournals } from './held.ts';
import { RowCheck } from './row-check.ts';

const STAMP = '000000000001-0000-a';
const blockedKey = (id: string) =>
  sampleRecord('compromised-key', id, 1, { made: first(STAMP, { atMs: 1 }) });

test('a held journal is released only once all of its pages are applied', async () => {
  allowWarnings('injected failure');
  for (const count of countsAround(LIMITS.selectionPage)) {
    const entries = numberedIds(count).map(blockedKey);
    const apply = async (step: Step) => {
      const applied = new Set<string>();
      const command = async (input: { kind: string; entries: readonly Draft[] }) => {
        step();
        const missing = input.entries.map(keyText).filter((key) => !applied.has(key));
        if (input.kind === 'apply-entries') for (const key of missing) applied.add(key);
        return done({ dormant: [], withdrawals: missing.map((entry) => ({ entry })) });
      };
      const held = new HeldJournals({
        hasWrites: async () => true,
        adopt: async () => {},
        release: async () => assert.is(applied.size, count, 'a release must follow the last page'),
      });
      held.replace([{ entries, written: new Map() } as unknown as HeldJournal]);
      const node = { command } as unknown as OperatorSide;
      await held.compare(node);
      assert.is(held.journals[0]!.withdrawals!.length, count);
      const withdrawals = await held.apply(node, held.journals);
      assert.equal(held.journals, []);
      return withdrawals.map(({ entry }) => entry);
    };
    assertSameList(
      await failEachStep('applying', apply),
      entries.map(keyText),
      'the applied entries',
    );
  }
});

test('a lost row is found on any page, and a failed page is reported', async () => {
  allowWarnings('cannot compare the database with its journal');
  const records = numberedIds(LIMITS.selectionPage + 1).map(blockedKey);
  const file = join(tempDir(), 'journal.log');
  writeFileSync(file, records.map(entryLine).join(''));
  const store = new MemoryStore(SCHEMA);
  const needsRepair = async (step: Step = () => {}) => {
    const check = new RowCheck(true, SILENT_LOG);
    // The pause between pages does not keep the process alive.
    const timer = setInterval(() => {}, 1000);
    const stepping = withSteps(store, ['load'], step) as MemoryStore;
    const isNeeded = await check.needsRepair(stepping, file).finally(() => clearInterval(timer));
    if (check.failures.length > 0) throw new Error(check.failures[0]!.reason);
    return isNeeded;
  };
  await store.commit(batchOf(records));
  assert.not(await failEachStep('the check', needsRepair));
  for (const at of [...indexesToFail(records.length, LIMITS.selectionPage), records.length - 2]) {
    await store.commit(batchOf(records, [records[at]!]));
    assert.ok(await needsRepair(), `the loss of row ${at} must be found`);
  }
});

test('before revocations are forgotten, the issuer of each is read', async () => {
  const serials = numberedIds(PAGE_SERIALS + 1);
  const notAfterMs = Number.MAX_SAFE_INTEGER;
  const made = first(STAMP, { ca: 'default', identifiers: [], notAfterMs });
  const store = new MemoryStore(SCHEMA);
  await store.commit(
    batchOf(serials.map((id) => sampleRecord('certificate', id, 1, { made, status: 'valid' }))),
  );
  const fields = { revoked: first(STAMP, `default 1 0 ${notAfterMs}`) };
  const entries = new Map(
    serials.map((id) => ({ kind: 'certificate', id, fields })).map((each) => [keyText(each), each]),
  );
  const { issuers } = await failEachStep('reading', (step) =>
    readRestored(entries, withSteps(store, ['load'], step)),
  );
  assertSameList([...issuers.keys()], serials, 'the certificates with an issuer');
});

test.run();
