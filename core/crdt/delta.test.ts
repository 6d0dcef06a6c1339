import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Json } from '../lib/json.ts';
import { SCHEMA } from '../modules.ts';
import { runs } from '../testing/property-runs.ts';
import {
  type Delta,
  decodeDelta,
  decodeRequest,
  encodeDelta,
  encodeRequest,
  type SyncRequest,
} from './delta.ts';
import { first } from './lattice.ts';

const AT = '000000000001-0000-a';
const cursor = { boot: 'b', generation: 2, bulk: new Map([['a.1', 3]]), urgent: new Map() };
const REQUEST: SyncRequest = {
  origin: 'a.1',
  vector: new Map([['a.1', 3]]),
  cursor,
  chain: 'b.1',
  scan: { after: { kind: 'eab', id: 'k' } },
  clockMs: 1_800_000_000_000,
};
const record = {
  kind: 'account',
  id: 'x',
  fields: { made: first(AT, { a: 1 }), status: 'valid' },
  dot: { origin: 'a.1', seq: 4 },
};
const PAGE: Delta = {
  base: REQUEST.vector,
  chain: 'b.1',
  since: cursor,
  known: { origin: 'a.1', seq: 3 },
  records: [record],
  gcWatermark: new Map(),
  next: cursor,
  complete: { vector: new Map([['a.1', 4]]), digest: { day: 7, sum: '0'.repeat(32) } },
  scan: { after: null, through: { kind: 'eab', id: 'k' }, vector: new Map(), records: [] },
  clockMs: 0,
  isEstablished: true,
};

/** Replaces the JSON value at a numbered position. */
function damaged(json: Json, index: number, by: Json): { json: Json; isChanged: boolean } {
  let left = index;
  const walk = (value: Json): Json => {
    if (left-- === 0) return by;
    if (Array.isArray(value)) return value.map(walk);
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(Object.entries(value).map(([name, member]) => [name, walk(member)]));
  };
  const changed = walk(json);
  return { json: changed, isChanged: JSON.stringify(changed) !== JSON.stringify(json) };
}

test('a missing or mistyped member is rejected, and an unknown one is ignored', () => {
  const [request, page] = [encodeRequest(REQUEST), encodeDelta(PAGE)] as {
    [member: string]: Json;
  }[];
  for (const name of Object.keys(request!)) {
    const { [name]: _, ...fewer } = request!;
    assert.is(decodeRequest(fewer), undefined);
    assert.is(decodeRequest({ ...request, [name]: name === 'clockMs' ? -1 : 5 }), undefined, name);
  }
  for (const name of Object.keys(page!)) {
    const { [name]: _, ...fewer } = page!;
    assert.is(decodeDelta(SCHEMA, fewer), undefined);
    assert.is(
      decodeDelta(SCHEMA, { ...page, [name]: name === 'clockMs' ? -1 : 5 }),
      undefined,
      name,
    );
  }
  assert.equal(decodeRequest({ ...request, more: null }), REQUEST);
  assert.equal(decodeDelta(SCHEMA, { ...page, more: null }), PAGE);
  for (const other of [null, [], 'x', undefined]) assert.is(decodeDelta(SCHEMA, other), undefined);
});

test('the name of a chain has at most 80 characters', () => {
  const decoded = (length: number) =>
    decodeRequest(encodeRequest({ ...REQUEST, chain: 'x'.repeat(length) }));
  assert.ok(decoded(80));
  assert.is(decoded(81), undefined);
});

test('one invalid field causes the whole page to be rejected', () => {
  for (const fields of [
    { status: 'ready' },
    { made: { at: 'now', value: 1 } },
    { 'Bad Name': 1 },
  ]) {
    const records = [record, { ...record, fields: fields as unknown as typeof record.fields }];
    assert.is(decodeDelta(SCHEMA, encodeDelta({ ...PAGE, records })), undefined);
  }
  const records = [{ ...record, dot: { origin: 'no origin', seq: 1 } }];
  assert.is(decodeDelta(SCHEMA, encodeDelta({ ...PAGE, records })), undefined);
});

test('unknown kinds and fields pass through unchanged', () => {
  const strange = { ...record, kind: 'tomorrow', fields: { later: { deep: ['x', 1, null] } } };
  const page = decodeDelta(
    SCHEMA,
    encodeDelta({ ...PAGE, records: [strange as unknown as typeof record] }),
  )!;
  assert.equal(page.records, [strange]);
});

test('sync requests and pages round-trip', () => {
  assert.equal(encodeRequest(decodeRequest(encodeRequest(REQUEST))!), encodeRequest(REQUEST));
  assert.equal(
    encodeDelta(decodeDelta(SCHEMA, JSON.parse(JSON.stringify(encodeDelta(PAGE))))!),
    encodeDelta(PAGE),
  );
  const bare = { ...PAGE, since: null, known: null, next: null, complete: null, scan: null };
  assert.equal(encodeDelta(decodeDelta(SCHEMA, encodeDelta(bare))!), encodeDelta(bare));
});

test('a page corrupted anywhere is rejected or still valid, and never throws', async () => {
  const json = encodeDelta(PAGE);
  const values = fc
    .jsonValue({ maxDepth: 2 })
    .filter((value) => !JSON.stringify(value).includes('"__proto__"'))
    .map((value) => value as Json);
  await fc.assert(
    fc.property(fc.nat(60), values, (index, by) => {
      const { json: bad } = damaged(json, index, by);
      const page = decodeDelta(SCHEMA, bad);
      if (page !== undefined) assert.equal(encodeDelta(page), bad);
    }),
    runs(2000),
  );
});

test.run();
