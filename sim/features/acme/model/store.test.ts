import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { StoredRecord } from '../../../../core/crdt/record.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { Disk } from '../../../world/disk.ts';
import { NodeModelStore } from './store.ts';

function account(id: string, thumbprint: string, version: number): StoredRecord {
  const key = { at: '0', version, value: { jwk: {}, thumbprint, spkiHash: thumbprint } };
  return { kind: 'account', id, fields: { key }, dot: { origin: 'n0.a', seq: version } };
}

function stores(...damaged: string[]) {
  const wasLost = (kind: string, id: string) => damaged.includes(`${kind}/${id}`);
  const shared = { origins: new Map(), wasLost };
  const create = () => new NodeModelStore(new Disk(SCHEMA), shared);
  return [create(), create()] as const;
}

test('a node that first sees an account with a later key knows which key created it', () => {
  const [first, second] = stores();
  first.apply([account('a', 'one', 1)], []);
  assert.equal(second.accountsOf('one'), [], 'it does not have the account');
  second.apply([account('a', 'two', 2)], []);
  assert.equal(second.accountsOf('one'), [account('a', 'two', 2)]);
  assert.equal(second.accountsOf('two'), [account('a', 'two', 2)]);
});

test('a later key does not affect accounts on nodes that have not received it', () => {
  const [first, second] = stores();
  second.apply([account('a', 'one', 1)], []);
  first.apply([account('a', 'two', 2)], []);
  assert.equal(second.accountsOf('two'), []);
});

test('a later key leads to no account while damage has removed its row', () => {
  const [store] = stores('key/one', 'key/two');
  store.apply([account('a', 'one', 1), account('a', 'two', 2)], []);
  assert.equal([store.accountsOf('one').length, store.accountsOf('two').length], [1, 0]);
  const fields = { account: { at: '0', value: 'a' } };
  store.apply([{ kind: 'key', id: 'two', fields, dot: { origin: 'n0.a', seq: 3 } }], []);
  assert.is(store.accountsOf('two').length, 1);
});

test.run();
