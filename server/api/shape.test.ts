// Bodies and queries are parsed by their shape, or rejected with a fix.

import * as fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { BadRequest, readBody, readQuery, type Shape } from './shape.ts';

const SHAPE = {
  serial: { type: 'text', maxLength: 4, example: 'ab', doc: 'A serial number.' },
  state: { type: 'text', choices: ['valid', 'revoked'], optional: true, example: 'valid', doc: '' },
  limit: { type: 'integer', min: 1, max: 9, optional: true, example: 5, doc: 'How many.' },
  force: { type: 'flag', optional: true, example: false, doc: 'In any case.' },
  names: { type: 'texts', max: 2, optional: true, example: ['a'], doc: 'Names.' },
} as const satisfies Shape;

function refusalOf(read: () => unknown): string {
  try {
    read();
  } catch (error) {
    assert.instance(error, BadRequest);
    assert.match(String((error as BadRequest).fix), /^send /);
    return (error as BadRequest).message;
  }
  throw new Error('it was not refused');
}

test('a body that does not match its shape is rejected, and the error names the member', () => {
  const wrong: [unknown, string][] = [
    [undefined, 'missing field "serial"'],
    [null, 'the request body must be a JSON object'],
    [[], 'the request body must be a JSON object'],
    [{ serial: 1 }, '"serial" must be a string'],
    [{ serial: 'abcde' }, '"serial" must be at most 4 characters'],
    [{ serial: 'a', stat: 'valid' }, 'unknown field "stat"'],
    [{ serial: 'a', toString: 1 }, 'unknown field "toString"'],
    [{ serial: 'a', state: 'gone' }, '"state" must be one of valid, revoked'],
    [{ serial: 'a', limit: 1.5 }, '"limit" must be an integer'],
    [{ serial: 'a', limit: 10 }, '"limit" must be between 1 and 9'],
    [{ serial: 'a', force: 'yes' }, '"force" must be true or false'],
    [{ serial: 'a', names: 'a' }, '"names" must be an array of strings'],
    [{ serial: 'a', names: ['a', 'b', 'c'] }, '"names" must have at most 2 items'],
    [
      { serial: 'a', names: ['a'.repeat(4_097)] },
      '"names" has an item longer than 4096 characters',
    ],
  ];
  for (const [body, message] of wrong)
    assert.is(
      refusalOf(() => readBody(SHAPE, body)),
      message,
    );
});

test('the fix shows the accepted names or an example value', () => {
  const fixes: [unknown, string][] = [
    [[], 'send an object such as {"serial":"ab"}'],
    [{}, 'send a value such as "ab"'],
    [{ serial: 'a', limit: 0 }, 'send a value such as 5'],
    [{ other: 1 }, 'send only: serial, state, limit, force, names'],
  ];
  for (const [body, fix] of fixes) {
    assert.throws(
      () => readBody(SHAPE, body),
      (error: BadRequest) => error.fix === fix,
      fix,
    );
  }
});

test('query strings are converted to the types of the shape', () => {
  const query = new URLSearchParams('serial=a&limit=3&force=true&names=a&names=b');
  const read = { serial: 'a', limit: 3, force: true, names: ['a', 'b'] };
  assert.equal(readQuery(SHAPE, query), read);
  const refused = (text: string): string => {
    return refusalOf(() => readQuery(SHAPE, new URLSearchParams(text)));
  };
  assert.is(refused('serial=a&limit=three'), '"limit" must be an integer');
  assert.is(refused('serial=a&force=1'), '"force" must be true or false');
  assert.is(refused('serial=a&serial=b'), 'duplicate query parameter "serial"');
  assert.equal(readQuery(SHAPE, new URLSearchParams('serial=&force=false&limit=')), {
    serial: '',
    force: false,
  });
  assert.is(refused('serial=a&page=1'), 'unknown query parameter "page"');
});

test('the output matches the shape for any input', async () => {
  const names = fc.constantFrom(...Object.keys(SHAPE), '__proto__', 'other');
  await fc.assert(
    fc.property(fc.dictionary(names, fc.jsonValue()), (body) => {
      let values: object;
      try {
        values = readBody(SHAPE, body);
      } catch (error) {
        assert.instance(error, BadRequest);
        return;
      }
      assert.equal(readBody(SHAPE, values), values);
      assert.ok('serial' in values);
    }),
    { numRuns: 500 },
  );
});

test('a value at a limit is accepted', () => {
  for (const limit of [1, 9]) {
    const body = { serial: 'abcd', limit, force: false, names: ['a', 'a'.repeat(4_096)] };
    assert.equal(readBody(SHAPE, body), body);
  }
});

test.run();
