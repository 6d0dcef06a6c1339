// Bodies and queries are read by their shape, or refused with what to send.

import fc from 'fast-check';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { Mistake, readBody, readQuery, type Shape } from './shape.ts';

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
    assert.instance(error, Mistake);
    assert.match((error as Mistake).fix, /^send /);
    return (error as Mistake).message;
  }
  throw new Error('it was not refused');
}

test('a body that does not have the shape is refused, and the member is named', () => {
  const wrong: [unknown, string][] = [
    [undefined, 'the body has no "serial"'],
    [null, 'the body is not a JSON object'],
    [[], 'the body is not a JSON object'],
    [{ serial: 1 }, '"serial" is no text'],
    [{ serial: 'abcde' }, '"serial" is longer than 4 characters'],
    [{ serial: 'a', stat: 'valid' }, 'the body has "stat", which means nothing here'],
    [{ serial: 'a', toString: 1 }, 'the body has "toString", which means nothing here'],
    [{ serial: 'a', state: 'gone' }, '"state" is none of valid, revoked'],
    [{ serial: 'a', limit: 1.5 }, '"limit" is no whole number'],
    [{ serial: 'a', limit: 10 }, '"limit" is not from 1 to 9'],
    [{ serial: 'a', force: 'yes' }, '"force" is neither true nor false'],
    [{ serial: 'a', names: 'a' }, '"names" is no list of texts'],
    [{ serial: 'a', names: ['a', 'b', 'c'] }, '"names" has more than 2 texts'],
  ];
  for (const [body, message] of wrong)
    assert.is(
      refusalOf(() => readBody(SHAPE, body)),
      message,
    );
});

test('a query is text, and comes out as the shape says', () => {
  const query = new URLSearchParams('serial=a&limit=3&force=true&names=a&names=b');
  const read = { serial: 'a', limit: 3, force: true, names: ['a', 'b'] };
  assert.equal(readQuery(SHAPE, query), read);
  const refused = (text: string): string => {
    return refusalOf(() => readQuery(SHAPE, new URLSearchParams(text)));
  };
  assert.is(refused('serial=a&limit=three'), '"limit" is no whole number');
  assert.is(refused('serial=a&force=1'), '"force" is neither true nor false');
  assert.is(refused('serial=a&page=1'), 'the query has "page", which means nothing here');
});

test('whatever is sent, what comes out has the shape', () => {
  const names = fc.constantFrom(...Object.keys(SHAPE), '__proto__', 'other');
  fc.assert(
    fc.property(fc.dictionary(names, fc.jsonValue()), (body) => {
      let values: object;
      try {
        values = readBody(SHAPE, body);
      } catch (error) {
        assert.instance(error, Mistake);
        return;
      }
      assert.equal(readBody(SHAPE, values), values);
      assert.ok('serial' in values);
    }),
    { numRuns: 500 },
  );
});

test.run();
