// Every regular expression in core/, io/ and server/ must run in linear time on any text.

import { isCallExpression, isNewExpression, isRegularExpressionLiteral } from 'typescript/ast';
import { test } from 'uvu';
import * as assert from 'uvu/assert';
import { findAttack } from './testing/backtracking.ts';
import { SEED } from './testing/growth.ts';
import { findInSyntax } from './testing/syntax.ts';

/** The only places that may build a pattern at run time, where this test cannot read it. */
const BUILT_AT_RUN_TIME = [
  // The operator's own `allowed_identifiers`: docs/reference/policy.md warns about backtracking.
  'core/features/ca/name-patterns.ts',
  // Checks the syntax of the same patterns, and never runs them.
  'server/config/setting/format.ts',
  // A choice of fixed words, applied to the shipped unit file.
  'server/features/installation/systemd/unit.ts',
];

const PATTERNS = findInSyntax((node, { path, textOf }) => {
  if (isRegularExpressionLiteral(node)) return { path, literal: node.text };
  const isCall = isNewExpression(node) || isCallExpression(node);
  return isCall && textOf(node.expression) === 'RegExp' ? { path, literal: undefined } : undefined;
});

test('the search finds quadratic and exponential patterns', () => {
  const superlinear = [
    /-{2,5}BEGIN ([A-Z0-9 ]{1,64})-{2,5}([\s\S]*?)-{2,5}END \1-{2,5}/g,
    /\s+$/,
    /^\d+\.?\d*$/,
    /^(?:\w+-?)+$/,
    /,(?=.*;)/,
  ];
  assert.equal(
    superlinear.filter((pattern) => !findAttack(String(pattern), SEED)),
    [],
  );
});

test('every regular expression does linear work', () => {
  assert.ok(PATTERNS.length > 300, 'the patterns were found');
  const found = PATTERNS.flatMap(({ path, literal }) => {
    const attack = literal && findAttack(literal, SEED);
    return attack ? [`${path}: ${literal} is superlinear on ${attack}`] : [];
  });
  assert.equal(found, []);
});

test('regular expressions are literals, so that they can be checked', () => {
  const built = PATTERNS.filter(({ literal }) => literal === undefined).map(({ path }) => path);
  assert.equal(built.sort(), BUILT_AT_RUN_TIME);
});

test.run();
