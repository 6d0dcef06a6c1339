// When the peers of a node end its loss, and when they must not.

import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { Member } from '../../testing/member.ts';
import type { Start } from '../../testing/members.ts';
import {
  crlOf,
  type Host,
  issue,
  onHost,
  post,
  problems,
  problemsAfterSync,
  revoke,
} from './testing/host.ts';

allowWarnings(
  'another program has changed',
  'cannot write its journal',
  DATA_LOST,
  'journal-held',
  'journal-replaced',
  'message cannot be decrypted',
);

const becomesClean = (member: Member) =>
  until(
    async () => (await problems(member)).length === 0,
    () => member.lines.join('\n'),
  );

/** Two stopped nodes, whose backups have neither of the last two certificates. */
async function afterOutage(start: Start, hostA: Host) {
  const hostB = hostA.of('b');
  const b = await start('b', { gossip: {} });
  const a = await start('a', { gossip: { peers: [b.url] } });
  const serial = await issue(a);
  // Its stamp must follow within a second.
  await sleep(1_500);
  await Promise.all([hostA.backUp(), hostB.backUp()]);
  await issue(a);
  await revoke(a, serial);
  await a.engine.leave();
  await a.close();
  await b.close();
  return {
    hostB,
    serial,
    startA: () => start('a', { gossip: { peers: [b.url] }, port: a.port }),
    startB: () => start('b', { gossip: { peers: [a.url] }, port: b.port }),
  };
}

function restoreWithoutJournal(host: Host): void {
  rmSync(host.journal);
  host.restore();
}

test(
  'a missing journal is reported until it is accepted, even if a peer supplies the withdrawals',
  onHost(async (start, host) => {
    const { serial, startA, startB } = await afterOutage(start, host);
    restoreWithoutJournal(host);
    const a = await startA();
    assert.match((await problems(a)).join(), 'was missing');
    await startB();
    assert.match((await problemsAfterSync(a)).join(), 'was missing');
    assert.equal(await crlOf(a), [serial]);
    await post(a, '/admin/data-loss/accept');
    await becomesClean(a);
  }),
);

test(
  'a damaged journal is reported until the same loss is accepted on a peer',
  onHost(async (start, host) => {
    const b = await start('b', { gossip: {} });
    const gossip = { peers: [b.url] };
    const a = await start('a', { gossip });
    for (const each of [host, host.of('b')]) appendFileSync(each.journal, 'a note\n');
    await b.close();
    const again = await start('b', { gossip: { peers: [a.url] }, port: b.port });
    await Promise.all([a, again].map(problemsAfterSync));
    // A running node notices at its next write.
    await until(
      async () => (await problems(a)).join().includes('was damaged'),
      () => a.lines.join('\n'),
    );
    await post(again, '/admin/data-loss/accept');
    await becomesClean(a);
  }),
);

test(
  'a journal_dir that is not mounted is still reported after a sync',
  onHost(async (start, host) => {
    const b = await start('b', { gossip: {} });
    const journalDir = join(host.folder, 'volume');
    const options = {
      gossip: { peers: [b.url] },
      settings: `[server]\njournal_dir = "${journalDir}"`,
    };
    const first = await start('a', options);
    await first.close();
    rmSync(journalDir, { recursive: true });
    const a = await start('a', { ...options, port: first.port });
    assert.match((await problemsAfterSync(a)).join(), 'was missing');
  }),
);

test(
  'if both nodes were restored, accepting the loss on one ends it on the other',
  onHost(async (start, host) => {
    const { hostB, startA, startB } = await afterOutage(start, host);
    for (const each of [host, hostB]) restoreWithoutJournal(each);
    const [a, b] = await Promise.all([startA(), startB()]);
    for (const each of [a, b]) assert.match((await problemsAfterSync(each)).join(), 'was missing');
    await post(b, '/admin/data-loss/accept');
    await becomesClean(a);
  }),
);

test(
  'a node that rejoins has one error at a time, with the period that the cluster is missing',
  onHost(async (start, host) => {
    const { hostB, serial, startA, startB } = await afterOutage(start, host);
    restoreWithoutJournal(host);
    rmSync(hostB.database);
    const [a, b] = await Promise.all([startA(), startB()]);
    assert.match((await problemsAfterSync(b)).join('|'), /^[^|]*holds 1 revocation[^|]*$/);
    await post(b, '/admin/journal/held/apply');
    assert.match((await problems(b)).join('|'), /^[^|]*lost changes made between[^|]*$/);
    await post(b, '/admin/data-loss/accept');
    await Promise.all([a, b].map(becomesClean));
    assert.equal(await crlOf(a), [serial]);
  }),
);

test(
  'accepting lost writes on one node ends the same loss on another, but not a larger one',
  onHost(async (start, host) => {
    const { hostB, startA, startB } = await afterOutage(start, host);
    const alone = await startB();
    await revoke(alone, await issue(alone));
    await alone.close();
    for (const each of [host, hostB]) each.restore();
    const [a, b] = await Promise.all([startA(), startB()]);
    await post(a, '/admin/data-loss/accept');
    assert.match((await problemsAfterSync(b)).join(), 'has lost');
    await a.close();
    host.restore();
    await post(b, '/admin/data-loss/accept');
    await becomesClean(await startA());
  }),
);

test.run();
