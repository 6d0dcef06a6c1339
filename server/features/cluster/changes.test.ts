// Paging and filters of the list of changes. cli/rekey.slow.test.ts undoes changes on real servers.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { HLC_ZERO, nextTimestamp } from '../../../core/crdt/hlc.ts';
import { first } from '../../../core/crdt/lattice.ts';
import { type Fields, NO_EVENT, type StoredRecord } from '../../../core/crdt/record.ts';
import { LIMITS } from '../../../core/lib/limits.ts';
import type { OperatorSide } from '../../node/engine.ts';
import { findChanges } from './changes.ts';

function eabKeys(all: readonly Fields[]): OperatorSide['records'] {
  const records = all.map((fields, index): StoredRecord => {
    return { kind: 'eab', id: String(index).padStart(6, '0'), fields, dot: NO_EVENT };
  });
  return {
    load: async () => [],
    select: async ({ kind, afterId = '', limit }) => {
      return records.filter((each) => each.kind === kind && each.id > afterId).slice(0, limit);
    },
  };
}

const written = (ms: number, node: string) => first(nextTimestamp(HLC_ZERO, ms, node)[0], 'x');

test('any write of a record can match, and the full list has backdated ones too', async () => {
  const store = eabKeys([
    { made: written(0, 'honest') },
    { made: written(9, 'honest'), secret: written(5, 'stolen') },
    { status: 'active' },
  ]);
  const times = async (search: object) =>
    (await findChanges(store, search)).items.map(({ atMs }) => atMs);
  assert.equal(await times({}), [0, 9, null]);
  assert.equal(await times({ sinceMs: 9 }), [9, null]);
  assert.equal(await times({ node: 'sto' }), [5, null]);
});

test('a full page of other records does not hide a change', async () => {
  const store = eabKeys([...Array(LIMITS.selectionPage).fill({ status: 'revoked' }), {}]);
  const page = await findChanges(store, {});
  const { items, next } = await findChanges(store, { after: page.next! });
  assert.equal([page.items.length, items.length, next], [0, 1, null]);
  assert.match(await findChanges(store, { after: 'x' }).then(String, String), 'invalid cursor');
});

test.run();
