// A refused CSR leaves its order ready, and operators still learn why it has no certificate.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { DAY_MS } from '../../../../core/lib/time.ts';
import { AcmeClient } from '../../../../tools/rig/acme-client.ts';
import { connectTo } from '../../../../tools/rig/session.ts';
import { adminConfig, runCommand } from '../../../cli/testing/command.ts';
import type { Viewer } from '../../../console/frame.ts';
import { openReader } from '../../../node/store.ts';
import { ROUTES } from '../../../routes.ts';
import { databaseConfig } from '../../../testing/config.ts';
import { BASE_URL } from '../../../testing/installation.ts';
import { withMembers } from '../../../testing/members.ts';
import { findAudit } from '../../audit/queries.ts';
import { findOrders, showOrder } from '../queries/orders.ts';
import { orderPage, ordersPage } from './orders.ts';

function viewerAt(nowMs: number, query = ''): Viewer {
  const caller = { name: 'jane', role: 'auditor' } as const;
  const site = { caName: 'CA', baseUrl: BASE_URL, routes: ROUTES, path: '/orders' };
  return { ...site, caller, query: new URLSearchParams(query), nowMs };
}

test('a refused CSR is shown with each of its orders, and audited with their names', () =>
  withMembers(async (start, atEnd, directory) => {
    const node = await start('a');
    const config = adminConfig(directory, node.port);
    const akamu = (...args: string[]) => runCommand([...args, '--config', config]);
    const client = new AcmeClient(`${BASE_URL}/acme/directory`, {
      transport: connectTo([node.acmeUrl]),
      solver: { present: ({ challenges }) => challenges[0]! },
    });
    const reader = openReader(databaseConfig(`sqlite://${directory}/a.db`));
    atEnd(async () => client.close());
    atEnd(() => reader.close());
    await client.register();
    const order = { identifiers: [{ type: 'dns', value: 'weak.example.com' }] };
    for (const _ of [1, 2]) {
      const error = await client.issue({ order, csr: 'AAAA' }).catch(String);
      assert.match(String(error), 'badCSR');
    }
    // This one never gets a CSR.
    await client.newOrder(order);
    await node.audit.settled();

    const audited = await akamu('audit', 'list', '--type', 'denied', '--json');
    assert.is(audited.out.match(/"names": ?"weak\.example\.com"/g)?.length, 2);
    assert.is((await akamu('order', 'list')).out.match(/ready +\(badCSR\)/g)?.length, 2);
    for (const [nowMs, badge] of [
      [Date.now(), 'warn">ready'],
      [Date.now() + 30 * DAY_MS, 'bad">invalid'],
    ] as const) {
      const found = await findOrders(reader, { limit: 10 }, nowMs);
      const types = found.items.map(({ failure }) => failure?.type);
      assert.equal(types, [undefined, 'badCSR', 'badCSR']);
      assert.match(ordersPage(found, viewerAt(nowMs)).markup, new RegExp(`${badge}.*Invalid CSR`));
      const details = await showOrder(reader, found.items[1]!.id, nowMs);
      assert.match(orderPage(details!, viewerAt(nowMs)).markup, 'notice"><b>Invalid CSR');
    }
    const { err } = await akamu('order', 'list', '--name', 'denied.example.com');
    assert.match(err, 'akamu audit list --type denied');

    // An hour later, the log has more pages than one search reads.
    const at = new Date(Date.now() + 3_600_000).toISOString();
    const lines = Array(100).fill(JSON.stringify({ at, event: 'filler', text: 'a'.repeat(3_000) }));
    const side = node.engine.operator();
    assert.ok(side !== 'stopped');
    for (let round = 0; round < 22; round++)
      assert.ok((await side.command({ kind: 'audit', chain: 'clients', lines }))?.ok);
    const search = { words: ['badCSR'], limit: 9 };
    assert.equal((await findAudit(reader, search)).items, [], 'the log must be too long');
    const { items } = await findOrders(reader, { limit: 10 }, Date.now());
    assert.equal(
      items.map(({ failure }) => failure?.type),
      [undefined, 'badCSR', 'badCSR'],
    );
  }));

test('a search of orders links to the denied requests for its name', () => {
  for (const query of ['name=a.test', 'name=*a.test', 'name=&exactName=a.test']) {
    const { markup } = ordersPage({ items: [], next: null }, viewerAt(0, query));
    assert.match(markup, '/audit?type=denied&amp;text=a.test"');
  }
});

test.run();
