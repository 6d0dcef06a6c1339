import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { registerMember } from '../../../crdt/fields.ts';
import { Client, type JsonBody, path, type Reply, serialIn } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { encodeCsr, PRIMITIVES, plainIssue, Rig } from '../../../testing/rig.ts';
import type { IssueRequest } from '../../ca/issuance.ts';

interface Issued {
  readonly serial: string;
  readonly pem: string;
}

/** A certificate for the key of that name. */
function issued(client: Client, key: string): Issued {
  const { certificate } = accepted(finalized(client, key)).body;
  const pem = client.post(path(certificate), undefined).text;
  return { serial: serialIn(certificate), pem };
}

function finalized(client: Client, key: string): Reply {
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  return client.finalize(order, key);
}

test('a key revoked as compromised is never certified again', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem } = issued(client, 'stolen');
  issued(client, 'stolen');
  accepted(client.revoke(pem, { reason: 1 }));
  for (const requester of [client, Client.registered(rig)]) {
    refused(
      finalized(requester, 'stolen'),
      'badCSR',
      /reported as compromised; generate a new key/,
    );
  }
  issued(client, 'new');
  accepted(client.revoke(issued(client, 'lost').pem, { reason: 4 }));
  issued(client, 'lost');
});

test('a compromised key cannot be used for a new account or a key change', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const thief = new Client(rig);
  const key = PRIMITIVES.readKey(thief.jwk);
  if (!key.ok) throw new Error(key.reason);
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  const { spkiHash, thumbprint } = key.value;
  const csr = encodeCsr({ names: order['identifiers'], spkiHash, thumbprint });
  const { certificate } = client.post(path(order['finalize']), { csr }).body as JsonBody;
  accepted(client.revoke(client.post(path(certificate), undefined).text, { reason: 1 }));
  refused(thief.register(), 'badPublicKey', /reported as compromised/);
  const change = client.post('/acme/key-change', client.keyChange(thief));
  refused(change, 'badPublicKey', /reported as compromised/);
});

test('RFC 5280 §5.3.1: a reason can be raised to keyCompromise, once, and to nothing else', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem, serial } = issued(client, 'leaf');
  accepted(client.revoke(pem, { reason: 4 }));
  client.get('/ca/crl');
  refused(client.revoke(pem, { reason: 5 }), 'alreadyRevoked', /already revoked/);
  accepted(client.revoke(pem, { reason: 1 }));
  refused(client.revoke(pem, { reason: 1 }), 'alreadyRevoked', /already revoked/);
  refused(finalized(client, 'leaf'), 'badCSR', /compromised/);
  client.get('/ca/crl');
  assert.is(rig.listOrders.length, 2, 'the next list says so');
  const answer = rig.administer({ kind: 'revoke', serial });
  const { reason, changed } = JSON.parse(String(answer!.body));
  assert.equal([reason, changed], [1, false]);
});

test('an account that controls the names but never held the key cannot get the key blocked', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem, serial } = issued(client, 'kept');
  const other = Client.registered(rig);
  issued(other, 'other');
  accepted(other.revoke(pem, { reason: 1 }));
  assert.is(registerMember(rig.record('certificate', serial), 'revocation', 'reason'), 5);
  refused(other.revoke(pem, { reason: 1 }), 'alreadyRevoked', /already revoked/);
  issued(client, 'kept');
  accepted(client.revoke(pem, { reason: 1 }));
  refused(finalized(client, 'kept'), 'badCSR', /compromised/);
});

test('a key reported as compromised during issuance gets no certificate', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem } = issued(client, 'stolen');
  let order: IssueRequest | undefined;
  rig.issuer = (request) => {
    order = request;
    return undefined;
  };
  const { identifiers, finalize } = client.order(['a.example.com']).body;
  client.begin(path(finalize), { csr: encodeCsr({ names: identifiers, spkiHash: 'stolen' }) });
  accepted(client.revoke(pem, { reason: 1 }));
  const { order: id, csr } = order!;
  rig.submit({ kind: 'issued', order: id, csr, result: plainIssue(order!) });
  const { body } = client.post(`/acme/order/${id}`, undefined);
  assert.equal([body['status'], body['certificate']], ['invalid', undefined]);
  assert.match(body['error'].detail, /reported as compromised/);
});

test('a key that was reported to one node is refused by all', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = ['a', 'b'].map((name) => cluster.rigs.get(name)!) as [Rig, Rig];
  const client = Client.registered(a);
  accepted(client.revoke(issued(client, 'stolen').pem, { reason: 1 }));
  cluster.run(20);
  client.rig = b;
  refused(finalized(client, 'stolen'), 'badCSR', /compromised/);
});

test('key compromises from an older version are recorded when the next CRL is built', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  const { pem, serial } = issued(client, 'stolen');
  accepted(client.revoke(pem, { reason: 4 }));
  accepted(finalized(client, 'stolen'));
  rig.submit({
    kind: 'crl-built',
    ca: 'default',
    number: 1,
    der: Buffer.from(''),
    unnoted: [serial],
  });
  refused(finalized(client, 'stolen'), 'badCSR', /compromised/);
});

test('a standalone node issues without reading its database, even after a restart', () => {
  const first = new Rig();
  const key = Client.registered(first);
  issued(key, 'a');
  const loads = first.loads;
  issued(key, 'b');
  assert.is(first.loads, loads);
  const next = new Rig({ database: first.database, metadata: first.metadata });
  next.advance(1000);
  key.rig = next;
  issued(key, 'b');
  const before = next.loads;
  issued(key, 'c');
  assert.is(next.loads, before);
});

test.run();
