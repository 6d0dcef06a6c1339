// The decision, the options and the stored request together, over a database in memory.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { timestampBound } from '../../../core/crdt/hlc.ts';
import { first } from '../../../core/crdt/lattice.ts';
import { type Draft, keyText } from '../../../core/crdt/record.ts';
import { withdrawalLines } from '../../../core/features/journal/withdrawals.ts';
import { explanationText } from '../../../core/lib/explanation.ts';
import { SCHEMA } from '../../../core/modules.ts';
import { addEntry, entriesFor, type JournalEntries } from '../../../core/runtime/journal.ts';
import { MemoryStore } from '../../../io/store/memory.ts';
import { parseSelection, resolveSelection } from './forget-command.ts';
import {
  applyRequest,
  planForgetting,
  readRequest,
  readRestored,
  saveRequest,
} from './forgetting.ts';

const COMPROMISE = 1;
const SUPERSEDED = 4;
const REQUEST = { stamp: 'none', user: 'root', time: 'now', isDone: false };

const date = (day: number): string => `2027-01-0${day}`;
const ms = (day: number): number => Date.parse(date(day));
const at = (day: number): string => `${timestampBound(ms(day))}-a`;

/** All of them have the same key. */
function certificate(id: string): Draft {
  const spec = { ca: 'default', identifiers: [], notAfterMs: ms(9), spkiHash: 'key' };
  return { kind: 'certificate', id, fields: { made: first(at(1), spec), status: 'valid' } };
}

function revoked(serial: string, day: number, reason = SUPERSEDED, atMs = ms(day)): Draft {
  const { fields, ...key } = certificate(serial);
  const revocation = first(at(day), { atMs, reason });
  return { ...key, fields: { ...fields, status: 'revoked', revocation } };
}

function blockedKey(serial: string, day: number): Draft {
  const made = first(at(day), { atMs: ms(day), serial });
  return { kind: 'compromised-key', id: 'key', fields: { made } };
}

function compromised(serial: string, day: number, record = revoked(serial, day, COMPROMISE)) {
  const key = blockedKey(serial, day);
  return [{ ...record, fields: { ...record.fields, compromise: key.fields['made']! } }, key];
}

function bareSerial(id: string, day: number, issuers = ['default']): Draft {
  const entries = issuers.map((ca) => `${ca} ${ms(1)} ${SUPERSEDED}`);
  return { kind: 'revoked-serial', id, fields: { entries, added: ms(day) } };
}

function journalOf(records: readonly Draft[]): JournalEntries {
  const entries: JournalEntries = new Map();
  for (const entry of entriesFor(SCHEMA, { records, forget: [] }, 0))
    addEntry(SCHEMA, entries, entry);
  return entries;
}

/** It has the certificate 01. */
async function restoredDatabase(...others: readonly Draft[]): Promise<MemoryStore> {
  const store = new MemoryStore(SCHEMA);
  const records = [certificate('01'), ...others].map((record, index) => {
    return { ...record, dot: { origin: 'a.1', seq: index + 1 } };
  });
  await store.commit({ records, forget: [], meta: new Map() });
  return store;
}

async function plan(records: readonly Draft[], options: Record<string, string> = {}) {
  const store = await restoredDatabase();
  const restored = await readRestored(journalOf(records), store);
  const selection = resolveSelection(parseSelection(new Map(Object.entries(options))), restored);
  return planForgetting(restored, selection, store);
}

function idsIn(entries: JournalEntries): readonly string[] {
  return [...entries.values()].map(({ id }) => id).sort();
}

async function keptIds(...args: Parameters<typeof plan>): Promise<readonly string[]> {
  return idsIn((await plan(...args)).entries);
}

test('a lost certificate stays revoked and its key blocked, and a restored one does not', async () => {
  const { forgotten, kept } = await plan([revoked('01', 2), ...compromised('02', 3)]);
  assert.equal(withdrawalLines(forgotten), ['revocation: 01 (2027-01-02T00:00:00Z, superseded)']);
  assert.equal(withdrawalLines(kept), [
    'revocation: 02 (2027-01-03T00:00:00Z, keyCompromise)',
    'compromised key: key of 02 (2027-01-03T00:00:00Z, keyCompromise)',
  ]);
  assert.equal(await keptIds([...compromised('01', 2), revoked('02', 3)]), ['02']);
});

test('a shared key stays blocked while any kept revocation reports it', async () => {
  const records = [...compromised('01', 2), ...compromised('02', 3), ...compromised('03', 4)];
  assert.equal(await keptIds(records), ['02', '03', 'key']);
  assert.equal(await keptIds(records, { serial: '01,02' }), ['03', 'key']);
  assert.equal(await keptIds(records, { serial: '02,03' }), []);
});

test('a key stays blocked after the journal has dropped its expired certificate', async () => {
  assert.equal(await keptIds([blockedKey('02', 2)]), ['key']);
  assert.equal(await keptIds([blockedKey('02', 2)], { serial: '02' }), []);
});

test('a period includes its start but not its end, and adds to the serial numbers', async () => {
  const records = [revoked('02', 2), revoked('03', 3), revoked('04', 4)];
  assert.equal(await keptIds(records, { since: date(3), until: date(4) }), ['02', '04']);
  assert.equal(await keptIds(records, { since: date(3) }), ['02']);
  assert.equal(await keptIds(records, { until: date(3), serial: '04' }), ['03']);
});

test('a report of key compromise after the period keeps the revocation', async () => {
  const records = [...compromised('02', 5, revoked('02', 2)), revoked('03', 2)];
  assert.equal(await keptIds(records, { until: date(3) }), ['02', 'key']);
  assert.equal(await keptIds(records, { until: date(6) }), []);
});

test('an imported revocation is kept, and selected by the time of its import', async () => {
  const records = [bareSerial('02', 5), revoked('03', 5, SUPERSEDED, ms(1))];
  assert.equal(await keptIds(records), ['02', '03']);
  assert.equal(await keptIds(records, { since: date(5) }), []);
});

test("another issuer's revocation of a restored serial number is kept", async () => {
  const { entries } = await plan([bareSerial('01', 2, ['default', 'other'])]);
  const other = bareSerial('01', 2, ['other']);
  assert.equal(entries.get(keyText(other)), other);
});

test('after a second restore, both forms of a revocation stay or go together', async () => {
  const records = ['01', '02'].flatMap((serial) => [bareSerial(serial, 1), revoked(serial, 2)]);
  assert.equal(await keptIds(records), ['02', '02']);
  assert.equal(await keptIds(records, { since: date(2) }), []);
});

test('a serial number may be in any usual spelling, or a prefix as lists show it', async () => {
  const spellings = ['0A:1B:2C:3D:4E:5F:60', '0xa1b2c3d4e5f60', 'serial=000A1B2C3D4E5F60'];
  for (const serial of [...spellings, '0a1b2c3d4e5f']) {
    assert.equal(await keptIds([revoked('0a1b2c3d4e5f60', 2)], { serial }), [], serial);
  }
});

test('an option that is invalid, ambiguous or matches nothing is an error', async () => {
  const records = [revoked('0a1b2c3d4e5f60', 2), revoked('0a1b2c3d4e5f61', 2)];
  for (const [options, error] of [
    [{ serial: '' }, 'must be a hexadecimal'],
    [{ serial: 'thief.crt' }, 'must be a hexadecimal'],
    [{ serial: '0a1b' }, 'no revocation to forget matches'],
    [{ serial: '0a1b2c3d4e5f' }, 'give more digits'],
    [{ since: 'yesterday' }, 'must be a UTC date'],
    [{ since: date(2), until: date(2) }, 'must be earlier'],
    [{ since: date(3), serial: '0a1b2c3d4e5f60' }, 'is in this period'],
  ] as const) {
    assert.match(await plan(records, options).then(() => 'accepted', String), error);
  }
});

test("0.6's request keeps lost certificates revoked, and is audited as it was carried out", async () => {
  const store = await restoredDatabase();
  await saveRequest(store, { ...REQUEST, withdrawals: '2 revocations' });
  const journal = { entries: journalOf([revoked('01', 2), revoked('02', 2)]), stamp: undefined };
  const warnings: string[] = [];
  assert.equal(
    idsIn(await applyRequest(store, journal, (text) => warnings.push(explanationText(text)))),
    ['02'],
  );
  assert.match(warnings.join(), 'listed 2 revocations, but the node forgets 1 revocation');
  assert.equal(await readRequest(store), { ...REQUEST, withdrawals: '1 revocation', isDone: true });
});

test('a start after an interrupted replay keeps the same entries', async () => {
  const entries = journalOf([...compromised('02', 2), ...compromised('03', 3)]);
  const store = await restoredDatabase(bareSerial('03', 3));
  await saveRequest(store, {
    ...REQUEST,
    withdrawals: '1 revocation',
    serials: ['02'],
    isDone: true,
  });
  const kept = await applyRequest(store, { entries, stamp: undefined }, (warning) =>
    assert.unreachable(explanationText(warning)),
  );
  assert.equal(idsIn(kept), ['03', 'key']);
});

test.run();
