// Searches by common name, on each database.

import * as assert from 'uvu/assert';
import { type HolderSample, holderDer } from '../../../../core/testing/holder-der.ts';
import { countCertificates } from './certificate-total.ts';
import { type CertificateSearch, findCertificates } from './certificates.ts';
import { shownNames } from './names.ts';
import { certificateOf, type Database, NOW, onEachDatabase } from './testing/databases.ts';

function imported(seq: number, holder: HolderSample, names = [`host${seq}.test`], to = 9) {
  return certificateOf(seq, { names, from: -9, to, account: 'imported', der: holderDer(holder) });
}

async function find({ reader }: Database, search: Partial<CertificateSearch>) {
  const { items } = await findCertificates(reader, { limit: 50, ...search }, NOW);
  return items.map(({ serial }) => Number(serial)).sort();
}

onEachDatabase('common names', {
  'a common name is found however it is spelled': async (database) => {
    const people = [
      'Doe, Jane',
      'Jürgen  Weiß',
      'a_b%c!\\',
      'ΟΔΥΣΣΕΑΣ',
      'İsmail',
      'x\0y',
      '山田 😀',
    ];
    await database.write(...people.map((name, at) => imported(at, { commonNames: [name] })));
    const searches = [
      ['doe, JANE', 'Doe*', '*jane'],
      ['JÜRGEN WEISS', 'ju\u0308rgen  weiß', 'jü*'],
      ['_', '%', 'A_B%C!\\'],
      ['ΟΔΥΣ', 'οδυσσεας'],
      ['ismail', 'İSMAİL'],
      ['x\ufffdy'],
      ['山田', '*😀'],
    ];
    for (const [at, names] of searches.entries()) {
      for (const name of names) assert.equal(await find(database, { name }), [at], name);
    }
    assert.equal(await find(database, { name: 'jane*' }), []);
  },

  'a certificate that matches twice is listed and counted once': async (database) => {
    const many = Array.from({ length: 600 }, (_, at) => {
      return imported(at, { commonNames: [`user ${at}`] }, at % 2 ? [`user${at}.test`] : []);
    });
    await database.write(...many);
    const search = { name: 'user', limit: 200 };
    assert.is((await countCertificates(database.reader, search, NOW)).count, 600);
    assert.is(new Set(await find(database, search)).size, 200);
  },

  'a common name neither renews nor is renewed': async (database) => {
    await database.write(
      imported(1, { commonNames: ['jdoe'] }, ['a.test']),
      certificateOf(2, { names: ['jdoe'], from: -1, to: 20 }),
      imported(3, { commonNames: ['bob'] }, ['b.test']),
      certificateOf(4, { names: ['b.test'], from: -1, to: 20 }),
      certificateOf(5, { names: ['carol'], from: -20, to: 5, account: 'imported' }),
      imported(6, { commonNames: ['carol'] }),
      imported(7, { commonNames: ['B.test'] }, ['b.test', 'c.test']),
    );
    const unrenewed = (name?: string) =>
      find(database, { notRenewed: true, ...(name && { name }) });
    assert.equal(await unrenewed(), [1, 2, 4, 5, 6, 7]);
    assert.equal(await unrenewed('jdoe'), [1, 2]);
    assert.equal(await unrenewed('bob'), []);
    assert.equal(await unrenewed('b.test'), [4]);
  },

  'a list shows the common name once, and marks a CA': async ({ reader, write }) => {
    await write(
      imported(1, { commonNames: ['Users', 'Doe, Jane'] }),
      imported(2, { commonNames: ['Host2.test'] }),
      imported(3, { commonNames: ['Lab'], isCa: true }, ['Lab']),
    );
    const { items } = await findCertificates(reader, { limit: 9, soonest: true }, NOW);
    assert.equal(items.map(shownNames), [
      ['CN="Doe, Jane"', 'CN=Users', 'host1.test'],
      ['host2.test'],
      ['Lab (CA)'],
    ]);
  },

  'pruning deletes the marker that 0.6 wrote': async ({ store, reader, write, exec }) => {
    const record = imported(1, { commonNames: ['jdoe'] });
    await write(record);
    await exec("DELETE FROM search_terms WHERE term = 'holder'");
    await exec("UPDATE search_terms SET term = 'holder' WHERE term = 'holder-2'");
    await store.commit({ records: [], forget: [record], meta: new Map() });
    assert.equal(await reader.rows('SELECT term FROM search_terms'), []);
  },
}).run();
