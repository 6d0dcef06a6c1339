// Every view must agree on which imported and manual certificates are renewed, on each database.

import * as assert from 'uvu/assert';
import { TERMS } from '../../../../core/features/acme/records/search-terms.ts';
import { CAROL, WEB } from '../../../../core/testing/holder-spec.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import { replacedAmong } from '../../revocation/queries.ts';
import { type CertificateSearch, findCertificates } from './certificates.ts';
import { SharedHitCache } from './hits.ts';
import { countAll } from './statistics.ts';
import {
  counting,
  type Database,
  HOUR,
  issuedTo,
  NOW,
  onEachDatabase,
} from './testing/databases.ts';
import { scanUnrenewed } from './unrenewed.ts';

const shared = new SharedHitCache();
function numbers(items: readonly { readonly serial: string }[]): readonly number[] {
  return items.map(({ serial }) => Number(serial)).sort((a, b) => a - b);
}

async function assertUnrenewed(reader: Reader, expected: readonly number[]): Promise<void> {
  const find = async (search: Partial<CertificateSearch>) =>
    (await findCertificates(reader, { limit: 50, ...search }, NOW)).items;
  assert.equal(numbers(await find({ notRenewed: true })), expected);
  assert.equal(numbers(await find({ renewal: 'overdue' })), expected);
  assert.equal(
    numbers((await find({ state: 'valid' })).filter(({ renewed }) => !renewed)),
    expected,
  );
  const { notRenewed, due, overdue } = (await countAll(reader, NOW)).weeks[0]!;
  assert.equal([notRenewed, due, overdue], Array(3).fill(expected.length));
}

/** Searches as the API does, with the node's cache. */
async function renewedIn({ reader, node }: Database, search: Partial<CertificateSearch> = {}) {
  const hitCache = await shared.current(node);
  const { items } = await findCertificates(reader, { limit: 50, hitCache, ...search }, NOW);
  return numbers(items.filter(({ renewed }) => renewed));
}

onEachDatabase('holders', {
  'only the same holder renews, also before the index is complete': async ({
    reader,
    write,
    exec,
  }) => {
    await write(
      issuedTo(1, 'imported', CAROL),
      issuedTo(2, 'imported', { ...CAROL, cn: 'dave' }),
      issuedTo(3, 'manual', { ...CAROL, cn: 'dave' }),
      issuedTo(4, 'ann', { dnsName: 'localhost' }),
      issuedTo(5, 'manual', { cn: 'client', unit: 'Sales' }),
      issuedTo(6, 'manual', { cn: 'client', unit: 'Support' }),
      issuedTo(7, 'manual', { mailbox: 'j@a.test', upn: 'j@a.test' }),
      issuedTo(8, 'manual', { mailbox: 'j@a.test' }),
      issuedTo(9, 'imported', { ...WEB, unit: 'IT' }),
      issuedTo(10, 'ann', WEB),
      issuedTo(11, 'imported', { cn: 'Jo Doe', unit: 'Old' }),
      issuedTo(12, 'manual', { cn: 'Jo Doe', isLegacy: true }),
      issuedTo(13, 'imported', { cn: 'Al Doe', unit: 'Old' }),
      issuedTo(14, 'manual', { cn: 'Al Doe', renews: ['000013'] }),
    );
    const expected = [1, 3, 4, 5, 6, 7, 8, 10, 12, 14];
    await assertUnrenewed(reader, expected);
    await exec(`DELETE FROM search_terms WHERE term = '${TERMS.holder}' OR term LIKE 'renews:%'`);
    await assertUnrenewed(reader, expected);
  },

  'a recorded renewal counts while any successor in its line is valid': async ({
    reader,
    write,
  }) => {
    const old = issuedTo(1, 'imported', { ...CAROL, recall: ['r', -1000] });
    await write(old, issuedTo(2, 'manual', { cn: 'C D', renews: ['000001'], isRevoked: true }));
    await assertUnrenewed(reader, [1]);
    assert.equal(await replacedAmong(reader, [old], NOW), []);
    await write(
      issuedTo(3, 'manual', { cn: 'C D', renews: ['000001', '000002'], to: 1, ca: 'lab' }),
    );
    await assertUnrenewed(reader, [3]);
    assert.equal(await replacedAmong(reader, [old], NOW), ['000001']);
    const limited = await findCertificates(
      reader,
      { notRenewed: true, cas: ['default'], limit: 9 },
      NOW,
    );
    assert.equal(numbers(limited.items), [1]);
    const later = await scanUnrenewed(reader, NOW + 2 * HOUR, await scanUnrenewed(reader, NOW));
    assert.equal(numbers(later.found), [1, 3]);
  },

  'a page does not read the other holders of a shared name': async ({ reader, write }) => {
    await write(
      ...Array.from({ length: 300 }, (_, at) =>
        issuedTo(at, 'imported', { ...CAROL, cn: `user${at}` }),
      ),
    );
    const counted = counting(reader);
    const { items } = await findCertificates(counted, { soonest: true, limit: 5 }, NOW);
    assert.not(items.some(({ renewed }) => renewed));
    assert.ok(counted.count < 200, `${counted.count} rows`);
  },

  'a later page does not scan a shared name again': async (database) => {
    await database.write(
      issuedTo(1, 'imported', CAROL),
      issuedTo(2, 'imported', { ...CAROL, cn: 'dave' }),
    );
    await renewedIn(database, { serial: '000001' });
    const rows: Reader['rows'] = (sql, values) => {
      assert.not(values?.includes('name:localhost'), 'the name must not be looked up again');
      return database.reader.rows(sql, values);
    };
    const reader = { ...counting(database.reader), rows };
    assert.equal(await renewedIn({ ...database, reader }, { serial: '000002' }), []);
  },

  "cached lookups show a new successor at once, but only from the caller's CAs": async (
    database,
  ) => {
    await database.write(issuedTo(1, 'imported', WEB));
    assert.equal(await renewedIn(database), []);
    await database.write(issuedTo(2, 'ann', { ...WEB, ca: 'lab' }));
    assert.equal(await renewedIn(database), [1]);
    assert.equal(await renewedIn(database, { cas: ['default'] }), []);
  },

  'lookups for valid certificates do not hide an expired successor': async (database) => {
    await database.write(
      issuedTo(1, 'imported', CAROL),
      issuedTo(2, 'imported', { cn: 'localhost', dnsName: 'localhost', to: -500 }),
      issuedTo(3, 'ann', { dnsName: 'localhost', to: -400 }),
    );
    assert.equal(await renewedIn(database, { state: 'valid' }), []);
    assert.equal(await renewedIn(database, { state: 'expired' }), [2]);
  },

  'a damaged successor does not stop the statistics': async ({ reader, write, exec }) => {
    await write(issuedTo(1, 'imported', CAROL), issuedTo(2, 'imported', CAROL));
    await exec(`UPDATE records SET fields = '{"made' WHERE id = '000002'`);
    assert.is((await countAll(reader, NOW)).weeks[0]!.notRenewed, 1);
  },
}).run();
