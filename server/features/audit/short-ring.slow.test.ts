// A chain that has wrapped around in the short ring, as releases up to 0.3 stored it.
//
// testdata/ring-0.3.json.br has the audit records of the core of release 0.3, with its own limits. Its
// core/testing/rig.ts ran a node `a`, and the command `audit` appended `line(n, 3_000)` for n from 1 to
// 8,200, which take a page each, and then `line(n, 430)` twice. A chain only verifies with a whole ring.

import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyText, type StoredRecord } from '../../../core/crdt/record.ts';
import { AUDIT_LIMITS } from '../../../core/features/audit/limits.ts';
import { headId, pageId, readAuditPage } from '../../../core/features/audit/page.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { Rig } from '../../../core/testing/rig.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { openReader, openStore } from '../../node/store.ts';
import { databaseConfig } from '../../testing/config.ts';
import { auditChain, findAudit } from './queries.ts';
import { verifyChains } from './verify-chain.ts';

const FIXTURE = new URL('./testdata/ring-0.3.json.br', import.meta.url);
const RING: readonly StoredRecord[] = JSON.parse(
  String(brotliDecompressSync(readFileSync(FIXTURE))),
);
/** The ring has overwritten the first seven lines. */
const FIRST = 8;
const LAST = 8_202;
const LIMITS = { ...AUDIT_LIMITS };

test.after.each(() => void Object.assign(AUDIT_LIMITS, LIMITS));

function line(n: number, length: number): string {
  return JSON.stringify({ at: new Date(n), event: 'x'.repeat(length), n });
}

/** The audit records after this build has appended lines that take a page each. */
function continued(count: number): readonly StoredRecord[] {
  const database = new Map(RING.map((record) => [keyText(record), record]));
  const rig = new Rig({ node: 'a', database });
  for (let n = LAST + 1; n <= LAST + count; n++) {
    rig.administer({ kind: 'audit', chain: 'operators', lines: [line(n, 800)] });
  }
  return [...rig.database.values()].filter(({ kind }) => kind === 'audit');
}

function without(records: readonly StoredRecord[], lost: string): readonly StoredRecord[] {
  return records.filter(({ id }) => id !== lost);
}

/** What a verification finds in a database with these records, and the 20 newest lines of a search. */
async function inspect(records: readonly StoredRecord[]) {
  const config = databaseConfig(`sqlite://${tempDir()}/a.db`);
  const store = await openStore(SCHEMA, config, { mustExist: false });
  await store.commit({ records, forget: [], meta: new Map() });
  await store.close();
  const reader = openReader(config);
  async function* download(name: string) {
    for (let from: number | null = 0; from !== null;) {
      const part = await auditChain(reader, name, from);
      yield part!;
      from = part!.next;
    }
  }
  try {
    const { first, last, faults } = (await verifyChains(['a'], download))[0]!;
    const { items } = await findAudit(reader, { words: ['xxx'], node: 'a', limit: 20 });
    return { first, last, faults, newest: items.map(({ event }) => event['n']) };
  } finally {
    await reader.close();
  }
}

function intact(first: number, last: number) {
  return { first, last, faults: [], newest: Array.from({ length: 20 }, (_, back) => last - back) };
}

test('the chain verifies, and a search reads across the point where it wrapped', async () => {
  assert.equal(await inspect(RING), intact(FIRST, LAST));
});

test('the chain continues without overwriting a page, and its long open page is stored whole', async () => {
  const records = continued(5);
  const byId = new Map(records.map((record) => [record.id, record]));
  for (const record of without(RING, headId('a'))) assert.is(byId.get(record.id), record);
  const open = readAuditPage(RING.find(({ id }) => id === headId('a'))!);
  assert.equal(open.lines, [line(LAST - 2, 3_000), line(LAST - 1, 430), line(LAST, 430)]);
  assert.equal(readAuditPage(byId.get(pageId('a', open.page))!), open);
  assert.equal(await inspect(records), intact(FIRST, LAST + 5));
});

test('a lost page does not pass for an overwritten one', async () => {
  const faultsWithout = async (id: string) => (await inspect(without(continued(5), id))).faults;
  assert.equal(await faultsWithout('page/a/00007'), ['lines before 9 are missing']);
  assert.equal(await faultsWithout('page/a/00003'), ['lines 8196 to 8196 are missing']);
});

test('the chain verifies after the ring behind the short one has wrapped too', async () => {
  const [auditPages, count] = [8_300, 8_310];
  Object.assign(AUDIT_LIMITS, { auditPages });
  const last = LAST + count;
  assert.equal(await inspect(continued(count)), intact(last - auditPages, last));
});

test.run();
