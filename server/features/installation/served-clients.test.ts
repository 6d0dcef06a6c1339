// Which certificates show that a proxy brings clients to a node whose listener does not match its URL.

import dns from 'node:dns/promises';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { withStub } from '../../../io/testing/builtin-stub.ts';
import { tempDir } from '../../../io/testing/temp-dir.ts';
import { until } from '../../../tools/rig/until.ts';
import { collectWarnings } from '../../config/warnings.ts';
import { nodeEvent } from '../../node/events.ts';
import { Slots } from '../../node/slots.ts';
import { openReader } from '../../node/store.ts';
import { AcmeClient } from '../../testing/acme-client.ts';
import { codesOf } from '../../testing/checks.ts';
import { databaseConfig, loadConfig } from '../../testing/config.ts';
import { Member, type MemberOptions } from '../../testing/member.ts';
import { withAddresses } from '../cluster/testing/resolver.ts';
import { CONFIG_WARNINGS_CHECK } from './config-warnings.ts';

const WARNING = ['config-blocks-clients'];
const ADVICE = ['config-doubtful'];
const PROXIED = 'listen_addr = "127.0.0.1:8443"\nbase_url = "https://ca.test"\n';
const SAME_PORT = 'listen_addr = "127.0.0.1:8443"\nbase_url = "https://ca.test:8443"\n';
/** File times can be a few milliseconds behind the clock. */
const TICK_MS = 20;

const cleanUps: (() => Promise<void>)[] = [];
test.after.each(async () => {
  await Promise.all(cleanUps.splice(0).map((cleanUp) => cleanUp()));
});

/** The check reads the database of a real node, and judges the config file with this text. */
async function startNode(text: string, options: Partial<MemberOptions> = {}) {
  const { directory = tempDir(), name = 'a' } = options;
  const file = join(directory, `${name}.toml`);
  const databaseUrl = `sqlite://${directory}/${name}.db`;
  const member = await Member.start({ directory, name, databaseUrl, ...options });
  const reader = openReader(databaseConfig(databaseUrl))!;
  cleanUps.push(() => reader.close().then(() => member.close()));
  const step = async (action: () => unknown): Promise<void> => {
    await action();
    await member.audit.settled();
    await sleep(TICK_MS);
  };
  const edit = (next: string) => step(() => writeFileSync(file, next));
  const restart = () => step(() => member.audit.report(nodeEvent({ kind: 'node-started' })));
  const serve = () =>
    step(async () => {
      const client = new AcmeClient();
      await client.register(member);
      await client.certificate([member], 'web.test');
    });
  const codes = (parts: object = {}) => {
    const loaded = loadConfig(file);
    assert.ok(loaded.ok);
    const live = { warnings: collectWarnings(loaded) };
    const node = member.engine.operator();
    return codesOf([CONFIG_WARNINGS_CHECK], {
      live,
      node,
      reader,
      config: loaded.config,
      ...parts,
    });
  };
  await edit(text);
  await restart();
  return { member, reader, edit, restart, serve, codes };
}

for (const text of [PROXIED, 'listen_addr = "0.0.0.0:8443"\nbase_url = "https://ca.test:9443"\n']) {
  test(`a client's certificate ends the warning, also after a restart: ${text.replaceAll('\n', ' ')}`, async () => {
    const node = await startNode(text);
    await node.serve();
    assert.equal(await node.codes(), ADVICE);
    await node.restart();
    assert.equal(await node.codes(), ADVICE);
  });
}

test("the node's own certificate, health checks and accounts prove nothing", async () => {
  const { member, codes } = await startNode(PROXIED, { servesTls: true });
  assert.ok((await fetch(`${member.url}/readyz`)).ok);
  await new AcmeClient().register(member);
  assert.equal(await codes(), WARNING);
});

test('clients of an earlier config file prove nothing, even after it was edited', async () => {
  const node = await startNode('listen_addr = "0.0.0.0:443"\nbase_url = "https://ca.test"');
  await node.serve();
  await node.edit(PROXIED);
  await node.serve();
  await node.restart();
  assert.equal(await node.codes(), WARNING);
  await node.serve();
  assert.equal(await node.codes(), ADVICE);
});

test('an edit does not bring the warning back while the node runs', async () => {
  const node = await startNode(PROXIED);
  await node.serve();
  await node.edit(`${PROXIED}[log]\n`);
  assert.equal(await node.codes(), ADVICE);
});

test('a client proves nothing if it can reach the listener from this host without a proxy', async () => {
  const node = await startNode(`${PROXIED}former_base_urls = ["https://localhost:8443"]`);
  await node.serve();
  assert.equal(await node.codes(), WARNING);
});

test('the audit log is searched only until it shows a client', async () => {
  const node = await startNode(PROXIED);
  const slots = new Slots();
  assert.equal(await node.codes({ slots }), WARNING);
  await node.serve();
  assert.equal(await node.codes({ slots }), ADVICE);
  const reader = new Proxy({}, { get: () => assert.unreachable('the reader must not be used') });
  assert.equal(await node.codes({ slots, reader }), ADVICE);
});

test('a resolver that hangs does not block the check, or hide the warning permanently', async () => {
  const node = await startNode(SAME_PORT);
  const slots = new Slots();
  await node.serve();
  const expect = (codes: string[]) => async () => assert.equal(await node.codes({ slots }), codes);
  await withStub(dns, 'lookup', () => new Promise<never>(() => {}), expect(ADVICE));
  await withAddresses(['127.0.0.1'], expect(WARNING));
});

test("a peer's clients prove nothing", async () => {
  const directory = tempDir();
  const text = `${PROXIED}[gossip]\ndiscovery = true\n`;
  const a = await startNode(text, { directory, gossip: {} });
  const b = await startNode(text, { directory, name: 'b', gossip: { peers: [a.member.url] } });
  await a.serve();
  const hasCopy = async () => (await b.reader.rows('SELECT 1 FROM certificates', [])).length > 0;
  await until(hasCopy, () => 'the certificate must replicate');
  assert.equal([await a.codes(), await b.codes()], [ADVICE, WARNING]);
});

test.run();
