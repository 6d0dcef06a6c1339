// Writes that land between the load and the commit of the audit module's jobs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { NO_EVENT } from '../../crdt/record.ts';
import { Cluster } from '../../testing/cluster.ts';
import { interleave, onRejoin, onRestart } from '../../testing/interleave.ts';
import { Rig } from '../../testing/rig.ts';
import { readAuditPage } from './page.ts';

function append(rig: Rig, line: string): void {
  rig.administer({ kind: 'audit', chain: 'clients', lines: [line] });
}

/** The lines that these tests have appended, in every chain. */
function linesAt(rig: Rig): readonly string[] {
  const pages = rig.select({ kind: 'audit', limit: 99 }).map(readAuditPage);
  return pages.flatMap(({ lines }) => lines).filter((line) => line.startsWith('"'));
}

test('a line that is appended while the backlog is being flushed follows it, and none repeats', () => {
  const before = new Rig();
  const backlog = { kind: 'audit.backlog', id: 'clients', fields: { lines: ['"early"'] } };
  before.database.set('audit.backlog/clients', { ...backlog, dot: NO_EVENT });
  const rig = interleave('flush-audit-backlog', {
    at: ({ keys }) => keys.some(({ id }) => id === 'clients'),
    start: onRestart(before),
    write: (restarted) => append(restarted, '"late"'),
  });
  assert.equal(linesAt(rig), ['"early"', '"late"'], 'each line must be stored once, in order');
});

test('a page that a merge displaces during the search for forks is kept', () => {
  const cluster = new Cluster(['a', 'b']);
  const { database, metadata } = cluster.rig('a');
  const backup = { database: new Map(database), metadata: new Map(metadata) };
  append(cluster.rig('a'), '"lost"');
  cluster.run(1);
  cluster.split(['a'], ['b']);
  cluster.restart('a', backup);
  cluster.run(4);
  append(cluster.rig('a'), '"won"');
  const rig = interleave('keep-audit-forks', {
    start: onRejoin(cluster, 'b'),
    write: (b) => {
      cluster.heal();
      // Stop before the next tick, which would start the job again.
      for (let hop = 0; hop < 200 && !linesAt(b).includes('"won"'); hop++) cluster.hop(50);
    },
  });
  assert.equal(linesAt(rig), ['"won"'], 'the merge must displace the page');
  cluster.run(1);
  assert.equal(linesAt(rig).toSorted(), ['"lost"', '"won"'], 'both branches must be kept');
});

test.run();
