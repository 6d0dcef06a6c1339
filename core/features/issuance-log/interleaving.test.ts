// Writes that land between the load and the commit of the issuance log's jobs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, issue, serialIn } from '../../testing/client.ts';
import { interleave, onRestart, onRunning } from '../../testing/interleave.ts';
import { Rig } from '../../testing/rig.ts';
import { entriesOf, LOG } from './testing/logged.ts';

function pass(rig: Rig): Rig {
  for (let step = 0; step < 10; step++) rig.advance(500);
  return rig;
}

function assertLoggedOnce(rig: Rig): void {
  const entries = entriesOf(rig);
  for (const { id } of rig.select({ kind: 'certificate', limit: 9 })) {
    const count = entries.filter((entry) => entry.includes(id)).length;
    assert.is(count, 1, 'each certificate must be logged once');
  }
}

test('a certificate that is issued while a batch is being composed is logged', () => {
  const rig = new Rig({ node: 'a', policy: { log: LOG } });
  pass(rig);
  issue(rig, 'one.test');
  interleave('log', {
    start: onRunning(rig, () => pass(rig)),
    write: () => issue(rig, 'two.test'),
  });
  assertLoggedOnce(pass(rig));
});

test('a certificate that is issued during the scan is logged', () => {
  const rig = new Rig({ node: 'a', policy: { log: LOG } });
  interleave('log-walk', {
    start: onRunning(rig, () => pass(rig)),
    write: () => issue(rig, 'one.test'),
  });
  assertLoggedOnce(pass(rig));
});

test('a certificate that is logged during the scan is not logged again', () => {
  const before = new Rig({ node: 'a' });
  const serial = serialIn(Client.registered(before).certificate(['one.test']).url);
  const rig = interleave('log-walk', {
    start: (holds) => pass(onRestart(before, { node: 'a', policy: { log: LOG } })(holds)),
    write: (restarted) => {
      // Any write to a certificate adds it to the backlog.
      restarted.administer({ kind: 'revoke', serial });
      assertLoggedOnce(pass(restarted));
    },
  });
  assertLoggedOnce(pass(rig));
});

test.run();
