// Searches by exact name, on each database.

import { domainToASCII } from 'node:url';
import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { wholeNamesOf } from '../../../../core/features/acme/records/records.ts';
import { certificateTerms } from '../../../../core/features/acme/records/search-terms.ts';
import { type HolderSample, holderDer } from '../../../../core/testing/holder-der.ts';
import { LONG_LIST } from '../../../api/find.ts';
import { findAudit } from '../../audit/queries.ts';
import type { Authorities } from '../../ca/issuers.ts';
import { certificateNames } from '../../revocation/revoked-names.ts';
import { Backfill } from './backfill.ts';
import { countCertificates } from './certificate-total.ts';
import { type CertificateSearch, findCertificates } from './certificates.ts';
import { candidatesFor, matchedName } from './exact-name.ts';
import { shownNames } from './names.ts';
import { similarNames } from './similar-names.ts';
import { certificateOf, type Database, NOW, onEachDatabase } from './testing/databases.ts';

const LONG = `${'a'.repeat(61)}.`.repeat(4);
const EMAIL = 'jdoe@example.com';

const twiceEncoded = (text: string): string => Buffer.from(text).toString('latin1');

function ordered(seq: number, name: string, ca = 'default') {
  return certificateOf(seq, { names: [name], from: -9, to: 9, ca });
}

function imported(seq: number, holder: HolderSample, names: readonly string[] = []) {
  const der = holderDer(holder);
  return certificateOf(seq, { names, from: -9, to: 9, account: 'imported', der });
}

async function find({ reader }: Database, search: Partial<CertificateSearch>) {
  const { items } = await findCertificates(reader, { limit: 50, ...search }, NOW);
  return items.map(({ serial }) => Number(serial)).sort();
}

/** Each spelling in a row must select the certificate with that row's index, and no other. */
async function assertSelects(database: Database, rows: readonly (readonly string[])[]) {
  for (const [index, spellings] of rows.entries()) {
    for (const exactName of spellings) {
      assert.equal(await find(database, { exactName }), [index], exactName);
    }
  }
}

test('each whole name of a certificate finds it in the index, and matches it', async () => {
  const pieces = [...'aB.:@*" ßİΣü\u0308\u200b\0', 'Ã¼', 'CN=', 'urn:', 'xn--', '::1', LONG];
  const text = fc.array(fc.constantFrom(...pieces)).map((parts) => parts.join(''));
  await fc.assert(
    fc.property(text, text, (commonName, email) => {
      const record = imported(1, { commonNames: [commonName], email });
      const terms = certificateTerms(record.fields);
      for (const name of wholeNamesOf(record).own) {
        const { values } = candidatesFor(name);
        assert.ok(terms.some(({ term }) => values.includes(term)));
        assert.ok(matchedName(record, name));
      }
    }),
  );
});

test.run();

onEachDatabase('exact names', {
  'a SAN is selected by its own spellings only': async (database) => {
    const rows = [
      ['a.test', 'A.TEST.', 'DNS:a.test', ' a.test\n'],
      ['aa.test'],
      ['*.test'],
      ['xn--bcher-kva.test', 'BÜCHER.test.'],
      ['2001:db8::1', 'IP:2001:0DB8:0:0:0:0:0:1', '[2001:db8::1]'],
      ['10.0.0.1'],
      ['spiffe://a.test/Web', 'URI:SPIFFE://A.test/Web'],
      ['spiffe://a.test/web'],
      ['Ann@xn--bcher-kva.test', 'email:ann@bücher.test'],
      [`${LONG}one`],
      [`${LONG}two`],
    ];
    await database.write(...rows.map(([name], index) => ordered(index, name!)));
    await assertSelects(database, rows);
    for (const exactName of ['b.test', '*', '%', '_.test', '10.1', 'a.test,aa.test', 'a\0', LONG]) {
      assert.equal(await find(database, { exactName }), [], exactName);
    }
    const search = { exactName: `${LONG}one`, limit: 1 };
    assert.is((await countCertificates(database.reader, search, NOW)).count, 1);
  },

  'a part of a Unicode domain selects its certificates only, however many': async (database) => {
    const hosts = Array.from({ length: LONG_LIST + 1 }, (_, index) => `büro-${index}.test`);
    const names = ['bäro.test', 'buro.test', ...hosts].map((name) => domainToASCII(name));
    await database.write(
      imported(0, { commonNames: ['Büro Nord'] }),
      ...names.map((name, index) => ordered(index + 1, name)),
    );
    assert.equal(await find(database, { name: 'bä' }), [1]);
    const { count } = await countCertificates(database.reader, { name: 'BÜRO', limit: 1 }, NOW);
    assert.is(count, hosts.length + 1);
  },

  'a common name is selected by its own spellings only': async (database) => {
    const rows = [
      ['ann', 'ANN', 'CN=ann'],
      ['joanna'],
      ['ａｎｎ'],
      ['a\u200bnn', 'a\ufffdnn'],
      ['Doe, Jane', 'CN="Doe, Jane"', '"doe,  jane"'],
      ['Jürgen Weiß', 'JU\u0308RGEN Weiß'],
      ['Jürgen Weiss'],
      ['Işık'],
      ['Işik'],
      ['ΟΔΥΣΣΕΑΣ', 'οδυσσεας'],
      [twiceEncoded('Ödön Niccolà'), 'Ödön Niccolà'],
      ['bücher.test.', 'xn--bcher-kva.test'],
      ['2001:DB8:0::1', '2001:db8::1'],
      [`${LONG}${LONG} 1`],
      [`${LONG}${LONG} 2`],
    ];
    await database.write(...rows.map(([name], index) => imported(index, { commonNames: [name!] })));
    await assertSelects(database, rows);
    assert.equal(await find(database, { exactName: 'Jürgen Weiß', nearMisses: true }), [6]);
  },

  'a doubly encoded name is shown as it is, beside the spelling that matched': async ({
    reader,
    write,
  }) => {
    await write(
      imported(1, { commonNames: ['Jürgen'] }),
      imported(2, { commonNames: [twiceEncoded('Jürgen')] }),
    );
    const { items } = await findCertificates(reader, { exactName: 'Jürgen', limit: 9 }, NOW);
    assert.equal(items.map(shownNames), [['CN=JÃ¼rgen', 'Jürgen'], ['CN=Jürgen']]);
  },

  'a container or a contact address selects nothing, but is a near miss': async (database) => {
    await database.write(
      imported(1, { commonNames: ['Users', 'Jane'], email: EMAIL }, ['users', 'jane']),
      imported(2, { commonNames: ['Users', 'J. Doe'], upn: EMAIL }),
      imported(3, { commonNames: ['web'], dnsName: 'web', email: EMAIL }),
      imported(4, { commonNames: ['vpn'], purposes: ['serverAuth'], email: EMAIL }),
      imported(5, { commonNames: ['Lab'], isCa: true, email: EMAIL }),
      imported(6, { commonNames: ['jane.doe'], purposes: ['clientAuth'], email: EMAIL }),
    );
    assert.equal(await find(database, { exactName: 'Users' }), []);
    assert.equal(await find(database, { exactName: 'Users', nearMisses: true }), [1, 2]);
    assert.equal(await find(database, { exactName: EMAIL }), [1, 2, 6]);
    assert.equal(await find(database, { exactName: EMAIL, nearMisses: true }), [3, 4, 5]);
    assert.equal(await find(database, { name: 'example.com' }), [2], 'name must not match more');
  },

  'certificates that 0.6 has indexed gain their aliases': async (database) => {
    await database.write(imported(0, { commonNames: [twiceEncoded('Jürgen')], email: EMAIL }));
    await database.exec("DELETE FROM search_terms WHERE term LIKE 'alias:%' OR term = 'holder-2'");
    const reader = new Backfill(database.reader, () => database.node).waitingReader();
    await assertSelects({ ...database, reader }, [['Jürgen', EMAIL]]);
  },

  "suggestions are similar names from the caller's CAs": async (database) => {
    await database.write(
      imported(1, { commonNames: ['Users', 'John'] }),
      imported(2, { commonNames: ['Carol Doe'] }),
      imported(3, { commonNames: [twiceEncoded('Weiß')] }, ['WeiÃ?']),
      ordered(4, 'spiffe://a.test/Web'),
      ordered(5, 'carol.test', 'other'),
    );
    const suggest = (text: string, cas?: string[]) => similarNames(database.reader, text, cas, NOW);
    assert.equal(await suggest('jhon'), ['John']);
    assert.equal(await suggest('user'), []);
    assert.equal(await suggest('WeiÃ?'), ['Weiß']);
    assert.equal(await suggest('spiffe://a.test/web'), ['spiffe://a.test/Web']);
    assert.equal(await suggest('carol'), ['Carol Doe', 'carol.test']);
    assert.equal(await suggest('carol', ['default']), ['Carol Doe']);
    assert.equal(await find(database, { exactName: 'carol.test', cas: ['default'] }), []);
  },

  'a typo is corrected among thousands of names in one domain': async (database) => {
    const records = Array.from({ length: 22 }, (_, seq) => {
      const names = Array.from({ length: 100 }, (_, at) => `a${seq}-${at}.dept.example.com`);
      return certificateOf(seq, { names, from: -9, to: 9 });
    });
    await database.write(...records, ordered(99, 'webmail.dept.example.com'));
    const [first] = await similarNames(database.reader, 'wbemail.dept.example.com', undefined, NOW);
    assert.is(first, 'webmail.dept.example.com');
  },

  'an audit search finds a revocation that was recorded without names': async (database) => {
    const { reader } = database;
    const events = [
      { serial: '000001' },
      { serial: '000001', names: '', ca: 'default' },
      { serial: '000001', names: '', ca: 'other' },
      { serial: '000001', event: 'ca: intermediate revoked', id: 'default' },
      { serial: '000002' },
      { serial: '000003' },
    ].map((more) => ({
      at: new Date(NOW).toISOString(),
      event: 'ca: certificate revoked',
      ...more,
    }));
    const ca = { id: 'default', formerIds: [], issuer: { key: { publicKey: {} } } };
    const authorities = new Map([[ca.id, ca]]) as unknown as Authorities;
    const lines = events.map((event) => JSON.stringify(event));
    const page = { at: 'stamp', value: { page: 0, first: 1, before: '', end: '', lines } };
    await database.write(
      imported(1, { commonNames: ['Jürgen'] }, ['a.test']),
      ordered(2, 'b.test'),
      { kind: 'audit', id: 'head/n', fields: { page }, dot: { origin: 'n.1', seq: 9 } },
    );
    const search = { words: ['ju\u0308rgen revoked'], limit: 9 };
    const { items } = await findAudit(reader, search, (batch) =>
      certificateNames(reader, authorities, batch),
    );
    assert.equal(
      items.map(({ event }) => event),
      [events[1], events[0]],
    );
  },
}).run();
