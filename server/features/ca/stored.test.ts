import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { CA_FILE } from '../../../core/features/ca/files.ts';
import { CA_CHAIN, CA_ISSUER, CA_REVOCATION } from '../../../core/features/ca/records.ts';
import { CA_SUBORDINATE } from '../../../core/features/ca/subordinates.ts';
import { StoredCasCache } from './stored.ts';

/** A node with an empty database. The kinds in `changed` have had one commit. */
function emptyNode(onQuery = (): void => {}) {
  const changed = new Set<string>();
  const query = async () => {
    onQuery();
    return [];
  };
  const changeCount = (kind: string): number => Number(changed.has(kind));
  return { changed, changeCount, records: { select: query, load: query } };
}

test('only a change to a CA or a restart causes another read', async () => {
  const cache = new StoredCasCache();
  const node = emptyNode();
  const first = await cache.read(node);
  node.changed.add('order');
  assert.is(await cache.read(node), first);
  assert.is.not(await cache.read(emptyNode()), first);
  for (const { name } of [CA_FILE, CA_CHAIN, CA_ISSUER, CA_REVOCATION, CA_SUBORDINATE]) {
    const before = await cache.read(node);
    node.changed.add(name);
    assert.is.not(await cache.read(node), before, name);
  }
});

test('a commit during a read causes another read', async () => {
  const cache = new StoredCasCache();
  const node = emptyNode((): void => void node.changed.add(CA_FILE.name));
  assert.is.not(await cache.read(node), await cache.read(node));
});

test('a failed read is repeated', async () => {
  const cache = new StoredCasCache();
  let queries = 0;
  const node = emptyNode(() => {
    if (++queries === 1) throw new Error('busy');
  });
  assert.is(await cache.read(node).catch(String), 'Error: busy');
  assert.equal((await cache.read(node)).files, []);
});

test.run();
