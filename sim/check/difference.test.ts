import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { ANYTHING, difference } from './difference.ts';

test('a wrong, missing or extra member is named by its path', () => {
  const expected = { names: [{ value: 'a' }] };
  const against = (actual: object) => difference('body', actual, expected);
  assert.is(against({ names: [{ value: 'b' }] }), 'body.names.0.value is "b" instead of "a"');
  assert.is(against({ names: [{}] }), 'body.names.0.value is absent instead of "a"');
  assert.is(against({ ...expected, extra: null }), 'body.extra is null instead of absent');
});

test('a list must have the same length, and is not an object', () => {
  assert.is(difference('list', [1], [1, undefined]), 'list is [1] instead of [1,null]');
  assert.is(difference('list', {}, []), 'list is {} instead of []');
});

test('a pattern stands only for texts that match it', () => {
  assert.is(difference('id', 7, /7/), 'id is 7 instead of "/7/"');
  assert.is(difference('id', '7', /7/), undefined);
});

test('undefined members count as absent, and open ones may be either', () => {
  const expected = { b: undefined, c: ANYTHING, d: ANYTHING };
  assert.is(difference('body', { a: undefined, c: 1 }, expected), undefined);
});

test.run();
