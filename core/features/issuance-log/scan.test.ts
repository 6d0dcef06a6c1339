// The startup scan for certificates that are missing from the log.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { keyText } from '../../crdt/record.ts';
import { issue } from '../../testing/client.ts';
import { Rig } from '../../testing/rig.ts';
import type { Transaction } from './app.ts';
import { FORMAT } from './format.ts';
import { IssuanceLog } from './issuance-log.ts';
import { LOG_LIMITS } from './limits.ts';
import { indexKey, knownKey } from './rows.ts';
import { saveBacklog } from './scan.ts';

const LOG = { id: 'log', founder: 'a', intervalMs: 60_000, voteFile: 'a 0\n' };
const policy = { log: LOG };

/** Advances time by a few seconds. */
function pass(rig: Rig, seconds: number): void {
  for (let second = 0; second < seconds; second++) rig.advance(1000);
}

/** Restarts a node on its previous state, `afterMs` later. */
function restarted(before: Rig, afterMs = 1000, voteFile = before.voteFile ?? ''): Rig {
  const { database, metadata } = before;
  const rig = new Rig({
    node: 'a',
    policy: { log: { ...LOG, voteFile } },
    database,
    metadata,
  });
  rig.voteFile = voteFile;
  rig.now = { wallMs: before.now.wallMs + afterMs, monoMs: rig.now.monoMs };
  return rig;
}

function isScanComplete(rig: Rig): boolean {
  return rig.effects.some((effect) => {
    return effect.kind === 'load' && effect.selections.some(({ kind }) => kind === 'log.place');
  });
}

function lackingOn(rig: Rig): readonly string[] {
  const certificates = rig.select({ kind: 'certificate', limit: 1000 });
  return certificates
    .map(({ id }) => id)
    .filter((id) => {
      return !rig.database.has(`log.place/${indexKey('log', id).id}`);
    });
}

test('the first start with a log scans all certificates, and later starts scan only new ones', () => {
  const rig = new Rig({ node: 'a', policy });
  issue(rig, 'one.test');
  pass(rig, 70);
  assert.ok(isScanComplete(rig));
  assert.equal(lackingOn(rig), []);
  issue(rig, 'two.test');
  assert.is(lackingOn(rig).length, 1);

  const next = restarted(rig);
  pass(next, 3);
  assert.not(isScanComplete(next));
  assert.equal(lackingOn(next), []);
});

test('certificates that were still unlogged when the scan position was saved are not lost', () => {
  const rig = new Rig({ node: 'a', policy });
  issue(rig, 'one.test');
  pass(rig, 70);
  issue(rig, 'two.test');
  // The log stalls with another node's vote file.
  const second = restarted(rig, 1000, 'another 7');
  pass(second, 3);
  assert.is(lackingOn(second).length, 1);
  const third = restarted(second, 1000, rig.voteFile);
  pass(third, 3);
  assert.not(isScanComplete(third));
  assert.equal(lackingOn(third), []);
});

test('a full scan is repeated if the last one is old or the clock cannot date it', () => {
  const rig = new Rig({ node: 'a', policy });
  issue(rig, 'one.test');
  pass(rig, 70);
  for (const afterMs of [LOG_LIMITS.logWalkMs + 100_000, -LOG_LIMITS.logWalkMs]) {
    const next = restarted(rig, afterMs);
    pass(next, 3);
    assert.ok(isScanComplete(next));
  }
});

test('a backlog is saved only if it is complete and small, and was not saved recently', () => {
  const { now, node } = new Rig();
  const isSavedAfter = (change: (log: IssuanceLog) => unknown): boolean => {
    const log = new IssuanceLog(LOG);
    log.backlog.takeIncomplete();
    change(log);
    const written: unknown[] = [];
    const tx = { now, replica: node.context.replica, write: (key: unknown) => written.push(key) };
    saveBacklog(tx as unknown as Transaction, log);
    return written.length > 0;
  };
  const fill = (count: number) => (log: IssuanceLog) => {
    for (let serial = 0; serial < count; serial++) log.backlog.add(String(serial));
  };
  assert.ok(isSavedAfter(fill(FORMAT.tileWidth)));
  assert.not(isSavedAfter(fill(FORMAT.tileWidth + 1)));
  assert.not(isSavedAfter((log) => log.backlog.leaveOut()));
  for (const state of [
    { scannedTo: '' },
    { news: [{ origin: 'a.1', afterSeq: 0, limit: 1 }] },
    { noteMonoMs: now.monoMs + 1 },
  ]) {
    assert.not(
      isSavedAfter((log) => Object.assign(log, state)),
      JSON.stringify(state),
    );
  }
});

test('the saved backlog keeps the names of its stored fields', () => {
  const rig = new Rig({ node: 'a', policy });
  issue(rig, 'one.test');
  pass(rig, 70);
  const { fields } = rig.database.get(keyText(knownKey(LOG.id)))!;
  assert.equal(Object.keys(fields).sort(), ['lacking', 'seen', 'walkedMs']);
});

test.run();
