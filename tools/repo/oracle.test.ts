// The simulator's model of ACME and its checkers take no decision from the core. If they did, the
// core and the model could be wrong together.

import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { SHIPPED } from './testing/sources.ts';

const ORACLE = /^sim\/features\/(?:acme|enrollment|journal|revocation)\/(?:model|invariant)\b/;
const CONSTANT = /^[A-Z_]+$/;

/** Functions that read a stored value or convert an encoding. */
const READERS = [
  ...['accountKey', 'authorizationSpec', 'certificateSpec', 'orderSpec', 'readCaFile', 'caOf'],
  ...['issuedMsOf', 'replacedMsOf', 'registerMember', 'storedStatus', 'registerValue', 'keyText'],
  ...['fromBase64', 'fromBase64Url', 'fromUtf8', 'toBase64', 'toBase64Url'],
  ...['formatTime', 'parseTime'],
  ...['identifierKey', 'ipToBytes', 'sameJson', 'serialAt', 'nodeTag', 'leaseOf'],
];

test('the oracle imports only types, constants and readers from the core', () => {
  const names = SHIPPED.filter(({ path }) => ORACLE.test(path)).flatMap(({ text }) =>
    valuesFromCore(text),
  );
  assert.equal(
    [...new Set(names.filter((name) => !CONSTANT.test(name)))].sort(),
    [...READERS].sort(),
  );
});

test('renamed and namespace imports are found, and types are not', () => {
  const text = `import { a as b, type C,\n D } from '../core/a.ts';
import type { E } from '../core/e.ts';
import { f } from './f.ts';
import * as all from '../core/g.ts';`;
  assert.equal(valuesFromCore(text), ['a', 'D', '*']);
});

function valuesFromCore(text: string): string[] {
  return [...text.matchAll(/^(?:import|export) (?!type )([^;']*) from '[./]*core\//gm)]
    .flatMap((match) => match[1]!.split(/[{},]/))
    .map((binding) => binding.trim().split(' ')[0]!)
    .filter((name) => name !== '' && name !== 'type');
}

test.run();
