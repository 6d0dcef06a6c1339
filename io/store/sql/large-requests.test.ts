// A store splits a large request into several statements. Whichever of them fails, the caller must
// learn of it, and the database must be as it was.

import * as assert from 'uvu/assert';
import { assertSameList, countsAround, indexesToFail, numberedIds } from '../../testing/parts.ts';
import type { Changes } from '../changes.ts';
import type { Batch, Store } from '../store.ts';
import {
  type Dialect,
  type FailingDatabase,
  failReads,
  failWrites,
  KEY_COLUMNS,
  onEveryDatabase,
  poisoned,
} from '../testing/failing-database.ts';
import { batchOf, rejects, sampleRecord } from '../testing/samples.contract.ts';
import { MARIADB, suiteOn } from '../testing/test-database.ts';
import { KEYS_PER_STATEMENT, ROWS_PER_STATEMENT } from './mariadb.ts';
import { MIN_PACKET_BYTES } from './mariadb-open.ts';
import { MAX_ROWS } from './postgres.ts';
import { STATEMENT_BYTES } from './session.ts';
import { TERMS_AT_ONCE } from './sqlite-database.ts';

/** How to fill one list of `Changes`. Each ID leads to one row that is inserted or deleted. */
interface List {
  readonly table: keyof typeof KEY_COLUMNS;
  readonly operation: 'INSERT' | 'DELETE';
  /** Tells those rows from others with the same ID. */
  readonly where?: string;
  /** Stores the rows that `change` deletes. */
  readonly prepare?: (ids: readonly string[]) => Partial<Batch>;
  readonly change: (ids: readonly string[], text: string) => Partial<Batch>;
}

interface Split {
  readonly count: number;
  /** The indexes that fail, one at a time. */
  readonly failures: readonly number[];
}

/** `revised` is only read, to compute `stale`. */
type ListName = Exclude<keyof Changes, 'revised'>;

const notes = (ids: readonly string[], text = '') => ({
  records: ids.map((id) => sampleRecord('note', id, 1, { text })),
});
const metadata = (ids: readonly string[], value: string | null) => ({
  meta: new Map(ids.map((id) => [id, value])),
});
const accounts = (ids: readonly string[], contacts: readonly string[]) => {
  const made = { at: 'first', value: { createdMs: 1 } };
  const fields = { made, contact: { at: 'later', value: contacts } };
  return { records: ids.map((id) => sampleRecord('account', id, 1, fields)) };
};

const LISTS: { readonly [name in ListName]: List } = {
  rows: { table: 'records', operation: 'INSERT', change: notes },
  terms: {
    table: 'search_terms',
    operation: 'INSERT',
    change: (ids) => ({ terms: ids.map((id) => ['term', 1, id]) }),
  },
  stale: {
    table: 'search_terms',
    operation: 'DELETE',
    where: "term LIKE '%mailto%'",
    prepare: (ids) => accounts(ids, ['mailto:old@example.com']),
    change: (ids) => accounts(ids, []),
  },
  outdated: {
    table: 'search_terms',
    operation: 'DELETE',
    prepare: (ids) => ({ terms: ids.map((id) => [`failed:${problemOf(id)}`, 1, id]) }),
    change: (ids) => ({
      records: ids.map((id) => {
        const made = { at: 'first', value: { createdMs: Date.now() } };
        const error = {
          at: 'first',
          value: { type: `urn:ietf:params:acme:error:${problemOf(id)}` },
        };
        return sampleRecord('order', `order of ${id}`, 1, { made, error, status: 'invalid' });
      }),
    }),
  },
  forget: {
    table: 'records',
    operation: 'DELETE',
    prepare: notes,
    change: (ids) => ({ forget: ids.map((id) => ({ kind: 'note', id })) }),
  },
  put: { table: 'meta', operation: 'INSERT', change: metadata },
  drop: {
    table: 'meta',
    operation: 'DELETE',
    prepare: (ids) => metadata(ids, ''),
    change: (ids) => metadata(ids, null),
  },
};
const NAMES = Object.keys(LISTS) as ListName[];

/** Two such values fill a statement, with the JSON around them. */
const HALF = 'x'.repeat(STATEMENT_BYTES / 2 - '{"text":""}'.length);

/** Which database splits which list after how many items. */
const LIMITS: readonly (readonly [ListName, number, readonly Dialect[], text?: string])[] = [
  ['rows', ROWS_PER_STATEMENT, ['mariadb']],
  ['rows', MAX_ROWS, ['postgres']],
  ['rows', 2, ['postgres', 'mariadb'], HALF],
  ['terms', TERMS_AT_ONCE, ['sqlite']],
  ['terms', ROWS_PER_STATEMENT, ['mariadb']],
  ['stale', KEYS_PER_STATEMENT, ['mariadb']],
  ['outdated', 1, ['mariadb']],
  ['forget', KEYS_PER_STATEMENT, ['mariadb']],
  ['put', ROWS_PER_STATEMENT, ['mariadb']],
  ['put', 2, ['mariadb'], HALF],
  ['drop', KEYS_PER_STATEMENT, ['mariadb']],
];

/** A database that does not split the list gets a large one too, in case it comes to do so. */
function splitsOf(limit: number, isSplit: boolean, isCostly: boolean): readonly Split[] {
  const [full, oneMore, threeParts] = countsAround(limit);
  const failingLast = (count: number) => ({ count, failures: [count - 1] });
  if (!isSplit) return [failingLast(oneMore)];
  const failingEach = { count: threeParts, failures: indexesToFail(threeParts, limit) };
  return [...(isCostly ? [oneMore] : [full, oneMore]).map(failingLast), failingEach];
}

/** Each ID gets a problem type of its own, and so a search term. */
function problemOf(id: string): string {
  return id.replace(/\W/g, '_');
}

function joined(parts: readonly Partial<Batch>[]): Batch {
  return {
    records: parts.flatMap(({ records = [] }) => records),
    terms: parts.flatMap(({ terms = [] }) => terms),
    forget: parts.flatMap(({ forget = [] }) => forget),
    meta: new Map(parts.flatMap(({ meta = [] }) => [...meta])),
  };
}

/** The keys with this prefix in the tables of all lists. A key's second word names its list. */
async function storedKeys({ sql }: FailingDatabase, prefix: string): Promise<string> {
  const queries = NAMES.map((name) => {
    const { table, where = 'TRUE' } = LISTS[name];
    const key = `t.${KEY_COLUMNS[table]}`;
    return `SELECT ${key} FROM ${table} t WHERE ${key} LIKE '${prefix}${name}-%' AND ${where}`;
  });
  return (await sql(queries.join(' UNION ALL '))).flat().sort().join();
}

/**
 * Commits `count` items of the list `large`, and one of each other list. The commit first fails at
 * each of the `failures` and in each list of `others`, and then succeeds.
 */
async function failAndRetry(
  database: FailingDatabase,
  opened: { store: Store },
  prefix: string,
  [large, text]: readonly [ListName, string],
  { count, failures }: Split,
  others: readonly ListName[],
): Promise<void> {
  const what = `${count} ${large}${text && ' with long values'}`;
  const idsOf = (name: ListName) => numberedIds(name === large ? count : 1, `${prefix}${name}-`);
  const spots = [
    ...failures.map((at) => [large, at] as const),
    ...others.map((name) => [name, 0] as const),
  ];
  const poisonAt = (name: ListName, at: number) =>
    poisoned(idsOf(name)[at]!, LISTS[name].operation);
  const poisonOf = (name: ListName) =>
    spots
      .filter(([list]) => list === name && LISTS[name].prepare)
      .map(([, at]) => poisonAt(name, at));
  const batchWith = (failing?: ListName, at = 0) =>
    joined(
      NAMES.map((name) => {
        const ids = name === failing ? idsOf(name).with(at, poisonAt(name, at)) : idsOf(name);
        return LISTS[name].change(ids, name === large ? text : '');
      }),
    );
  const keysAfter = (operation: List['operation']) =>
    NAMES.flatMap((name) => [
      ...poisonOf(name),
      ...(LISTS[name].operation === operation ? idsOf(name) : []),
    ])
      .sort()
      .join();

  const prepared = NAMES.map((name) => LISTS[name].prepare?.([...idsOf(name), ...poisonOf(name)]));
  await opened.store.commit(joined(prepared.map((part) => part ?? {})));
  for (const [name, at] of spots) {
    const where = `a commit of ${what} that fails at ${name}[${at}]`;
    const commits = [batchWith(name, at), batchOf([])].map((batch) => opened.store.commit(batch));
    const [failed, next] = await Promise.all(commits.map((each) => each.catch(String)));
    assert.match(failed ?? '', 'poisoned', `${where} must report the cause`);
    assert.ok(next, `${where} must stop the next one`);
    await opened.store.close();
    opened.store = await database.open();
    const isUnchanged = (await storedKeys(database, prefix)) === keysAfter('DELETE');
    assert.ok(isUnchanged, `${where} must change nothing`);
  }
  await opened.store.commit(batchWith());
  // Another connection sees only what is committed.
  const isApplied = (await storedKeys(database, prefix)) === keysAfter('INSERT');
  assert.ok(isApplied, `a commit of ${what} must apply every change`);
}

onEveryDatabase('large requests', (test) => {
  test('a commit is all or nothing, whichever of its statements fails', async (database) => {
    await failWrites(database);
    const opened = { store: await database.open() };
    let round = 0;
    try {
      for (const [list, limit, dialects, text = ''] of LIMITS) {
        const isCostly = limit === MAX_ROWS || text !== '';
        for (const split of splitsOf(limit, dialects.includes(database.dialect), isCostly)) {
          // The other lists are written before or after the parts, and must share their fate.
          const isMixed =
            text !== '' &&
            list === 'rows' &&
            split.count === limit + 1 &&
            dialects.includes(database.dialect);
          const others = isMixed ? NAMES.filter((name) => name !== list) : [];
          await failAndRetry(database, opened, `${round++}-`, [list, text], split, others);
        }
      }
    } finally {
      await opened.store.close();
    }
  });

  test('a load returns every record, or fails if any part fails', async (database) => {
    const counts = countsAround(KEYS_PER_STATEMENT);
    const ids = numberedIds(Math.max(...counts));
    const unreadable = poisoned('', 'SELECT');
    const store = await database.open();
    const load = (each: readonly string[]) => store.load(each.map((id) => ({ kind: 'note', id })));
    try {
      await store.commit(batchOf(notes([...ids, unreadable]).records));
      await failReads(database);
      for (const count of counts) {
        const wanted = ids.slice(0, count).reverse();
        for (const at of indexesToFail(count, KEYS_PER_STATEMENT))
          await rejects(load(wanted.with(at, unreadable)), 'failed');
        assertSameList(
          (await load(wanted)).map((record) => record?.id),
          wanted,
          'the loaded IDs',
        );
      }
    } finally {
      await store.close();
    }
  });
});

suiteOn(MARIADB, 'large packets', (test) => {
  test('a commit may exceed a packet, even if each character takes three bytes', async () => {
    const text = '€'.repeat(STATEMENT_BYTES / 4 - 100);
    const ids = numberedIds(Math.ceil(MIN_PACKET_BYTES / Buffer.byteLength(text)));
    const database = await MARIADB.create();
    const store = await database.open();
    try {
      await store.commit(joined([notes(ids, text), metadata(ids, text)]));
      const sql = 'SELECT fields FROM records UNION ALL SELECT value FROM meta';
      const [row] = await database.sql(
        `SELECT count(*) FROM (${sql}) t WHERE char_length(fields) >= ${text.length}`,
      );
      assert.is(Number(row![0]), 2 * ids.length);
    } finally {
      await store.close();
      await database.dispose();
    }
  });
}).run();
