// Which journals a server in this process replays, holds or misses: after changes of its hostname,
// after rehearsals, and when it joins with an empty database.

import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import os from 'node:os';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { allowWarnings, DATA_LOST, NODE_REMOVED } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import { headerLine } from '../../node/journal/lines.ts';
import type { Member } from '../../testing/member.ts';
import type { Start } from '../../testing/members.ts';
import {
  crlOf,
  findings,
  type Host,
  issue,
  onHost,
  post,
  problems,
  revoke,
  withLaterRevocation,
} from './testing/host.ts';

allowWarnings(
  DATA_LOST,
  'held withdrawals discarded',
  'journal-held',
  'journal-replaced',
  NODE_REMOVED,
);

const realHostname = os.hostname();

function setHostname(name: string): void {
  os.hostname = () => name;
  syncBuiltinESMExports();
}

test.after.each(() => setHostname(realHostname));

const journalsOf = ({ folder }: Host) =>
  readdirSync(folder).filter((name) => name.startsWith('journal-'));
const held = async (member: Member) => (await findings(member, 'journal-held')).join();
const remove = (member: Member, node: string) =>
  post(member, '/admin/gossip/remove', { node, force: true });

/** Production is `b`. The host of `a` has rehearsed with its backup, and then deleted the database. */
async function afterRehearsal(start: Start, host: Host) {
  const b = await start('b', { gossip: {} });
  const serial = await issue(b);
  const first = await start('a', { gossip: { peers: [b.url] } });
  const production = { node: b.node, port: b.port };
  await Promise.all([first.close(), b.close()]);
  rmSync(host.journal);
  const rehearsal = await start('a', { gossip: {} });
  await remove(rehearsal, production.node);
  await revoke(rehearsal, serial);
  await rehearsal.close();
  rmSync(host.database);
  return {
    serial,
    url: b.url,
    startProduction: (peers: string[] = []) =>
      start('b', { gossip: { peers }, port: production.port }),
  };
}

test(
  'a restore finds the newest journal under any hostname, also in files without the newer members',
  onHost(async (start, host) => {
    const gossip = {};
    setHostname('container-1');
    const first = await start('a', { gossip });
    const serial = await issue(first);
    await host.backUp();
    await first.close();
    for (const name of ['container-2', 'container-3']) {
      setHostname(name);
      const next = await start('a', { gossip });
      if (name === 'container-3') await revoke(next, serial);
      await next.close();
    }
    for (const file of journalsOf(host).map((name) => join(host.folder, name))) {
      const [line, ...rest] = readFileSync(file, 'utf8').split('\n');
      const { missing, held, dismissed, ...released } = JSON.parse(line!.slice(9))[1];
      writeFileSync(file, headerLine(released) + rest.join('\n'));
    }
    host.restore();
    setHostname('container-4');
    const last = await start('a', { gossip });
    assert.equal(await crlOf(last), [serial]);
    assert.equal(await findings(last, 'journal-held', 'journal-replaced'), []);
    assert.is(journalsOf(host).length, 2);
  }),
);

test(
  'a start that fails after its replay does not cut the database off from a successor',
  onHost(async (start, host) => {
    const first = await start('a');
    const serial = await issue(first);
    await first.close();
    await host.backUp();
    const second = await start('a', { host: '127.0.0.2' });
    await revoke(second, serial);
    await second.close();
    host.restore();
    const caDirectory = join(host.folder, 'other');
    assert.instance(await start('a', { caDirectory }).catch((error) => error), Error);
    const last = await start('a');
    assert.equal([await crlOf(last), await findings(last, 'journal-replaced')], [[serial], []]);
  }),
);

test(
  'a missing journal is reported under later hostnames too, and applies once it turns up',
  onHost(async (start, host) => {
    const serial = await withLaterRevocation(start, host);
    const { journal } = host;
    renameSync(journal, `${journal}.away`);
    host.restore();
    for (const name of ['container-1', 'container-2']) {
      setHostname(name);
      const member = await start('a');
      assert.match((await problems(member)).join(), 'was missing');
      await member.close();
    }
    renameSync(`${journal}.away`, journal);
    const last = await start('a');
    assert.equal(await crlOf(last), [serial]);
    assert.not.match((await problems(last)).join(), /was missing|withdrawals since/);
  }),
);

test(
  'a host that has rehearsed joins without changing the cluster, however often it restarts',
  onHost(async (start, host) => {
    const { url, startProduction } = await afterRehearsal(start, host);
    const gossip = { peers: [url], existingCluster: true };
    await (await start('a', { gossip, waitUntilReady: false })).close();
    const b = await startProduction();
    for (const isHeld of [true, true, false]) {
      const a = await start('a', { gossip });
      if (!isHeld) await post(a, '/admin/journal/held/discard');
      assert.match(await held(a), isHeld ? /holds 1 .* and 1 / : /^$/);
      await a.engine.leave();
      await a.close();
      assert.equal([await crlOf(b), b.engine.unreadyReason], [[], undefined]);
    }
    const a = await start('a', { gossip });
    assert.equal([await crlOf(a), await problems(a)], [[], []]);
  }),
);

test(
  'so does one that takes the place of the first node, and applying removes no member',
  onHost(async (start, host) => {
    const { serial, startProduction } = await afterRehearsal(start, host);
    const startAlone = () => start('a', { gossip: { discovery: true } });
    assert.match(await startAlone().then(() => 'it started', String), 'has no journal to replay');
    rmSync(join(host.folder, 'cluster-secret.pem'));
    const a = await startAlone();
    const b = await startProduction([a.url]);
    await until(
      async () => (await held(a)).includes('a.test'),
      () => 'the nodes did not meet',
    );
    assert.equal([await crlOf(a), await crlOf(b)], [[], []]);
    await post(a, '/admin/journal/held/apply');
    assert.equal(await crlOf(a), [serial]);
    await until(
      async () => (await crlOf(b))?.length === 1,
      () => 'the revocation did not spread',
    );
    assert.match(await held(a), 'holds 1 node removal from');
    assert.is(b.engine.unreadyReason, undefined);
  }),
);

test(
  'a founder replays its own journal before it serves, but holds node removals',
  onHost(async (start, host) => {
    const first = await start('a', { gossip: { discovery: true } });
    const b = await start('b', { gossip: { peers: [first.url] } });
    const { node } = b;
    await b.close();
    await remove(first, node);
    const serial = await issue(first);
    await revoke(first, serial);
    await first.close();
    rmSync(host.database);
    for (let starts = 0; starts < 2; starts++) {
      const a = await start('a', { gossip: {} });
      assert.equal(await crlOf(a), [serial]);
      assert.match(await held(a), 'holds 1 node removal from');
      await a.close();
    }
  }),
);

test(
  'a rebuilt node reports nothing if its cluster has everything, and its old backups stay protected',
  onHost(async (start, host) => {
    const b = await start('b', { gossip: {} });
    const gossip = { peers: [b.url] };
    const first = await start('a', { gossip });
    const serial = await issue(first);
    await host.backUp();
    await revoke(first, serial);
    await first.engine.leave();
    await first.close();
    rmSync(host.database);
    const rebuilt = await start('a', { gossip, port: first.port });
    await until(
      async () => (await problems(rebuilt)).length === 0 && journalsOf(host).length === 1,
      () => journalsOf(host).join(),
    );
    await Promise.all([rebuilt.close(), b.close()]);
    host.restore();
    assert.equal(await crlOf(await start('a', { gossip })), [serial]);
  }),
);

test(
  'applying before the download keeps holding what needs the downloaded record',
  onHost(async (start, host) => {
    const b = await start('b', { gossip: {} });
    const created = await post(b, '/admin/operators', { name: 'jane', role: 'auditor' });
    const { id } = (await created.json()) as { id: string };
    const gossip = { peers: [b.url], existingCluster: true };
    const first = await start('a', { gossip });
    await b.close();
    await post(first, `/admin/operators/${id}/disable`);
    await first.close();
    rmSync(host.database);
    const a = await start('a', { gossip, port: first.port, waitUntilReady: false });
    await post(a, '/admin/journal/held/apply');
    await start('b', { gossip: {}, port: b.port });
    await a.ready();
    assert.match(await held(a), 'disabled operator: jane');
  }),
);

test(
  'a held journal that has vanished is a finding',
  onHost(async (start, host) => {
    const { url, startProduction } = await afterRehearsal(start, host);
    await startProduction();
    const gossip = { peers: [url] };
    await (await start('a', { gossip })).close();
    rmSync(join(host.folder, journalsOf(host).find((name) => name.endsWith('.earlier'))!));
    const found = await problems(await start('a', { gossip }));
    assert.match(found.join(), 'any revocations and other withdrawals since the backup');
  }),
);

test(
  'a held journal of this host and database stays held under another address, and without peers',
  onHost(async (start, host) => {
    const { url, startProduction } = await afterRehearsal(start, host);
    await startProduction();
    for (const gossip of [{ peers: [url] }, {}]) {
      const a = await start('a', { gossip, host: '127.0.0.2' });
      assert.match(await held(a), '1 node removal');
      assert.equal(await crlOf(a), [], "the rehearsal's revocation must not be replayed");
      await a.close();
    }
  }),
);

test.run();
