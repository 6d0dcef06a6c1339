import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Command } from '../modules.ts';
import { read } from '../testing/client.ts';
import { Cluster } from '../testing/cluster.ts';
import { Rig } from '../testing/rig.ts';
import { CHAIN_LABEL } from './files.ts';

function ask(
  rig: Rig,
  command: Command,
): { status: number; body: ReturnType<typeof read>['body'] } {
  const { status, body } = read(rig.administer(command)!);
  return { status, body };
}

test('what was signed for a CA on one node is on all of them, sealed key and all', () => {
  const cluster = new Cluster(['a', 'b']);
  const [a, b] = ['a', 'b'].map((name) => cluster.rigs.get(name)!) as [Rig, Rig];
  const file = { ca: 'default', pem: 'certificate', key: 'sealed' };
  assert.is(ask(a, { kind: 'add-ca-file', ...file }).body['changed'], true);
  assert.is(ask(a, { kind: 'add-ca-file', ...file }).body['changed'], false);
  const atMs = a.now.wallMs;
  cluster.run(20);
  assert.equal(ask(b, { kind: 'ca-files', ca: 'default' }).body['files'], [{ ...file, atMs }]);
  assert.equal(ask(b, { kind: 'ca-files', ca: 'other' }).body['files'], []);
});

test('what older nodes could not take is refused', () => {
  const large = { kind: 'add-ca-file', ca: 'default', pem: 'x'.repeat(15_001) } as const;
  assert.is(ask(new Rig(), large).status, 413);
});

test('a chain record waits until every node understands it', () => {
  const cluster = new Cluster(['a', 'b']);
  const add = () => {
    const { database, facts } = cluster.rig('b');
    cluster.restart('b', { database: new Map(database), facts: new Map(facts) });
    cluster.run(4);
    return ask(cluster.rig('a'), { kind: 'add-ca-file', ca: 'default', pem: CHAIN_LABEL }).status;
  };
  cluster.protocols.set('b', 0);
  assert.is(add(), 409);
  cluster.protocols.clear();
  assert.is(add(), 200);
});

test.run();
