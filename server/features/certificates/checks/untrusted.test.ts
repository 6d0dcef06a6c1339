// Untrusted certificates in lists, statistics and findings, on each database.

import * as assert from 'uvu/assert';
import { timestampBound } from '../../../../core/crdt/hlc.ts';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { certificateSpec } from '../../../../core/features/acme/records/records.ts';
import { runChecks } from '../../../testing/checks.ts';
import { findCertificates } from '../queries/certificates.ts';
import { CERTIFICATE_STATES } from '../queries/states.ts';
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
import { countUntrusted } from '../queries/untrusted.ts';
import { untrustedCheck } from './untrusted.ts';

const check = untrustedCheck();
const issuers = [
  { id: 'default', untrusted: [{ fromMs: 0 }] },
  {
    id: 'default.2',
    untrusted: [
      { fromMs: NOW - 5 * HOUR, untilMs: NOW - 3 * HOUR, expiresMs: NOW },
      { fromMs: 0, expiresMs: NOW + 1 },
    ],
  },
];

function issued(seq: number, name: string, from: number, more: Partial<Sample> = {}): StoredRecord {
  const record = certificateOf(seq, { names: [name], from, to: 100 - seq, ...more });
  const made = { at: `${timestampBound(NOW + from * HOUR)}-n`, value: certificateSpec(record) };
  return { ...record, fields: { ...record.fields, made } };
}

function findingsAt({ reader, node }: Database, hours: number) {
  const history = { issuers: issuers.map((each) => ({ ...each, formerIds: [] })) };
  const authorities = new Map([['default', { history }]]);
  return runChecks([check], { nowMs: NOW + hours * HOUR, node, reader, authorities });
}

onEachDatabase('untrusted certificates', {
  'each filter and count agrees with the state that is shown': async ({ reader, write }) => {
    await write(
      issued(1, 'old-key', -9),
      issued(2, 'revoked', -9, { isRevoked: true }),
      issued(3, 'expired', -9, { to: -1 }),
      issued(4, 'before', -6, { ca: 'default.2' }),
      issued(5, 'during', -5, { ca: 'default.2' }),
      issued(6, 'after', -3, { ca: 'default.2' }),
    );
    const found = [];
    for (const state of CERTIFICATE_STATES) {
      const { items } = await findCertificates(reader, { state, issuers, limit: 9 }, NOW);
      for (const item of items) assert.is(item.state, state);
      found.push(items.map(({ names }) => names[0]).join());
    }
    assert.equal(found, ['before,after', 'old-key,during', 'expired', 'revoked']);
    const { valid, untrusted } = await countAll(reader, NOW, issuers);
    assert.equal([valid, untrusted], [2, 2]);
    assert.is(await countUntrusted(reader, issuers, NOW, issuers.slice(0, 1)), 1);
  },

  'an imported certificate is dated by its notBefore, not by its import': async ({
    reader,
    write,
  }) => {
    const imported = { ca: 'default.2', account: 'imported' };
    await write(
      issued(1, 'during', 0, { ...imported, from: -4 }),
      issued(2, 'before', -4, { ...imported, from: -6 }),
    );
    const { items } = await findCertificates(
      reader,
      { state: 'untrusted', issuers, limit: 9 },
      NOW,
    );
    assert.equal(
      items.map(({ names, state }) => `${names} ${state}`),
      ['during untrusted'],
    );
  },

  'the weekly counts omit them, like the list that each week links to': async ({
    reader,
    write,
  }) => {
    await write(
      issued(1, 'old-key', -90, { to: 1 }),
      issued(2, 'revoked', -90, { to: 1, isRevoked: true }),
      issued(3, 'valid', -90, { to: 1, ca: 'default.2' }),
    );
    const { weeks } = await countAll(reader, NOW, issuers);
    const { ending, notRenewed, due, overdue } = weeks[0]!;
    assert.equal([ending, notRenewed, due, overdue], [1, 1, 1, 1]);
  },

  'the finding lasts until the host has renewed': async (database) => {
    const { write } = database;
    await write(issued(1, 'a', -9), issued(2, 'own', -9, { account: 'server' }));
    const findings = await findingsAt(database, 0);
    assert.is(findings[0]?.code, 'certificates-untrusted');
    assert.match(findings[0]!.message, '1 unrenewed certificate');
    await write(issued(3, 'a', -1, { ca: 'default.2' }));
    assert.equal(await findingsAt(database, 0), []);
    assert.is(
      (await findingsAt(database, 1)).length,
      1,
      'the second chain must count once it expires',
    );
  },

  'an idle node counts again only when one of them or its renewal expires': async (database) => {
    await database.write(issued(1, 'a', -9, { to: 5 }), issued(2, 'a', -1, { ca: 'new', to: 3 }));
    assert.equal(await findingsAt(database, 1), []);
    const reader = counting(database.reader);
    assert.equal(await findingsAt({ ...database, reader }, 2), []);
    assert.is(reader.count, 0);
    assert.is((await findingsAt(database, 3)).length, 1);
    assert.equal(await findingsAt(database, 5), []);
  },
}).run();
