import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../crdt/record.ts';
import type { Json } from '../../../lib/json.ts';
import { Client } from '../../../testing/client.ts';
import { Cluster } from '../../../testing/cluster.ts';
import { EMPTY_PAGE } from '../../../testing/empty-page.ts';

type Members = { readonly [member: string]: Json };

/** An unsolicited page with only these records. */
function pageOf(records: readonly Json[]): Json {
  return { ...EMPTY_PAGE, records, isEstablished: false };
}

/** A cluster with a certificate that `a` issued, and its record. */
function issued(): { readonly cluster: Cluster; readonly record: StoredRecord } {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  Client.registered(cluster.rig('a')).certificate(['x.example.com']);
  cluster.run(3);
  const record = [...cluster.rig('b').database.values()].find(({ kind }) => kind === 'certificate');
  return { cluster, record: record! };
}

/** What `b` holds after `c` has sent it a certificate with these members changed. */
function afterLie(id: (id: string) => string, change: Members): StoredRecord | undefined {
  const { cluster, record } = issued();
  const b = cluster.rig('b');
  const register = record.fields['made'] as { readonly at: string; readonly value: Members };
  const fields = {
    ...record.fields,
    made: { ...register, value: { ...register.value, ...change } },
  };
  const number = id(record.id);
  const page = pageOf([['certificate', number, 'c.lies', 1, fields]]);
  b.submit({ kind: 'sync-request', exchange: 9, from: 'c', ask: null, push: page });
  const errors = b.logs.filter(({ level }) => level === 'error');
  assert.match(errors.at(-1)?.message ?? '', /sent an invalid record/, JSON.stringify(change));
  assert.equal(b.record('certificate', record.id)?.fields['made'], register);
  return [...b.database.values()].find(({ id: each }) => each === number);
}

test('a record that contradicts its own certificate is rejected', () => {
  // The lesser of two values wins, and the stamp is the real certificate's.
  const senseless: readonly Members[] = [
    { der: '+A==' },
    { der: 'e30=' },
    { spkiHash: '-' },
    { notBeforeMs: 0 },
    { notAfterMs: 0 },
  ];
  for (const lie of senseless) afterLie((id) => id, lie);
});

test('two versions of one certificate converge, and keep its revocation', () => {
  const cluster = new Cluster(['a', 'b', 'c']);
  cluster.run(3);
  cluster.split(['a'], ['b', 'c']);
  const [a, b] = [cluster.rig('a'), cluster.rig('b')];
  const client = Client.registered(a);
  const { pem } = client.certificate(['x.example.com']);
  const real = [...a.database.values()].find(({ kind }) => kind === 'certificate')!;
  const register = real.fields['made'] as { readonly at: string; readonly value: Members };
  const value = { ...register.value, account: 'somebody-else' };
  const fields = { ...real.fields, made: { ...register, value } };
  const page = pageOf([['certificate', real.id, 'c.lies', 1, fields]]);
  b.submit({ kind: 'sync-request', exchange: 9, from: 'c', ask: null, push: page });
  cluster.stop('c');
  client.revoke(pem);
  client.certificate(['y.example.com']);
  cluster.heal();
  cluster.run(30);
  const other = Client.registered(b);
  other.certificate(['z.example.com']);
  cluster.run(30);
  for (const rig of [a, b]) {
    const held = [...rig.database.values()].filter(({ kind }) => kind === 'certificate');
    assert.is(held.length, 3);
    assert.is(rig.record('certificate', real.id)?.fields['status'], 'revoked');
  }
  assert.equal(a.record('certificate', real.id).fields, b.record('certificate', real.id).fields);
});

test('a certificate without the serial number or the key that its record names is rejected', () => {
  assert.is(
    afterLie((id) => id.replace(/..$/, 'ff'), {}),
    undefined,
  );
  assert.is(
    afterLie((id) => id.replace(/..$/, 'ee'), { spkiHash: '-' }),
    undefined,
  );
});

test('the same certificate is accepted again', () => {
  const { cluster, record } = issued();
  const b = cluster.rig('b');
  const before = b.logs.length;
  const page = pageOf([['certificate', record.id, 'c.again', 1, record.fields]]);
  b.submit({ kind: 'sync-request', exchange: 9, from: 'c', ask: null, push: page });
  assert.equal(
    b.logs.slice(before).filter(({ level }) => level === 'error'),
    [],
  );
});

test.run();
