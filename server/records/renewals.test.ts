// Both ways to ask what was renewed say the same, whatever certificates there are.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Record } from '../../core/record/record.ts';
import { connectSqlite } from '../../io/store/sql/sqlite-driver.ts';
import { openReader, openStore } from '../node/store.ts';
import { findCertificates } from './certificates.ts';
import { countAll } from './statistics.ts';

const HOUR = 3_600_000;
const NOW = Date.UTC(2027, 0, 31, 12);

/** When it began and how long it lasts, in hours; and who has it. */
type Drawn = readonly [beganAgo: number, lasts: number, names: readonly string[], revoked: boolean];

const DRAWN: fc.Arbitrary<Drawn> = fc.tuple(
  fc.integer({ min: 1, max: 60 }),
  fc.integer({ min: 1, max: 90 }),
  fc.uniqueArray(fc.constantFrom('a', 'b', 'c', 'd'), { minLength: 1, maxLength: 2 }),
  fc.integer({ min: 0, max: 4 }).map((draw) => draw === 0),
);

function certificateOf([beganAgo, lasts, names, revoked]: Drawn, seq: number): Record {
  const notBeforeMs = NOW - beganAgo * HOUR;
  const identifiers = names.map((value) => ({ type: 'dns', value }));
  const about = { ca: 'default', order: 'o', account: 'x', spkiHash: 'k', der: 'MIIB' };
  const value = { ...about, identifiers, notBeforeMs, notAfterMs: notBeforeMs + lasts * HOUR };
  return {
    ...{ kind: 'certificate', id: `${seq}`.padStart(4, '0'), dot: { origin: 'n.1', seq } },
    fields: { made: { at: 'stamp', value }, status: revoked ? 'revoked' : 'valid' },
  };
}

test('a search finds as many that were not renewed as the statistics count', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'akamu-renewals-'));
  const config = { url: `sqlite://${directory}/akamu.db`, maxConnections: 1, requireTls: false };
  const store = await openStore(config, { mustExist: false });
  const reader = openReader(config);
  const database = connectSqlite(`${directory}/akamu.db`, 30_000);
  const isSame = async (drawn: readonly Drawn[]): Promise<void> => {
    // Cheaper than a new database for each case, which starts two threads.
    database.exec('DELETE FROM records; DELETE FROM search_terms');
    const records = drawn.map((each, index) => certificateOf(each, index + 1));
    await store.commit({ records, forget: [], meta: new Map() });
    const search = { state: 'valid', notRenewed: true, limit: 200 } as const;
    const { items } = await findCertificates(reader, search, NOW);
    const { weeks } = await countAll(reader, NOW);
    const counted = weeks.reduce((sum, { notRenewed }) => sum + notRenewed, 0);
    assert.is(counted, items.length);
  };
  try {
    const some = fc.array(DRAWN, { minLength: 1, maxLength: 12 });
    await fc.assert(fc.asyncProperty(some, isSame), { numRuns: 25 });
  } finally {
    database.close();
    await reader.close();
    await store.close();
    rmSync(directory, { recursive: true });
  }
});

test.run();
