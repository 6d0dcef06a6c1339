import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { last } from '../../../crdt/lattice.ts';
import { changedMetadata } from '../../../crdt/metadata.ts';
import { reincarnate } from '../../../crdt/replica.ts';
import { toBase64Url, toUtf8 } from '../../../lib/bytes.ts';
import type { Identifier } from '../../../lib/names/identifier.ts';
import { Client, type JsonBody, path, type Reply, read } from '../../../testing/client.ts';
import { accepted, refused } from '../../../testing/expect.ts';
import { encodeCsr, PRIMITIVES, plainIssue, Rig } from '../../../testing/rig.ts';
import type { IssueRequest } from '../../ca/issuance.ts';
import { ACME_LIMITS } from '../limits.ts';
import { CERTIFICATE } from '../records/kinds.ts';

const NAMES: readonly Identifier[] = [
  { type: 'dns', value: 'a.example.com' },
  { type: 'dns', value: 'b.example.com' },
];
const CSR = encodeCsr({ names: NAMES, spkiHash: 'leaf' });

interface Fixture {
  readonly rig: Rig;
  readonly client: Client;
  readonly order: JsonBody;
  readonly issued: IssueRequest[];
  finalize(csr: unknown): Reply;
}

/** A ready order for two names. Issue requests are recorded. */
function createFixture(): Fixture {
  const rig = new Rig();
  const client = Client.registered(rig);
  const order = client.order(NAMES.map(({ value }) => value)).body;
  client.prove(order);
  const issued: IssueRequest[] = [];
  rig.issuer = (request) => {
    issued.push(request);
    return plainIssue(request);
  };
  const finalize = (csr: unknown): Reply => client.post(path(order['finalize']), { csr });
  return { rig, client, order, issued, finalize };
}

const orderOf = ({ client, order }: Fixture): JsonBody => {
  return client.post(path(order['finalize']).replace('/finalize', ''), undefined).body;
};

test('RFC 8555 §7.4: a CSR that is not text or not base64url is malformed', () => {
  const fixture = createFixture();
  refused(
    fixture.client.post(path(fixture.order['finalize']), {}),
    'malformed',
    /requires a payload/,
  );
  for (const csr of [null, 7, {}, [CSR]])
    refused(fixture.finalize(csr), 'malformed', /"csr" must be/);
  for (const csr of [`${CSR}=`, 'A', '****', 'a b', `${CSR}\n`, CSR.replace(/^./, '+')]) {
    refused(fixture.finalize(csr), 'malformed', /must be DER in unpadded base64url/);
  }
});

test('a PEM CSR is rejected with a hint about the right format', () => {
  const fixture = createFixture();
  const pem = '-----BEGIN CERTIFICATE REQUEST-----\nMIIB\n-----END CERTIFICATE REQUEST-----\n';
  for (const csr of [pem, toBase64Url(toUtf8(pem))]) {
    refused(fixture.finalize(csr), 'badCSR', /"csr" is PEM; send the DER inside/);
  }
});

test('RFC 8555 §7.4: an invalid or oversized CSR is badCSR', () => {
  const fixture = createFixture();
  for (const csr of ['', 'AAAA', toBase64Url(toUtf8('{}'))]) {
    refused(fixture.finalize(csr), 'badCSR', /not what the test CA reads/);
  }
  refused(fixture.finalize('A'.repeat(ACME_LIMITS.csrLength + 4)), 'badCSR', /too large/);
});

test("RFC 8555 §7.4: a CSR whose names differ from the order's is badCSR, and the error lists them", () => {
  const fixture = createFixture();
  const [a, b] = NAMES as [Identifier, Identifier];
  const extra: Identifier = { type: 'dns', value: 'c.example.com' };
  const wrong: [names: readonly Identifier[], detail: RegExp][] = [
    [[], /missing dns:a\.example\.com, dns:b\.example\.com$/],
    [[a], /missing dns:b\.example\.com$/],
    [[a, b, extra], /unexpected dns:c\.example\.com$/],
    [[a, extra], /missing dns:b\.example\.com; unexpected dns:c\.example\.com/],
    [[{ type: 'ip', value: '192.0.2.1' }, b], /missing dns:a.*unexpected ip:192/],
    [[{ ...a, value: '*.example.com' }, b], /unexpected dns:\*\.example\.com/],
  ];
  for (const [names, detail] of wrong) {
    refused(fixture.finalize(encodeCsr({ names, spkiHash: 'leaf' })), 'badCSR', detail);
  }
});

test('RFC 8555 §11.1: a CSR with the key of any account or of the CA is badCSR', () => {
  const fixture = createFixture();
  for (const client of [fixture.client, Client.registered(fixture.rig)]) {
    const account = PRIMITIVES.readKey(client.jwk);
    if (!account.ok) throw new Error(account.reason);
    const { spkiHash, thumbprint } = account.value;
    const csr = encodeCsr({ names: NAMES, spkiHash, thumbprint });
    refused(fixture.finalize(csr), 'badCSR', /must not use an account key/);
  }
  refused(
    fixture.finalize(encodeCsr({ names: NAMES, spkiHash: 'ca-key' })),
    'badCSR',
    /one of the CA's keys/,
  );
});

test("a CSR with the requester's key is refused even if the record of its rollover was lost", () => {
  const rig = new Rig();
  const [first, client] = [Client.registered(rig), new Client(rig)];
  accepted(first.post('/acme/key-change', first.keyChange(client)));
  client.kid = first.kid;
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  client.rig = new Rig({
    database: new Map([...rig.database].filter(([, { kind }]) => kind !== 'key')),
  });
  const key = PRIMITIVES.readKey(client.jwk);
  if (!key.ok) throw new Error(key.reason);
  const csr = encodeCsr({ names: order['identifiers'], ...key.value });
  refused(client.post(path(order['finalize']), { csr }), 'badCSR', /must not use an account key/);
});

test('RFC 8555 §7.4: an order stays ready after a CSR is rejected', () => {
  const fixture = createFixture();
  refused(fixture.finalize(encodeCsr({ names: [], spkiHash: 'leaf' })), 'badCSR', /missing/);
  assert.is(orderOf(fixture)['status'], 'ready');
  assert.is(accepted(fixture.finalize(CSR)).body['status'], 'valid');
});

test('RFC 8555 §7.4: an order that is not ready is orderNotReady with status 403', () => {
  const fixture = createFixture();
  const order = fixture.client.order(['new.example.com']).body;
  refused(
    fixture.client.finalize(order),
    'orderNotReady',
    /pending: some of its authorizations/,
    403,
  );
  fixture.rig.advance(86_400_000);
  refused(fixture.finalize(CSR), 'orderNotReady', /the order is invalid/, 403);
  assert.is(fixture.issued.length, 0);
});

test("RFC 8555 §7.4: an unknown order or another account's order cannot be finalized", () => {
  const fixture = createFixture();
  const other = Client.registered(fixture.rig);
  refused(other.finalize(fixture.order), 'unauthorized', /another account/);
  const target = '/acme/order/none/finalize';
  refused(fixture.client.post(target, { csr: CSR }), 'malformed', /order not found/, 404);
});

test('RFC 8555 §7.4: finalizing returns the valid order with Location and certificate', () => {
  const fixture = createFixture();
  const reply = accepted(fixture.finalize(CSR));
  assert.is(reply.body['status'], 'valid');
  assert.is(reply.header('location'), fixture.order['finalize'].replace('/finalize', ''));
  assert.is(reply.header('retry-after'), undefined);
  assert.equal(reply.body, orderOf(fixture));
});

test('RFC 8555 §7.4: the CA is called once, with the names in order and the CSR unchanged', () => {
  const fixture = createFixture();
  fixture.finalize(CSR);
  const [{ ca, identifiers, csr }, ...others] = fixture.issued as [IssueRequest, ...IssueRequest[]];
  assert.equal(others, []);
  assert.equal([ca, identifiers, csr], ['default', NAMES, CSR]);
});

test('RFC 8555 §7.4: finalizing again with the same CSR gives the same answer', () => {
  const fixture = createFixture();
  const { body } = fixture.finalize(CSR);
  for (let i = 0; i < 3; i++) assert.equal(accepted(fixture.finalize(CSR)).body, body);
  assert.is(fixture.issued.length, 1);
});

test('RFC 8555 §7.4: finalizing again with another CSR is orderNotReady', () => {
  const fixture = createFixture();
  const { body } = fixture.finalize(CSR);
  const other = encodeCsr({ names: NAMES, spkiHash: 'other' });
  refused(fixture.finalize(other), 'orderNotReady', /issued for a different CSR/);
  assert.equal(orderOf(fixture), body);
  assert.is(fixture.issued.length, 1);
});

test('RFC 8555 §7.4: the first of two concurrent CSRs wins, and the second is rejected', () => {
  const fixture = createFixture();
  fixture.rig.issuer = () => undefined;
  const target = path(fixture.order['finalize']);
  const first = fixture.client.begin(target, { csr: CSR });
  const other = encodeCsr({ names: NAMES, spkiHash: 'other' });
  refused(fixture.finalize(other), 'orderNotReady', /already finalized with a different CSR/);
  const same = fixture.client.begin(target, { csr: CSR });
  const request = requestOf(fixture);
  fixture.rig.submit({
    kind: 'issued',
    order: request.order,
    csr: request.csr,
    result: plainIssue(request),
  });
  for (const { id } of [first, same]) {
    assert.is(accepted(read(fixture.rig.response(id)!)).body['status'], 'valid');
  }
});

test('RFC 8555 §7.4: slow issuance returns processing with Retry-After', () => {
  const fixture = createFixture();
  fixture.rig.issuer = () => undefined;
  const { id, response } = fixture.client.begin(path(fixture.order['finalize']), { csr: CSR });
  assert.is(response, undefined);
  fixture.rig.advance(ACME_LIMITS.finalizeWaitMs - 1);
  assert.is(fixture.rig.response(id), undefined);
  fixture.rig.advance(1);
  const reply = accepted(read(fixture.rig.response(id)!));
  assert.is(reply.body['status'], 'processing');
  assert.is(reply.header('retry-after'), '1');
  assert.match(reply.header('location')!, /\/acme\/order\//);
});

test('a client that disconnects during issuance can fetch its certificate later', () => {
  const fixture = createFixture();
  fixture.rig.issuer = () => undefined;
  const { id } = fixture.client.begin(path(fixture.order['finalize']), { csr: CSR });
  fixture.rig.submit({ kind: 'abandon', request: id });
  const request = requestOf(fixture);
  fixture.rig.submit({
    kind: 'issued',
    order: request.order,
    csr: request.csr,
    result: plainIssue(request),
  });
  assert.is(fixture.rig.response(id), undefined, 'nobody is answered');
  assert.is(orderOf(fixture)['status'], 'valid');
});

test('RFC 8555 §7.1.3: when issuance fails the order is invalid and says why', () => {
  for (const problem of ['badCSR', 'serverInternal'] as const) {
    const fixture = createFixture();
    fixture.rig.issuer = () => ({ ok: false, problem, detail: 'lint: no' });
    const status = problem === 'badCSR' ? 400 : 500;
    refused(fixture.finalize(CSR), problem, /lint: no/, status);
    // The retry may reach a node whose clock is behind.
    fixture.rig.now = { ...fixture.rig.now, wallMs: fixture.rig.now.wallMs - 60_000 };
    const again = fixture.finalize(CSR);
    const order = orderOf(fixture);
    // A client would retry a 500 forever.
    if (problem === 'badCSR') refused(again, problem, /lint: no/, status);
    else assert.equal([again.status, again.body], [200, order]);
    assert.is(order['status'], 'invalid');
    assert.is(order['error'].type, `urn:ietf:params:acme:error:${problem}`);
    assert.is(order['certificate'], undefined);
    const other = encodeCsr({ names: NAMES, spkiHash: 'other' });
    refused(fixture.finalize(other), 'orderNotReady', /the order is invalid/);
  }
});

test('a certificate for an order that was decided already is dropped', () => {
  const fixture = createFixture();
  const { body } = fixture.finalize(CSR);
  const [request] = fixture.issued as [IssueRequest];
  const failure = { ok: false, problem: 'serverInternal', detail: 'late' } as const;
  fixture.rig.submit({ kind: 'issued', order: request.order, csr: request.csr, result: failure });
  fixture.rig.submit({
    kind: 'issued',
    order: 'none',
    csr: request.csr,
    result: plainIssue(request),
  });
  assert.equal(orderOf(fixture), body);
  assert.is(fixture.rig.select({ kind: 'certificate', limit: 9 }).length, 1);
});

test('an issue request repeated after a restart is identical to the original', () => {
  const fixture = createFixture();
  fixture.rig.issuer = (request) => {
    fixture.issued.push(request);
    return undefined;
  };
  fixture.rig.advance(5_000);
  fixture.client.begin(path(fixture.order['finalize']), { csr: CSR });
  const again: IssueRequest[] = [];
  const revived = new Rig({ database: fixture.rig.database, issuer: (r) => void again.push(r) });
  assert.ok(revived.node.ready);
  assert.equal(again, fixture.issued);
});

test('a certificate that is issued again after a restore keeps the recall from the journal', () => {
  const { rig, client, order } = createFixture();
  rig.issuer = () => undefined;
  client.begin(path(order['finalize']), { csr: CSR });
  const backup = new Map(rig.database);
  const { database } = new Rig({ database: new Map(backup) });
  const [key, issued] = [...database].find(([, { kind }]) => kind === 'certificate')!;
  const recall = last(undefined, CERTIFICATE.stored(issued, 'made')!.at, {
    id: 'incident',
    atMs: 1,
    reason: 0,
  });
  const replayed = reincarnate(rig.node.context.replica, 'node-a.replay');
  const restored = new Rig({
    database: backup.set(key, { ...issued, fields: { recall } }),
    metadata: changedMetadata(undefined, replayed) as ReadonlyMap<string, string>,
  });
  assert.equal(restored.record('certificate', issued.id).fields, { ...issued.fields, recall });
});

/** The issue request for the fixture's order, read from the database. */
function requestOf({ rig, order }: Fixture): IssueRequest {
  const id = path(order['finalize']).split('/')[3]!;
  const effect = rig.effects.findLast((each) => each.kind === 'issue');
  if (effect?.kind !== 'issue' || effect.request.order !== id) throw new Error('not asked');
  return effect.request;
}

test.run();
