// Totals, exports and the bounds on their work, in each database.

import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { parseCursor } from '../../../api/find.ts';
import { exportCertificates } from './certificate-export.ts';
import { countCertificates } from './certificate-total.ts';
import { type CertificateSearch, findCertificates } from './certificates.ts';
import { findOrders } from './orders.ts';
import { countAll } from './statistics.ts';
import { certificateOf, counting, HOUR, NOW, onEachDatabase } from './testing/databases.ts';

type Search = Omit<CertificateSearch, 'limit'>;

const SEARCHES: readonly Search[] = [
  {},
  { name: 'example' },
  { state: 'valid' },
  { state: 'revoked' },
  { notRenewed: true },
  { source: 'acme' },
  { source: 'server' },
  { source: 'server', name: 'example' },
  { ca: 'lab' },
  { issuedAfterMs: NOW - 6 * HOUR },
];

/** Twelve of the default CA, of which every fourth is Akamu's own, then six of `lab`. */
const RECORDS = Array.from({ length: 18 }, (_, n) => {
  return certificateOf(n + 1, {
    names: [`a${n % 9}.example.com`, `b${n}.example.com`],
    ...{ from: -n - 1, to: 40 - ((n * 7) % 18), isRevoked: n % 5 === 0 },
    ...{ ca: n < 12 ? 'default' : 'lab', account: n < 12 && n % 4 === 0 ? 'server' : 'ann' },
  });
});

function record(
  kind: string,
  id: string,
  seq: number,
  fields: StoredRecord['fields'],
): StoredRecord {
  return { kind, id, dot: { origin: 'm.1', seq }, fields };
}

onEachDatabase('totals and exports', {
  'the total and the export agree with the list': async ({ reader, write }) => {
    await write(...RECORDS);
    for (const each of SEARCHES) {
      const search = { ...each, limit: 50 };
      const { items } = await findCertificates(reader, search, NOW);
      assert.ok(items.length > 0, JSON.stringify(each));
      const total = await countCertificates(reader, { ...search, limit: 1 }, NOW);
      assert.equal(total, { count: items.length, isCapped: false }, JSON.stringify(each));
      const { csv } = await exportCertificates(reader, search, NOW);
      const serials = csv.match(/^"[\d:]+"/gm)?.map((cell) => cell.replace(/\D/g, ''));
      assert.equal(
        serials,
        items.map(({ serial }) => serial),
      );
    }
  },

  'a total or an export that was capped says so': async ({ reader, write }) => {
    await write(...RECORDS);
    for (const search of [
      { limit: 1 },
      { name: 'example', limit: 1 },
      { notRenewed: true, limit: 1 },
    ]) {
      const { count } = await countCertificates(reader, search, NOW);
      for (const cap of [count - 1, count]) {
        const isCapped = cap < count;
        const total = await countCertificates(reader, search, NOW, { indexed: cap, read: cap });
        assert.equal(total, { count: cap, isCapped });
        const { csv, isTruncated } = await exportCertificates(reader, search, NOW, cap);
        assert.equal([isTruncated, /\n"TRUNCATED.*\r\n$/.test(csv)], [isCapped, isCapped]);
        assert.is(csv.match(/^"[\d:]+"/gm)?.length, cap);
      }
    }
  },

  'with a limit to one CA, other CAs change no total and no export': async ({ reader, write }) => {
    const observe = async (): Promise<unknown[]> => {
      const seen: unknown[] = [];
      for (const each of [...SEARCHES, { ca: 'default' }]) {
        const search = { ...each, cas: ['lab'], limit: 1 };
        for (const cap of [3, 6]) {
          seen.push(await countCertificates(reader, search, NOW, { indexed: cap, read: cap }));
          seen.push(await exportCertificates(reader, search, NOW, cap));
        }
      }
      return seen;
    };
    await write(...RECORDS.slice(12));
    const before = await observe();
    await write(...RECORDS.slice(0, 12));
    assert.equal(await observe(), before);
  },

  "Akamu's own certificates are in no statistic": async ({ reader, write }) => {
    const isOwn = (_: StoredRecord, n: number): boolean => n < 12 && n % 4 === 0;
    await write(...RECORDS.filter((each, n) => !isOwn(each, n)));
    const before = await countAll(reader, NOW);
    await write(...RECORDS.filter(isOwn));
    assert.equal(await countAll(reader, NOW), before);
    const acme = await countCertificates(reader, { source: 'acme', state: 'valid', limit: 1 }, NOW);
    assert.equal([acme.count, before.valid], [12, 12]);
  },

  'an export keeps contacts as text, and runs one at a time': async ({ reader, write }) => {
    const contact = { at: 'stamp', value: ['mailto:=cmd|"ü"@example.com'] };
    const eab = { at: 'stamp', value: { kid: '-k' } };
    await write(RECORDS[1]!, record('account', 'ann', 1, { contact, eab }));
    const first = exportCertificates(reader, {}, NOW);
    const second = await exportCertificates(reader, {}, NOW).catch(({ fault }) => fault);
    assert.is(second, 'overloaded');
    assert.match((await first).csv, `"ann","'=cmd|""ü""@example.com","'-k","",""\r\n`);
    assert.match(
      (await exportCertificates(reader, { cas: ['default'] }, NOW)).csv,
      '"ann","","","",""\r\n',
    );
  },

  'a search for an order state reads a bounded number of orders': async ({ reader, write }) => {
    const orders = Array.from({ length: 1_100 }, (_, n) => {
      const times = { createdMs: NOW - n, expiresMs: NOW + HOUR };
      const identifiers = [{ type: 'dns', value: 'a.example.com' }];
      const value = { account: 'ann', ca: 'default', identifiers, authorizations: ['z'], ...times };
      const status = n === 1_050 ? 'invalid' : 'pending';
      return record('order', `o${n}`, n + 1, { made: { at: 'stamp', value }, status });
    });
    await write(...orders);
    const counted = counting(reader);
    const search = { state: 'invalid', limit: 50 } as const;
    const first = await findOrders(counted, search, NOW);
    assert.equal([first.items, counted.count], [[], 2_001]);
    const { items, next } = await findOrders(
      reader,
      { ...search, after: parseCursor(first.next!) },
      NOW,
    );
    assert.equal([items.map(({ id }) => id), next], [['o1050'], null]);
  },
}).run();
