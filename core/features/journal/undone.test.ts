import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { type Draft, keyText, NO_EVENT, type RecordKey } from '../../crdt/record.ts';
import { DAY_MS } from '../../lib/time.ts';
import { SCHEMA } from '../../modules.ts';
import { addEntry, entriesFor, type JournalEntries, planReplay } from '../../runtime/journal.ts';
import { Client } from '../../testing/client.ts';
import { Rig } from '../../testing/rig.ts';
import { keysToVerify, undonePart } from './undone.ts';

const JANE = { kind: 'operator', id: 'id' };

function journalOf(...rigs: readonly Rig[]): readonly Draft[] {
  const entries: JournalEntries = new Map();
  for (const { effects, now } of rigs) {
    for (const commit of effects.filter((effect) => effect.kind === 'persist'))
      for (const entry of entriesFor(SCHEMA, commit, now.wallMs)) addEntry(SCHEMA, entries, entry);
  }
  assert.ok(entries.size > 0);
  return [...entries.values()];
}

/** The kinds of the entries that are undone. */
function undone(rig: Rig, entries = journalOf(rig), nowMs = rig.now.wallMs): readonly string[] {
  return entries.flatMap((entry) => {
    const keys = keysToVerify(SCHEMA, entry, rig.database.get(keyText(entry)), nowMs).map(keyText);
    const stored = (key: RecordKey) => {
      assert.ok(keys.includes(keyText(key)), `${keyText(key)} must have been requested`);
      return rig.database.get(keyText(key));
    };
    return (keys.length > 0 && undonePart(SCHEMA, entry, stored)?.kind) || [];
  });
}

/** Stores what a replay writes in place of lost rows. */
function substitute(rig: Rig): void {
  for (const write of planReplay(SCHEMA, journalOf(rig), [], 0))
    rig.database.set(keyText(write), { ...write, dot: NO_EVENT });
}

function withRevocation() {
  const rig = new Rig();
  Client.registered(rig).certificate(['one.example.com']);
  const valid = rig.select({ kind: 'certificate', limit: 1 })[0]!;
  rig.administer({ kind: 'revoke', serial: valid.id });
  return { rig, valid };
}

function withOperator(): Rig {
  const rig = new Rig();
  const jane = { operator: JANE.id, name: 'jane', credential: 'x'.repeat(43) };
  const admin = { ...jane, operator: 'other', name: 'admin' };
  rig.administer({ kind: 'create-operator', role: 'administrator', ...admin });
  rig.administer({ kind: 'create-operator', role: 'auditor', ...jane });
  return rig;
}

test('a lost revocation is undone until its certificate expires', () => {
  const { rig, valid } = withRevocation();
  assert.equal(undone(rig), []);
  rig.database.delete(keyText(valid));
  assert.equal(undone(rig), ['certificate']);
  assert.equal(undone(rig, journalOf(rig), rig.now.wallMs + 91 * DAY_MS), []);
});

test('a revoked serial number stands in for the revocation of a certificate that has returned', () => {
  const { rig, valid } = withRevocation();
  rig.database.set(keyText(valid), valid);
  assert.equal(undone(rig), ['certificate']);
  substitute(rig);
  assert.equal(undone(rig), []);
});

test('a swept authorization does not come back, even by a clock that is behind', () => {
  const rig = new Rig();
  Client.registered(rig).certificate(['one.example.com']);
  const row = rig.select({ kind: 'authorization', limit: 1 })[0]!;
  const records = [{ ...row, fields: { ...row.fields, status: 'deactivated' } }];
  const entries = entriesFor(SCHEMA, { records, forget: [] }, 0);
  assert.equal(undone(rig, entries), ['authorization']);
  rig.sweepAfter(40 * DAY_MS);
  assert.equal(undone(rig, entries, 0), []);
});

test('a purged tombstone does not come back, unless the operator does', () => {
  const rig = withOperator();
  const live = rig.record(JANE.kind, JANE.id);
  rig.administer({ kind: 'delete-operator', operator: JANE.id });
  rig.sweepAfter(400 * DAY_MS);
  assert.not(rig.database.has(keyText(JANE)));
  assert.equal(undone(rig), []);
  rig.database.set(keyText(JANE), live);
  assert.equal(undone(rig), ['operator']);
});

test('an operator that was dropped as lost, and then repaired, is left alone', () => {
  const rig = withOperator();
  const live = rig.record(JANE.kind, JANE.id);
  rig.database.delete(keyText(JANE));
  rig.sweepAfter(0);
  assert.ok(journalOf(rig).some(({ fields }) => 'dropped' in fields));
  rig.database.set(keyText(JANE), live);
  assert.equal(undone(rig), []);
});

test('a lock stands in for a lost token, also after later changes', () => {
  const first = withOperator();
  const older = first.record(JANE.kind, JANE.id);
  first.administer({ kind: 'change-operator', operator: JANE.id, credential: 'y'.repeat(43) });
  first.database.set(keyText(JANE), older);
  assert.equal(undone(first), ['operator']);
  substitute(first);
  const second = new Rig({ database: first.database, metadata: first.metadata });
  assert.is(
    second.administer({ kind: 'end-sessions', operator: JANE.id, sinceMs: second.now.wallMs })
      ?.status,
    200,
  );
  assert.equal(undone(second, journalOf(first, second)), []);
});

test.run();
