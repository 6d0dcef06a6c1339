import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../modules.ts';
import { type Delta, decodeDelta, encodeDelta, type SyncRequest } from './delta.ts';
import type { StoredRecord } from './record.ts';
import { emptyReplica } from './replica.ts';
import { asPartial, serve } from './serve.ts';
import type { View } from './view.ts';

const STATE = { ...emptyReplica(SCHEMA, 'b.1', 'boot'), seen: new Map([['a.1', 40]]) };

function record(kind: string, id: string, seq: number): StoredRecord {
  return { kind, id, fields: { note: 'x'.repeat(50) }, dot: { origin: 'a.1', seq } };
}

function viewOf(records: readonly StoredRecord[]): View {
  return {
    load: () => [],
    ranges: (ranges, limit) => {
      return ranges.map(({ origin, afterSeq }) => {
        const found = records.filter(({ dot }) => dot.origin === origin && dot.seq > afterSeq);
        return found.slice(0, limit);
      });
    },
    deletables: () => [],
  };
}

/** Collects all served pages. */
function fetched(records: readonly StoredRecord[], limit: number): readonly string[] {
  const ids: string[] = [];
  let request: SyncRequest = {
    origin: null,
    vector: new Map(),
    cursor: null,
    chain: 'c',
    scan: null,
    clockMs: 0,
  };
  for (let pages = 0; pages < 100; pages++) {
    const page: Delta = serve(STATE, viewOf(records), request, {
      records: limit,
      bytes: 1_000_000,
    });
    assert.ok(
      decodeDelta(SCHEMA, JSON.parse(JSON.stringify(encodeDelta(page)))),
      'a page that can be read',
    );
    ids.push(...page.records.map(({ id }) => id));
    if (page.complete !== null) return [...new Set(ids)].sort();
    request = { ...request, cursor: page.next };
  }
  throw new Error('it never ends');
}

for (const kind of ['zzz', 'account']) {
  test(`records that share a dot are all served, wherever pages end (${kind})`, () => {
    for (let limit = 1; limit < 8; limit++) {
      for (const twice of [1, 2, 3, 4, 20, 39]) {
        const dots = Array.from({ length: 40 }, (_, i) => i + 1);
        const records = dots.flatMap((seq) => {
          const one = record(kind, `r${seq}`, seq);
          return seq === twice
            ? [one, record(kind, `r${seq}-b`, seq), record(kind, `r${seq}-c`, seq)]
            : [one];
        });
        const all = records.map(({ id }) => id).sort();
        assert.equal(fetched(records, limit), all, `limit ${limit}, dot ${twice}`);
      }
    }
  });
}

test('serving terminates even if more records share a dot than fit on a page', () => {
  const records = Array.from({ length: 300 }, (_, i) => record('zzz', `r${i}`, 7));
  assert.ok(fetched(records, 2).length >= 16);
});

test('a transfer does not start over if its last delta has to be sent as a partial one', () => {
  const view = viewOf([1, 2, 3].map((seq) => record('zzz', `r${seq}`, seq)));
  const request = { origin: null, vector: new Map(), chain: 'c', scan: null, clockMs: 0 };
  const after = (cursor: Delta['next']): Delta => {
    return serve(STATE, view, { ...request, cursor }, { records: 2, bytes: 1_000_000 });
  };
  const last = after(after(null).next);
  assert.ok(last.complete);
  const { records, complete } = after(asPartial(STATE, last).next);
  assert.equal(records, []);
  assert.equal(complete, last.complete);
});

test.run();
