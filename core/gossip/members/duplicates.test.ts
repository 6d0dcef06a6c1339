import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Cluster, descriptorOf, urlOf } from '../../testing/cluster.ts';
import { DUPLICATE_REASON, supersedes } from './duplicates.ts';

const ORIGINAL = descriptorOf('a');
const COPY = { ...ORIGINAL, url: urlOf('copy'), madeMs: 1000 };

test('exactly one of two copies supersedes the other, and a node never itself', () => {
  for (const copy of [COPY, { ...COPY, madeMs: ORIGINAL.madeMs }])
    assert.is.not(supersedes(copy, ORIGINAL), supersedes(ORIGINAL, copy));
  assert.not(supersedes({ ...COPY, url: ORIGINAL.url }, ORIGINAL));
  assert.not(supersedes({ ...COPY, node: 'b' }, ORIGINAL));
});

test("a copy's request only causes a handshake, and its response stops the node", () => {
  const cluster = new Cluster(['a', 'b']);
  const rig = cluster.rig('a');
  rig.submit({ kind: 'handshake', url: null, descriptor: COPY });
  cluster.run(5);
  assert.ok(rig.effects.some((each) => each.kind === 'send-handshake' && each.url === COPY.url));
  assert.ok(rig.node.ready);
  rig.submit({ kind: 'handshake', url: COPY.url, descriptor: COPY });
  assert.is(rig.node.unready, DUPLICATE_REASON);
  rig.advance(60_000);
  assert.equal(rig.outbox, []);
});

test.run();
