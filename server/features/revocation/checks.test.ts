// The warning before a recall's deadline, on each database.

import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import type { CheckContext } from '../../health/check.ts';
import {
  certificateOf,
  counting,
  type Database,
  HOUR,
  NOW,
  onEachDatabase,
} from '../certificates/queries/testing/databases.ts';
import { recallCheck } from './checks.ts';

const check = recallCheck();
const DEADLINE = { revokeMs: NOW + 48 * HOUR };

function recalled(terms: object, more: StoredRecord['fields'] = {}): StoredRecord {
  const record = certificateOf(1, { names: ['a'], from: -1, to: 100 });
  const recall = { at: 'stamp', value: { id: 'r', atMs: NOW, reason: 4, ...terms } };
  return { ...record, fields: { ...record.fields, recall, ...more } };
}

async function codesAt({ reader, node }: Database, hours: number): Promise<string> {
  const context = { nowMs: NOW + hours * HOUR, node, reader } as CheckContext;
  const findings = await check.run(context, []);
  return findings === 'unknown' ? findings : findings.map(({ code }) => code).join();
}

onEachDatabase('recall check', {
  'a waiting certificate is reported halfway to the deadline': async (database) => {
    const { write, clear } = database;
    const resolutions = [
      recalled({}),
      recalled({ ...DEADLINE, isOver: true }),
      recalled(DEADLINE, { renewed: NOW }),
      recalled(DEADLINE, { status: 'revoked' }),
    ];
    for (const resolved of resolutions) {
      await clear();
      await write(recalled(DEADLINE));
      assert.is(await codesAt(database, 23), '');
      assert.is(await codesAt(database, 24), 'recall-deadline');
      await write(resolved);
      assert.is(await codesAt(database, 24), '');
    }
  },

  'an idle node stops searching the certificates of an ended recall': async (database) => {
    const { fields } = recalled({ isOver: true });
    const ended = Array.from({ length: 250 }, (_, seq) => {
      return {
        kind: 'certificate',
        id: `ended${seq}`,
        dot: { origin: 'm.1', seq: seq + 1 },
        fields,
      };
    });
    await database.write(...ended);
    for (const hours of [0, 1]) assert.is(await codesAt(database, hours), '');
    const reader = counting(database.reader);
    assert.is(await codesAt({ ...database, reader }, 2), '');
    assert.is(reader.queries, 0);
    await database.write(recalled({ ...DEADLINE, id: 's' }));
    for (const hours of [24, 25, 26]) assert.is(await codesAt(database, hours), 'recall-deadline');
  },
}).run();
