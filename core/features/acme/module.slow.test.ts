import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { LIMITS } from '../../lib/limits.ts';
import { DAY_MS } from '../../lib/time.ts';
import { Client, path } from '../../testing/client.ts';
import { encodeCsr, Rig } from '../../testing/rig.ts';
import { ACME_LIMITS } from './limits.ts';

const BUSY = 'order processing';

test('a node is not ready until it has resumed unfinished work', () => {
  const rig = new Rig({ holds: () => true });
  assert.not(rig.node.ready);
  rig.releaseLoads();
  assert.ok(rig.node.ready);
});

test('the index fills page by page with pauses, after which new names need no lookup', () => {
  const early = new Rig();
  const client = Client.registered(early);
  const count = ACME_LIMITS.indexPage + 50;
  for (let i = 0; i < count; i += 50) {
    const names = Array.from({ length: 50 }, (_, j) => `n${i + j}.example`);
    client.prove(client.order(names).body);
  }
  const revived = new Rig({ database: early.database });
  client.rig = revived;
  client.order(['new.example']);
  const afterOne = revived.loads;
  client.order(['other.example']);
  assert.ok(revived.loads > afterOne, 'the database is asked while the index is not whole');
  for (let i = 0; i < 4; i++) revived.advance(LIMITS.waitCheckMs);
  const before = revived.loads;
  client.order(['third.example']);
  assert.is(revived.loads, before);
});

test("a resumed probe uses the account's current key after a key change", () => {
  const early = new Rig();
  const client = Client.registered(early);
  early.validator = () => undefined;
  client.prove(client.order(['a.example.com']).body);
  const next = new Client(early);
  client.post('/acme/key-change', client.keyChange(next));
  const revived = new Rig({ database: early.database, validator: () => undefined });
  const [probe] = revived.probes;
  assert.not(probe!.request.keyAuthorization === early.probes[0]!.request.keyAuthorization);
  assert.is(probe!.request.token, early.probes[0]!.request.token);
});

test('finished work is not resumed', () => {
  const early = new Rig();
  const client = Client.registered(early);
  client.certificate(['a.example.com']);
  client.order(['b.example.com']);
  const revived = new Rig({ database: early.database, validator: () => undefined });
  assert.equal(revived.probes, []);
  assert.not(revived.effects.some(({ kind }) => kind === 'issue'));
});

test('more than one page of unfinished probes is resumed', () => {
  const early = new Rig();
  early.validator = () => undefined;
  const client = Client.registered(early);
  const count = LIMITS.selectionPage + 20;
  for (let i = 0; i < count; i += 100) {
    const names = Array.from({ length: Math.min(100, count - i) }, (_, j) => `n${i + j}.example`);
    client.prove(client.order(names).body);
  }
  const revived = new Rig({ database: early.database });
  assert.ok(revived.node.ready);
  const valid = revived.select({ kind: 'authorization', state: 'valid', limit: 9_999 });
  assert.is(valid.length, count);
});

test('probes for many uncached accounts are resumed after a restart', () => {
  const early = new Rig();
  early.validator = () => undefined;
  for (let i = 0; i < LIMITS.loadsPerInput + 10; i++) {
    const client = Client.registered(early);
    client.prove(client.order(['a.example.com']).body);
  }
  const revived = new Rig({ database: early.database });
  assert.ok(revived.node.ready);
  const valid = revived.select({ kind: 'authorization', state: 'valid', limit: 999 });
  assert.is(valid.length, LIMITS.loadsPerInput + 10);
});

test('issuance for many uncached orders is resumed after a restart', () => {
  const early = new Rig();
  early.issuer = () => undefined;
  const client = Client.registered(early);
  const count = LIMITS.loadsPerInput + 10;
  for (let i = 0; i < count; i++) {
    const order = client.order([`n${i}.example.com`]).body;
    client.prove(order);
    const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'k' });
    client.begin(path(order['finalize']), { csr });
  }
  // Loading the valid authorizations would cache them, so that load is held back.
  const revived = new Rig({
    database: early.database,
    holds: ({ selections }) => selections.some(({ state }) => state === 'valid'),
  });
  assert.is(revived.select({ kind: 'certificate', limit: 999 }).length, count);
});

test('an issuance that is resumed twice produces one certificate', () => {
  const early = new Rig();
  const client = Client.registered(early);
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  early.issuer = () => undefined;
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'k' });
  client.begin(path(order['finalize']), { csr });
  const revived = new Rig({ database: early.database });
  assert.is(revived.select({ kind: 'certificate', limit: 9 }).length, 1);
  const again = new Rig({ database: revived.database });
  assert.is(again.select({ kind: 'certificate', limit: 9 }).length, 1);
});

test('work that finishes during the startup scan is not resumed', () => {
  const early = new Rig();
  const client = Client.registered(early);
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  early.issuer = () => undefined;
  const csr = encodeCsr({ names: order['identifiers'], spkiHash: 'k' });
  client.begin(path(order['finalize']), { csr });
  const { id } = early.select({ kind: 'order', limit: 1 })[0]!;
  const revived = new Rig({
    database: early.database,
    holds: ({ selections }) => selections.some(({ kind, state }) => `${kind} ${state}` === BUSY),
  });
  const result = { ok: false, problem: 'caa', detail: 'no' } as const;
  revived.submit({ kind: 'issued', order: id, csr, result });
  revived.releaseLoads();
  assert.not(revived.effects.some(({ kind }) => kind === 'issue'));
  assert.ok(revived.node.ready);
});

test('the sweep removes what expired long enough ago, and nothing else', () => {
  const rig = new Rig({ policy: { authorizationExpiryMs: 2 * DAY_MS } });
  const client = Client.registered(rig);
  client.certificate(['a.example.com']);
  const count = (kind: string): number => rig.select({ kind, limit: 99 }).length;
  rig.advance(DAY_MS + LIMITS.expiredRetentionMs);
  assert.equal(['order', 'authorization'].map(count), [1, 1]);
  rig.advance(LIMITS.sweepIntervalMs);
  assert.equal(['order', 'authorization'].map(count), [1, 1], 'the clock could be wrong');
  rig.advance(LIMITS.sweepCautionMs);
  assert.equal(['order', 'authorization'].map(count), [0, 1]);
  rig.sweepAfter(DAY_MS);
  assert.equal(['account', 'authorization', 'certificate'].map(count), [1, 0, 1]);
});

test('the sweep removes many pages', () => {
  const rig = new Rig();
  const client = Client.registered(rig);
  for (let i = 0; i < 11; i++) {
    client.order(Array.from({ length: 100 }, (_, j) => `n${i * 100 + j}.example`));
  }
  rig.sweepAfter(3 * DAY_MS);
  assert.is(rig.select({ kind: 'authorization', limit: 9_999 }).length, 0);
});

test('a wake-up is scheduled for the next sweep, or sooner while a request is waiting', () => {
  const rig = new Rig();
  const lastWake = (): number => {
    const effect = rig.effects.findLast(({ kind }) => kind === 'wake');
    return effect?.kind === 'wake' ? effect.monoMs - rig.now.monoMs : Number.NaN;
  };
  assert.is(lastWake(), LIMITS.sweepIntervalMs);
  const client = Client.registered(rig);
  rig.validator = () => undefined;
  const order = client.order(['a.example.com']).body;
  client.prove(order);
  client.begin(path(order['authorizations'][0]), undefined);
  assert.is(lastWake(), ACME_LIMITS.longPollMs);
  rig.advance(ACME_LIMITS.longPollMs);
  assert.ok(lastWake() > ACME_LIMITS.longPollMs, 'nobody waits any more');
});

test.run();
