// The messages that operators get for SQLite errors.

import { chownSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { explanationText } from '../../../core/lib/explanation.ts';
import { skipIf } from '../../../core/testing/skip.ts';
import { tempDir } from '../../testing/temp-dir.ts';
import { StoreError } from '../store.ts';
import { explainSqlite } from './sqlite-remedies.ts';

test('an error names the file, what happened, and what to do', () => {
  const directory = tempDir();
  const path = join(directory, 'akamu.db');
  writeFileSync(path, '');
  const user = process.getuid?.();
  const cases: readonly (readonly [string, string])[] = [
    ['database or disk is full', 'free up disk space'],
    ['attempt to write a readonly database', `${path} belongs to user ${user}`],
    ['unable to open database file', `but Akamu runs as user ${user}`],
    ['Unable to open connection to local database', `but Akamu runs as user ${user}`],
    ['Cannot open database because the directory does not exist', `but Akamu runs as user ${user}`],
    ['disk I/O error', 'the kernel log'],
    ['database disk image is malformed', 'akamu restore'],
  ];
  for (const [message, remedy] of cases) {
    const { fault, detail } = explainSqlite(path, new Error(message));
    assert.is(fault, 'failed');
    assert.ok(explanationText(detail).startsWith(`${path}: ${message}; `), explanationText(detail));
    assert.match(explanationText(detail), remedy);
  }
});

test('an error that already has a remedy is unchanged', () => {
  const error = new StoreError('locked', 'by somebody');
  assert.is(explainSqlite('/x', error), error);
});

const rootTest = skipIf(test, process.geteuid?.() === 0 ? undefined : 'needs root');

rootTest('a write-ahead log that another user left behind is named', () => {
  const path = join(tempDir(), 'akamu.db');
  for (const file of [path, `${path}-wal`]) writeFileSync(file, '');
  chownSync(`${path}-wal`, 33, 34);
  const { detail } = explainSqlite(path, new Error('unable to open database file'));
  assert.match(explanationText(detail), `${path}-wal belongs to user 33`);
});

test.run();
