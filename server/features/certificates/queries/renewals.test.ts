// Certificate searches against a direct statement of the rules, on each database: what counts as renewed,
// what an operator limited to one CA sees, and how much is read.

import * as fc from 'fast-check';
import * as assert from 'uvu/assert';
import type { Reader } from '../../../../io/store/reader.ts';
import { parseCursor } from '../../../api/find.ts';
import { type CertificateSearch, findCertificates, showCertificate } from './certificates.ts';
import { countAll } from './statistics.ts';
import { certificateOf, counting, NOW, onEachDatabase, type Sample } from './testing/databases.ts';

const LONG = `${'long.'.repeat(50)}test`;
const SAMPLE: fc.Arbitrary<Sample> = fc
  .record({
    from: fc.integer({ min: -12, max: -1 }),
    lasts: fc.integer({ min: 1, max: 18 }),
    names: fc.uniqueArray(fc.constantFrom('a', 'b', 'Mixed@c', LONG), { maxLength: 2 }),
    account: fc.constantFrom('ann', 'ann', 'Ann', 'imported'),
    isRevoked: fc.integer({ min: 0, max: 4 }).map((draw) => draw === 0),
  })
  .map(({ lasts, ...rest }) => ({ ...rest, to: rest.from + lasts }));

function hasSuccessor(old: Sample, name: string, samples: readonly Sample[]): boolean {
  return samples.some(({ names, account, from, to, isRevoked }) => {
    if (account !== old.account && old.account !== 'imported') return false;
    const isNewer = from + (account === old.account ? 0 : 1) > old.from;
    return names.includes(name) && isNewer && to > Math.min(old.to, 0) && !isRevoked;
  });
}

function recordsOf(samples: readonly Sample[], first = 0) {
  return samples.map((sample, at) => certificateOf(first + at, sample));
}

/** One certificate an hour, each valid for 90 days. */
function hourly(count: number, more: Partial<Sample> = {}): readonly Sample[] {
  return Array.from({ length: count }, (_, at) => {
    return { names: ['shared.test'], from: -1 - at, to: 2159 - at, ...more };
  });
}

async function pagesOf(reader: Reader, search: CertificateSearch) {
  const pages = [await findCertificates(reader, search, NOW)];
  for (let left = 100; left > 0 && pages.at(-1)!.next !== null; left--) {
    const after = parseCursor(pages.at(-1)!.next!);
    pages.push(await findCertificates(reader, { ...search, after }, NOW));
  }
  return pages;
}

async function serialsOf(reader: Reader, search: CertificateSearch): Promise<number[]> {
  const items = (await pagesOf(reader, search)).flatMap((page) => page.items);
  return items.map(({ serial }) => Number(serial)).sort((a, b) => a - b);
}

onEachDatabase('renewals', {
  'searches and statistics follow the definition of renewed': async ({ reader, write, clear }) => {
    const agrees = async (samples: readonly Sample[]): Promise<void> => {
      await clear();
      await write(...recordsOf(samples));
      const lapses = (one: Sample) => one.names.some((name) => !hasSuccessor(one, name, samples));
      const { items } = await findCertificates(reader, { limit: 50 }, NOW);
      assert.is(items.length, samples.length);
      for (const { serial, renewed } of items) {
        const sample = samples[Number(serial)]!;
        assert.is(renewed, sample.names.length > 0 && !lapses(sample), serial);
      }
      const wanted = [...samples.entries()].filter(([, one]) => lapses(one) && !one.isRevoked);
      assert.equal(
        await serialsOf(reader, { notRenewed: true, limit: 3 }),
        wanted.map(([at]) => at),
      );
      const { weeks } = await countAll(reader, NOW);
      assert.is(weeks[0]!.notRenewed, wanted.filter(([, { to }]) => to > 0).length);
    };
    const samples = fc.array(SAMPLE, { minLength: 4, maxLength: 12 });
    await fc.assert(fc.property(samples, agrees), { numRuns: 12 });
  },

  'certificates of other CAs change nothing for a limited operator': async ({ reader, write }) => {
    const own = hourly(3, { ca: 'lab' }).map((one, at) => ({ ...one, from: -5 - 100 * at }));
    await write(...recordsOf([...own, { names: ['x.test'], from: -9, to: -2, ca: 'lab.k2' }], 500));
    const cas = ['lab'];
    const searches: readonly Partial<CertificateSearch>[] = [
      ...[{}, { soonest: true }, { notRenewed: true }, { name: 'shar*' }, { name: 'secret' }],
      ...[{ serial: '000' }, { serial: '0000' }, { account: 'ann' }, { key: 'k' }],
      ...[{ ca: 'default' }, { state: 'revoked' } as const, { issuedBeforeMs: 1 }],
    ];
    const observe = async (): Promise<unknown[]> => {
      const seen: unknown[] = [await showCertificate(reader, '000500', NOW, cas)];
      for (const search of searches) seen.push(await pagesOf(reader, { ...search, cas, limit: 1 }));
      return seen;
    };
    const before = await observe();
    assert.equal(await serialsOf(reader, { cas, notRenewed: true, limit: 1 }), [500, 503]);
    // More than one batch, and they would renew the operator's certificates.
    const names = ['shared.test', 'x.test', 'secret.test'];
    const others = [...hourly(120, { names }), ...hourly(2, { ca: 'labs', isRevoked: true })];
    await write(...recordsOf(others));
    assert.equal(await observe(), before);
    assert.is((await showCertificate(reader, '000500', NOW))?.renewed, true);
  },

  'a batch that ends inside a certificate loses none of its names': async ({ reader, write }) => {
    const shared = Array.from({ length: 60 }, (_, at) => `${at}.test`);
    const samples = hourly(6).map((one, at) => ({ ...one, names: [...shared, `z${at}.test`] }));
    await write(...recordsOf(samples));
    for (const soonest of [true, false]) {
      const serials = await serialsOf(reader, { notRenewed: true, soonest, limit: 1 });
      assert.equal(serials, [0, 1, 2, 3, 4, 5]);
    }
  },

  'work is linear in the certificates that share a name': async ({ reader, write }) => {
    await write(...recordsOf(hourly(400)));
    const counted = counting(reader);
    assert.equal(await serialsOf(counted, { notRenewed: true, soonest: true, limit: 50 }), [0]);
    assert.ok(counted.count < 5 * 400, `${counted.count} rows`);
    // A page of renewed certificates reads only the newest of the others.
    counted.count = 0;
    await findCertificates(counted, { soonest: true, limit: 5 }, NOW);
    assert.ok(counted.count < 130, `${counted.count} rows`);
  },

  'a backdated certificate renews a recent imported one': async ({ reader, write }) => {
    const imported = { names: ['a'], from: -0.1, to: 9, account: 'imported' };
    await write(...recordsOf([imported, { names: ['a'], from: -1, to: 9 }]));
    assert.equal(await serialsOf(reader, { notRenewed: true, limit: 9 }), [1]);
    assert.is((await countAll(reader, NOW)).weeks[0]!.notRenewed, 1);
  },

  'a comma in a name does not make it two names': async ({ reader, write }) => {
    const lists = [['a,2', 'b,1'], ['a,1'], ['b,1']];
    await write(...recordsOf(lists.map((names, at) => ({ names, from: -1 - at, to: 9 }))));
    assert.equal(await serialsOf(reader, { notRenewed: true, limit: 9 }), [0, 1]);
    assert.is((await countAll(reader, NOW)).weeks[0]!.notRenewed, 2);
  },

  'a damaged row does not stop the statistics': async ({ reader, write, exec }) => {
    await write(...recordsOf(hourly(2, { names: ['a', 'b'] })));
    await exec(`UPDATE records SET fields = '{"made' WHERE id = '000001'`);
    assert.is((await countAll(reader, NOW)).valid, 2);
  },

  'the time is a parameter, so prepared statements do not pile up': async ({ reader, write }) => {
    await write(...recordsOf(hourly(2)));
    const statements = new Set<string>();
    const rows: Reader['rows'] = (sql, values) => {
      statements.add(sql);
      return reader.rows(sql, values);
    };
    const sizes = [];
    for (const nowMs of [NOW, NOW + 86_400_001]) {
      await findCertificates({ ...counting(reader), rows }, { notRenewed: true, limit: 5 }, nowMs);
      await countAll({ ...counting(reader), rows }, nowMs);
      sizes.push(statements.size);
    }
    assert.is(sizes[1], sizes[0]);
  },
}).run();
