// Completing the search index of an earlier release, on each database.

import * as assert from 'uvu/assert';
import { holderDer } from '../../../../core/testing/holder-der.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { found } from '../../../api/search.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { Backfill } from './backfill.ts';
import { countCertificates } from './certificate-total.ts';
import { type CertificateSearch, findCertificates } from './certificates.ts';
import {
  certificateOf,
  counting,
  type Database,
  NOW,
  onEachDatabase,
} from './testing/databases.ts';

allowWarnings('Error: full');

const GROUPS = "term LIKE '%group:%'";
const HOLDERS =
  "term LIKE 'holder%' OR term LIKE 'cn:%' OR term LIKE 'client:%' OR term LIKE 'renews:%'";
const der = holderDer({ commonNames: ['jdoe'], purposes: ['clientAuth'] });
const SAMPLE = { names: ['a.test'], from: -9, to: 1, account: 'imported', der };

const termsIn = ({ reader }: Database) =>
  reader.rows('SELECT * FROM search_terms ORDER BY term, at_ms, id');
const drop = ({ exec }: Database, terms: string) => exec(`DELETE FROM search_terms WHERE ${terms}`);

/** A node that has just opened the database. */
function start(database: Database, beforeWrite = async (_term: string) => {}) {
  const addTerms: OperatorSide['addTerms'] = async (kind, terms) => {
    await beforeWrite(terms[0]![0]);
    await database.node.addTerms(kind, terms);
  };
  const node = { ...database.node, addTerms };
  const reader = counting(database.reader);
  const backfill = new Backfill(
    reader,
    () => node,
    () => NOW,
  );
  return { node, reader, backfill, run: () => backfill.task.run(node as OperatorSide) };
}

async function count(reader: Reader, search: Partial<CertificateSearch>): Promise<number> {
  return (await findCertificates(reader, { limit: 9, ...search }, NOW)).items.length;
}

onEachDatabase('the back-fill of search terms', {
  'a run that fails halfway is completed by the next, or after a restart': async (database) => {
    // More than a page, many with the same expiry.
    await database.write(
      ...Array.from({ length: 600 }, (_, at) => certificateOf(at, { ...SAMPLE, to: 1 + (at % 3) })),
    );
    const complete = await termsIn(database);
    for (const lost of [GROUPS, HOLDERS]) {
      for (const restarts of [false, true]) {
        await drop(database, lost);
        let writes = 0;
        const first = start(database, async () => {
          if (++writes === 2) throw new Error('full');
        });
        assert.is(await first.run().catch(({ message }) => message), 'full');
        await (restarts ? start(database) : first).run();
        assert.equal(await termsIn(database), complete);
      }
    }
  },

  'each kind of missing term is added': async (database) => {
    await database.write(
      certificateOf(1, { names: ['a.test'], from: -1, to: 1, isRevoked: true }),
      certificateOf(2, { ...SAMPLE, account: 'manual', operator: 'ann' }),
      certificateOf(3, { ...SAMPLE, to: -1 }),
    );
    const complete = await termsIn(database);
    const groups = ["term LIKE 'sub%'", "term LIKE 'revoked%'", "id = '000002'"];
    for (const lost of [
      HOLDERS,
      ...groups.map((each) => `${GROUPS} AND at_ms > ${NOW} AND ${each}`),
    ]) {
      await drop(database, lost);
      assert.not.equal(await termsIn(database), complete, lost);
      await start(database).run();
      assert.equal(await termsIn(database), complete, lost);
    }
  },

  'a complete index is examined once for each connection, without reading a record': async (
    database,
  ) => {
    await database.write(certificateOf(1, SAMPLE));
    const { node, reader, run } = start(database);
    await Promise.all([run(), run()]);
    await run();
    assert.equal([reader.queries, reader.count], [5, 3]);
    node.records = { ...node.records };
    await run();
    assert.is(reader.queries, 10);
  },

  'a query waits only for the terms that it reads': async (database) => {
    await database.write(certificateOf(1, SAMPLE));
    const [row] = await database.reader.rows(
      "SELECT term FROM search_terms WHERE term LIKE 'group:%'",
    );
    const group = String(row![0]).slice('group:'.length);
    await drop(database, `${GROUPS} OR ${HOLDERS}`);
    let resume = (): void => {};
    const stall = new Promise<void>((resolve) => {
      resume = resolve;
    });
    const { backfill } = start(database, async (term) => {
      if (term.startsWith('group:')) await stall;
    });
    const reader = backfill.waitingReader();
    const byGroup = count(reader, { group });
    assert.is(await count(reader, {}), 1);
    assert.is(await count(reader, { name: 'jdoe' }), 1);
    const late = await found(findCertificates(backfill.waitingReader(1), { group, limit: 1 }, NOW));
    assert.match(JSON.stringify(late), /"unavailable".*still indexing.*retry in a minute/);
    resume();
    assert.is(await byGroup, 1);
  },

  'a subgroup term that 0.6 left behind when it pruned matches nothing': async (database) => {
    const { reader } = database;
    await database.write(certificateOf(1, { ...SAMPLE, to: -1 }), certificateOf(2, SAMPLE));
    await drop(database, "id = '000001' AND term NOT LIKE 'subgroup:%'");
    await database.exec("DELETE FROM records WHERE id = '000001'");
    const [row] = await reader.rows("SELECT term FROM search_terms WHERE id = '000001'");
    const group = String(row![0]).slice('subgroup:'.length);
    assert.is((await countCertificates(reader, { group, limit: 1 }, NOW)).count, 1);
    assert.is(await count(reader, { group, limit: 1, soonest: true }), 1);
  },

  'a stopped node refuses only the queries that could miss a certificate': async (database) => {
    const backfill = new Backfill(database.reader, () => 'stopped');
    await backfill.task.run('stopped');
    const reader = backfill.waitingReader();
    assert.is(await count(reader, {}), 0);
    assert.is(await count(reader, { name: 'jdoe' }).catch(({ fault }) => fault), 'closed');
  },
}).run();
