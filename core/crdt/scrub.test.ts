import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../modules.ts';
import { advance, digestFrom, EMPTY_DIGEST } from './digest.ts';
import { first } from './lattice.ts';
import type { StoredRecord } from './record.ts';
import { emptyReplica, type ReplicaState, write } from './replica.ts';
import { beginScrub, hasLost, scrub } from './scrub.ts';
import { HASH } from './testing/hash.ts';
import type { View } from './view.ts';

const STAMP = '000000000001-0000-a';

function record(id: string, seq: number): StoredRecord {
  return { kind: 'account', id, fields: { made: first(STAMP, id) }, dot: { origin: 'b.1', seq } };
}

function viewOf(records: readonly StoredRecord[]): View {
  const rows = [...records].sort((a, b) => a.dot.seq - b.dot.seq);
  return {
    load: () => [],
    ranges: (ranges, limit) => {
      return ranges.map(({ afterSeq }) => {
        return rows.filter(({ dot }) => dot.seq > afterSeq).slice(0, limit);
      });
    },
    deletables: () => [],
  };
}

function holding(records: readonly StoredRecord[]): ReplicaState {
  const steps = records.map((after) => ({ before: undefined, after }));
  const seen = new Map([['b.1', Math.max(...records.map(({ dot }) => dot.seq))]]);
  return {
    ...emptyReplica(SCHEMA, 'a.1', 'boot'),
    seen,
    digest: advance(SCHEMA, EMPTY_DIGEST, HASH, steps),
  };
}

function countAll(state: ReplicaState, view: View, limit: number): ReplicaState {
  let at = beginScrub(state);
  for (let pages = 0; at.scrub !== null; pages++) {
    assert.ok(pages < 100, 'the walk ends');
    at = scrub(at, view, HASH, limit).state;
  }
  return at;
}

test('records that share a dot are all counted, wherever a page ends', () => {
  const records = [1, 2, 2, 2, 3, 3, 4, 5, 5, 5, 5, 5, 6].map((seq, at) => record(`r${at}`, seq));
  const state = holding(records);
  for (const limit of [1, 2, 3, 4, 100]) {
    const counted = countAll(state, viewOf(records), limit);
    assert.is(digestFrom(counted.digest, 0), digestFrom(state.digest, 0), `${limit} at a time`);
    assert.not(hasLost(state, counted));
  }
});

test('a record lost from disk leaves the digest, and counts once when it returns', () => {
  const records = [1, 2, 3].map((seq) => record(`r${seq}`, seq));
  const state = holding(records);
  const counted = countAll(state, viewOf(records.slice(1)), 2);
  assert.ok(hasLost(state, counted));
  const steps = [{ before: undefined, after: records[0] }];
  const complete = advance(SCHEMA, counted.digest, HASH, steps);
  assert.is(digestFrom(complete, 0), digestFrom(state.digest, 0));
});

test('a write during a scrub counts once in both digests', () => {
  const records = [1, 2, 3, 4].map((seq) => record(`r${seq}`, seq));
  for (const [at, before] of records.entries()) {
    const state = scrub(beginScrub(holding(records)), viewOf(records), HASH, 2).state;
    const fields = { ...before.fields, contact: { version: 1, at: STAMP, value: [] } };
    const written = write(state, HASH, [{ ...before, before, fields }]);
    const now = records.with(at, written.put[0]!).filter(({ dot }) => dot.origin === 'b.1');
    let after = written.state;
    while (after.scrub !== null) after = scrub(after, viewOf(now), HASH, 2).state;
    assert.is(digestFrom(after.digest, 0), digestFrom(written.state.digest, 0), before.id);
  }
});

test.run();
