// The findings about unrenewed certificates, and the lists that they lead to, on each database.

import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { createMetrics } from '../../../../io/metrics.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import type { CheckContext } from '../../../health/check.ts';
import { runChecks } from '../../../testing/checks.ts';
import { countCertificates } from '../queries/certificate-total.ts';
import { findCertificates } from '../queries/certificates.ts';
import { countAll } from '../queries/statistics.ts';
import {
  certificateOf,
  counting,
  type Database,
  HOUR,
  NOW,
  onEachDatabase,
  type Sample,
} from '../queries/testing/databases.ts';
import { certificateCheck } from './certificates.ts';

const check = certificateCheck();
const OVERDUE = { from: -23, to: 1 };
const EXPIRED = { from: -25, to: -1 };

/** The first run on a new node. */
async function run(reader: Reader | undefined, hours = 0, metrics = createMetrics()) {
  const node = { records: {}, changeCount: () => 0 };
  return runChecks([certificateCheck()], { nowMs: NOW + hours * HOUR, node, reader, metrics });
}

function runAgain({ reader, node }: Database, hours: number) {
  return runChecks([check], { nowMs: NOW + hours * HOUR, node, reader });
}

async function codesAt(reader: Reader, hours: number): Promise<string> {
  return (await run(reader, hours)).map(({ code }) => code).join();
}

/** The names in each finding, after checking that its search and the statistics agree. */
async function reportedNames(reader: Reader): Promise<string[][]> {
  const reported = [];
  for (const { details, command, page } of await run(reader)) {
    const names = details!.map((line) => line.split('  ')[1]!).sort();
    const renewal = command!.endsWith('--renewal missed') ? 'missed' : 'overdue';
    assert.is(page!.replace('&soonest=true', ''), `/certificates?renewal=${renewal}`);
    const { items } = await findCertificates(reader, { renewal, limit: 50 }, NOW);
    assert.equal(items.map((item) => item.names.join(', ')).sort(), names);
    assert.is((await countCertificates(reader, { renewal, limit: 1 }, NOW)).count, names.length);
    assert.is((await countAll(reader, NOW))[renewal], names.length);
    reported.push(names);
  }
  return reported;
}

function certificates(...samples: readonly Sample[]): readonly StoredRecord[] {
  return samples.map((sample, at) => certificateOf(at + 1, sample));
}

function recordOf(kind: string, id: string, fields: StoredRecord['fields']): StoredRecord {
  return { kind, id, dot: { origin: `${id}.1`, seq: 1 }, fields };
}

function starOrder(id: string, endHours: number, more: StoredRecord['fields'] = {}): StoredRecord {
  const value = { autoRenewal: { endMs: NOW + endHours * HOUR } };
  return recordOf('order', id, { made: { at: 'stamp', value }, status: 'valid', ...more });
}

onEachDatabase('certificate check', {
  'a stopped node and a database in memory are not searched': async ({ reader }) => {
    const stopped = { node: 'stopped', reader } as CheckContext;
    assert.is(await check.run(stopped, []), 'unknown');
    assert.equal(await run(undefined), []);
  },

  'a six-day certificate is overdue for a day, then expired for seven': async (database) => {
    const { reader, write } = database;
    await write(...certificates({ names: ['a'], from: 0, to: 144 }));
    for (const hours of [0, 119, 312]) assert.is(await codesAt(reader, hours), '');
    for (const hours of [120, 143]) assert.is(await codesAt(reader, hours), 'certificates-overdue');
    for (const hours of [144, 311]) assert.is(await codesAt(reader, hours), 'certificates-expired');
  },

  'the statistics do not count a fresh six-day certificate': async ({ reader, write }) => {
    await write(
      ...certificates({ names: ['a'], from: 0, to: 144 }, { names: ['b'], from: -1900, to: 260 }),
    );
    const { overdue, missed, weeks } = await countAll(reader, NOW);
    assert.equal([overdue, missed, weeks[0]!.overdue, weeks[1]!.overdue], [1, 0, 0, 1]);
  },

  'a long-lived certificate is overdue for 14 days': async ({ reader, write }) => {
    await write(...certificates({ names: ['a'], from: -8000, to: 14 * 24 }));
    assert.is(await codesAt(reader, -1), '');
    assert.equal(await reportedNames(reader), [['a']]);
  },

  'only a renewal of every name by the same account clears a finding': async (database) => {
    const { reader, write } = database;
    await write(...certificates({ names: ['a', 'b'], ...OVERDUE }, { names: ['c'], ...EXPIRED }));
    const fresh = { from: 0, to: 2160 };
    await write(certificateOf(3, { names: ['a'], ...fresh }));
    await write(certificateOf(4, { names: ['b', 'c'], account: 'bob', ...fresh }));
    assert.equal(await reportedNames(reader), [['a, b'], ['c']]);
    await write(certificateOf(5, { names: ['b', 'c'], ...fresh }));
    assert.equal(await run(reader), []);
  },

  'revoking the last certificate of a host clears a finding': async ({ reader, write, clear }) => {
    for (const period of [OVERDUE, EXPIRED]) {
      await clear();
      const last = { names: ['a'], ...period };
      await write(...certificates(last, { names: ['a'], from: -40, to: -16 }));
      assert.equal(await reportedNames(reader), [['a']]);
      await write(certificateOf(1, { ...last, isRevoked: true }));
      assert.equal(await run(reader), []);
    }
  },

  'certificates that need no renewal count only in the gauge': async ({ reader, write, clear }) => {
    for (const period of [OVERDUE, EXPIRED]) {
      await clear();
      const accounts = ['open', 'deactivated', 'manual', 'server'];
      const orders = ['running', 'ended', 'canceled', 'deleted'];
      await write(
        recordOf('account', 'open', { status: 'valid' }),
        recordOf('account', 'deactivated', { status: 'deactivated' }),
        starOrder('running', 99),
        starOrder('ended', period.to),
        starOrder('canceled', 99, { canceled: { at: 'stamp', value: { atMs: NOW } } }),
        ...certificates(
          { names: [], ...period },
          ...accounts.map((account) => ({ names: [account], account, ...period })),
          ...orders.map((renewalOf) => ({ names: [renewalOf], renewalOf, ...period })),
        ),
      );
      assert.equal(await reportedNames(reader), [['manual', 'open', 'running']]);
      const metrics = createMetrics();
      await run(reader, 0, metrics);
      const gauge = `\nakamu_certificates_renewal_overdue ${period === OVERDUE ? 8 : 0}\n`;
      assert.match(metrics.render(), gauge);
    }
  },

  'other CAs do not affect the list of a restricted operator': async ({ reader, write }) => {
    const others = [
      { names: ['a'], from: -1, to: 23 },
      { names: ['b'], ...OVERDUE },
    ];
    await write(...certificates({ names: ['a'], ca: 'lab', ...OVERDUE }, ...others));
    const search = { renewal: 'overdue', cas: ['lab'], limit: 9 } as const;
    const { items } = await findCertificates(reader, search, NOW);
    assert.is(items.map(({ serial }) => serial).join(), '000001');
  },

  'a notification is repeated hourly, or at once before an expiry': async ({ reader, write }) => {
    await write(...certificates({ names: ['a'], from: -20, to: 4 }));
    const staleAt = async (hours: number) =>
      ((await run(reader, hours))[0]!.staleBeforeMs! - NOW) / HOUR;
    assert.equal(await Promise.all([0.5, 2, 4.5, 9].map(staleAt)), [-0.5, 0, 3.5, 4]);
    await write(certificateOf(2, { names: ['b'], from: -0.5, to: 2.5 }));
    assert.is(await staleAt(2), 2);
  },

  'the next certificate to expire is listed first, whatever its lifetime': async (database) => {
    const { reader, write } = database;
    const later = Array.from({ length: 55 }, (_, at) => ({ names: [`h${at}`], from: -900, to: 9 }));
    await write(...certificates(...later, { names: ['next'], from: -2000, to: 2 }));
    const { details, page } = (await run(reader))[0]!;
    assert.match(details![0]!, 'next');
    assert.match(page!, 'soonest=true');
  },

  'a week of short-lived certificates is read once, and 50 are listed': async (database) => {
    const history = Array.from({ length: 60 * 36 }, (_, at) => {
      const to = 5 - 4 * Math.floor(at / 60) + (at === 7 ? 0.5 : 0);
      return { names: [`host${at % 60}`], from: to - 6, to };
    });
    await database.write(...certificates(...history));
    const counted = counting(database.reader);
    assert.equal(await run(counted), []);
    assert.is(counted.count, history.length);
    const { message, details } = (await run(counted, 6))[0]!;
    assert.is(message, '60 certificates expired unrenewed in the last 7 days');
    assert.is(details![0], '2027-01-31  host7  (000008)');
    assert.equal(details!.slice(50), ['and 10 more']);
  },

  'an idle node reads only the certificates that time has affected': async (database) => {
    const overdue = Array.from({ length: 200 }, (_, at) => ({
      names: [`h${at}`],
      from: -2000,
      to: at + 1,
    }));
    await database.write(...certificates(...overdue));
    await runAgain(database, 0);
    const reader = counting(database.reader);
    assert.match((await runAgain({ ...database, reader }, 0.5))[0]!.message, /^200 /);
    assert.is(reader.count, 0);
    assert.match((await runAgain({ ...database, reader }, 1))[0]!.message, /^199 /);
    assert.ok(reader.count < 10, `one expiry must not take ${reader.count} rows`);
  },

  'later runs agree with a new search, as time passes or goes back': async (database) => {
    await database.write(
      starOrder('star', 30),
      ...certificates(
        { names: ['short'], from: 0, to: 24 },
        { names: ['distant'], from: -8000, to: 350 },
        { names: ['star'], renewalOf: 'star', ...OVERDUE },
        { names: ['outlives its renewal'], from: -2000, to: 100 },
        { names: ['outlives its renewal', 'other'], from: -1, to: 11 },
        { names: ['revoked renewal'], from: -50, to: 5 },
        { names: ['revoked renewal'], from: -1, to: 60, isRevoked: true },
      ),
    );
    const steps = [0, 1, 5, 9, 11, 13, 14, 20, 24, 29, 30, 100, 179, 350, 518];
    for (const hours of [...steps, 0, 200, 0, 400, 0, 900]) {
      assert.equal(
        await runAgain(database, hours),
        await run(database.reader, hours),
        `${hours} h`,
      );
    }
  },

  'a renewal, a deactivation or a canceled order shows at the next run': async (database) => {
    const resolutions = [
      certificateOf(2, { names: ['a'], from: 0, to: 24 }),
      recordOf('account', 'ann', { status: 'deactivated' }),
      starOrder('star', 99, { canceled: { at: 'stamp', value: { atMs: NOW } } }),
    ];
    for (const resolution of resolutions) {
      await database.clear();
      await database.write(
        starOrder('star', 99),
        certificateOf(1, { names: ['a'], renewalOf: 'star', ...OVERDUE }),
      );
      assert.is((await runAgain(database, 0)).length, 1);
      await database.write(resolution);
      assert.equal(await runAgain(database, 0), []);
    }
  },
}).run();
