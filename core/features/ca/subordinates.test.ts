import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { REVOCATION_REASONS } from '../../lib/x509.ts';
import { Cluster } from '../../testing/cluster.ts';
import { readSubordinates, type Subordinate, Subordinates } from './subordinates.ts';

const { cACompromise, superseded } = REVOCATION_REASONS;
const SIGNED = {
  parent: 'root',
  serial: '01',
  key: 'key',
  subject: 'CN=Mesh',
  notAfterMs: 100,
  pem: '',
};
const OLD: Subordinate = { ...SIGNED, atMs: 1 };
const NEW: Subordinate = { ...SIGNED, serial: '02', notAfterMs: 50, atMs: 2 };

function revoked(serial: string, reason: number, parent = 'root') {
  return { parent, serial, reason, atMs: 3 };
}

function statesOf(subordinates: Subordinates, nowMs = 10): readonly string[] {
  return subordinates.all.map((each) => subordinates.state(each, nowMs));
}

test('nothing is recorded until every node supports subordinate CAs', () => {
  const cluster = new Cluster(['a', 'b']);
  const statuses = () => {
    const { database, metadata } = cluster.rig('b');
    cluster.restart('b', { database: new Map(database), metadata: new Map(metadata) });
    cluster.run(4);
    const a = cluster.rig('a');
    const checked = a.administer({ kind: 'check-subordinate-ca', key: 'key' });
    a.administer({ kind: 'add-subordinate-ca', ca: 'default', subordinate: SIGNED });
    cluster.run(20);
    return [checked?.status, readSubordinates([...cluster.rig('b').database.values()]).length];
  };
  cluster.protocols.set('b', 3);
  assert.equal(statuses(), [409, 0]);
  cluster.protocols.clear();
  assert.equal(statuses(), [200, 1]);
});

test('the latest certificate for a subject replaces the others, even if it expires first', () => {
  const subordinates = new Subordinates([NEW, OLD], []);
  assert.equal(statesOf(subordinates), ['replaced', 'valid']);
  assert.equal(statesOf(subordinates, 50), ['replaced', 'expired']);
  assert.equal(statesOf(new Subordinates([OLD, { ...NEW, subject: 'CN=Vault' }], [])), [
    'valid',
    'valid',
  ]);
});

test('a revoked certificate replaces nothing', () => {
  const subordinates = new Subordinates([OLD, NEW], [revoked('02', superseded)]);
  assert.equal(statesOf(subordinates), ['valid', 'revoked']);
});

test('only its own root can revoke a key, with any reason but superseded', () => {
  const isKeyRevoked = (...entries: ReturnType<typeof revoked>[]) =>
    new Subordinates([OLD], entries).isKeyRevoked('key');
  assert.is(isKeyRevoked(revoked('01', cACompromise, 'other')), false);
  assert.is(isKeyRevoked(revoked('01', superseded)), false);
  assert.is(isKeyRevoked(revoked('01', superseded), revoked('01', cACompromise)), true);
});

test.run();
