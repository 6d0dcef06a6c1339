// Runs the same searches over the same records in each database.

import { type Callback, suite } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import type { Json } from '../../../../core/lib/json.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import type { Reader } from '../../../../io/store/reader.ts';
import type { Store } from '../../../../io/store/store.ts';
import {
  MARIADB,
  POSTGRES,
  suiteOn,
  type TestDatabase,
} from '../../../../io/store/testing/test-database.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { parseCursor } from '../../../api/find.ts';
import { openReader, openStore } from '../../../node/store.ts';
import { databaseConfig } from '../../../testing/config.ts';
import { findRecalls, recalledAfter } from '../../revocation/queries.ts';
import { findAccounts, showAccount } from './accounts.ts';
import { type CertificateSearch, findCertificates, showCertificate } from './certificates.ts';
import { findBindings } from './eab-keys.ts';
import { findOrders, showOrder } from './orders.ts';
import { ORDER_STATES } from './states.ts';
import { countAll } from './statistics.ts';

const DAY = 86_400_000;
/** Noon today, because old failures are not kept. */
const NOW = Date.now() - (Date.now() % DAY) + DAY / 2;
const ORIGIN = 'node.1';
let seq = 0;

function at(value: Json): Json {
  return { at: 'stamp', value };
}

function record(kind: string, id: string, fields: StoredRecord['fields']): StoredRecord {
  return { kind, id, fields, dot: { origin: ORIGIN, seq: ++seq } };
}

/** Expires this many days from now, after 90 days of validity. */
function certificate(
  id: string,
  names: string,
  days: number,
  more: StoredRecord['fields'] = {},
  lasts: number = 90,
): StoredRecord {
  const identifiers = names.split(' ').map((value) => ({ type: 'dns', value }));
  const times = { notBeforeMs: NOW + (days - lasts) * DAY, notAfterMs: NOW + days * DAY };
  const spec = { ca: 'default', order: 'o', account: 'ann', spkiHash: `K${id}`, der: 'MIIB' };
  const value = { ...spec, identifiers, profile: 'shortlived', ...times };
  return record('certificate', id, { made: at(value), status: 'valid', ...more });
}

function account(
  id: string,
  contact: string,
  minutes: number,
  more: StoredRecord['fields'] = {},
): StoredRecord {
  const key = { thumbprint: `T${id}`, spkiHash: 'x', jwk: {} };
  const made = at({ createdMs: NOW - minutes * 60_000 });
  const fields = { made, key: at(key), contact: at([contact]), status: 'valid', ...more };
  return record('account', id, fields);
}

const REVOKED = { status: 'revoked', revocation: at({ atMs: NOW - 5, reason: 4 }) };
const FAILURE = { type: 'urn:ietf:params:acme:error:connection', detail: 'refused <b>' };

function authorization(id: string, name: string, more: StoredRecord['fields']): StoredRecord {
  const identifier = { type: 'dns', value: name };
  const times = { createdMs: NOW - DAY, expiresMs: NOW + DAY };
  const spec = { account: 'ann', identifier, wildcard: false, challenges: ['http-01'], ...times };
  return record('authorization', id, { made: at(spec), ...more });
}

function order(
  id: string,
  name: string,
  authorizations: string[],
  more: StoredRecord['fields'],
): StoredRecord {
  const identifiers = name.split(' ').map((value) => ({ type: 'dns', value }));
  // The later one uses an older authorization, with which it expires.
  const times = { createdMs: NOW - DAY + seq, expiresMs: NOW + DAY - seq };
  const spec = {
    account: 'ann',
    identifiers,
    authorizations,
    ca: 'default',
    profile: 'mesh',
    ...times,
  };
  return record('order', id, { made: at(spec), ...more });
}

const recalled = (id: string, more: object = {}): StoredRecord['fields'] => {
  return { recall: at({ id, atMs: NOW - DAY, reason: 4, ...more }) };
};

const RECORDS: readonly StoredRecord[] = [
  certificate('01', 'old.example.com', 3, recalled('r1')),
  certificate('02', 'old.example.com', 63),
  certificate('03', 'db.example.com www.example.com', 4),
  certificate('04', 'www.example.com', 70),
  certificate('05', '*.example.com', 5, { ...REVOKED, ...recalled('r1') }),
  certificate('06', 'a_b.example.org', -2),
  certificate('07', 'axb.example.org', 80, { ...recalled('r1'), renewed: NOW }),
  certificate('08', 'lost.example.com', 6, recalled('r2', { isOver: true })),
  certificate('09', 'lost.example.com', 60, REVOKED),
  account('ann', 'mailto:Ann@example.com', 5),
  account('bob', 'mailto:<script>@example.com', 4, { eab: at({ kid: 'k1', jws: {} }) }),
  account('cat', 'mailto:cat@example.com', 3, { status: 'deactivated', eab: at({ kid: 'k2' }) }),
  record('eab', 'k1', {
    made: at({ createdMs: 1 }),
    status: 'active',
    used: at({ account: 'ann' }),
  }),
  record('eab', 'k2', { made: at({ createdMs: 2, isShared: true }), status: 'active' }),
  record('eab', 'k4', { made: at({ createdMs: 4 }), status: 'active', listed: ['a:1:x', 'a:2:'] }),
  record('eab', 'k3', { made: at({ createdMs: 3 }), status: 'revoked', secret: at('sealed') }),
  authorization('z1', 'w.example.com', { status: 'valid', 'http-01': 'valid' }),
  authorization('z2', 'x.example.com', {
    status: 'invalid',
    'http-01': 'invalid',
    error: at(FAILURE),
  }),
  order('o1', 'w.example.com', ['z1'], { status: 'pending' }),
  order('o2', 'w.example.com x.example.com', ['z1', 'z2'], { status: 'pending' }),
  order('o3', 'y.example.com', ['gone'], { status: 'valid', certificate: at({ serial: '01' }) }),
];

/** Short- and long-lived certificates, by name: the original first, then its successors. */
const MIXED: readonly StoredRecord[] = [
  certificate('a1', 'shorter.test', 60),
  certificate('a2', 'shorter.test', 2, {}, 6),
  certificate('b1', 'chain.test', 4),
  certificate('b2', 'chain.test', -1, {}, 6),
  certificate('b3', 'chain.test', 3, {}, 6),
  certificate('c1', 'given-up.test', 5),
  certificate('c2', 'given-up.test', -20, {}, 6),
  certificate('d1', 'longer.test', 1, {}, 6),
  certificate('d2', 'longer.test', 86),
];

type Run = (reader: Reader) => Promise<void>;

const CASES: { readonly [title: string]: Run } = {
  'certificates are found by substring, or by a full name with a wildcard': async (reader) => {
    const named = (name: string): Promise<string> => serials(reader, { name });
    assert.is(await named('WWW'), '04 03');
    assert.is(await named('*.example.com'), '04 02 09 08 05 03 01');
    assert.is(await named('example.org'), '07 06');
    assert.is(await named('old*'), '02 01');
    assert.is(await named('ld*'), '');
    assert.is(await named('a_b'), '06', 'an underscore is no pattern');
    assert.is(await named('%'), '');
    assert.is(await named("' OR 1=1 --"), '');
  },

  'certificates are found by serial number, account, key and state': async (reader) => {
    assert.is(await serials(reader, { serial: '0' }), '07 04 02 09 08 05 03 01 06');
    assert.is(await serials(reader, { serial: '05' }), '05');
    assert.is(await serials(reader, { account: 'ann', name: 'old' }), '02 01');
    assert.is(await serials(reader, { account: 'bob' }), '');
    assert.is(await serials(reader, { key: 'K04' }), '04');
    assert.is(await serials(reader, { state: 'revoked' }), '09 05');
    assert.is(await serials(reader, { state: 'expired' }), '06');
    assert.is(await serials(reader, { state: 'valid', name: 'example.com' }), '04 02 08 03 01');
    assert.is(await serials(reader, { state: 'revoked', account: 'ann', name: 'lost' }), '09');
  },

  'results are sorted by expiry, and renewed certificates can be excluded': async (reader) => {
    const span = { endsAfterMs: NOW, endsBeforeMs: NOW + 7 * DAY, soonest: true };
    assert.is(await serials(reader, span), '01 03 05 08');
    assert.is(await serials(reader, { ...span, state: 'valid', notRenewed: true }), '03 08');
    const { items } = await findCertificates(reader, { ...span, limit: 9 }, NOW);
    const renewed = items.filter(({ renewed: is }) => is).map(({ serial }) => serial);
    assert.equal(renewed, ['01']);
  },

  'pages have no gaps or duplicates': async (reader) => {
    for (const soonest of [true, false]) {
      const seen: string[] = [];
      let next: string | null = `${soonest ? 0 : 9e15}.x`;
      while (next !== null) {
        const after = parseCursor(next);
        const search = { name: 'example', soonest, after, limit: 2 };
        const page = await findCertificates(reader, search, NOW);
        seen.push(...page.items.map(({ serial }) => serial));
        next = page.next;
      }
      const all = '06 01 03 05 08 09 02 04 07'.split(' ');
      assert.equal(seen, soonest ? all : all.reverse());
    }
  },

  'a certificate is shown with its reason and as PEM': async (reader) => {
    const found = await showCertificate(reader, '05', NOW);
    assert.is(found?.reason, 'superseded');
    assert.is(found?.revokedMs, NOW - 5);
    assert.is(found?.profile, 'shortlived');
    assert.match(found!.pem, /^-----BEGIN CERTIFICATE-----\nMIIB\n/);
    assert.is(await showCertificate(reader, '99', NOW), undefined);
  },

  'recalls are listed with their progress, and can be iterated in order': async (reader) => {
    const { items } = await findRecalls(reader, NOW);
    const counts = items.map(({ id, total, replaced, revoked, waiting }) => {
      return [id, total, replaced, revoked, waiting].join(' ');
    });
    assert.equal(counts.sort(), ['r1 3 1 1 1', 'r2 1 0 0 1']);
    const idsOf = async (recall?: string): Promise<string> => {
      const { records, next } = await recalledAfter(reader, undefined, NOW, recall);
      assert.is(next, undefined);
      return records.map(({ id }) => id).join(' ');
    };
    assert.is(await idsOf(), '01 07');
    assert.is(await idsOf('r1'), '01 07');
    assert.is(await idsOf('r'), '');
    const cursor = { term: 'recall:r1', atMs: NOW + 3 * DAY, id: '01' };
    assert.equal((await recalledAfter(reader, cursor, NOW)).records.length, 1);
  },

  'accounts are found by contact, key and state; a lost binding shows': async (reader) => {
    const found = async (search: object): Promise<string> => {
      const { items } = await findAccounts(reader, { limit: 9, ...search }, NOW);
      return items.map(({ id, state }) => `${id} ${state}`).join();
    };
    assert.is(await found({}), 'cat deactivated,bob revoked,ann valid');
    assert.is(await found({ contact: 'ann@' }), 'ann valid');
    assert.is(await found({ contact: '<script>' }), 'bob revoked');
    assert.is(await found({ key: 'Tcat' }), 'cat deactivated');
    assert.is(await found({ key: 'Tcat', contact: 'ann' }), '');
    assert.is(await found({ state: 'deactivated' }), 'cat deactivated');
    assert.is((await showAccount(reader, 'ann', NOW))?.certificates, 6);
    assert.is(await showAccount(reader, 'dan', NOW), undefined);
  },

  'orders have the status that clients see, and say why they failed': async (reader) => {
    const { items } = await findOrders(reader, { limit: 9 }, NOW);
    const shown = items.map(({ id, state, failure }) => [id, state, failure?.type]);
    assert.equal(shown, [
      ['o3', 'valid', undefined],
      ['o2', 'invalid', 'connection'],
      ['o1', 'ready', undefined],
    ]);
    const found = async (search: object): Promise<string> => {
      const page = await findOrders(reader, { limit: 9, ...search }, NOW);
      return page.items.map(({ id }) => id).join();
    };
    assert.is(await found({ name: 'w.ex' }), 'o2,o1');
    assert.is(await found({ name: 'x*' }), 'o2');
    assert.is(await found({ name: 'y.example.com', account: 'ann' }), 'o3');
    assert.is(await found({ account: 'bob' }), '');
    const byState = await Promise.all(ORDER_STATES.map((state) => found({ state })));
    assert.equal(byState, ['', 'o1', '', 'o3', 'o2']);
    const later = await findOrders(reader, { state: 'invalid', limit: 1 }, NOW + 2 * DAY);
    const rest = { state: 'invalid', limit: 1, after: parseCursor(later.next!) } as const;
    const last = await findOrders(reader, rest, NOW + 2 * DAY);
    assert.equal([later.items[0]?.id, last.items[0]?.id, last.next], ['o2', 'o1', null]);
    const { next } = await findOrders(reader, { limit: 2 }, NOW);
    assert.is(await found({ after: parseCursor(next!) }), 'o1');
    const second = await showOrder(reader, 'o2', NOW);
    assert.is(second?.profile, 'mesh');
    const failure = second?.authorizations[1]?.failure;
    assert.is(failure?.words, 'connection failed');
    assert.is(failure?.detail, 'refused <b>');
  },

  'external account keys are listed without their secrets': async (reader) => {
    const first = await findBindings(reader, { limit: 2 });
    const states = first.items.map(({ kid, state, account: by }) => `${kid} ${state} ${by}`);
    assert.equal(states, ['k1 used ann', 'k2 shared null']);
    assert.is(first.next, 'k2');
    const second = await findBindings(reader, { limit: 2, after: 'k2' });
    assert.equal(
      second.items.map(({ state }) => state),
      ['revoked', 'disabled'],
    );
    assert.is(second.next, null);
    assert.not.match(JSON.stringify(second), 'sealed');
    assert.is((await findBindings(reader, { kid: '*3', limit: 9 })).items.length, 1);
  },

  'the accounts of a shared key are counted, and found by its exact ID': async (reader) => {
    const { items } = await findBindings(reader, { limit: 9 });
    assert.equal(
      items.map(({ accounts }) => accounts),
      [1, 1, 0, 0],
    );
    const found = async (eabKey: string) =>
      (await findAccounts(reader, { eabKey, limit: 9 }, NOW)).items.map(({ id }) => id);
    assert.equal([await found('k2'), await found('K2')], [['cat'], []]);
  },

  'statistics count expiring and unrenewed certificates, and failure reasons': async (reader) => {
    const { valid, accounts, weeks, days, reasons } = await countAll(reader, NOW);
    assert.equal([valid, accounts], [6, 3]);
    assert.equal([weeks[0]!.ending, weeks[0]!.notRenewed, weeks[0]!.due], [3, 2, 2]);
    for (const [daysAgo, due] of [
      [20, 3],
      [28, 1],
    ] as const) {
      const then = (await countAll(reader, NOW - daysAgo * DAY)).weeks.slice(0, 5);
      const sumOf = (which: 'due' | 'notRenewed'): number => {
        return then.reduce((sum, week) => sum + week[which], 0);
      };
      assert.equal([sumOf('notRenewed'), sumOf('due')], [3, due], `${daysAgo} days ago`);
    }
    assert.is(
      weeks.reduce((sum, { ending }) => sum + ending, 0),
      6,
    );
    assert.is(days.at(-2)!.failed, 1);
    assert.is(
      days.reduce((sum, { issued }) => sum + issued, 0),
      3,
    );
    const words = 'connection failed';
    assert.equal(reasons, [{ type: 'connection', words, count: 1 }]);
  },
};

const MIXED_CASES: typeof CASES = {
  'an earlier certificate does not count as a renewal, however long it lasts': async (reader) => {
    const { items } = await findCertificates(reader, { name: '*.test', limit: 20 }, NOW);
    const renewed = items.filter(({ renewed: is }) => is).map(({ serial }) => serial);
    assert.equal(renewed.sort(), ['a1', 'b1', 'b2', 'd1']);
    const search = { name: '*.test', endsBeforeMs: NOW + 14 * DAY, state: 'valid' } as const;
    assert.is(await serials(reader, { ...search, notRenewed: true, soonest: true }), 'a2 b3 c1');
    for (const { serial, renewed: is } of items) {
      assert.is((await showCertificate(reader, serial, NOW))?.renewed, is, serial);
    }
  },

  'statistics count unrenewed certificates in the same way': async (reader) => {
    const [first] = (await countAll(reader, NOW)).weeks;
    assert.equal([first!.ending, first!.notRenewed, first!.due], [5, 3, 2]);
  },
};

async function serials(reader: Reader, search: Omit<CertificateSearch, 'limit'>): Promise<string> {
  const { items } = await findCertificates(reader, { ...search, limit: 20 }, NOW);
  return items.map(({ serial }) => serial).join(' ');
}

/** A re-keyed CA continues under its ID plus a dot and a tag. */
const SUCCESSORS = ['default', 'default.k2', 'default.k3', 'defaults'].map((ca, n) => {
  const { fields, ...rest } = certificate(`d${n}`, 'www.test', 60 - n);
  const { value } = fields['made'] as { readonly value: object };
  return { ...rest, fields: { ...fields, made: at({ ...value, ca }) } };
});
const SUCCESSOR_CASES: typeof CASES = {
  'certificates are found by CA across all its keys, or by one key': async (reader) => {
    assert.is(await serials(reader, { ca: 'default' }), 'd0 d1 d2');
    assert.is(await serials(reader, { ca: 'default.k2' }), 'd1');
    assert.is(await serials(reader, { ca: 'lab' }), '');
  },
};

/** Fills a database once for all of its cases. */
function defineOn(
  test: (title: string, run: Callback) => void,
  url: () => Promise<string>,
  [records, cases]: readonly [readonly StoredRecord[], typeof CASES],
): Callback {
  let reader: Reader | undefined;
  const opened = async (): Promise<Reader> => {
    if (reader !== undefined) return reader;
    const config = databaseConfig(await url());
    const store: Store = await openStore(SCHEMA, config, { mustExist: false });
    await store.commit({ records, forget: [], meta: new Map() });
    await store.close();
    reader = openReader(config);
    return reader;
  };
  for (const [title, run] of Object.entries(cases)) test(title, async () => run(await opened()));
  return async () => reader?.close();
}

const SETS = [
  ['', RECORDS, CASES],
  [', of days and of months', MIXED, MIXED_CASES],
  [', of a CA with several keys', SUCCESSORS, SUCCESSOR_CASES],
] as const;

for (const [kind, ...set] of SETS) {
  const directory = tempDir();
  const sqlite = suite(`sqlite: what operators find${kind}`);
  const close = defineOn(sqlite, async () => `sqlite://${directory}/x.db`, set);
  sqlite.after((context) => close(context));
  sqlite.run();

  for (const host of [POSTGRES, MARIADB]) {
    const tests = suiteOn(host, `what operators find${kind}`, (define) => {
      // Created by the first test, because other files run before it.
      let database: Promise<TestDatabase> | undefined;
      const url = async (): Promise<string> => {
        database = host.create();
        return (await database).url;
      };
      const end = defineOn(define, url, set);
      define('the reader shuts down on request', async (context) => {
        await end(context);
        await (await database)?.dispose();
      });
    });
    tests.run();
  }
}
