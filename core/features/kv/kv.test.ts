import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { COMMAND_ERRORS } from '../../admin/errors.ts';
import { matchesSelection } from '../../crdt/columns.ts';
import { keyText, type StoredRecord } from '../../crdt/record.ts';
import { emptyReplica } from '../../crdt/replica.ts';
import type { App, Loaded, RuntimeInput } from '../../runtime/contract.ts';
import type { CommandOf } from '../../runtime/module.ts';
import { Node } from '../../runtime/node.ts';
import { Registry } from '../../runtime/registry.ts';
import type { Result } from '../../runtime/result.ts';
import { kv } from './kv.ts';

type Command = CommandOf<typeof kv>;
type Input = RuntimeInput<App, Command>;
type Plain = Omit<App, 'effect'> & { readonly effect: never };

const REGISTRY = new Registry<Plain>([kv], COMMAND_ERRORS);
const { schema } = REGISTRY;

/** A single node on a database in memory. Commands that are run together are concurrent. */
function start() {
  const rows = new Map<string, StoredRecord>();
  const replica = emptyReplica(schema, 'a.1', 'a');
  const primitives = { sha256: () => new Uint8Array(32) };
  const node = new Node<Plain, Command>(
    REGISTRY,
    { node: 'a', replica, policy: {}, primitives },
    1,
  );
  const submit = (inputs: Input[]): Result[] => {
    const results: Result[] = [];
    for (const input of inputs) {
      for (const effect of node.step({ wallMs: 1000, monoMs: 1 }, input)) {
        if (effect.kind === 'result') results[effect.request] = effect.result;
        if (effect.kind === 'persist')
          for (const row of effect.records) rows.set(keyText(row), row);
        if (effect.kind !== 'load') continue;
        const loaded: Loaded = {
          records: effect.keys.map((key) => rows.get(keyText(key))),
          selections: effect.selections.map((selection) => {
            return [...rows.values()].filter((row) =>
              matchesSelection(schema.columnsOf(row), selection),
            );
          }),
          ranges: [],
        };
        inputs.push({ kind: 'loaded', load: effect.load, loaded });
      }
    }
    return results;
  };
  submit([{ kind: 'boot' }]);
  const run = (...commands: Command[]): unknown[] => {
    const results = submit(
      commands.map((command, request) => ({ kind: 'command', request, command })),
    );
    return results.map((result) => (result.ok ? result.value : result.code));
  };
  return { run, tombstones: () => [...rows.values()].map((row) => schema.isTombstone(row)) };
}

const get = (key: string): Command => ({ kind: 'kv-get', key });
const put = (key: string, value: string): Command => ({ kind: 'kv-put', key, value });
const remove = (key: string): Command => ({ kind: 'kv-delete', key });

test('a get returns the last value that was put under its key', () => {
  const { run } = start();
  assert.equal(run(put('a', '1'), put('b', '')), [{ existed: false }, { existed: false }]);
  assert.equal(run(put('a', '2')), [{ existed: true }]);
  assert.equal(run(get('a'), get('b'), get('c')), [{ value: '2' }, { value: '' }, { value: null }]);
});

test('a deleted key can be put again, in a new record', () => {
  const { run, tombstones } = start();
  run(put('a', '1'));
  assert.equal(run(remove('a'), remove('a')), [{ existed: true }, { existed: false }]);
  assert.equal(run(get('a')), [{ value: null }]);
  run(put('a', '2'));
  assert.equal(run(get('a')), [{ value: '2' }]);
  assert.equal(tombstones(), [true, false]);
});

test('the later of two concurrent puts wins, and a delete removes both', () => {
  const { run, tombstones } = start();
  run(put('a', '1'), put('a', '2'));
  assert.equal(tombstones(), [false, false]);
  assert.equal(run(get('a')), [{ value: '2' }]);
  run(remove('a'));
  assert.equal(tombstones(), [true, true]);
});

test('a put survives a concurrent delete', () => {
  const { run } = start();
  run(put('a', '1'));
  run(put('a', '2'), remove('a'));
  assert.equal(run(get('a')), [{ value: '2' }]);
});

test('a get that overlaps a put never finds the key missing', () => {
  const { run } = start();
  run(put('a', '1'));
  assert.equal(run(put('a', '2'), get('a'))[1], { value: '1' });
});

test('a single node holds every lease', () => {
  assert.equal(start().run({ kind: 'kv-lease', key: 'a' }), [{ isHeld: true }]);
});

test('an invalid key or an oversized value is rejected, and writes nothing', () => {
  const { run, tombstones } = start();
  const invalid: Command[] = [
    get(''),
    put('a/b', '1'),
    put('a', 'x'.repeat(16_385)),
    remove('k'.repeat(65)),
    { kind: 'kv-lease', key: 'a b' },
  ];
  assert.equal(
    run(...invalid),
    invalid.map(() => 'invalid_request'),
  );
  assert.equal(tombstones(), []);
});

test.run();
