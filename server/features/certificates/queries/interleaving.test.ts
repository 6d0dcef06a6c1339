// Writes that land between the back-fill's queries and its commit, on each database.

import * as assert from 'uvu/assert';
import { holderDer } from '../../../../core/testing/holder-der.ts';
import type { OperatorSide } from '../../../node/engine.ts';
import { Backfill } from './backfill.ts';
import { countCertificates } from './certificate-total.ts';
import { findCertificates } from './certificates.ts';
import { certificateOf, type Database, NOW, onEachDatabase } from './testing/databases.ts';

const der = holderDer({ commonNames: ['jdoe'], purposes: ['clientAuth'] });
const SAMPLE = { names: ['a.test'], from: -9, to: 1, account: 'imported', der };
const GROUPS = "term LIKE '%group:%'";
const HOLDERS = "term LIKE 'holder%' OR term LIKE 'cn:%' OR term LIKE 'client:%'";

/** Deletes these terms, and runs the job with `write` just before its first commit. */
async function refill(database: Database, lost: string, write: () => Promise<unknown>) {
  await database.exec(`DELETE FROM search_terms WHERE ${lost}`);
  let written: Promise<unknown> | undefined;
  const addTerms: OperatorSide['addTerms'] = async (kind, terms) => {
    written ??= write();
    await written;
    await database.node.addTerms(kind, terms);
  };
  const node = { ...database.node, addTerms } as OperatorSide;
  await new Backfill(
    database.reader,
    () => node,
    () => NOW,
  ).task.run(node);
  assert.ok(written, 'the job must find missing terms');
}

onEachDatabase('a write during the back-fill', {
  'a certificate that is revoked gets each of its terms once': async (database) => {
    const terms = () => database.reader.rows('SELECT * FROM search_terms ORDER BY term, at_ms, id');
    const revoked = certificateOf(1, { ...SAMPLE, isRevoked: true });
    await database.write(revoked);
    const complete = await terms();
    await database.clear();
    await database.write(certificateOf(1, SAMPLE));
    await refill(database, GROUPS, () => database.write(revoked));
    assert.equal(await terms(), complete, 'the index must match the revoked certificate');
  },

  'a certificate that is pruned is neither found nor counted': async (database) => {
    const { store, reader } = database;
    const expired = certificateOf(1, { ...SAMPLE, to: -1 });
    await database.write(expired);
    await refill(database, HOLDERS, () =>
      store.commit({ records: [], forget: [expired], meta: new Map() }),
    );
    const search = { name: 'jdoe', limit: 9 };
    const { items } = await findCertificates(reader, search, NOW);
    const { count } = await countCertificates(reader, search, NOW);
    assert.equal([items, count], [[], 0], 'a pruned certificate must not match');
  },
}).run();
