import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { onCommit, UNCHANGED } from '../check/mutant.ts';
import { findingOf } from '../testing/small-run.ts';
import { caches } from './caches.ts';

test('a cached record that the disk does not have is reported', () => {
  const build = onCommit((apply, changes) => apply({ ...changes, records: [] }));
  assert.match(findingOf(caches, build), 'but its disk has no version');
});

test('replica state that a restart would lose is reported', () => {
  const build = onCommit((apply, changes) => {
    const kept = [...changes.metadata].filter(([name]) => !name.startsWith('manifest/'));
    apply({ ...changes, metadata: new Map(kept) });
  });
  assert.match(findingOf(caches, build), 'has not saved the manifest');
});

test('a correct node passes', () => {
  assert.is(findingOf(caches, UNCHANGED), '');
});

test.run();
