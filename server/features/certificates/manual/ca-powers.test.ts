// What operators and accounts cannot get without an administrator, on real nodes
// (core/features/acme/issuance/ca-powers.ts), and the profiles that operators can always use.

import { hostname } from 'node:os';
import * as assert from 'uvu/assert';
import { OID } from '../../../../io/pki/x509/oids.ts';
import { tempDir } from '../../../../io/testing/temp-dir.ts';
import { allowWarnings } from '../../../../io/testing/warnings.ts';
import { SigningKey } from '../../../../tools/rig/signing-key.ts';
import { ApiClient, Coverage } from '../../../api/testing/api-client.ts';
import { AcmeClient } from '../../../testing/acme-client.ts';
import { fixSuite } from '../../../testing/fixes.ts';
import { BASE_URL } from '../../../testing/installation.ts';
import { standInValidator } from '../../../testing/member.ts';
import { FileNode } from '../../cluster/testing/file-node.ts';
import { akamu, Device, json, send, withEst } from '../../enrollment/testing/device.ts';

allowWarnings('issuance failed');

const test = fixSuite();
const PROFILES = `former_base_urls = ["https://old.pki.example.com", "https://[2001:db8::1]:8443"]
[profiles.providers.local]
type = "builtin"
[profiles.providers.local.profiles]
web = { description = "Servers" }
appliance = { description = "Printers", allowed_accounts = ["manual"] }
named = { description = "Servers", allowed_accounts = ["manual"], allowed_identifiers = ["cn:.+"] }
people = { description = "People", eku = ["client_auth"], allowed_identifiers = ["cn:.+"] }
ocsp = { description = "Responders", eku = ["server_auth", "${OID.ocspSigning}"] }
[profiles.providers.local.profiles.listed]
description = "Responders"
eku = ["${OID.ocspSigning}"]
allowed_accounts = ["manual"]
allowed_bindings = ["responder"]`;

async function start(settings = '') {
  const node = await withEst(await FileNode.create(), `${PROFILES}\n${settings}`);
  node.validator = standInValidator();
  await node.start();
  const operator = async (role: string) => {
    const { token } = await json(node, 'operator', 'create', role, '--role', role);
    return new ApiClient(node.url, new Coverage()).as(token);
  };
  const [desk, operations] = [await operator('ca_ra'), await operator('ca_operations')];
  return { node, desk, lesser: [desk, operations], admin: await operator('administrator') };
}

const create = (body: object) => ['POST', '/admin/certs/create', body] as const;
const createKey = (body: object) => ['POST', '/admin/eab', body] as const;

test("only an administrator issues a certificate that is valid for one of the CA's hosts", async () => {
  const { lesser, desk, admin } = await start();
  const own = ['acme.test', 'ACME.test.', '*.pki.example.com', '2001:db8:0::1', '127.0.0.1'];
  const requests = [
    ...own.map((name) => ({ names: ['web.test', name] })),
    ...['Acme.Test', hostname()].map((commonName) => ({ commonName, profile: 'named' })),
  ];
  for (const body of requests) {
    for (const operator of lesser) {
      const { error, fix } = await operator.fails('issuance_denied', ...create(body));
      assert.match(`${error}; ${fix}`, /the CA's own host .*; ask an administrator/);
    }
    const { serial } = await admin.ok(...create(body));
    await desk.fails('issuance_denied', ...create({ renews: serial }));
    await desk.fails('issuance_denied', 'POST', '/admin/certs/preview', {
      ...body,
      keyType: 'ec:P-256',
    });
  }
  await desk.ok(
    ...create({ names: ['*.example.com', '*.acme.test', 'a.acme.test', '2001:db8::2'] }),
  );
  await desk.ok(...create({ commonName: 'acme.test', profile: 'people' }));
});

test('the same holds under a second CA, which clients may trust too', async () => {
  const lab = tempDir();
  const { desk, admin } = await start(`[[ca]]
id = "lab"
key_file = "${lab}/key.pem"
cert_file = "${lab}/cert.pem"
require_profile = false`);
  await desk.ok(...create({ names: ['web.test'], ca: 'lab' }));
  const request = create({ names: ['acme.test'], ca: 'lab' });
  assert.match((await desk.fails('issuance_denied', ...request))['error'], "the CA's own host");
  assert.is((await admin.ok(...request))['ca'], 'lab');
});

test("the same holds for a peer's host, which only the cluster knows", async () => {
  allowWarnings('shared settings differ between nodes');
  const { node, desk } = await start();
  const body = { names: ['node2.test'] };
  await desk.ok(...create(body));
  const peer = await FileNode.create(
    `existing_cluster = true\npeers = ["${node.url}"]\nadvertise_url = "http://node2.test:1"`,
  );
  peer.copyKeys(node);
  await peer.start();
  await desk.fails('issuance_denied', ...create(body));
});

test("only an administrator grants a name, a domain or a network with one of the CA's hosts", async () => {
  const { lesser, desk, admin } = await start();
  for (const grant of ['Acme.test', '*.example.com', '2001:db8::/32', '127.0.0.0/8']) {
    const key = createKey({ grants: ['web.test', grant] });
    for (const operator of lesser) await operator.fails('permission_denied', ...key);
    await admin.ok(...key);
  }
  await desk.ok(...createKey({ grants: ['example.com', '*.acme.test', '2001:db9::/32'] }));
});

test("an earlier grant that now covers one of the CA's hosts needs an administrator too", async () => {
  const { node, desk, admin } = await start();
  const key = createKey({ grants: ['*.net.test'], shared: true });
  const [ofDesk, ofAdmin] = [await desk.ok(...key), await admin.ok(...key)];
  node.edit((text) => text.replace('old.pki.example.com', 'ca.net.test'));
  await node.restart();
  const enroll = ({ kid, secret }: typeof ofDesk, name: string) =>
    send(node, 'simpleenroll', { auth: `${kid}:${secret}` }, new Device(name).csr);
  assert.match((await enroll(ofDesk, 'ca.net.test')).body, /only an administrator .* ca.net.test/);
  assert.is((await enroll(ofDesk, 'r1.net.test')).status, 200);
  assert.is((await enroll(ofAdmin, 'ca.net.test')).status, 200);

  /** Whether the name of a new order needs a challenge. */
  const isChallenged = async ({ kid, secret }: typeof ofDesk, value: string) => {
    const client = new AcmeClient();
    await client.register(node.server, {}, { kid, secret });
    const identifiers = [{ type: 'dns', value }];
    const order = await client.post(node.server, `${BASE_URL}/acme/new-order`, { identifiers });
    return JSON.parse(order.body).status === 'pending';
  };
  assert.ok(await isChallenged(ofDesk, '*.net.test'));
  assert.not(await isChallenged(ofDesk, 'r2.net.test'));
  assert.not(await isChallenged(ofAdmin, '*.net.test'));
});

test("a granted order for the CA's host fails at the gate, unless a challenge has proved that name", async () => {
  const { node, desk } = await start();
  const { kid, secret } = await desk.ok(...createKey({ grants: ['*.net.test'] }));
  const client = new AcmeClient();
  await client.register(node.server, {}, { kid, secret });
  const post = async (url: string, payload?: object) =>
    JSON.parse((await client.post(node.server, url, payload)).body);
  const order = async (...names: string[]) => {
    const identifiers = names.map((value) => ({ type: 'dns', value }) as const);
    const { finalize } = await post(`${BASE_URL}/acme/new-order`, { identifiers });
    return () => post(finalize, { csr: new SigningKey().csr(identifiers) });
  };
  const finalizeEarlier = await order('ca.net.test');
  node.edit((text) => text.replace('old.pki.example.com', 'ca.net.test'));
  await node.restart();
  assert.match((await finalizeEarlier()).detail, /only an administrator .* ca.net.test/);
  await client.certificate([node.server], 'ca.net.test');
  const finalizeMixed = await order('ca.net.test', 'r1.net.test');
  assert.is((await finalizeMixed()).status, 'valid');
});

test('only an administrator, or an account that is listed, gets a certificate that signs OCSP', async () => {
  const { node, lesser, admin } = await start();
  const order = async (profile: string, key?: { kid: string; secret: string }) => {
    const client = new AcmeClient();
    await client.register(node.server, {}, key);
    return client.certificate([node.server], 'a.test', { profile }).then(() => 'issued', String);
  };
  for (const profile of ['ocsp', 'listed']) {
    assert.match(await order(profile), /not allowed to use the profile/);
    const request = create({ names: ['ocsp.test'], profile });
    for (const operator of lesser) {
      assert.match((await operator.fails('issuance_denied', ...request))['error'], /signs OCSP/);
    }
    await admin.ok(...request);
  }
  const key = createKey({ kid: 'responder' });
  for (const operator of lesser) await operator.fails('permission_denied', ...key);
  const { kid, secret } = await admin.ok(...key);
  assert.is(await order('listed', { kid, secret }), 'issued');
  assert.is(await order('web'), 'issued');
});

for (const section of ['policy', 'policy.accounts.manual']) {
  test(`an operator can use a profile that lists "manual", whatever [${section}] imposes`, async () => {
    const { node, desk, admin } = await start();
    const printer = { names: ['printer.test'] };
    const { serial } = await desk.ok(...create({ ...printer, profile: 'appliance' }));
    node.edit((text) => `${text}\n[${section}]\nprofile = "web"`);
    await akamu(node, 'reload');
    assert.is((await desk.ok(...create({ renews: serial })))['profile'], 'appliance');
    assert.is((await desk.ok(...create(printer)))['profile'], 'web');
    await admin.ok(...create({ ...printer, profile: 'ocsp' }));
    await desk.fails('issuance_denied', ...create({ commonName: 'Jo', profile: 'people' }));
  });
}

test.run();
