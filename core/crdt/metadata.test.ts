import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SCHEMA } from '../modules.ts';
import { first } from './lattice.ts';
import { changedMetadata, replicaFrom } from './metadata.ts';
import { emptyReplica, type ReplicaState, reincarnate, write } from './replica.ts';
import { HASH } from './testing/hash.ts';

const AT = '000000000001-0000-a';
const EMPTY = emptyReplica(SCHEMA, 'n.1', 'boot');

function apply(
  metadata: Map<string, string>,
  before: ReplicaState | undefined,
  after: ReplicaState,
): void {
  for (const [name, value] of changedMetadata(before, after)) {
    if (value === null) metadata.delete(name);
    else metadata.set(name, value);
  }
}

function reload(metadata: Map<string, string>, boot: string): ReplicaState {
  const { loaded, ...state } = replicaFrom(SCHEMA, metadata, boot) as ReplicaState;
  assert.is(loaded?.origin, state.origin);
  return state;
}

test('invalid metadata entries are reported by name', () => {
  const metadata = new Map([['replica/origin', 'n.1']]);
  const bad = [
    ['replica/origin', 'nonsense'],
    ['replica/seq', '-1'],
    ['replica/seq', 'x'],
    ['replica/seen/n', '4'],
    ['replica/seen/n.1', '0'],
    ['replica/digest/7', 'ff'],
    ['replica/digest/x', '0'.repeat(32)],
    ['replica/tomorrow', '1'],
  ] as const;
  for (const [name, value] of bad) {
    assert.equal(replicaFrom(SCHEMA, new Map([...metadata, [name, value]]), 'boot'), {
      broken: name,
    });
  }
});

test('a database without replica metadata has no replica, and unrelated entries are ignored', () => {
  assert.is(replicaFrom(SCHEMA, new Map([['node', 'x']]), 'boot'), undefined);
  const metadata = new Map([['node', 'x']]);
  apply(metadata, undefined, EMPTY);
  assert.equal(reload(metadata, 'boot'), EMPTY);
});

test('a replica is restored from its changes, and a write changes only a few entries', () => {
  const fields = { made: first(AT, 1) };
  const change = { kind: 'account', id: 'a', before: undefined, fields };
  const metadata = new Map<string, string>();
  apply(metadata, undefined, EMPTY);
  const written = write(EMPTY, HASH, [change]).state;
  assert.equal([...changedMetadata(EMPTY, written).keys()], ['replica/seq', 'replica/digest/-1']);
  apply(metadata, EMPTY, written);
  const seen: ReplicaState = {
    ...written,
    seen: new Map([['b.1', 4]]),
    ahead: new Map([['b.2', 2]]),
    gcWatermark: new Map([['b.1', 1]]),
    peerDay: 3,
    digest: { ...written.digest, horizonDay: 2 },
  };
  apply(metadata, written, seen);
  assert.equal(reload(metadata, 'boot'), seen);
  const moved = reincarnate({ ...seen, ahead: new Map() }, 'n.2');
  apply(metadata, seen, moved);
  assert.equal(reload(metadata, 'boot'), moved);
});

test('a full sync does not survive a restart', () => {
  const pull = { cursor: null, chain: 'x', everything: true, scan: null };
  const metadata = new Map<string, string>();
  apply(metadata, undefined, { ...EMPTY, pulls: new Map([['p', pull]]), chains: 4, generation: 2 });
  assert.equal(reload(metadata, 'next'), emptyReplica(SCHEMA, 'n.1', 'next'));
});

test.run();
