import { test } from 'uvu';
import * as assert from 'uvu/assert';
import {
  ExplainedError,
  explainError,
  toExplanation,
  withAdvice,
  withContext,
  withDetails,
  withSuffix,
} from './explanation.ts';

const LOST = { problem: 'it is lost', fix: 'run', command: 'akamu status' };

test("an error's message joins its parts", () => {
  assert.is(new ExplainedError('it is lost').message, 'it is lost');
  assert.is(
    new ExplainedError(withDetails(LOST, 'a', 'b')).message,
    'it is lost; run: akamu status\na\nb',
  );
});

test('a wrapped error keeps its advice, and a foreign message is never split', () => {
  assert.equal(withContext('key', explainError(new ExplainedError(LOST))), {
    ...LOST,
    problem: 'key: it is lost',
  });
  assert.equal(explainError(new Error('failed; try again')), { problem: 'failed; try again' });
});

test('appended text never becomes part of a command', () => {
  assert.equal(toExplanation(withSuffix(LOST, ' (as root)')), {
    problem: 'it is lost',
    fix: 'run: akamu status (as root)',
  });
  assert.equal(withAdvice(LOST, { fix: 'then', command: 'akamu reload' }), {
    problem: 'it is lost',
    fix: 'run: akamu status; then',
    command: 'akamu reload',
  });
});

test.run();
