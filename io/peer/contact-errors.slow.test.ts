// The errors that operators see when a node is not at its expected URL.

import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Member } from '../../server/testing/member.ts';
import { freeStablePort } from '../../tools/rig/ports.ts';
import { until } from '../../tools/rig/until.ts';
import { tempDir } from '../testing/temp-dir.ts';
import { allowWarnings } from '../testing/warnings.ts';
import { ContactErrors } from './contact-errors.ts';

let directory = '';
let members: Member[] = [];

test.before.each(() => {
  directory = tempDir();
});
test.after.each(async () => {
  await Promise.all(members.map((member) => member.close()));
  members = [];
});

async function start(
  options: Omit<Parameters<typeof Member.start>[0], 'directory'>,
): Promise<Member> {
  const member = await Member.start({ directory, ...options });
  members.push(member);
  return member;
}

async function reasons(member: Member): Promise<{ readonly [url: string]: string }> {
  const answer = await member.admin('/admin/gossip/status');
  return ((await answer.json()) as { reasons: { [url: string]: string } }).reasons;
}

test('a node that waits for a peer with another CA says so, and what to do', async () => {
  allowWarnings('peer handshake failed authentication');
  const other = await start({ name: 'a', caDirectory: join(directory, 'other'), gossip: {} });
  const node = await start({ name: 'b', gossip: { peers: [other.url] }, waitUntilReady: false });
  const readiness = async (): Promise<string> => (await fetch(`${node.url}/readyz`)).text();
  let output = '';
  await until(
    async () => /a different CA/.test((output = await readiness())),
    () => output,
  );
  assert.match(output, /^not ready: waiting for the first sync with a peer\n/);
  assert.match(
    output,
    `${other.url}: the peer has a different CA or cluster secret; give both nodes the same key.pem`,
  );
  assert.match(output, 'must join again with a new invitation');
  await node.logged(/no KEM key for peer, skipping .*the peer has a different CA/);
  assert.match((await reasons(node))[other.url]!, 'a different CA');
});

test('two nodes that advertise the same URL are distinguished on both sides', async () => {
  const port = await freeStablePort();
  // A node without peers would make no calls, and so notice nothing.
  const first = await start({
    name: 'a',
    gossip: { peers: [`http://127.0.0.1:${port}`] },
    waitUntilReady: false,
  });
  const second = await start({
    name: 'b',
    gossip: { peers: [first.url], advertiseUrl: first.url },
    waitUntilReady: false,
  });
  const third = await start({
    name: 'c',
    port,
    gossip: { peers: [second.url] },
    waitUntilReady: false,
  });
  await second.logged(/other nodes cannot reach this node .*set \[gossip\] advertise_url/);
  assert.match((await reasons(second))[first.url]!, "another node responds at this node's URL");
  await first.logged(/peer is unreachable .*a different node responds at this URL/);
  await third.ready();
});

test('a URL conflict is reported once, until the URL is free again', () => {
  const errors = new ContactErrors();
  const at = ['http://a', 'http://a', undefined, undefined, 'http://a', 'http://b'];
  assert.equal(
    at.map((url) => errors.taken(url)),
    [true, false, false, false, true, true],
  );
  errors.clear('http://b');
  assert.equal([...errors.reasons.keys()], ['http://b'], 'the other node there may be a peer');
});

test('reaching a node clears its error', async () => {
  const port = await freeStablePort();
  const url = `http://127.0.0.1:${port}`;
  const node = await start({ name: 'b', gossip: { peers: [url] }, waitUntilReady: false });
  await until(
    async () => (await reasons(node))[url] === 'connection refused',
    () => node.lines.join('\n'),
  );
  await start({ name: 'c', port, gossip: {} });
  await node.ready();
  assert.equal(await reasons(node), {});
});

test('a rebuilt node has no error for its own URL once its old identity is replaced', async () => {
  allowWarnings('message cannot be decrypted');
  const port = await freeStablePort();
  const url = `http://127.0.0.1:${port}`;
  // Unless the machine is slow, the rebuilt node has time to call its old identity at its own URL.
  const peer = await start({
    name: 'a',
    gossip: { peers: [url], intervalSecs: 1 },
    waitUntilReady: false,
  });
  const gossip = { peers: [peer.url] };
  const former = await Member.start({ directory, name: 'b', port, gossip });
  await peer.ready();
  await former.close();
  const rebuilt = await start({ name: 'c', port, gossip });
  await until(
    () => rebuilt.engine.running?.node.gauges?.lags.size === 1,
    () => rebuilt.lines.join('\n'),
  );
  assert.equal(await reasons(rebuilt), {});
});

test.run();
