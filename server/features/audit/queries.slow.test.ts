// The audit logs of two nodes, paged as one, without duplicates or gaps.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { EMPTY_PAGE, headId, pageId } from '../../../core/features/audit/page.ts';
import { revocationEvent } from '../../../core/features/revocation/events.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { until } from '../../../tools/rig/until.ts';
import { type Position, parseCursor } from '../../api/find.ts';
import { openReader, openStore } from '../../node/store.ts';
import { databaseConfig } from '../../testing/config.ts';
import { Member } from '../../testing/member.ts';
import { onEachDatabase } from '../certificates/queries/testing/databases.ts';
import { type AuditLine, findAudit, findHeadless, loadHeads } from './queries.ts';

const directory = tempDir();
let a: Member;
let b: Member;

test.before(async () => {
  a = await Member.start({ directory, name: 'a', gossip: {} });
  b = await Member.start({ directory, name: 'b', gossip: { peers: [a.url] } });
});
test.after(async () => {
  await Promise.all([a.close(), b.close()]);
});

async function find(query: string): Promise<{ items: readonly AuditLine[]; next: string | null }> {
  const response = await b.admin(`/admin/audit?${query}`);
  return (await response.json()) as { items: readonly AuditLine[]; next: string | null };
}

async function findAll(query: string, limit: number): Promise<readonly AuditLine[]> {
  const lines: AuditLine[] = [];
  for (let after = ''; ;) {
    const { items, next } = await find(`${query}&limit=${limit}${after}`);
    lines.push(...items);
    if (next === null) return lines;
    after = `&after=${encodeURIComponent(next)}`;
  }
}

test('pages of any length make up the whole log, the newest line first', async () => {
  const each = 150;
  for (let n = 0; n < each; n++) {
    for (const member of [a, b]) {
      // Some in the same millisecond, and long enough for a page to hold a dozen.
      member.audit.report(
        revocationEvent({
          kind: 'recall-started',
          recall: 'did something',
          count: n,
          by: 'x'.repeat(280),
        }),
      );
    }
    if (n % 40 === 0) await Promise.all([a.audit.settled(), b.audit.settled()]);
  }
  await Promise.all([a.audit.settled(), b.audit.settled()]);
  const exists = async (): Promise<boolean> => {
    return (await find(`text="count":${each - 1},&node=${a.node}`)).items.length === 1;
  };
  await until(exists, () => 'the other node never heard of it');
  const all = await findAll('text=did something', 200);
  assert.is(all.length, 2 * each);
  for (const member of [a, b]) {
    const own = all.filter(({ node }) => node === member.node).map(({ event }) => event['count']);
    assert.equal(
      own,
      Array.from({ length: each }, (_, index) => each - 1 - index),
    );
  }
  const times = all.map(({ event }) => event.at);
  assert.equal(times, [...times].sort().reverse());
  assert.equal(await findAll('text=did something', 37), all);
  assert.is((await findAll('text=did&text=something&text="count":7,', 50)).length, 2);
});

test('search covers the logs of all past and present nodes, and matches anywhere in a line', async () => {
  const nodes = Array.from({ length: 601 }, (_, n) => `node-${String(n).padStart(3, '0')}`);
  const records = nodes.map((node, n) => {
    const event = { at: new Date(n).toISOString(), event: 'operator: created', by: 'jane' };
    const value = { page: 0, first: 1, before: '', end: '', lines: [JSON.stringify(event)] };
    const fields = { page: { at: 'stamp', value } };
    return { kind: 'audit', id: `head/${node}`, fields, dot: { origin: 'node.1', seq: n + 1 } };
  });
  const config = databaseConfig(`sqlite://${directory}/many.db`);
  const store = await openStore(SCHEMA, config, { mustExist: false });
  await store.commit({ records, forget: [], meta: new Map() });
  await store.close();
  const reader = openReader(config);
  try {
    const heads = await loadHeads(reader);
    assert.equal(
      heads.map(({ node }) => node),
      nodes,
    );
    assert.is((await loadHeads(reader, nodes[7])).length, 1);
    const { items } = await findAudit(reader, { words: ['Jane  created'], limit: 1 });
    assert.equal(
      items.map(({ node }) => node),
      nodes.slice(-1),
    );
  } finally {
    await reader.close();
  }
});

test.run();

onEachDatabase('audit chains', {
  'lines from a clock that was ahead hide no others, and are listed once': async (database) => {
    const times = [1, 2, 3, 900, 901, 902, 903, 904, 905, 4, 5, 6, 7, 8, 9, 10];
    const pages = Array.from({ length: times.length / 2 }, (_, page) => {
      const lines = times.slice(2 * page, 2 * page + 2).map((ms) => {
        return JSON.stringify({ at: new Date(ms).toISOString(), event: 'operator: created' });
      });
      const value = { ...EMPTY_PAGE, page, first: 2 * page + 1, lines };
      const id = 2 * page + 2 < times.length ? pageId('a', page) : headId('a');
      const dot = { origin: 'n.1', seq: page + 1 };
      return { kind: 'audit', id, dot, fields: { page: { at: 'stamp', value } } };
    });
    await database.write(...pages);
    const listed: number[] = [];
    let after: Position | undefined;
    do {
      const { items, next } = await findAudit(database.reader, { words: [], limit: 1, after });
      listed.push(...items.map(({ event }) => Date.parse(event.at)));
      after = parseCursor(next ?? '');
    } while (after !== undefined && listed.length <= times.length);
    assert.equal(listed, times.toReversed());
    const early = await findAudit(database.reader, { words: [], limit: 50, untilMs: 6 });
    assert.equal(
      early.items.map(({ event }) => Date.parse(event.at)),
      [5, 4, 3, 2, 1],
    );
  },
  'each chain without its last page is found, whatever its name': async ({ reader, write }) => {
    const chains = ['A', '_', 'a', 'a-clients', 'a0'];
    const ids = [headId('a'), ...chains.flatMap((chain) => [pageId(chain, 0), pageId(chain, 9)])];
    const fields = { page: { at: 'stamp', value: EMPTY_PAGE } };
    await write(
      ...ids.map((id, index) => ({
        kind: 'audit',
        id,
        dot: { origin: 'n.1', seq: index + 1 },
        fields,
      })),
    );
    assert.equal(await findHeadless(reader, await loadHeads(reader)), chains.toSpliced(2, 1));
  },
}).run();
