import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import type { Changes } from './commit-log.ts';
import { Executor } from './executor.ts';

type Effect = { readonly kind: string; readonly [member: string]: unknown };

function persist(id: string, sidecar?: string): Effect {
  const records = [{ kind: 'k', id, fields: {}, dot: { origin: 'n', seq: 1 } }];
  return { kind: 'persist', records, forget: [], metadata: new Map(), sidecar };
}

function load(id: string): Effect {
  return { kind: 'load', id, keys: [{ kind: 'k', id }], selections: [], ranges: [] };
}

/** An executor whose inputs are lists of effects, on storage that the test drives. */
function rig(perform: (effect: Effect) => void = () => {}) {
  const turns: (() => void)[] = [];
  const commits: { changes: readonly Changes[]; done(): void; fail(error: unknown): void }[] = [];
  const files: { text: string; done(): void }[] = [];
  const [seen, failures]: [string[], unknown[]] = [[], []];
  const executor = new Executor<readonly Effect[], Effect>(
    { step: (_, effects) => effects },
    {
      waits: ({ kind }) => kind !== 'ahead',
      perform: (effect) => {
        seen.push(effect.kind);
        perform(effect);
      },
    },
    {
      now: () => ({ wallMs: 0, monoMs: 0 }),
      soon: (action) => turns.push(action),
      commit: (changes, done, fail) => commits.push({ changes, done, fail }),
      writeSidecar: (text, done) => files.push({ text, done }),
      fail: (error) => failures.push(error),
    },
  );
  const sizes = (): number[] => commits.map(({ changes }) => changes.length);
  return { executor, turn: () => turns.shift()?.(), commits, files, seen, failures, sizes };
}

test('changes in one turn share a commit, as do those made while it is in flight', () => {
  const { executor, turn, commits, seen, sizes } = rig();
  executor.submit([
    { kind: 'first' },
    persist('a'),
    persist('b'),
    { kind: 'b' },
    { kind: 'ahead' },
  ]);
  turn();
  for (const id of ['c', 'd', 'e']) {
    executor.submit([persist(id)]);
    turn();
  }
  assert.equal([seen, sizes()], [['first', 'ahead'], [2]]);
  commits[0]!.done();
  assert.equal(
    [seen, sizes()],
    [
      ['first', 'ahead', 'b'],
      [2, 3],
    ],
  );
});

test('a load flushes the gathered changes only if it can see them', () => {
  const { executor, sizes } = rig();
  executor.submit([persist('a'), load('b')]);
  assert.equal(sizes(), []);
  executor.submit([load('a'), persist('b'), { ...load('c'), selections: [{}] }]);
  assert.equal(sizes(), [1, 1]);
  executor.submit([{ ...persist('c'), forget: [{ kind: 'k', id: 'gone' }] }, load('gone')]);
  assert.equal(sizes(), [1, 1, 1]);
});

test('after a failed commit nothing is performed, and the failure is reported once', () => {
  const { executor, commits, seen, failures } = rig();
  executor.submit([persist('a'), { kind: 'a' }, load('a'), persist('b'), { kind: 'b' }, load('b')]);
  commits[0]!.fail('disk full');
  commits[1]!.done();
  executor.fail('again');
  executor.submit([{ kind: 'ahead' }]);
  assert.equal([seen, failures], [['load', 'load'], ['disk full']]);
});

test('an effect that throws after its commit fails the node', () => {
  const { executor, turn, commits, failures } = rig(() => {
    throw new Error('no key');
  });
  executor.submit([persist('a'), { kind: 'sign' }]);
  turn();
  commits[0]!.done();
  assert.equal(failures.map(String), ['Error: no key']);
});

test('an effect caused by a released one does not overtake those still held', () => {
  const { executor, turn, commits, seen } = rig(({ kind }) => {
    if (kind === 'a') executor.submit([{ kind: 'c' }]);
  });
  executor.submit([persist('a'), { kind: 'a' }, { kind: 'b' }]);
  turn();
  commits[0]!.done();
  assert.equal(seen, ['a', 'b', 'c']);
});

test('a held answer needs both its commit and its release, and waits for no later commit', () => {
  const { executor, turn, commits, seen } = rig();
  const held = (kind: string, request: number): Effect => ({ kind, request, isHeld: true });
  const release = (request: number, outcome: string) => ({ kind: 'release', request, outcome });
  executor.submit([persist('a'), held('early', 1), held('late', 2), held('rejected', 3)]);
  executor.submit([release(1, 'unreplicated'), release(3, 'rejected')]);
  turn();
  assert.equal(seen, []);
  commits[0]!.done();
  assert.equal(seen, ['early']);
  executor.submit([persist('b'), release(2, 'replicated')]);
  assert.equal(seen, ['early', 'late']);
});

test('in any schedule, effects follow their commits and sidecars, in order', async () => {
  const move = fc.constantFrom('persist', 'vote', 'show', 'load', 'turn', 'commit', 'file');
  const property = fc.property(fc.array(move, { maxLength: 80, size: 'max' }), (moves) => {
    let [made, voted, committed, filed, shows, shown, landed] = [0, 0, 0, 0, 0, 0, 0];
    const { executor, turn, commits, files, failures, sizes } = rig((effect) => {
      if (effect.kind === 'load')
        assert.is(
          sizes().reduce((a, b) => a + b, 0),
          made,
        );
      if (effect.kind !== 'show') return;
      assert.ok(committed >= Number(effect['made']) && filed >= Number(effect['voted']));
      assert.is(effect['number'], ++shown);
    });
    const drain = Array.from({ length: 100 }, () => ['turn', 'commit', 'file']).flat();
    for (const next of [...moves, ...drain]) {
      if (next === 'persist') executor.submit([persist(`${++made}`)]);
      if (next === 'vote') executor.submit([persist(`${++made}`, `${(voted = made)}`)]);
      if (next === 'show') executor.submit([{ kind: 'show', made, voted, number: ++shows }]);
      if (next === 'load') executor.submit([load(`${made}`)]);
      if (next === 'turn') turn();
      if (next === 'commit' && landed < commits.length) {
        committed += commits[landed]!.changes.length;
        commits[landed++]!.done();
      }
      assert.ok(
        files.every(({ text }) => Number(text) <= committed),
        'the file is never ahead',
      );
      if (next === 'file' && files.length > 0) {
        filed = Number(files[0]!.text);
        files.shift()!.done();
      }
    }
    assert.equal([failures, shown, committed, filed], [[], shows, made, voted]);
  });
  await fc.assert(property);
});

test.run();
