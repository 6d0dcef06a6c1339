// Progress of recalls on each database: when a fleet counts as replaced, and what the list counts.

import * as assert from 'uvu/assert';
import type { Reader } from '../../../io/store/reader.ts';
import { countCertificates } from '../certificates/queries/certificate-total.ts';
import { RECALL_PROGRESS } from '../certificates/queries/states.ts';
import {
  certificateOf,
  counting,
  NOW,
  onEachDatabase,
  type Sample,
} from '../certificates/queries/testing/databases.ts';
import {
  type Cursor,
  findRecalls,
  type ReplacedByName,
  recalledAfter,
  replacedAmong,
} from './queries.ts';

const OLD: Sample = { names: ['fleet.test'], from: -100, to: 100, recall: ['r', -10] };
const NEW: Sample = { names: ['fleet.test'], from: -5, to: 200 };

function many(first: number, count: number, sample: Sample) {
  return Array.from({ length: count }, (_, at) => certificateOf(first + at, sample));
}

/** One pass over all recalled certificates, as the background job makes it. */
async function countReplaced(reader: Reader): Promise<number> {
  const cache: ReplacedByName = new Map();
  let count = 0;
  let cursor: Cursor | undefined;
  do {
    const { records, next } = await recalledAfter(reader, cursor, NOW);
    count += (await replacedAmong(reader, records, NOW, cache)).length;
    cursor = next;
  } while (cursor !== undefined);
  return count;
}

async function listed(reader: Reader): Promise<string[]> {
  const { items } = await findRecalls(reader, NOW);
  return items.map(({ id, total, revoked, waiting }) => `${id} ${total} ${revoked} ${waiting}`);
}

onEachDatabase('recalls', {
  'a large fleet is replaced once its last host has renewed': async ({ reader, write }) => {
    await write(...many(0, 410, OLD), ...many(1000, 409, NEW));
    await write(certificateOf(2000, { ...NEW, account: 'bob' }));
    await write(certificateOf(2001, { ...NEW, names: ['fleet.test', 'more.test'] }));
    await write(certificateOf(2002, { ...NEW, isRevoked: true }));
    await write(certificateOf(2003, { ...NEW, from: -11 }));
    assert.is(await countReplaced(reader), 0);
    await write(certificateOf(2004, NEW));
    const counted = counting(reader);
    assert.is(await countReplaced(counted), 410);
    // An index row and a record for each certificate of the three pages, and of the name once.
    // Each page also lists the recalls.
    assert.is(counted.count, 2 * 410 + 2 * 824 + 3);
  },

  'a host that renews between two batches of a recall counts': async ({ reader, write }) => {
    const later: Sample = { ...OLD, recall: ['r', -4] };
    await write(certificateOf(1, OLD), certificateOf(2, later), ...many(3, 2, NEW));
    assert.is(await countReplaced(reader), 0);
    await write(certificateOf(5, { ...NEW, from: -3 }));
    assert.is(await countReplaced(reader), 2);
  },

  'a certificate that expired after its recall uses up a successor': async ({ reader, write }) => {
    const other: Sample = { ...OLD, account: 'bob', recall: ['a', -1] };
    await write(certificateOf(1, other), certificateOf(2, { ...OLD, to: -3 }));
    await write(certificateOf(3, OLD), certificateOf(4, NEW));
    assert.is(await countReplaced(reader), 0);
    await write(certificateOf(5, NEW));
    assert.is(await countReplaced(reader), 1);
  },

  'mixed-case, very long and missing names need a successor too': async ({ reader, write }) => {
    const names = [['Ann@example.com'], [`${'long.'.repeat(49)}test`], []];
    await write(...names.map((each, at) => certificateOf(at, { ...OLD, names: each })));
    assert.is(await countReplaced(reader), 0);
    await write(...names.map((each, at) => certificateOf(10 + at, { ...NEW, names: each })));
    assert.is(await countReplaced(reader), 2);
  },

  'a certificate counts as valid until it is revoked or expires': async ({ reader, write }) => {
    await write(certificateOf(1, OLD), certificateOf(2, OLD));
    await write(
      certificateOf(3, { ...OLD, to: -3 }),
      certificateOf(4, { ...OLD, isRevoked: true }),
    );
    const [{ total, valid, waiting } = {}] = (await findRecalls(reader, NOW)).items;
    assert.equal([total, valid, waiting], [4, 2, 2]);
  },

  'a recall under mixed terms shows the next revocation that is due': async ({ reader, write }) => {
    const add = async (seq: number, terms: object, more: Partial<Sample> = {}) => {
      await write(
        certificateOf(seq, { ...OLD, to: 100 - seq, recall: ['r', -10, terms], ...more }),
      );
      const [{ revokeMs, revokesReplaced, isOver } = {}] = (await findRecalls(reader, NOW)).items;
      return isOver ? 'ended' : (revokeMs ?? revokesReplaced);
    };
    assert.is(await add(1, { isOver: true, revokeMs: NOW + 1 }), 'ended');
    assert.is(await add(2, {}), undefined);
    assert.is(await add(3, { revokeMs: NOW + 1 }, { isRevoked: true }), undefined);
    assert.is(await add(4, { revokesReplaced: true }), true);
    assert.is(await add(5, { revokeMs: NOW + 9 }), NOW + 9);
    assert.is(await add(6, { revokeMs: NOW + 5 }), NOW + 5);
  },

  'all recalls are listed': async ({ reader, write }) => {
    const recalls = Array.from({ length: 101 }, (_, at) => [`r${100 + at}`, at - 200] as const);
    await write(...recalls.map((recall, at) => certificateOf(at, { ...OLD, recall })));
    const items = await listed(reader);
    assert.equal([items.length, items[0]], [101, 'r200 1 0 1']);
  },

  'a certificate counts only for its latest recall': async ({ reader, write, exec }) => {
    await write(...many(0, 14, OLD));
    const moved: Sample = { ...OLD, recall: ['s', -1] };
    await write(...many(2, 11, moved), certificateOf(13, { ...moved, isRevoked: true }));
    const expected = ['s 12 1 11', 'r 2 0 2'];
    assert.equal(await listed(reader), expected);
    // Earlier releases kept the old terms. This fails on a duplicate key if the store does so too.
    await exec(`INSERT INTO search_terms
      SELECT 'recall:r', at_ms, id FROM search_terms WHERE term = 'recall:s'`);
    assert.equal(await listed(reader), expected);
    for (const item of (await findRecalls(reader, NOW)).items) {
      for (const progress of [undefined, ...RECALL_PROGRESS]) {
        const { count } = await countCertificates(
          reader,
          { recall: item.id, progress, limit: 1 },
          NOW,
        );
        assert.is(count, item[progress ?? 'total'], `${item.id} ${progress}`);
      }
    }
    assert.is((await recalledAfter(reader, undefined, NOW)).records.length, 13);
    assert.is((await recalledAfter(reader, undefined, NOW, 'r')).records.length, 2);
  },
}).run();
