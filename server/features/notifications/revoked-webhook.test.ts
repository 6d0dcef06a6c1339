// A node and a webhook whose certificate it has issued: when the node reads its revocations, and that
// it never calls the webhook after revoking that certificate.

import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../core/crdt/record.ts';
import { REVOKED_SERIAL } from '../../../core/features/acme/records/revoked-serial.ts';
import { StoreError } from '../../../io/store/store.ts';
import { allowWarnings } from '../../../io/testing/warnings.ts';
import { until } from '../../../tools/rig/until.ts';
import type { Member } from '../../testing/member.ts';
import { type Start, withMembers } from '../../testing/members.ts';
import { issueToServer } from '../own-tls/own-certificate.ts';

interface Site {
  /** It does not call the webhook until it gets `settings`. */
  readonly member: Member;
  readonly settings: string;
  readonly serial: string;
  readonly start: Start;
}

function withWebhook(run: (site: Site) => Promise<void>): Promise<void> {
  return withMembers(async (start, atEnd) => {
    const member = await start('a', { gossip: {} });
    const identity = issueToServer(['https://127.0.0.1'], member.authority, 30, Date.now());
    const server = createServer(identity, (_, reply) => reply.end());
    await once(server.listen(0, '127.0.0.1'), 'listening');
    atEnd(async () => void server.close());
    const { port } = server.address() as AddressInfo;
    const settings = `[notices]\nwebhook_url = "https://127.0.0.1:${port}"`;
    const serial = new X509Certificate(identity.cert).serialNumber.toLowerCase();
    await run({ member, settings, serial, start });
  });
}

async function notify(member: Member): Promise<string> {
  const path = '/admin/notifications/test';
  const body = '{}';
  const headers = { ...member.asHost('POST', path, body), 'Content-Type': 'application/json' };
  const response = await fetch(member.url + path, { method: 'POST', headers, body });
  const text = await response.text();
  assert.ok(response.ok, text);
  return text;
}

async function importRevocation({ engine }: Member, serial: string): Promise<void> {
  const node = engine.operator();
  assert.ok(node !== 'stopped');
  const items = [{ ca: 'main', serial, revocation: { atMs: 1000, reason: 4 } }];
  assert.ok((await node.command({ kind: 'import', items }))?.ok);
}

/** Counts the scans for revocations, and makes them fail on request. */
function watchScans({ engine }: Member) {
  const { store } = engine.running!;
  const select = store.select.bind(store);
  const scans = { count: 0, areFailing: false };
  store.select = (selection) => {
    if (selection.state !== 'revoked') return select(selection);
    scans.count++;
    return scans.areFailing ? Promise.reject(new StoreError('overloaded')) : select(selection);
  };
  return scans;
}

test('the webhook is not trusted until the revocations have loaded', () =>
  withWebhook(async ({ member, settings }) => {
    const scans = watchScans(member);
    scans.areFailing = true;
    member.reload({ settings });
    assert.match(await notify(member), 'cannot check the certificate for revocation');
    scans.areFailing = false;
    assert.match(await notify(member), 'HTTP 200');
  }));

test('one scan runs when a reload adds a webhook, and commits keep the list current', () =>
  withWebhook(async ({ member, settings, serial }) => {
    const scans = watchScans(member);
    member.reload({ settings: settings.replace('https', 'http') });
    assert.is(scans.count, 0);
    member.reload({ settings });
    assert.is(scans.count, 1);
    assert.match(await notify(member), 'HTTP 200');
    await importRevocation(member, serial);
    assert.match(await notify(member), 'was revoked');
    member.reload({ settings: `${settings}\nwebhook_token = "t"` });
    assert.is(scans.count, 1);
  }));

test('the list that was loaded at the start still applies while the database is closed', () =>
  withWebhook(async ({ member, settings, serial, start }) => {
    await member.close();
    for (const outcome of ['HTTP 200', 'was revoked']) {
      const restarted = await start('a', { settings, gossip: {} });
      await importRevocation(restarted, outcome === 'was revoked' ? serial : '01');
      await restarted.engine.close();
      assert.match(await notify(restarted), outcome);
      await restarted.close();
    }
  }));

test("a peer's revocation applies as soon as it is stored", () =>
  withWebhook(async ({ member, settings, serial, start }) => {
    allowWarnings('shared settings differ between nodes');
    const peer = await start('b', { settings, gossip: { peers: [member.url] } });
    assert.match(await notify(peer), 'HTTP 200');
    await importRevocation(member, serial);
    await until(
      () => peer.engine.running!.driver.changeCount(REVOKED_SERIAL.name) > 0,
      () => 'the revocation must reach the peer',
    );
    assert.match(await notify(peer), 'was revoked');
  }));

test('a revocation that bypasses the core, as in a replay, applies once the database reopens', () =>
  withWebhook(async ({ member, settings, serial }) => {
    allowWarnings('request processing failed');
    member.reload({ settings });
    assert.match(await notify(member), 'HTTP 200');
    const { store, driver } = member.engine.running!;
    const record: StoredRecord = {
      kind: REVOKED_SERIAL.name,
      id: serial,
      dot: { origin: 'm.1', seq: 1 },
      fields: { entries: ['main 1000 4'], added: 2000 },
    };
    await store.commit({ records: [record], forget: [], meta: new Map() });
    driver.fail(new StoreError('failed'));
    await member.logged(/recovered/);
    assert.match(await notify(member), 'was revoked');
  }));

test.run();
