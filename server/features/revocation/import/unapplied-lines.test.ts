// The finding about the lines of index.txt that were not applied, on each database.

import * as assert from 'uvu/assert';
import { INDEX_LINE, type StoredLine } from '../../../../core/features/revocation/index-lines.ts';
import { runChecks } from '../../../testing/checks.ts';
import {
  certificateOf,
  counting,
  type Database,
  HOUR,
  NOW,
  onEachDatabase,
} from '../../certificates/queries/testing/databases.ts';
import { ImportChecksum } from './queries.ts';
import { findUnappliedLines, indexCheck } from './unapplied-lines.ts';

const check = indexCheck(new ImportChecksum());
const IMPORTED = { names: ['a'], from: -1, to: 5, account: 'imported' };
const SERIAL = certificateOf(1, IMPORTED).id;
const issuers = ['default', 'other'].map((id) => ({ id, formerIds: [] }));
const authorities = new Map([
  ['default', { issuer: { key: { publicKey: {} } }, history: { issuers } }],
]);

function lineOf(more: Partial<StoredLine>) {
  const certificate = { serial: SERIAL, subject: '/CN=a', notAfterMs: NOW + 5 * HOUR };
  const value = { ...certificate, isHeld: false, isMismatch: false, addedMs: NOW, ...more };
  const fields = { line: { version: 1, at: 'stamp', value } };
  return { kind: INDEX_LINE.name, id: `${SERIAL}.a`, dot: { origin: 'n.2', seq: 1 }, fields };
}

function entryOf(ca: string, atMs: number) {
  const fields = { entries: [`${ca} ${atMs} 0`], added: NOW };
  return { kind: 'revoked-serial', id: SERIAL, dot: { origin: 'n.2', seq: 2 }, fields };
}

async function detailAt({ reader, node }: Database, hours = 0) {
  const context = { reader, node, authorities, nowMs: NOW + hours * HOUR };
  const [finding] = await runChecks([check], context);
  if (finding) assert.is(finding.code, 'index-lines-unapplied');
  return finding?.details?.join() ?? '';
}

onEachDatabase('unapplied lines', {
  'a line is reported until it expires, without another query': async (database) => {
    await database.write(lineOf({ ca: 'default' }));
    assert.is(await detailAt(database), `${SERIAL} /CN=a: no certificate`);
    const reader = counting(database.reader);
    assert.is(await detailAt({ ...database, reader }, 5), '');
    assert.is(reader.queries, 0);
  },

  'the finding names the CA, if the import could tell': async ({ reader, node, write }) => {
    for (const line of [{ ca: 'default' }, {}]) {
      await write(lineOf(line));
      const [finding] = await runChecks([check], { reader, node, authorities, nowMs: NOW });
      assert.is(finding!.message.includes('of CA'), 'ca' in line);
    }
  },

  'an expired line is not listed': async (database) => {
    await database.write(lineOf({}));
    const countAt = async (nowMs: number) =>
      (await findUnappliedLines(database.reader, new Map(), { limit: 9 }, nowMs)).items.length;
    assert.equal([await countAt(NOW + 5 * HOUR - 1), await countAt(NOW + 5 * HOUR)], [1, 0]);
  },

  'a database that cannot be searched has no finding': async ({ node }) => {
    assert.equal(await runChecks([check], { node }), []);
  },

  'an import settles a valid line, but a revoked one needs the revocation': async (database) => {
    await database.write(lineOf({}));
    assert.match(await detailAt(database), 'no certificate');
    await database.write(certificateOf(1, IMPORTED));
    assert.is(await detailAt(database), '');
    await database.write(lineOf({ isMismatch: true }));
    assert.match(await detailAt(database), 'serial number taken');
    await database.write(lineOf({ revokedMs: NOW }));
    assert.match(await detailAt(database), 'revoked, but valid here');
    await database.write(certificateOf(1, { ...IMPORTED, isRevoked: true }));
    assert.is(await detailAt(database), '');
  },

  "a revocation that may be another CA's does not settle a line": async (database) => {
    for (const [line, entry, isSettled] of [
      [{ ca: 'default' }, entryOf('other', NOW), false],
      [{ ca: 'default' }, entryOf('default', 1), true],
      [{}, entryOf('other', 1), false],
      [{ revokedMs: 1 }, entryOf('other', 1), true],
      [{}, entryOf('other', NOW), true],
    ] as const) {
      await database.write(lineOf(line), entry);
      assert.is((await detailAt(database)) === '', isSettled, JSON.stringify([line, entry]));
    }
  },
}).run();
