import * as assert from 'uvu/assert';
import type { TermRow } from '../../../io/store/store.ts';
import {
  certificateOf,
  counting,
  type Database,
  NOW,
  onEachDatabase,
} from '../acme/queries/testing/databases.ts';
import { completeGroupIndex } from './group-index.ts';

const GROUP_TERMS = "FROM search_terms WHERE term LIKE '%group:%'";
const termsIn = ({ reader }: Database) =>
  reader.rows(`SELECT term, at_ms, id ${GROUP_TERMS} ORDER BY term, at_ms, id`);
const adder =
  ({ store }: Database) =>
  (terms: readonly TermRow[]) =>
    store.commit({ records: [], forget: [], meta: new Map(), terms });

/** More than two pages, many with the same expiry. */
const RECORDS = Array.from({ length: 1100 }, (_, at) => {
  const sample = { names: ['a.test'], from: -1, to: 1 + (at % 3), isRevoked: at % 7 === 0 };
  return certificateOf(at + 1, { ...sample, ca: at % 2 === 0 ? 'default' : 'lab' });
});

onEachDatabase('the index of groups', {
  'certificates that an earlier release stored or revoked are added': async (database) => {
    await database.write(...RECORDS);
    const complete = await termsIn(database);
    assert.is(complete.length, 2 * 1100 + 158);
    for (const lost of ['TRUE', "term LIKE 'sub%'", "term LIKE 'revoked%'", "id = '001000'"]) {
      await database.exec(`DELETE ${GROUP_TERMS} AND ${lost}`);
      await completeGroupIndex(database.reader, adder(database), NOW);
      assert.equal(await termsIn(database), complete, lost);
    }
  },
  'no certificate is read if the index is complete': async (database) => {
    await database.write(...RECORDS);
    const reader = counting(database.reader);
    await completeGroupIndex(reader, async () => assert.unreachable(), NOW);
    assert.is(reader.count, 3);
  },
}).run();
