// Writes that land between the load and the commit of the ACME module's jobs.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Client, path } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { accepted, refused } from '../../testing/expect.ts';
import { interleave, onRejoin, onRestart, onRunning } from '../../testing/interleave.ts';
import { encodeCsr, POLICY, plainIssue, Rig } from '../../testing/rig.ts';
import type { IssueRequest } from '../ca/issuance.ts';
import type { Policy } from './policy.ts';
import { KID, registerWithKey, SECRET } from './testing/eab-key.ts';

const OTHER_SECRET = new Uint8Array(32).fill(8);

function listing(secret: Uint8Array): Partial<Policy> {
  return { eabKeys: new Map([[KID, secret]]) };
}

/** Finalizes an order whose signature does not finish. Later signatures do. */
function beginSigning(client: Client): IssueRequest {
  const { rig } = client;
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  rig.issuer = () => undefined;
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'k' });
  client.begin(path(order['finalize']), { csr });
  rig.issuer = plainIssue;
  return rig.issueRequests[0]!;
}

function finishSigning(rig: Rig, request: IssueRequest): void {
  const { order, csr } = request;
  rig.submit({ kind: 'issued', order, csr, result: plainIssue(request) });
}

test('an authorization that is deactivated while it is being indexed hides no valid one', () => {
  const client = Client.registered(new Rig());
  const orders = [1, 2].map(() => {
    client.rig.advance(1000);
    return client.order(['a.example.com']).body;
  });
  for (const order of orders) client.prove(order);
  const [older, newer] = orders.map((order) => order['authorizations'][0]);
  interleave('index-authorizations', {
    start: onRestart(client.rig),
    write: (rig) => {
      client.rig = rig;
      accepted(client.post(path(newer), { status: 'deactivated' }));
    },
  });
  const { authorizations } = client.order(['a.example.com']).body;
  assert.equal(authorizations, [older], 'the valid authorization must be reused');
});

test('an EAB key that a peer revokes while its new secret is being published stays revoked', () => {
  const cluster = new Cluster(['a', 'b']);
  cluster.rig('a').configure(listing(OTHER_SECRET));
  cluster.run(1);
  const rig = interleave('publish-eab-keys', {
    start: onRejoin(cluster, 'a', { policy: listing(SECRET) }),
    write: () => {
      cluster.rig('b').administer({ kind: 'revoke-eab', kid: KID });
      cluster.run(1);
    },
  });
  assert.is(rig.record('eab', KID).fields['status'], 'revoked', 'the revocation must stay');
  refused(registerWithKey(new Client(rig)), 'unauthorized', /EAB key/);
});

test('an EAB key that is listed again while its removal is being recorded stays enabled', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  a.configure(listing(OTHER_SECRET));
  interleave('disable-eab-keys', {
    start: onRunning(a, () => a.configure()),
    write: () => a.configure(listing(SECRET)),
  });
  cluster.run(1);
  accepted(registerWithKey(new Client(cluster.rig('b'))), 201);
});

test('an EAB key is disabled once if a second reload overtakes the first', () => {
  const cluster = new Cluster(['a', 'b']);
  const a = cluster.rig('a');
  a.configure(listing(SECRET));
  interleave('disable-eab-keys', {
    start: onRunning(a, () => a.configure()),
    write: () => a.configure(),
  });
  const removals = a.logs.filter(({ event }) => event === 'eab-disabled');
  assert.is(removals.length, 1, 'the removal must be audited once');
});

test('an order that is signed while its retry is being loaded is not signed again', () => {
  const rig = new Rig();
  const request = beginSigning(Client.registered(rig));
  rig.submit({ kind: 'unsigned', order: request.order });
  interleave('retry-unsigned', {
    start: onRunning(rig, () => rig.advance(1000)),
    write: () => finishSigning(rig, request),
  });
  assert.is(rig.issueRequests.length, 1, 'a finished order must not reach the signer');
});

test('a held order is not signed if its account is deactivated while it is being resumed', () => {
  const rig = new Rig({ limits: { cacheRecords: 16 } });
  const client = Client.registered(rig);
  const request = beginSigning(client);
  rig.configure({ cas: [{ ...POLICY.cas[0], isHeld: true }] });
  finishSigning(rig, request);
  // These evict the order and its account from the cache.
  for (let count = 0; count < 16; count++) Client.registered(rig);
  interleave('resume-held', {
    at: ({ keys }) => keys.some(({ kind }) => kind === 'account'),
    start: onRunning(rig, () => rig.configure()),
    write: () => accepted(client.post(path(client.kid), { status: 'deactivated' })),
  });
  assert.is(rig.record('order', request.order).fields['status'], 'invalid', 'the order must fail');
  assert.is(rig.issueRequests.length, 1, 'the order must not reach the signer again');
});

test.run();
