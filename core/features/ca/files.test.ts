import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { administer } from '../../testing/client.ts';
import { Cluster } from '../../testing/cluster.ts';
import { Rig } from '../../testing/rig.ts';
import { CA_FILES_PAGE, CHAIN_LABEL, MAX_CA_FILE_LENGTH } from './files.ts';
import { type CaIssuer, NO_CA_RECORDS } from './records.ts';

test('CA files added on one node replicate to all nodes, including the sealed key', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = ['a', 'b'].map((name) => cluster.rigs.get(name)!) as [Rig, Rig];
  const file = { ca: 'default', pem: 'certificate', key: 'sealed' };
  assert.is(administer(a, { kind: 'add-ca-file', ...file }).body['changed'], true);
  assert.is(administer(a, { kind: 'add-ca-file', ...file }).body['changed'], false);
  const atMs = a.now.wallMs;
  cluster.run(20);
  assert.equal(administer(b, { kind: 'ca-files', ca: 'default' }).body['files'], [
    { ...file, atMs },
  ]);
  assert.equal(administer(b, { kind: 'ca-files', ca: 'other' }).body['files'], []);
});

test('the pages list all files of a CA, however many it and other CAs have', () => {
  const rig = new Rig();
  const counts = { a: 500, default: 2 * CA_FILES_PAGE, 'default/first': 1, z: 1 };
  for (const [ca, count] of Object.entries(counts)) {
    for (let n = 0; n < count; n++) administer(rig, { kind: 'add-ca-file', ca, pem: `${ca} ${n}` });
  }
  const files: { pem: string }[] = [];
  let cursor = {};
  for (let pages = 1; pages <= 3; pages++) {
    const { body } = administer(rig, { kind: 'ca-files', ca: 'default', ...cursor });
    files.push(...body['files']);
    assert.is(body['next'] === null, pages === 3);
    cursor = { after: body['next'] };
  }
  assert.is(new Set(files.map(({ pem }) => pem)).size, counts.default);
});

test('a file over the size limit is refused', () => {
  const pem = 'x'.repeat(MAX_CA_FILE_LENGTH + 1);
  assert.is(administer(new Rig(), { kind: 'add-ca-file', ca: 'default', pem }).status, 413);
});

test('a chain record waits until every node supports it', () => {
  const cluster = new Cluster(['a', 'b']);
  const add = () => {
    const { database, metadata } = cluster.rig('b');
    cluster.restart('b', { database: new Map(database), metadata: new Map(metadata) });
    cluster.run(4);
    return administer(cluster.rig('a'), { kind: 'add-ca-file', ca: 'default', pem: CHAIN_LABEL })
      .status;
  };
  cluster.protocols.set('b', 0);
  assert.is(add(), 409);
  cluster.protocols.clear();
  assert.is(add(), 200);
});

test('while an earlier release is a member, only files are written, and a local key is refused', () => {
  const cluster = new Cluster(['a', 'b']);
  const { database, metadata } = cluster.rig('b');
  cluster.protocols.set('b', 1);
  cluster.restart('b', { database: new Map(database), metadata: new Map(metadata) });
  cluster.run(4);
  const add = (pem: string, more: Partial<CaIssuer>) => {
    const issuers = [{ ca: 'default', key: pem, number: 0, atMs: 0, delayMs: 0, ...more }];
    const records = { ...NO_CA_RECORDS, issuers };
    return administer(cluster.rig('a'), { kind: 'add-ca-file', ca: 'default', pem, records })
      .status;
  };
  assert.is(add('replicated', {}), 200);
  assert.is(add('local', { local: { secretGeneration: 0 } }), 409);
  const kinds = [...cluster.rig('a').database.values()].map(({ kind }) => kind);
  assert.equal(
    kinds.filter((kind) => kind.startsWith('ca-')),
    ['ca-file'],
  );
});

test.run();
