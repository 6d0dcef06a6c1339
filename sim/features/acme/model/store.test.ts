import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Record } from '../../../../core/crdt/record.ts';
import { SCHEMA } from '../../../../core/modules.ts';
import { Disk } from '../../../world/disk.ts';
import { NodeModelStore, type Origins } from './store.ts';

function account(id: string, thumbprint: string, version: number): Record {
  const key = { at: '0', version, value: { jwk: {}, thumbprint, spkiHash: thumbprint } };
  return { kind: 'account', id, fields: { key }, dot: { origin: 'n0.a', seq: version } };
}

test('a node that first sees an account with a later key knows which key created it', () => {
  const origins: Origins = new Map();
  const [first, second] = [
    new NodeModelStore(new Disk(SCHEMA), origins),
    new NodeModelStore(new Disk(SCHEMA), origins),
  ];
  first.apply([account('a', 'one', 1)], []);
  assert.equal(second.accountsOf('one'), [], 'it does not have the account');
  second.apply([account('a', 'two', 2)], []);
  assert.equal(second.accountsOf('one'), [account('a', 'two', 2)]);
  assert.equal(second.accountsOf('two'), [account('a', 'two', 2)]);
});

test('a later key does not affect accounts on nodes that have not received it', () => {
  const origins: Origins = new Map();
  const [first, second] = [
    new NodeModelStore(new Disk(SCHEMA), origins),
    new NodeModelStore(new Disk(SCHEMA), origins),
  ];
  second.apply([account('a', 'one', 1)], []);
  first.apply([account('a', 'two', 2)], []);
  assert.equal(second.accountsOf('two'), []);
});

test.run();
